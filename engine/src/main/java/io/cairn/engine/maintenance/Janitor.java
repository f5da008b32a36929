package io.cairn.engine.maintenance;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.eviction.DiskEvictor;
import io.cairn.engine.eviction.DroppedRows;
import io.cairn.engine.eviction.Eviction;
import io.cairn.engine.eviction.Evictor;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.WriteAdmission;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.purge.Purge;
import io.cairn.engine.purge.PurgeRun;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.task.Task;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the background tasks of an engine. Each has its own thread, so that time-critical work never waits for long-running
 * work. The optional ones obey the {@link io.cairn.engine.keyspace.state.PhaseTracker}.
 *
 * <ul>
 *   <li>{@code free-space} monitors free disk space and refuses writes when it is too low. It runs ten times per second
 *       and wakes the other tasks if anything was written or a key has expired. On an idle server it runs once per
 *       second, or when a key expires.
 *   <li>{@code janitor} expires keys, and evicts them from the memory engine. The {@link DiskEvictor} has its own threads.
 *   <li>{@code wal-retention} flushes rows, deletes old WAL segments and expired {@link ReplacedData}, and adjusts
 *       RocksDB's options.
 *   <li>{@code level0-merge} merges the small SST files of recent flushes.
 *   <li>{@code cache-review} finds out whether the store exceeds its caches, and saves the list of hot rows.
 *   <li>{@code key-scan} maintains the head table, and finds the long values that can be read without their heads.
 *   <li>{@code garbage} deletes the rows of dropped values, purges their key ranges and maintains rollback points.
 *   <li>{@code compaction} compacts the key ranges that have much garbage, does the work of COMPACT, and rewrites
 *       SST files that are outdated, tiny or worth recompressing.
 *   <li>{@code purge} does the work of a {@link Purge}.
 *   <li>{@code reference-check} runs the {@link ReferenceCheck}.
 *   <li>{@code scrub} verifies the checksums of all files and keeps track of the corrupt ones.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Janitor {
    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int MIN_STEPS = 8;
    private static final long TICK_MILLIS = 100;
    private static final long IDLE_MILLIS = 1000;
    private static final int ROLLBACK_SPACE_FACTOR = 4; // rollback points need this multiple of the minimum free space
    private static final int REPLACED_SPACE_FACTOR = 2; // and replaced data this multiple

    private final ActiveGeneration active;
    private final Evictor evictor;
    private final EngineContext context;
    private final Clock clock;
    private final FreeSpace space;
    private final Expirer expirer;
    private final TtlStatistics ttlStatistics;
    private final ActiveExpiry expiry;
    private final CommittableBatch evicting;
    private final Collector collector;
    private final DroppedRows dropped;
    private final DiskEvictor diskEvictor;
    private final Scrubber scrubber;
    private final ReplacedData replaced;
    private final WalRetentionTask retention;
    private final Purge purge;
    private final Task retaining;
    private final Task deletions;
    private final List<Task> others;
    private final Task watch;
    private final List<Task> all;
    private volatile LongSupplier period = () -> TICK_MILLIS;
    private volatile boolean closed;

    public Janitor(
            DataDirectory data,
            ActiveGeneration active,
            Eviction eviction,
            Evictor evictor,
            EngineContext context,
            EngineOptions options) {
        this.active = active;
        this.evictor = evictor;
        this.context = context;
        this.clock = context.clock();
        space = new FreeSpace(context, options, active::usableBytes);
        replaced = new ReplacedData(data, clock);
        expirer = new Expirer(context);
        ttlStatistics = new TtlStatistics(context);
        expiry = new ActiveExpiry(context, expirer, ttlStatistics);
        evicting = new CommittableBatch(context, true);
        dropped = new DroppedRows(context);
        collector = new Collector(context, dropped);
        diskEvictor = new DiskEvictor(context, eviction, dropped, data, options.memoryPool());
        retention = new WalRetentionTask(active, context, options, space);
        deletions = new Task("janitor", () -> IDLE_MILLIS, context, this::deleteKeys);
        deletions.thread.pendingWhile(() -> expiry.isEnabled() && clock.wallMillis() >= expirer.nextMillis());
        retaining = new Task("wal-retention", () -> IDLE_MILLIS, context, this::retain);
        retaining.thread.pendingWhile(retention::isFlushing);
        Task garbage = new Task("garbage", () -> IDLE_MILLIS, context, this::collect);
        others = List.of(
                retaining, deletions, garbage, new Task("level0-merge", () -> IDLE_MILLIS, context, this::mergeLevel0));
        Task scans = new Task("key-scan", () -> IDLE_MILLIS, context, this::scanKeys);
        ReferenceCheck references =
                new ReferenceCheck(context, data, () -> closed || space.isBelow(REPLACED_SPACE_FACTOR));
        Task checks = new Task("reference-check", () -> ReferenceCheck.ROUND_MILLIS, context, references::runOnce);
        watch = new Task("free-space", this::delayMillis, context, this::checkAndWake);
        Task reviews = new Task("cache-review", () -> IDLE_MILLIS, context, this::reviewCaches);
        reviews.thread.pendingWhile(() -> context.phases().priorities().phase() == Phase.WARMING);
        Task compactions = new Task("compaction", () -> IDLE_MILLIS, context, this::compact);
        scrubber = new Scrubber(data, active, options.clock(), context.phases());
        Task scrubs = new Task("scrub", scrubber::delayMillis, context, scrubber::runOnce);
        scrubs.thread.pendingWhile(() -> scrubber.status().isInProgress());
        purge = new Purge(new PurgeRun.Node(
                data, active, context, collector::completion, retention::committed, () -> closed, () -> {
                    garbage.thread.wake();
                    compactions.thread.wake();
                }));
        all = Stream.concat(
                        Stream.concat(Stream.of(watch, scans, checks), others.stream()),
                        Stream.of(reviews, compactions, scrubs, purge.task))
                .toList();
    }

    /** Returns the control and the statistics of expiry. */
    public ActiveExpiry expiry() {
        return expiry;
    }

    /** Returns the garbage collector of dropped values. */
    public Collector collector() {
        return collector;
    }

    /** Returns the monitor of the free disk space. */
    public FreeSpace freeSpace() {
        return space;
    }

    /** Returns the enforcement of the disk store's size limit. */
    public DiskEvictor diskEvictor() {
        return diskEvictor;
    }

    /** Returns the scrubber. */
    public Scrubber scrubber() {
        return scrubber;
    }

    /** Returns the retention of replaced data. */
    public ReplacedData replacedData() {
        return replaced;
    }

    /** Returns the removal of deleted data from all files. */
    public Purge purge() {
        return purge;
    }

    /** Sets the source of the offset up to which no failover can discard the WAL. Later WAL does not expire. */
    public void committedOffset(LongSupplier offset) {
        retention.committed(offset);
    }

    /**
     * Lets all WAL that has been written so far expire, unless the settings retain everything. It is deleted in the background,
     * once nothing needs it.
     */
    public void discardWal() throws IOException {
        context.awaitBatches(IDLE_MILLIS); // the request may have followed a deletion in the same batch
        context.shared(() -> {
            Keyspace keyspace = context.keyspace();
            if (keyspace.wal() instanceof Wal wal && (wal.retentionBytes() > 0 || wal.retentionMillis() > 0)) {
                wal.discardBefore(keyspace.appender().sealWal());
            }
        });
    }

    /** Starts a round of the WAL's retention. */
    public void retainWalSoon() {
        retaining.thread.wake();
    }

    public void start() {
        all.forEach(task -> task.thread.start());
        diskEvictor.start();
    }

    /** Runs all pending work on the calling thread, task by task. For use when the threads are not started. */
    public void tick() throws IOException {
        for (Task each : all) {
            while (each.round.run()) {
                // Repeat until the task has no more work.
            }
        }
    }

    /** Sets how often a primary checks for new writes. Call {@link #wake} when the supplied value changes. */
    public void period(LongSupplier millis) {
        period = millis;
    }

    /** Signals that a write is imminent. */
    public void wake() {
        watch.thread.wake();
    }

    private long delayMillis() {
        boolean isWritten =
                !context.primary() || !context.keyspace().state().imports().isEmpty() || ttlStatistics.isScanning();
        long untilDue = expirer.nextMillis() - clock.wallMillis();
        return isWritten ? TICK_MILLIS : Math.max(TICK_MILLIS, Math.min(period.getAsLong(), untilDue));
    }

    private boolean checkAndWake() {
        replaced.free(space.bytesBelow(REPLACED_SPACE_FACTOR));
        space.check();
        others.forEach(Task::wakeIfWritten);
        if (clock.wallMillis() >= expirer.nextMillis() || ttlStatistics.isScanning()) {
            deletions.thread.wake();
        }
        return false;
    }

    private boolean retain() throws IOException {
        replaced.expire();
        retention.runOnce();
        if (context.keyspace().store() instanceof DiskStore disk) {
            // The disk of a store with a limit is sized for twice that limit, however much is free now.
            disk.compactions().adjustOptions(active.usableBytes(), diskEvictor.maxBytes() > 0 ? 0 : space.spareBytes());
        }
        return false;
    }

    /** Returns whether there is more to delete. */
    private boolean deleteKeys() {
        KeyUsage usage = context.keyspace().store().usage();
        if (usage != null) {
            usage.clock().at(clock.monotonicMillis(), context.settings().usageForm());
        }
        boolean hasMoreToExpire = runSlice(() -> expiry.isEnabled() && expirer.runOnce());
        boolean hasMoreToEvict = usage != null && runSlice(() -> evictor.runOnce(evicting));
        ttlStatistics.runOnce();
        return hasMoreToExpire || hasMoreToEvict;
    }

    /**
     * Runs {@code step} repeatedly for one time slice, so that expiry and eviction do not starve each other. Returns
     * whether work remains.
     */
    private boolean runSlice(BooleanSupplier step) {
        WriteAdmission admission = context.admission();
        long until = Stopwatch.nanos() + SLICE_NANOS;
        for (int done = 1; step.getAsBoolean(); done++) {
            while (!closed
                    && !admission.mayWrite(
                            Stopwatch.nanos() - until < 0 ? Writer.MAINTENANCE : Writer.OVERDUE_MAINTENANCE)) {
                admission.backOff();
            }
            if (closed || (done >= MIN_STEPS && Stopwatch.nanos() - until >= 0)) {
                return true;
            }
        }
        return false;
    }

    private boolean mergeLevel0() {
        Keyspace keyspace = context.keyspace();
        if (keyspace.store() instanceof DiskStore disk && keyspace.failure() == null) {
            disk.compactions().mergeLevel0(space.spareBytes());
        }
        return false;
    }

    private boolean reviewCaches() {
        Keyspace keyspace = context.keyspace();
        if (keyspace.store() instanceof DiskStore disk) {
            if (keyspace.failure() == null) {
                disk.reviewCaches(clock.monotonicMillis());
            } else {
                disk.closeDeletedFiles(); // Compactions continue, and the recovery may need their space.
            }
        }
        return false;
    }

    /** A replica keeps the head table for its promotion. It scans no values, because it assumes the heads in its hints. */
    private boolean scanKeys() {
        Keyspace keyspace = context.keyspace();
        if (keyspace.failure() != null || !(keyspace.store() instanceof DiskStore disk)) {
            return false;
        }
        long keys = context.allowsUnreadOverwrites(keyspace) ? keyspace.state().allKeys() : 0;
        boolean hasMoreHeads =
                disk.cold().overwrites().maintain(keys, keyspace.state().allExpires());
        boolean hasMoreValues = context.primary() && disk.scanValues(() -> context.awaitBatches(IDLE_MILLIS));
        return hasMoreHeads || hasMoreValues;
    }

    private boolean collect() throws IOException {
        try {
            if (context.failure() == null) {
                active.maintainRollbackPoints(space.isBelow(ROLLBACK_SPACE_FACTOR));
            }
        } catch (StoreFullException e) {
            LOG.debug("skipping rollback checkpoints while the disk is full", e);
        }
        return collector.runOnce();
    }

    private boolean compact() {
        Keyspace keyspace = context.keyspace();
        // On a nearly full disk, UrgentCompactor compacts.
        if (keyspace.store() instanceof DiskStore disk && keyspace.failure() == null && space.spareBytes() >= 0) {
            disk.compactions().runBackground(clock.monotonicMillis(), space::spareBytes);
        }
        return false;
    }

    public void close() {
        closed = true;
        all.forEach(task -> task.thread.stop());
        diskEvictor.stop();
        dropped.close();
        if (context.keyspace().store() instanceof DiskStore disk) {
            disk.cancelCompactions();
        }
        all.forEach(task -> task.thread.join());
        diskEvictor.close();
    }
}
