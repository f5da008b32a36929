package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.FamilyFiles;
import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksWriter;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Runs the compactions that writes do not cause: at full speed while there are few writes, and otherwise at a low rate.
 *
 * <p>Without it, the last tombstones and overwrites would never meet the rows that they replace. A tombstone does not
 * record the size of its row, so the garbage is estimated from the average row size. An idle column family is compacted
 * in three cases:
 *
 * <ul>
 *   <li>The estimate reaches an eighth of its size. The work is then proportional to the deleted data.
 *   <li>It would reach that if the deleted rows were among the largest, and nothing has been deleted for many times as
 *       long as the compaction takes.
 *   <li>A fifth of its bytes or rows remain above the last level, where they are uncompressed and may hide older rows.
 * </ul>
 *
 * <p>The compaction proceeds in key ranges, and stops between two if writes have resumed or disk space is short. The
 * latter can happen because checkpoints keep the replaced files. Ranges that are done cost nothing at the next attempt.
 *
 * <p>It also runs each {@link Rewrite}, whether the store is idle or not.
 *
 * <p><i>Confined to the {@code idle-compaction} thread</i>, except for {@link #stats}.
 */
final class IdleCompactor {
    /** The store is idle if at most {@link #IDLE_BYTES} were written since the check that was this long ago. */
    private static final long CHECK_MILLIS = 5000;

    private static final long IDLE_BYTES = 256 << 10;
    private static final int GARBAGE_PART = 8;
    private static final long GARBAGE_BYTES_MIN = 2 << 20;
    private static final double UPPER_SHARE = 0.2;

    /** How many times larger than the average the deleted rows may be, apart from those in blob files. */
    private static final int SKEW = 64;

    /** Compactions that may not be worthwhile write at most this much per millisecond of waiting. */
    private static final long DOUBTFUL_BYTES_PER_MILLI = 4 << 10;

    /** The number of rows that a range tombstone is assumed to delete. Fewer rows are deleted one by one. */
    private static final int RANGE_ROWS = 512;

    /** The size of one key range, in memtables. */
    private static final int PART_MEMTABLES = 4;

    /** The files are listed less often the more there are. */
    private static final long LISTING_MILLIS_PER_FILE = 10;

    /** The average rate of rewrites while the store is not idle. */
    private static final long BUSY_BYTES_PER_MILLI = 16 << 10;

    /** Under writes, a file is recompressed only after it has lasted this long, and is likely to last longer. */
    private static final long SETTLED_MILLIS = 10 * 60_000;

    /** One run rewrites about this much at most, because its thread has other duties. */
    private static final long RUN_BYTES = 512 << 20;

    /** The state of one column family. */
    private static final class State {
        final Family family;
        volatile FamilyFiles files = FamilyFiles.UNKNOWN;
        long kept; // deletions that the last compaction did not remove
        long compactedVersion = -1; // of the files that the last compaction left
        long deletions;
        long unchangedSinceMillis;
        boolean isSettled; // whether no compaction was due or in progress at the last check

        State(Family family) {
            this.family = family;
        }
    }

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final WriteBuffer buffer;
    private final List<State> families =
            Stream.of(Family.values()).map(State::new).toList();
    private final long partBytes;
    private final boolean recompresses;
    private volatile boolean isRewriting;
    private long checkedMillis;
    private long checkedBytes = -1;
    private boolean wasIdle; // between the last two checks
    private long nextListingMillis = Long.MIN_VALUE;
    private long nextRewriteMillis = Long.MIN_VALUE;
    private final Queue<Rewrite> rewrites = new ArrayDeque<>();
    private Map<String, Long> plannedSinceMillis = Map.of(); // by the name of the first file of a rewrite

    IdleCompactor(RocksDatabase database, RocksWriter writer, WriteBuffer buffer, RocksOptions options) {
        this.partBytes = PART_MEMTABLES * options.writeBufferBytes();
        this.recompresses = options.compression() == RocksOptions.Compression.AUTO;
        this.database = database;
        this.writer = writer;
        this.buffer = buffer;
    }

    /** Does the work that is due at this monotonic time. */
    void runOnce(long nowMillis, LongSupplier spareBytes) {
        if (checkedBytes < 0 || nowMillis - checkedMillis >= CHECK_MILLIS) {
            check(nowMillis, spareBytes);
        }
        rewrite(nowMillis, spareBytes);
    }

    private boolean isIdle() {
        return wasIdle && buffer.addedBytes() - checkedBytes <= IDLE_BYTES;
    }

    private void check(long nowMillis, LongSupplier spareBytes) {
        boolean isFirst = checkedBytes < 0;
        long added = buffer.addedBytes();
        wasIdle = !isFirst && added - checkedBytes <= IDLE_BYTES;
        checkedMillis = nowMillis;
        checkedBytes = added;
        if (nowMillis < nextListingMillis) {
            return;
        }
        for (State state : families) {
            list(state);
            writer.fitFileSize(state.family, state.files.sum(Sst::bytes));
            state.isSettled = !database.isCompactionDue(state.family);
            // Checked for each column family, because writes may have resumed during the previous compaction.
            if (isIdle() && (hasGarbage(state, nowMillis) || isTopHeavy(state))) {
                compact(state, spareBytes);
            }
        }
        nextListingMillis = nowMillis + LISTING_MILLIS_PER_FILE * sum(file -> 1);
        if (!isFirst) { // the first seconds after a start belong to clients
            plan(nowMillis);
        }
    }

    private void list(State state) {
        state.files = state.files.updated(database, state.family);
    }

    private long sum(ToLongFunction<Sst> quantity) {
        return families.stream().mapToLong(state -> state.files.sum(quantity)).sum();
    }

    /** Adds statistics under their INFO names, as of the last listing of the files. May be called from any thread. */
    void stats(Map<String, Long> stats) {
        stats.merge("running_compactions", isRewriting ? 1L : 0L, Long::sum); // RocksDB does not count rewrites
        stats.put("uncompressed_bytes", sum(Sst::rawBytes));
        stats.put("compressed_bytes", sum(Sst::dataBytes));
        stats.put("pending_conversion_files", sum(file -> file.hasOldLayout() ? 1 : 0));
        stats.put("pending_conversion_bytes", sum(file -> file.hasOldLayout() ? file.bytes() : 0));
    }

    // ---- compactions of a column family

    private boolean hasGarbage(State state, long nowMillis) {
        FamilyFiles files = state.files;
        long flushed = deletions(files);
        state.kept = Math.min(state.kept, flushed);
        long deletions = flushed - state.kept + buffer.deletions(state.family, RANGE_ROWS);
        if (deletions != state.deletions) {
            state.deletions = deletions;
            state.unchangedSinceMillis = nowMillis;
        }
        long sstBytes = files.sum(Sst::bytes);
        long bytes = sstBytes + files.blobBytes();
        double likely = bytes * Math.min(1, (double) deletions / Math.max(1, files.sum(Sst::rows)));
        double possible = Math.min((double) bytes, SKEW * likely + (deletions > 0 ? files.blobBytes() : 0));
        long worthwhile = Math.max(GARBAGE_BYTES_MIN, bytes / GARBAGE_PART);
        long waitedMillis = nowMillis - state.unchangedSinceMillis;
        return likely >= worthwhile
                || (possible >= worthwhile && waitedMillis > CHECK_MILLIS + sstBytes / DOUBTFUL_BYTES_PER_MILLI);
    }

    private static long deletions(FamilyFiles files) {
        return files.sum(file -> file.deletions() + RANGE_ROWS * file.rangeDeletions());
    }

    private static boolean isTopHeavy(State state) {
        FamilyFiles files = state.files;
        double share = Math.max(files.upperShare(Sst::bytes), files.upperShare(Sst::rows));
        return state.isSettled
                && files.version() != state.compactedVersion
                && share >= UPPER_SHARE
                && share * (files.sum(Sst::bytes) + files.blobBytes()) >= GARBAGE_BYTES_MIN;
    }

    /** Whether there is space for the output of one range, and for further writes in proportion to the data. */
    private boolean hasSpace(State state, LongSupplier spareBytes) {
        long bytes = state.files.sum(Sst::bytes);
        return spareBytes.getAsLong() >= Math.max(Math.min(bytes, 4 * partBytes), bytes / GARBAGE_PART);
    }

    private void compact(State state, LongSupplier spareBytes) {
        if (!hasSpace(state, spareBytes)) {
            return;
        }
        buffer.flush();
        long flushed = buffer.flushedFrame();
        byte[] from = null;
        for (byte[] to : writer.boundaries(state.family, partBytes)) {
            long added = buffer.addedBytes();
            writer.compact(state.family, from, to);
            writer.adjustBlobCollection();
            if (!hasSpace(state, spareBytes) || buffer.addedBytes() - added > IDLE_BYTES) {
                return;
            }
            from = to;
        }
        writer.compact(state.family, from, null);
        list(state);
        // RocksDB moves a file that overlaps no other without removing its tombstones. Another try would not help.
        state.kept = buffer.flushedFrame() == flushed && !buffer.isFlushing() ? deletions(state.files) : 0;
        state.compactedVersion = state.files.version();
        state.deletions = 0;
    }

    // ---- rewrites of single files

    private void plan(long nowMillis) {
        List<Rewrite> plan = families.stream()
                .flatMap(state -> Rewrite.plan(state.family, state.files, recompresses).stream())
                .sorted(Comparator.comparing(Rewrite::reason))
                .toList();
        Map<String, Long> since = new HashMap<>();
        rewrites.clear();
        for (Rewrite rewrite : plan) {
            String name = rewrite.files().get(0).name();
            long sinceMillis = plannedSinceMillis.getOrDefault(name, nowMillis);
            since.put(name, sinceMillis);
            if (rewrite.reason() != Rewrite.Reason.RECOMPRESSION
                    || (isIdle() && families.get(rewrite.family().ordinal()).isSettled)
                    || nowMillis - sinceMillis >= SETTLED_MILLIS) {
                rewrites.add(rewrite);
            }
        }
        plannedSinceMillis = since;
    }

    private void rewrite(long nowMillis, LongSupplier spareBytes) {
        long bytes = 0;
        while (!rewrites.isEmpty() && bytes < RUN_BYTES && (isIdle() || nowMillis >= nextRewriteMillis)) {
            Rewrite next = rewrites.remove();
            // A checkpoint may keep the replaced files, so rewrites must not use up the space that writes need.
            if (spareBytes.getAsLong() >= 2 * next.bytes() + Math.min(sum(Sst::bytes), 4 * partBytes)) {
                isRewriting = true;
                try {
                    writer.rewrite(next.family(), next.files(), next.reason() == Rewrite.Reason.RECOMPRESSION);
                } finally {
                    isRewriting = false;
                }
                bytes += next.bytes();
                // Runs are a second apart, so smaller files may follow each other within one.
                nextRewriteMillis = nowMillis + bytes / BUSY_BYTES_PER_MILLI / 1000 * 1000;
            }
        }
    }
}
