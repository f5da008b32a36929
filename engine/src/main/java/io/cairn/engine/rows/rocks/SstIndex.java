package io.cairn.engine.rows.rocks;

import static io.cairn.engine.rows.rocks.BlobFile.varint;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.TableProperties;

/**
 * Finds the data block at a byte offset of an SST file. RocksDB's Java API offers only the opposite direction, and only
 * for a whole column family. This class reads the uncompressed indexes of format version 6, which {@link RocksTuning}
 * selects.
 *
 * <pre>
 *   file   := data-block* ... metaindex trailer(5) footer(53)    the footer has the size of the metaindex at byte 13
 *   block  := entry* restart-offset(4)* restart-count(4)
 *   entry  := shared unshared [value-length] key-suffix value    lengths are varints; an index omits the third
 *   value  := offset size | size-difference                      the latter in an index, if the key shares a prefix
 * </pre>
 *
 * <p>Checksums are not verified, because the
 * keys only select the rows of a sample, which RocksDB itself then reads.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SstIndex implements AutoCloseable {
    private static final int MIN_FORMAT_VERSION = 6;
    private static final int FOOTER_BYTES = 53;
    private static final int METAINDEX_SIZE_OFFSET = 13;
    private static final int TRAILER_BYTES = 5;
    private static final int RESTART_COUNT_MASK = (1 << 28) - 1;
    private static final byte[] INDEX_NAME = "rocksdb.index".getBytes(StandardCharsets.US_ASCII);

    private static final int MAX_KEY_BYTES = 4 << 20;
    private static final int MAX_META_BLOCKS = 64;

    /** The most that three varints take. */
    private static final int NUMBERS_BYTES = 30;

    /** An index block is read in parts of this size. With long common prefixes, it can be as large as the data. */
    private static final int WINDOW_BYTES = 64 << 10;

    /** A block, whose keys are at most {@code limit}. Those of the next block are greater. */
    record Block(byte[] limit, long offset, long bytes) {
        long end() {
            return offset + bytes + TRAILER_BYTES;
        }
    }

    /**
     * An entry of an index block, without its key.
     *
     * @param restart the position of the last entry up to this one whose key shares no prefix
     * @param next the position after this entry
     */
    private record Entry(long restart, long next, long offset, long bytes) {
        long end() {
            return offset + bytes + TRAILER_BYTES;
        }
    }

    private final RandomAccessFile file;
    private final TableProperties table;
    private List<Entry> topLevel = List.of();
    private ByteBuffer window = ByteBuffer.allocate(0);
    private long windowStart;

    SstIndex(Path path, TableProperties table) throws IOException {
        this.file = new RandomAccessFile(path.toFile(), "r");
        this.table = table;
    }

    /**
     * Returns the data block that contains an offset.
     *
     * @throws IOException also if the index is malformed or has another format
     */
    Block blockAt(long offset) throws IOException {
        try {
            if (topLevel.isEmpty()) {
                topLevel = readTopLevel();
            }
            List<Entry> blocks = table.getIndexPartitions() == 0 ? topLevel : partitionAt(offset);
            Entry found = blocks.stream()
                    .filter(block -> offset < block.end())
                    .findFirst()
                    .orElseThrow(() -> new IOException("the index has no block at offset " + offset));
            byte[] limit = key(found, true);
            int keyBytes = limit.length - (table.getIndexKeyIsUserKey() == 0 ? Long.BYTES : 0);
            return new Block(Arrays.copyOfRange(limit, 0, keyBytes), found.offset, found.bytes);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new IOException("the index is malformed", e);
        }
    }

    private List<Entry> readTopLevel() throws IOException {
        if (table.getFormatVersion() < MIN_FORMAT_VERSION || table.getIndexValueIsDeltaEncoded() == 0) {
            throw new IOException("the index has an unsupported format");
        }
        long footer = file.length() - FOOTER_BYTES;
        int bytes = read(footer + METAINDEX_SIZE_OFFSET, Integer.BYTES, file.length())
                .getInt();
        for (Entry block : entries(footer - TRAILER_BYTES - bytes, bytes, false)) {
            if (Arrays.equals(key(block, false), INDEX_NAME)) {
                return entries(block.offset, block.bytes, true);
            }
        }
        throw new IOException("the file has no index");
    }

    /** Partitions cover similar amounts of data, so the search begins at the proportional one. */
    private List<Entry> partitionAt(long offset) throws IOException {
        int low = 0;
        int high = topLevel.size() - 1;
        for (int at = (int) (topLevel.size() * offset / table.getDataSize()); low <= high; at = (low + high) >>> 1) {
            List<Entry> blocks = entries(topLevel.get(at).offset, topLevel.get(at).bytes, true);
            if (offset < blocks.get(0).offset) {
                high = at - 1;
            } else if (offset >= blocks.get(blocks.size() - 1).end()) {
                low = at + 1;
            } else {
                return blocks;
            }
        }
        return List.of();
    }

    private List<Entry> entries(long start, long bytes, boolean isIndex) throws IOException {
        long blockEnd = start + bytes + TRAILER_BYTES;
        read(start, 1, blockEnd); // a short block then needs no other read
        ByteBuffer tail = read(start + bytes - Integer.BYTES, Integer.BYTES + 1, blockEnd);
        long end = start + bytes - Integer.BYTES * (1L + (tail.getInt() & RESTART_COUNT_MASK));
        if (tail.get() != 0) {
            throw new IOException("the index is compressed");
        }
        List<Entry> entries = new ArrayList<>();
        for (Entry last = new Entry(start, start, 0, 0); last.next < end; entries.add(last)) {
            if (entries.size() > Math.max(MAX_META_BLOCKS, table.getNumDataBlocks())) {
                throw new IOException("the index has more entries than the file has blocks");
            }
            Lengths key = lengths(last.next, blockEnd, isIndex);
            ByteBuffer value = read(key.suffix + key.unshared, NUMBERS_BYTES, blockEnd);
            long number = varint(value);
            boolean isDelta = isIndex && key.shared > 0;
            long size = isDelta ? last.bytes + ((number >>> 1) ^ -(number & 1)) : varint(value);
            long restart = key.shared == 0 ? last.next : last.restart;
            last = new Entry(restart, position(), isDelta ? last.end() : number, size);
        }
        return entries;
    }

    /** The lengths of a key's shared prefix and of its suffix, and the position of the suffix. */
    private record Lengths(int shared, int unshared, long suffix) {}

    private Lengths lengths(long entry, long end, boolean isIndex) throws IOException {
        ByteBuffer in = read(entry, NUMBERS_BYTES, end);
        int shared = bounded(varint(in));
        int unshared = bounded(varint(in));
        if (!isIndex) {
            varint(in);
        }
        return new Lengths(shared, unshared, position());
    }

    /** Assembles the key of an entry from the entries since its restart point. */
    private byte[] key(Entry entry, boolean isIndex) throws IOException {
        byte[] key = {};
        for (long at = entry.restart; at < entry.next; at = position()) {
            Lengths lengths = lengths(at, entry.next, isIndex);
            key = Arrays.copyOf(key, lengths.shared + lengths.unshared);
            ByteBuffer in = read(lengths.suffix, lengths.unshared + NUMBERS_BYTES, entry.next);
            in.get(key, lengths.shared, lengths.unshared);
            varint(in);
            if (!isIndex || lengths.shared == 0) {
                varint(in);
            }
        }
        return key;
    }

    /** Moves the window to a position, after which it has the given number of bytes, or all up to {@code end}. */
    private ByteBuffer read(long position, int bytes, long end) throws IOException {
        if (position < 0 || position >= end) {
            throw new IOException("the index is malformed at offset " + position);
        }
        if (position < windowStart || Math.min(end, position + bytes) > windowStart + window.limit()) {
            byte[] content = new byte[(int) Math.min(end - position, Math.max(bytes, WINDOW_BYTES))];
            file.seek(position);
            file.readFully(content);
            window = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
            windowStart = position;
        }
        return window.position((int) (position - windowStart));
    }

    private long position() {
        return windowStart + window.position();
    }

    private static int bounded(long keyBytes) throws IOException {
        if (keyBytes < 0 || keyBytes > MAX_KEY_BYTES) {
            throw new IOException("a key of the index has " + keyBytes + " bytes");
        }
        return (int) keyBytes;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
