package io.cairn.engine;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.StoreFullException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of an engine. Each has its own thread, so that time-critical work never waits for long-running
 * work.
 *
 * <ul>
 *   <li>{@code free-space} monitors free disk space and refuses writes when it is too low. It runs ten times per second
 *       and wakes the other tasks if anything was written or a key has expired. On an idle server it runs once per
 *       second, or when a key expires.
 *   <li>{@code janitor} expires and evicts keys.
 *   <li>{@code log-retention} flushes rows and deletes old WAL segments.
 *   <li>{@code garbage} deletes the rows of dropped values, triggers compaction and maintains rollback points.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Janitor {
    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int MIN_STEPS = 8;
    private static final long BEHIND_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long TICK_MILLIS = 100;
    private static final long IDLE_MILLIS = 1000;
    private static final int ROLLBACK_SPACE_FACTOR = 4; // rollback points need this multiple of the minimum free space

    private final Engine engine;
    private final EngineContext handle;
    private final LongSupplier wallMillis;
    private final FreeSpace space;
    private final Expirer expirer;
    private final TtlStatistics ttlStatistics;
    private final CommandBatch evicting;
    private final Collector collector;
    private final PeriodicTask deletions;
    private final List<PeriodicTask> others;
    private final PeriodicTask watch;
    private final List<PeriodicTask> all;
    private volatile LongSupplier period = () -> TICK_MILLIS;
    private volatile boolean expires = true;
    private volatile boolean closed;

    Janitor(Engine engine, EngineContext handle, EngineOptions options) {
        this.engine = engine;
        this.handle = handle;
        this.wallMillis = options.wallMillis();
        space = new FreeSpace(handle, options, engine::usableBytes);
        expirer = new Expirer(handle, options.wallMillis());
        ttlStatistics = new TtlStatistics(handle);
        evicting = new CommandBatch(handle, true);
        collector = new Collector(handle);
        LogRetentionTask retention = new LogRetentionTask(engine, handle, options, space);
        deletions = new PeriodicTask("janitor", IDLE_MILLIS, handle, this::deleteKeys);
        others = List.of(
                new PeriodicTask("log-retention", IDLE_MILLIS, handle, () -> retain(retention)),
                deletions,
                new PeriodicTask("garbage", IDLE_MILLIS, handle, this::collect));
        watch = new PeriodicTask("free-space", this::delayMillis, handle, this::checkAndWake);
        all = Stream.concat(Stream.of(watch), others.stream()).toList();
    }

    /** Enables or disables active expiry (DEBUG SET-ACTIVE-EXPIRE). */
    public void expires(boolean active) {
        expires = active;
    }

    /** Returns whether expiry lags so far that batches which add keys with a TTL must {@link #help}. */
    public boolean isExpiryBehind() {
        return expires && expirer.isBehind();
    }

    /**
     * Deletes expired keys in proportion to the keys with a TTL that the batch last added. The batch must be begun and
     * still empty, and the caller commits it.
     */
    public void help(CommandBatch batch) {
        expirer.help(batch);
    }

    /** Returns the number of keys deleted by expiry since the start. */
    public long expiredKeys() {
        return handle.expiredKeys();
    }

    /** The part of {@link #expiredKeys()} that active expiry deleted. */
    public long activelyExpiredKeys() {
        return expirer.expiredKeys();
    }

    /** Returns the number of hash fields deleted by expiry since the start. */
    public long expiredFields() {
        return expirer.expiredFields();
    }

    /** Returns the approximate average TTL in milliseconds of a database's expiring keys, or 0 if there are none. */
    public long averageTimeToLive(int db) {
        return ttlStatistics.average(db, wallMillis.getAsLong());
    }

    /** Returns a recent count of a database's hashes that have expiring fields. */
    public long expiringHashes(int db) {
        return ttlStatistics.hashes(db);
    }

    /** Returns the number of collections garbage-collected since the start. */
    public long collected() {
        return collector.collected();
    }

    /** Returns a lower bound on the collections and flushed databases that await garbage collection. */
    public long uncollected() {
        return collector.uncollected();
    }

    /** Sets the free space required to accept writes. It takes effect at the next check. */
    public void minFreeBytes(long bytes) {
        space.minFreeBytes(bytes);
    }

    /**
     * Returns the bytes that can be written before the disk is nearly full, or a negative number if it already is. May
     * be called from any thread.
     */
    public long spareBytes() {
        return space.spareBytes();
    }

    /** Returns the free disk space at the last check, or -1 before the first. */
    public long usableBytes() {
        return space.usableBytes();
    }

    /** Returns the free disk space required to accept writes. */
    public long leastBytes() {
        return space.minFreeBytes();
    }

    void start() {
        all.forEach(PeriodicTask::start);
    }

    /** Runs all pending work on the calling thread, task by task. For use when the threads are not started. */
    void tick() throws IOException {
        for (PeriodicTask each : all) {
            while (each.runOnce()) {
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
        watch.wake();
    }

    private long delayMillis() {
        boolean isWritten =
                !handle.primary() || !handle.keyspace().state().imports().isEmpty() || ttlStatistics.isScanning();
        long untilDue = expirer.nextMillis() - wallMillis.getAsLong();
        return isWritten ? TICK_MILLIS : Math.max(TICK_MILLIS, Math.min(period.getAsLong(), untilDue));
    }

    private boolean checkAndWake() {
        space.check();
        others.forEach(PeriodicTask::wakeIfWritten);
        if (wallMillis.getAsLong() >= expirer.nextMillis() || ttlStatistics.isScanning()) {
            deletions.wake();
        }
        return false;
    }

    private boolean retain(LogRetentionTask retention) throws IOException {
        retention.runOnce();
        handle.keyspace().store().usableBytes(engine.usableBytes());
        return false;
    }

    /** Returns whether there is more to delete. */
    private boolean deleteKeys() {
        KeyUsage usage = handle.keyspace().store().usage();
        if (usage != null) {
            usage.clock().at(wallMillis.getAsLong(), handle.usageForm());
        }
        boolean hasMoreToExpire = runSlice(() -> expires && expirer.runOnce());
        boolean hasMoreToEvict = runSlice(() -> engine.evictor().runOnce(evicting, wallMillis.getAsLong()));
        ttlStatistics.runOnce(wallMillis.getAsLong());
        return hasMoreToExpire || hasMoreToEvict;
    }

    /**
     * Runs {@code step} repeatedly for one time slice, so that expiry and eviction do not starve each other. Returns
     * whether work remains.
     */
    private boolean runSlice(BooleanSupplier step) {
        long until = System.nanoTime() + SLICE_NANOS;
        for (int done = 1; step.getAsBoolean(); done++) {
            while (!closed && handle.keyspace().isBehind() && System.nanoTime() - until < 0) {
                LockSupport.parkNanos(this, BEHIND_NANOS); // throttled like client writes, and no longer
            }
            if (closed || done >= MIN_STEPS && System.nanoTime() - until >= 0) {
                return true;
            }
        }
        return false;
    }

    private boolean collect() throws IOException {
        try {
            if (handle.failure() == null) {
                engine.maintainRollbackPoints(space.isBelow(ROLLBACK_SPACE_FACTOR));
            }
        } catch (StoreFullException e) {
            LOG.debug("skipping rollback points while the disk is full", e);
        }
        return collector.runOnce();
    }

    void close() {
        closed = true;
        all.forEach(PeriodicTask::stop);
        handle.keyspace().store().endMerges();
        all.forEach(PeriodicTask::join);
    }
}
