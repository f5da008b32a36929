package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.engine.rows.ManualCompaction.Result;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.compaction.CompactionPlan.Activity;
import io.cairn.engine.rows.compaction.CompactionPlan.Part;
import io.cairn.engine.rows.rocks.CompactionPacer;
import io.cairn.engine.rows.rocks.FamilyFiles;
import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import io.cairn.engine.rows.rocks.GarbageSampler;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksWriter;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import io.cairn.engine.rows.rocks.RocksCompactions;

/**
 * Runs the compactions that writes do not cause: at full speed while there are few writes, and otherwise at a low rate.
 *
 * <p>In order of priority, it runs:
 *
 * <ol>
 *   <li>The {@link ManualCompaction}.
 *   <li>A compaction of the ranges that the {@link CompactionPlan} selects by their {@link GarbageEstimates}. Without it,
 *       the last tombstones and overwrites would never meet the rows that they replace.
 *   <li>In an idle store, a compaction of each column family that has a fifth of its bytes or rows above the last level,
 *       where they are compressed less and slow down reads.
 *   <li>Each {@link Rewrite}.
 * </ol>
 *
 * <p><i>Confined to the {@code idle-compaction} thread</i>, except for {@link #stats} and {@link #manual}.
 */
final class BackgroundCompactor {
    /** The store is idle if at most {@link #IDLE_BYTES} were written since the check that was this long ago. */
    private static final long CHECK_MILLIS = 5000;

    private static final long IDLE_BYTES = 256 << 10;
    private static final long UPPER_BYTES_MIN = 2 << 20;
    private static final double UPPER_SHARE = 0.2;

    /** The time without writes after which a column family is {@link Activity#UNCHANGED}. */
    private static final long UNCHANGED_MILLIS = 120_000;

    /** A manual compaction rewrites the blob files only if their garbage exceeds this share of the column family. */
    private static final double MANUAL_BLOB_SHARE = 0.01;

    /** The size of one key range, in memtables. */
    private static final int PART_MEMTABLES = 4;

    /** The files are listed less often the more there are. */
    private static final long LISTING_MILLIS_PER_FILE = 10;

    /** The average rate at which files are compacted while the store is not idle. */
    private static final long BUSY_BYTES_PER_MILLI = 16 << 10;

    /** Under writes, a file is recompressed only after it has lasted this long, and is likely to last longer. */
    private static final long SETTLED_MILLIS = 10 * 60_000;

    /** One run compacts about this much at most, because its thread has other duties. */
    private static final long RUN_BYTES = 512 << 20;

    private final RocksDatabase database;
    private final RocksCompactions rocks;
    private final CompactionSeries.Factory series;
    private final CompactionPacer pacer;
    private final WriteBuffer buffer;
    private final List<FamilyState> families =
            Stream.of(Family.values()).map(FamilyState::new).toList();
    private final GarbageEstimates estimates;
    private final ManualCompaction manual;
    private @Nullable CompactionPass pass;
    private @Nullable PassSchedule passSchedule; // null if the pass is manual
    private long request; // the last manual compaction that has got a pass
    private volatile long blobGarbageBytes;
    private final long partBytes;
    private final boolean recompresses;
    private volatile boolean isRewriting;
    private long checkedMillis;
    private volatile long checkedBytes = -1;
    private volatile boolean wasIdle; // between the last two checks
    private long nextListingMillis = Long.MIN_VALUE;
    private long nextWorkMillis = Long.MIN_VALUE;
    private final Queue<FamilyState> candidates = new ArrayDeque<>(); // for the next pass, in turn
    private final Queue<Rewrite> rewrites = new ArrayDeque<>();
    private Map<String, Long> plannedSinceMillis = Map.of(); // by the name of the first file of a rewrite

    BackgroundCompactor(
            RocksDatabase database,
            RocksCompactions rocks,
            CompactionSeries.Factory series,
            CompactionPacer pacer,
            WriteBuffer buffer,
            Path directory,
            RocksOptions options) {
        this.partBytes = PART_MEMTABLES * options.writeBufferBytes();
        this.recompresses = options.compression() == RocksOptions.Compression.AUTO;
        this.database = database;
        this.rocks = rocks;
        this.series = series;
        this.pacer = pacer;
        this.buffer = buffer;
        this.estimates = new GarbageEstimates(new GarbageSampler(database, buffer, directory), families);
        this.manual = new ManualCompaction(rocks::checkCancellations);
    }

    ManualCompaction manual() {
        return manual;
    }

