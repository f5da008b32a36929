package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.sst.BlockCursor;
import io.cairn.engine.rows.sst.BlockHandle;
import io.cairn.engine.rows.sst.SstLayout;
import io.cairn.engine.rows.sst.StoredIndex;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.TableProperties;

/**
 * Finds the data block at a byte offset of an SST file. RocksDB's Java API offers only the opposite direction, and only
 * for a whole column family. The index must be uncompressed, as {@link RocksTuning} selects.
 *
 * <p>The checksums of the index are not verified, because its keys only select the rows of a sample, which RocksDB itself
 * then reads.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SstIndex implements AutoCloseable {
    /** A block, whose keys are at most {@code limit}. Those of the next block are greater. */
    record Block(byte[] limit, long offset, long bytes) {
        long end() {
            return offset + bytes + BlockHandle.TRAILER_BYTES;
        }
    }

    private final RandomAccessFile file;
    private final TableProperties table;
    private BlockCursor.Kind kind = BlockCursor.Kind.INDEX;

    /** An index without partitions counts as one. */
    private List<BlockHandle> partitions = List.of();

    private @Nullable StoredIndex lastRead;
    private int lastNumber;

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
            if (partitions.isEmpty()) {
                partitions = readPartitions();
            }
            return search(offset);
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new IOException("the index is malformed, or has an unsupported format", e);
        }
    }

    private List<BlockHandle> readPartitions() throws IOException {
        SstLayout layout = SstLayout.readWithAnyCompression(file);
        kind = layout.indexKind();
        if (!layout.index().isPartitioned()) {
            return List.of(layout.index().block());
        }
        StoredIndex topLevel = new StoredIndex(file, layout.index().block(), kind);
        List<BlockHandle> all = new ArrayList<>();
        for (int number = 0; number < topLevel.intervals(); number++) {
            for (BlockCursor entries = topLevel.interval(number); entries.next(); all.add(entries.target())) {
                if (all.size() >= table.getIndexPartitions()) {
                    throw new IOException("the index has more entries than the file has partitions");
                }
            }
        }
        return all;
    }

    /** Partitions cover similar amounts of data, so the search begins at the proportional one. */
    private Block search(long offset) throws IOException {
        int low = 0;
        int high = partitions.size() - 1;
        for (int at = (int) (partitions.size() * offset / table.getDataSize()); low <= high; at = (low + high) >>> 1) {
            StoredIndex partition = partition(at);
            BlockCursor entries = partition.interval(intervalAt(partition, offset));
            boolean isBefore = false;
            while (!isBefore && entries.next()) {
                BlockHandle block = entries.target();
                isBefore = offset < block.offset();
                if (!isBefore && offset < block.end()) {
                    return new Block(entries.key(), block.offset(), block.bytes());
                }
            }
            if (isBefore) {
                high = at - 1;
            } else {
                low = at + 1;
            }
        }
        throw new IOException("the index has no block at offset " + offset);
    }

    private StoredIndex partition(int number) throws IOException {
        if (lastRead == null || lastNumber != number) {
            lastRead = new StoredIndex(file, partitions.get(number), kind);
            lastNumber = number;
        }
        return lastRead;
    }

    /** Returns the last interval that begins at or before an offset, or else the first. */
    private static int intervalAt(StoredIndex partition, long offset) throws IOException {
        int low = 0;
        for (int high = partition.intervals() - 1; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            BlockCursor entries = partition.interval(middle);
            if (entries.next() && entries.target().offset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
