package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.FileCounts;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksWriter;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Reclaims the space of deleted rows while there are few writes. Flushes and compactions are driven by writes, so
 * without this the last tombstones would never meet the rows that they delete.
 *
 * <p>A tombstone does not record the size of its row, so the garbage is estimated from the average row size. A column
 * family is compacted in two cases:
 *
 * <ul>
 *   <li>The estimate reaches an eighth of its size. The work is then proportional to the deleted data.
 *   <li>It would reach that if the deleted rows were among the largest, and nothing has been deleted for many times as
 *       long as the compaction takes.
 * </ul>
 *
 * <p>The compaction proceeds in key ranges, and stops between two if writes have resumed or disk space is short. The
 * latter can happen because checkpoints keep the replaced files. Ranges that are done cost nothing at the next attempt.
 *
 * <p><i>Confined to the {@code idle-compaction} thread.</i>
 */
final class IdleCompactor {
    /** The store is idle if at most {@link #IDLE_BYTES} were written since the check that was this long ago. */
    private static final long CHECK_MILLIS = 5000;

    private static final long IDLE_BYTES = 256 << 10;
    private static final int GARBAGE_PART = 8;
    private static final long GARBAGE_BYTES_MIN = 2 << 20;

    /** How many times larger than the average the deleted rows may be, apart from those in blob files. */
    private static final int SKEW = 64;

    /** Compactions that may not be worthwhile write at most this much per millisecond of waiting. */
    private static final long DOUBTFUL_BYTES_PER_MILLI = 4 << 10;

    /** The number of rows that a range tombstone is assumed to delete. Fewer rows are deleted one by one. */
    private static final int RANGE_ROWS = 512;

    /** The size of one key range, in memtables. */
    private static final int PART_MEMTABLES = 4;

    /** The state of one column family. */
    private static final class Garbage {
        final Family family;
        FileCounts files = FileCounts.UNKNOWN;
        long kept; // deletions that the last compaction did not remove
        long deletions;
        long unchangedSinceMillis;

        Garbage(Family family) {
            this.family = family;
        }
    }

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final WriteBuffer buffer;
    private final List<Garbage> families =
            Stream.of(Family.values()).map(Garbage::new).toList();
    private final long partBytes;
    private long checkedMillis;
    private long checkedBytes = -1;

    IdleCompactor(RocksDatabase database, RocksWriter writer, WriteBuffer buffer, long memtableBytes) {
        this.partBytes = PART_MEMTABLES * memtableBytes;
        this.database = database;
        this.writer = writer;
        this.buffer = buffer;
    }

    /** Compacts the column families that are due at this monotonic time. */
    void runOnce(long nowMillis, LongSupplier spareBytes) {
        if (checkedBytes >= 0 && nowMillis - checkedMillis < CHECK_MILLIS) {
            return;
        }
        long before = checkedBytes;
        checkedMillis = nowMillis;
        checkedBytes = buffer.addedBytes();
        for (Garbage garbage : families) {
            // Checked for each column family, because writes may have resumed during the previous compaction.
            if (before >= 0 && buffer.addedBytes() - before <= IDLE_BYTES && isDue(garbage, nowMillis)) {
                compact(garbage, spareBytes);
            }
        }
    }

    private boolean isDue(Garbage garbage, long nowMillis) {
        long flushed = deletionsInFiles(garbage);
        garbage.kept = Math.min(garbage.kept, flushed);
        long deletions = flushed - garbage.kept + buffer.deletions(garbage.family, RANGE_ROWS);
        if (deletions != garbage.deletions) {
            garbage.deletions = deletions;
            garbage.unchangedSinceMillis = nowMillis;
        }
        FileCounts files = garbage.files;
        long bytes = files.sstBytes() + files.blobBytes();
        double likely = bytes * Math.min(1, (double) deletions / Math.max(1, files.rows()));
        double possible = Math.min((double) bytes, SKEW * likely + (deletions > 0 ? files.blobBytes() : 0));
        long worthwhile = Math.max(GARBAGE_BYTES_MIN, bytes / GARBAGE_PART);
        long waitedMillis = nowMillis - garbage.unchangedSinceMillis;
        return likely >= worthwhile
                || possible >= worthwhile && waitedMillis > CHECK_MILLIS + files.sstBytes() / DOUBTFUL_BYTES_PER_MILLI;
    }

    private long deletionsInFiles(Garbage garbage) {
        garbage.files = garbage.files.updated(database, garbage.family);
        return garbage.files.deletions() + RANGE_ROWS * garbage.files.rangeDeletions();
    }

    /** Whether there is space for the output of one range, and for further writes in proportion to the data. */
    private boolean hasSpace(Garbage garbage, LongSupplier spareBytes) {
        long bytes = garbage.files.sstBytes();
        return spareBytes.getAsLong() >= Math.max(Math.min(bytes, 4 * partBytes), bytes / GARBAGE_PART);
    }

    private void compact(Garbage garbage, LongSupplier spareBytes) {
        if (!hasSpace(garbage, spareBytes)) {
            return;
        }
        buffer.flush();
        long flushed = buffer.flushedFrame();
        byte[] from = null;
        for (byte[] to : writer.boundaries(garbage.family, partBytes)) {
            long added = buffer.addedBytes();
            writer.compact(garbage.family, from, to);
            writer.adjustBlobCollection();
            if (!hasSpace(garbage, spareBytes) || buffer.addedBytes() - added > IDLE_BYTES) {
                return;
            }
            from = to;
        }
        writer.compact(garbage.family, from, null);
        long left = deletionsInFiles(garbage);
        // RocksDB moves a file that overlaps no other without removing its tombstones. Another try would not help.
        garbage.kept = buffer.flushedFrame() == flushed && !buffer.isFlushing() ? left : 0;
        garbage.deletions = 0;
    }
}