    /** Does the work that is due at this monotonic time. */
    void runOnce(long nowMillis, LongSupplier spareBytes) {
        ManualCompaction.Status requested = manual.status();
        try {
            if (checkedBytes < 0 || nowMillis - checkedMillis >= CHECK_MILLIS) {
                check(nowMillis);
            }
            if (requested.isInProgress() && requested.request() != request) {
                beginManual(requested.request(), nowMillis, spareBytes);
            }
            // Samples must not evict a cached block, which may be the last intact copy of a corrupt one.
            if (database.corruption().files().isEmpty()) {
                estimates.renew(nowMillis, isIdle());
            }
            work(nowMillis, spareBytes);
        } catch (RuntimeException | Error e) {
            pass = null;
            manual.end(requested.request(), e instanceof StoreFullException ? Result.NO_SPACE : Result.ERR);
            throw e;
        }
    }

    /** Compacts until the rate is used up. */
    private void work(long nowMillis, LongSupplier spareBytes) {
        long bytes = 0;
        while (bytes < RUN_BYTES && !rocks.isCancelled() && (isIdle() || nowMillis >= nextWorkMillis)) {
            if (pass != null) {
                bytes += advance(pass, nowMillis, spareBytes);
            } else if (!candidates.isEmpty()) {
                begin(candidates.remove(), nowMillis, spareBytes);
            } else if (!rewrites.isEmpty()) {
                bytes += rewrite(rewrites.remove(), spareBytes);
            } else {
                return;
            }
            // Runs are a second apart, so smaller files may follow each other within one.
            nextWorkMillis = nowMillis + bytes / BUSY_BYTES_PER_MILLI / 1000 * 1000;
        }
    }

    private boolean isIdle() {
        return wasIdle && buffer.addedBytes() - checkedBytes <= IDLE_BYTES;
    }

    private void check(long nowMillis) {
        boolean isFirst = checkedBytes < 0;
        long added = buffer.addedBytes();
        wasIdle = !isFirst && added - checkedBytes <= IDLE_BYTES;
        checkedMillis = nowMillis;
        checkedBytes = added;
        if (candidates.isEmpty()) {
            candidates.addAll(families);
        }
        if (nowMillis < nextListingMillis) {
            return;
        }
        for (FamilyState state : families) {
            long changes = buffer.changes(state.family);
            state.changedMillis = changes == state.changes ? state.changedMillis : nowMillis;
            state.changes = changes;
            list(state, nowMillis);
            state.schedule.listed(nowMillis, database.isCompactionDue(state.family));
        }
        nextListingMillis = nowMillis + LISTING_MILLIS_PER_FILE * sum(file -> 1);
        if (!isFirst) { // the first seconds after a start belong to clients
            plan(nowMillis);
        }
    }

    private void list(FamilyState state, long nowMillis) {
        long version = state.files.version();
        state.files = state.files.updated(database, state.family);
        if (state.files.version() != version) {
            estimates.listed(nowMillis);
            blobGarbageBytes = database.blobGarbageBytes(Family.ROWS);
        }
    }

    private long sum(ToLongFunction<Sst> quantity) {
        return families.stream().mapToLong(state -> state.files.sum(quantity)).sum();
    }

    /** Adds statistics under their INFO names, as of the last listing of the files. May be called from any thread. */
    void stats(Map<String, Long> stats) {
        stats.merge("running_compactions", isRewriting ? 1L : 0L, Long::sum); // RocksDB does not count rewrites
        stats.put("reclaimable_bytes", estimates.bytes() + blobGarbageBytes);
        stats.put("uncompressed_bytes", sum(Sst::rawBytes));
        stats.put("compressed_bytes", sum(Sst::dataBytes));
        stats.put("pending_conversion_files", sum(file -> file.hasOldLayout() ? 1 : 0));
        stats.put("pending_conversion_bytes", sum(file -> file.hasOldLayout() ? file.bytes() : 0));
    }

    // ---- compactions of key ranges

    private CompactionPlan ranges(FamilyState state) {
        return new CompactionPlan(state.family, state.files, partBytes);
    }

    /**
     * The spare disk space at which a pass over files of this size stops. While a checkpoint keeps the replaced files, a
     * pass frees nothing, and would otherwise use up the space that writes need.
     */
    private long marginBytes(long fileBytes) {
        return Math.max(Math.min(fileBytes, 4 * partBytes), fileBytes / 8);
    }

    private void beginManual(long number, long nowMillis, LongSupplier spareBytes) {
        passSchedule = null;
        request = number;
        buffer.flush();
        families.forEach(state -> list(state, nowMillis));
        List<Part> parts =
                families.stream().flatMap(state -> ranges(state).all().stream()).toList();
        // An operator must be able to compact when space is already short.
        long margin = Math.min(marginBytes(database.fileBytes()), spareBytes.getAsLong() / 2);
        pass = new CompactionPass(series.begin(margin, true, () -> !manual.isInProgress(number)), rocks::readBytes, parts);
    }

