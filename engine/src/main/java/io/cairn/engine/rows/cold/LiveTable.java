package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.rocks.LiveFile;
import io.cairn.engine.rows.sst.BlockHandle;
import io.cairn.engine.rows.sst.DeletedRanges;
import io.cairn.engine.rows.sst.SstLayout;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An SST file of META or VALUES. Until its metadata has been read, only its key range is known, and every
 * lookup in that range is declined.
 *
 * <p><i>Thread-safe.</i>
 */
final class LiveTable {
    private static final Logger LOG = LoggerFactory.getLogger(LiveTable.class);

    private final Path path;
    private final long bytes;
    private final byte[] firstKey;
    private final byte[] lastKey;
    private final long firstAddress;
    private volatile @Nullable DeletedRanges deleted; // set before the layout
    private volatile @Nullable SstLayout layout;
    private volatile boolean isUnsupported;

    /** @param firstAddress the offset of this file in an address space in which no two files of the store overlap */
    LiveTable(Path path, LiveFile file, long firstAddress) {
        this.path = path;
        this.bytes = file.bytes();
        this.firstKey = file.firstKey();
        this.lastKey = file.lastKey();
        this.firstAddress = firstAddress;
    }

    Path path() {
        return path;
    }

    boolean beginsAfter(byte[] key) {
        return Arrays.compareUnsigned(firstKey, key) > 0;
    }

    boolean endsBefore(byte[] key) {
        return Arrays.compareUnsigned(lastKey, key) < 0;
    }

    /** Identifies a block among those of all files. It is negative if the block would end after its file. */
    long address(BlockHandle block) {
        return block.end() > bytes ? -1 : firstAddress + block.offset();
    }

    /** Reads the metadata, unless it has been read or its format is unsupported. After an I/O error, the next call tries again. */
    void load() {
        if (layout != null || isUnsupported) {
            return;
        }
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            if (file.length() != bytes) {
                throw new IOException("the file has " + file.length() + " instead of " + bytes + " bytes");
            }
            SstLayout read = SstLayout.read(file);
            deleted = read.deletedRanges(file);
            layout = read;
        } catch (IOException | RuntimeException e) {
            isUnsupported = e instanceof RuntimeException;
            LOG.debug("the lookups in a file are left to RocksDB file={}", path, e);
        }
    }

    /** Permanently declines all lookups in this file, so that the point reader reads no more of its blocks. */
    void unsupported() {
        isUnsupported = true;
        layout = null;
    }

    /** Returns the layout, or null if the lookup of this key must be declined. */
    @Nullable
    SstLayout layoutFor(byte[] key) {
        SstLayout known = layout;
        DeletedRanges ranges = deleted;
        // Only sequence numbers would tell whether a range tombstone is newer than a row of the same file.
        return ranges == null || ranges.contains(key) ? null : known;
    }

    /** The size of its filter and its index, or 0 if that is not known. */
    long partitionBytes() {
        SstLayout known = layout;
        return known == null ? 0 : known.filterAndIndexBytes();
    }
}
