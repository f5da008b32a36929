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
import io.cairn.engine.rows.rocks.RocksCompactions;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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
 * <p>Its {@link State} changes as follows. Rewrites run only while it is waiting. Only a manual compaction runs while the phase
 * defers upkeep.
 *
 * <pre>
 *   Waiting     -> Automatic   a column family needs a pass, and its PassSchedule allows one
 *   any state   -> Manual      an operator has made a new request; a pass in progress is abandoned
 *   Automatic   -> Waiting     the pass is complete or has failed, or it needs an idle store and the writes have returned
 *   Manual      -> Waiting     the pass is complete, has failed or is cancelled
 * </pre>
 *
 * <p>A store is idle while it writes at most 256 KiB in five seconds. A busy store compacts up to about 1 GB per minute,
 * and an idle one without pauses. Both slow down while clients read from the data files. A manual compaction has the
 * same pace, and skips the ranges that are already compacted or do not fit into the free space above the reserve.
 *
 * <p>An automatic pass runs only while the free space above the reserve exceeds a margin. The margin is an eighth of
 * the column family, or sixteen memtables if that is more, but never more than the whole column family. COMPACT
 * computes the margin for the whole store, and lowers it to half of the spare space at its start. It waits while free
 * space is below {@code min-free-disk-bytes}, where the server compacts by itself.
 *
 * <p>On a busy node, the pauses between key ranges set the pace, and one range runs as fast as any other compaction.
 *
 * <p>Only settled files are rewritten with Zstandard, because it takes three times the CPU time of LZ4.
 * {@code Level0Merger} and {@code LevelSizer} reduce the write amplification of the other compactions.
 *
 * <p><i>Confined to the {@code compaction} thread</i>, except for {@link #stats} and {@link #manual}.
 */
final class BackgroundCompactor {
    private static final long UPPER_BYTES_MIN = 2 << 20;
    private static final double UPPER_SHARE = 0.2;

    /** The time without writes after which a column family is {@link Activity#UNCHANGED}. */
    private static final long UNCHANGED_MILLIS = 120_000;

    /** A manual compaction rewrites the blob files only if their garbage exceeds this share of the column family. */
    private static final double MANUAL_BLOB_SHARE = 0.01;

    /** The size of one key range, in memtables. */
    private static final int PART_MEMTABLES = 4;

    /** The average rate at which files are compacted while the store is not idle. */
    private static final long BUSY_BYTES_PER_MILLI = 16 << 10;

    /** One run compacts about this much at most, so that the listing and the estimates stay current. */
    private static final long RUN_BYTES = 512 << 20;

    /** Which pass is in progress. */
    private sealed interface State {}

    private record Waiting() implements State {}

    private record Automatic(CompactionPass pass, PassSchedule schedule) implements State {}

    private record Manual(
            CompactionPass pass, long request, @Nullable PurgePasses purge) implements State {}

    private final RocksDatabase database;
    private final RocksCompactions rocks;
    private final CompactionSeries.Factory series;
    private final CompactionPacer pacer;
    private final WriteBuffer buffer;
    private final long partBytes;
    private final IdleDetector writes;
    private final FileInventory inventory;
    private final RewriteQueue rewrites;
    private final ManualCompaction manual;
    private final Queue<FamilyState> candidates = new ArrayDeque<>(); // for the next pass, in turn
    private State state = new Waiting();
    private long nextWorkMillis = Long.MIN_VALUE;

    BackgroundCompactor(
            RocksDatabase database,
            RocksCompactions rocks,
            CompactionSeries.Factory series,
            CompactionPacer pacer,
            WriteBuffer buffer,
            Path directory,
            RocksOptions options) {
        this.database = database;
        this.rocks = rocks;
        this.series = series;
        this.pacer = pacer;
        this.buffer = buffer;
        this.partBytes = PART_MEMTABLES * options.writeBufferBytes();
        this.writes = new IdleDetector(buffer::addedBytes);
        this.inventory = new FileInventory(database, buffer, directory);
        this.rewrites = new RewriteQueue(inventory, series, options.compression() == RocksOptions.Compression.AUTO);
        this.manual = new ManualCompaction(rocks::checkCancellations);
    }

    ManualCompaction manual() {
        return manual;
    }

    /** Adds statistics under their INFO names. */
    void stats(Map<String, Long> stats) {
        stats.merge("running_compactions", rewrites.isRewriting() ? 1L : 0L, Long::sum); // RocksDB omits rewrites
        inventory.stats(stats);
    }

    /** Does the work that is due at this monotonic time. */
    void runOnce(long nowMillis, LongSupplier spareBytes) {
        ManualCompaction.Status requested = manual.status();
        if (database.priorities().defersUpkeep() && !requested.isInProgress() && !(state instanceof Manual)) {
            inventory.families.forEach(family -> inventory.list(family, nowMillis)); // for INFO
            return;
        }
        try {
            findWork(nowMillis);
            if (requested.isInProgress()
                    && !(state instanceof Manual current && current.request == requested.request())) {
                state = beginManual(requested.request(), nowMillis, spareBytes);
            }
            // Samples must not evict a cached block, which may be the last intact copy of a corrupt one.
            if (database.corruption().files().isEmpty()) {
                inventory.estimates.renew(nowMillis, writes.isIdle());
            }
            work(nowMillis, spareBytes);
        } catch (RuntimeException | Error e) {
            state = new Waiting();
            manual.end(requested.request(), e instanceof StoreFullException ? Result.NO_SPACE : Result.ERR);
            throw e;
        }
    }

    private void findWork(long nowMillis) {
        if (!writes.check(nowMillis)) {
            return;
        }
        if (candidates.isEmpty()) {
            candidates.addAll(inventory.families);
        }
        if (inventory.listIfDue(nowMillis)) {
            rewrites.plan(nowMillis, writes.isIdle());
        }
    }

    /** Compacts until the rate is used up. */
    private void work(long nowMillis, LongSupplier spareBytes) {
        long bytes = 0;
        while (bytes < RUN_BYTES && !rocks.isCancelled() && (writes.isIdle() || nowMillis >= nextWorkMillis)) {
            if (state instanceof Manual current) {
                bytes += compactNext(current.pass, nowMillis, spareBytes);
                state = proceed(current, nowMillis);
            } else if (state instanceof Automatic current) {
                bytes += compactNext(current.pass, nowMillis, spareBytes);
                state = proceed(current, nowMillis);
            } else if (!candidates.isEmpty()) {
                state = beginAutomatic(candidates.remove(), nowMillis, spareBytes);
            } else if (!rewrites.isEmpty()) {
                bytes += rewrites.runNext(spareBytes.getAsLong(), Math.min(inventory.sum(Sst::bytes), 4 * partBytes));
            } else {
                return;
            }
            // Runs are a second apart, so smaller files may follow each other within one.
            nextWorkMillis = nowMillis + bytes / BUSY_BYTES_PER_MILLI / 1000 * 1000;
        }
    }

    // ---- transitions

    private State beginManual(long request, long nowMillis, LongSupplier spareBytes) {
        buffer.flush();
        inventory.families.forEach(family -> inventory.list(family, nowMillis));
        List<Part> parts = inventory.families.stream()
                .flatMap(family -> ranges(family).all().stream())
                .toList();
        // An operator must be able to compact when space is already short.
        long margin = Math.min(marginBytes(database.fileBytes()), spareBytes.getAsLong() / 2);
        CompactionSeries compactions = series.begin(margin, true, () -> !manual.isInProgress(request));
        PurgePasses purge = manual.isPurge(request) ? new PurgePasses(database, this::currentParts) : null;
        return new Manual(new CompactionPass(compactions, rocks::readBytes, parts), request, purge);
    }

    private List<Part> currentParts(Family family) {
        return new CompactionPlan(family, inventory.of(family).files.updated(database, family), partBytes).all();
    }

    /** Begins a pass over a column family if it needs one. */
    private State beginAutomatic(FamilyState family, long nowMillis, LongSupplier spareBytes) {
        boolean isIdle = writes.isIdle();
        if (isCorrupt(family) || !family.schedule.allows(nowMillis, isIdle, pacer.throttlesWriters())) {
            return state;
        }
        boolean isUnchanged =
                nowMillis - family.changedMillis >= UNCHANGED_MILLIS && buffer.changes(family.family) == family.changes;
        Activity activity = isUnchanged ? Activity.UNCHANGED : isIdle ? Activity.IDLE : Activity.BUSY;
        List<Part> worthwhile = ranges(family).worthwhile(inventory.estimates.of(family), activity);
        boolean isComplete = isIdle && isTopHeavy(family);
        List<Part> parts = isComplete ? ranges(family).all() : worthwhile;
        long margin = marginBytes(family.files.sum(Sst::bytes));
        long bytes = parts.stream().mapToLong(Part::bytes).sum();
        if (parts.isEmpty() || family.schedule.defers(nowMillis, bytes) || spareBytes.getAsLong() < margin) {
            return state;
        }
        CompactionSeries compactions = series.begin(margin, true, () -> isComplete && !writes.isIdle());
        if (parts.stream()
                .filter(part -> part.bytes() <= spareBytes.getAsLong()) // listing the inputs costs more
                .noneMatch(part -> compactions.fits(part.family(), part.from(), part.to(), spareBytes.getAsLong()))) {
            return state;
        }
        buffer.flush();
        family.schedule.begun(nowMillis);
        return new Automatic(new CompactionPass(compactions, rocks::readBytes, parts), family.schedule);
    }

    private State proceed(Manual current, long nowMillis) {
        CompactionPass pass = current.pass;
        manual.advance(current.request, pass.percent());
        PurgePasses purge = current.purge;
        boolean isComplete = pass.next() == null && manual.isInProgress(current.request);
        if (purge != null) {
            if (isComplete && pass.result() == Result.OK && !rocks.isCancelled()) {
                purge.extend(pass);
            }
        } else if (isComplete && inventory.blobGarbageBytes() > MANUAL_BLOB_SHARE * database.fileBytes(Family.ROWS)) {
            // RocksDB knows the garbage in blob files only after the references to it have been compacted away.
            pass.collectBlobs(
                    database.blobFiles(), ranges(inventory.of(Family.ROWS)).all());
        }
        if (pass.next() != null) {
            return current;
        }
        Result result = purge != null && pass.result() == Result.OK ? purge.result() : pass.result();
        manual.end(current.request, rocks.isCancelled() ? Result.CANCELLED : result);
        return endPass(nowMillis);
    }

    private State proceed(Automatic current, long nowMillis) {
        if (current.pass.next() != null) {
            return current;
        }
        current.schedule.ended(nowMillis, current.pass.result(), current.pass.overheadBytes());
        return endPass(nowMillis);
    }

    private State endPass(long nowMillis) {
        rewrites.plan(nowMillis, writes.isIdle()); // the pass has replaced files
        return new Waiting();
    }

    // ---- passes

    /** Compacts the next part of a pass if it has one, and returns the bytes that this has read. */
    private long compactNext(CompactionPass pass, long nowMillis, LongSupplier spareBytes) {
        Part part = pass.next();
        if (part == null) {
            return 0;
        }
        FamilyState family = inventory.of(part.family());
        long bytes = pass.compactNext(family.files.updated(database, part.family()), spareBytes, writes.isIdle());
        inventory.list(family, nowMillis);
        if (part.from() == null && part.to() == null && pass.result() == Result.OK) {
            family.compactedVersion = family.files.version();
        }
        return bytes;
    }

    private CompactionPlan ranges(FamilyState family) {
        return new CompactionPlan(family.family, family.files, partBytes);
    }

    /**
     * The spare disk space at which a pass over files of this size stops. While a checkpoint keeps the replaced files, a
     * pass frees nothing, and would otherwise use up the space that writes need.
     */
    private long marginBytes(long fileBytes) {
        return Math.max(Math.min(fileBytes, 4 * partBytes), fileBytes / 8);
    }

    private boolean isCorrupt(FamilyState family) {
        Set<String> corrupt = database.corruption().files().keySet();
        return family.files.files().stream().anyMatch(file -> corrupt.contains(file.name()));
    }

    private static boolean isTopHeavy(FamilyState family) {
        FamilyFiles files = family.files;
        double share = Math.max(files.upperShare(Sst::bytes), files.upperShare(Sst::rows));
        return family.schedule.isSettled()
                && files.version() != family.compactedVersion
                && share >= UPPER_SHARE
                && share * (files.sum(Sst::bytes) + files.blobBytes()) >= UPPER_BYTES_MIN;
    }
}