    /** Begins a pass over a column family if it needs one. */
    private void begin(FamilyState state, long nowMillis, LongSupplier spareBytes) {
        boolean isIdle = isIdle();
        if (isCorrupt(state) || !state.schedule.allows(nowMillis, isIdle, pacer.throttlesWriters())) {
            return;
        }
        boolean isUnchanged =
                nowMillis - state.changedMillis >= UNCHANGED_MILLIS && buffer.changes(state.family) == state.changes;
        Activity activity = isUnchanged ? Activity.UNCHANGED : isIdle ? Activity.IDLE : Activity.BUSY;
        List<Part> worthwhile = ranges(state).worthwhile(estimates.of(state), activity);
        boolean isComplete = isIdle && isTopHeavy(state);
        List<Part> parts = isComplete ? ranges(state).all() : worthwhile;
        long margin = marginBytes(state.files.sum(Sst::bytes));
        long bytes = parts.stream().mapToLong(Part::bytes).sum();
        if (parts.isEmpty() || state.schedule.defers(nowMillis, bytes) || spareBytes.getAsLong() < margin) {
            return;
        }
        CompactionSeries compactions = series.begin(margin, true, () -> isComplete && !isIdle());
        if (parts.stream()
                .filter(part -> part.bytes() <= spareBytes.getAsLong()) // listing the inputs costs more
                .anyMatch(part -> compactions.fits(part.family(), part.from(), part.to(), spareBytes.getAsLong()))) {
            buffer.flush();
            state.schedule.begun(nowMillis);
            passSchedule = state.schedule;
            pass = new CompactionPass(compactions, rocks::readBytes, parts);
        }
    }

    private boolean isCorrupt(FamilyState state) {
        Set<String> corrupt = database.corruption().files().keySet();
        return state.files.files().stream().anyMatch(file -> corrupt.contains(file.name()));
    }

    private static boolean isTopHeavy(FamilyState state) {
        FamilyFiles files = state.files;
        double share = Math.max(files.upperShare(Sst::bytes), files.upperShare(Sst::rows));
        return state.schedule.isSettled()
                && files.version() != state.compactedVersion
                && share >= UPPER_SHARE
                && share * (files.sum(Sst::bytes) + files.blobBytes()) >= UPPER_BYTES_MIN;
    }

    /** Compacts the next part of a pass, and returns the bytes that this has read. */
    private long advance(CompactionPass current, long nowMillis, LongSupplier spareBytes) {
        long bytes = 0;
        Part part = current.next();
        if (part != null) {
            FamilyState state = families.get(part.family().ordinal());
            bytes = current.compactNext(state.files.updated(database, state.family), spareBytes, isIdle());
            list(state, nowMillis);
            if (part.from() == null && part.to() == null && current.result() == Result.OK) {
                state.compactedVersion = state.files.version();
            }
            manual.advance(request, current.percent());
        }
        // RocksDB knows the garbage in blob files only after the references to it have been compacted away.
        FamilyState elements = families.get(Family.ROWS.ordinal());
        if (current.next() == null
                && manual.isInProgress(request)
                && blobGarbageBytes > MANUAL_BLOB_SHARE * database.fileBytes(Family.ROWS)) {
            current.collectBlobs(database.blobFiles(), ranges(elements).all());
        }
        if (current.next() == null) {
            manual.end(request, rocks.isCancelled() ? Result.CANCELLED : current.result());
            if (passSchedule != null) {
                passSchedule.ended(nowMillis, current.result(), current.overheadBytes());
            }
            pass = null;
            plan(nowMillis); // the pass has replaced files
        }
        return bytes;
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
            FamilyState state = families.get(rewrite.family().ordinal());
            if (rewrite.reason() != Rewrite.Reason.RECOMPRESSION
                    || (isIdle() && state.schedule.isSettled())
                    || nowMillis - sinceMillis >= SETTLED_MILLIS) {
                rewrites.add(rewrite);
            }
        }
        plannedSinceMillis = since;
    }

    /** Returns the bytes that were rewritten. */
    private long rewrite(Rewrite next, LongSupplier spareBytes) {
        // A checkpoint may keep the replaced files, so rewrites must not use up the space that writes need.
        long margin = 2 * next.bytes() + Math.min(sum(Sst::bytes), 4 * partBytes);
        List<String> names = next.files().stream().map(Sst::name).toList();
        boolean usesZstd = next.reason() == Rewrite.Reason.RECOMPRESSION;
        isRewriting = true;
        try {
            boolean isRewritten = series.begin(margin, false, () -> false)
                    .rewrite(next.family(), names, next.files().get(0).level(), usesZstd, spareBytes.getAsLong());
            return isRewritten ? next.bytes() : 0;
        } finally {
            isRewriting = false;
        }
    }
}
