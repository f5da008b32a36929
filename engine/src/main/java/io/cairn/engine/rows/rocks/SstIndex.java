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

    /** Limits the heap for one block, and for its keys. */
    private static final int MAX_BYTES = 4 << 20;

    /** A block, whose keys are at most {@code limit}. Those of the next block are greater. */
    record Block(byte[] limit, long offset, long bytes) {
        long end() {
            return offset + bytes + TRAILER_BYTES;
        }
    }

    private final RandomAccessFile file;
    private final TableProperties table;
    private List<Block> topLevel = List.of();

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
            List<Block> blocks = table.getIndexPartitions() == 0 ? topLevel : partitionAt(offset);
            Block found = blocks.stream()
                    .filter(block -> offset < block.end())
                    .findFirst()
                    .orElseThrow(() -> new IOException("the index has no block at offset " + offset));
            int keyBytes = found.limit.length - (table.getIndexKeyIsUserKey() == 0 ? Long.BYTES : 0);
            return new Block(Arrays.copyOfRange(found.limit, 0, keyBytes), found.offset, found.bytes);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new IOException("the index is malformed", e);
        }
    }

    private List<Block> readTopLevel() throws IOException {
        if (table.getFormatVersion() < MIN_FORMAT_VERSION || table.getIndexValueIsDeltaEncoded() == 0) {
            throw new IOException("the index has an unsupported format");
        }
        long footer = file.length() - FOOTER_BYTES;
        int bytes = read(footer, FOOTER_BYTES).getInt(METAINDEX_SIZE_OFFSET);
        for (Block block : entries(new Block(INDEX_NAME, footer - TRAILER_BYTES - bytes, bytes), false)) {
            if (Arrays.equals(block.limit, INDEX_NAME)) {
                return entries(block, true);
            }
        }
        throw new IOException("the file has no index");
    }

    /** Partitions cover similar amounts of data, so the search begins at the proportional one. */
    private List<Block> partitionAt(long offset) throws IOException {
        int low = 0;
        int high = topLevel.size() - 1;
        for (int at = (int) (topLevel.size() * offset / table.getDataSize()); low <= high; at = (low + high) >>> 1) {
            List<Block> blocks = entries(topLevel.get(at), true);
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

    private List<Block> entries(Block block, boolean isIndex) throws IOException {
        ByteBuffer in = read(block.offset, block.bytes + 1);
        int bytes = in.limit() - 1;
        if (in.get(bytes) != 0) {
            throw new IOException("the index is compressed");
        }
        in.limit(bytes - Integer.BYTES * (1 + (in.getInt(bytes - Integer.BYTES) & RESTART_COUNT_MASK)));
        List<Block> entries = new ArrayList<>();
        Block last = new Block(new byte[0], 0, 0);
        for (int keyBytes = 0; in.hasRemaining(); entries.add(last)) {
            int shared = bounded(varint(in));
            int unshared = bounded(varint(in));
            keyBytes = bounded((long) keyBytes + shared + unshared);
            if (!isIndex) {
                varint(in);
            }
            byte[] key = Arrays.copyOf(last.limit, shared + unshared);
            in.get(key, shared, unshared);
            long number = varint(in);
            last = isIndex && shared > 0
                    ? new Block(key, last.end(), last.bytes + ((number >>> 1) ^ -(number & 1)))
                    : new Block(key, number, varint(in));
        }
        return entries;
    }

    private ByteBuffer read(long offset, long bytes) throws IOException {
        byte[] content = new byte[bounded(bytes)];
        file.seek(offset);
        file.readFully(content);
        return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static int bounded(long bytes) throws IOException {
        if (bytes < 0 || bytes > MAX_BYTES) {
            throw new IOException("an index block has " + bytes + " bytes, and the limit is " + MAX_BYTES);
        }
        return (int) bytes;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
