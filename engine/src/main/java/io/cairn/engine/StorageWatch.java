package io.cairn.engine;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.ReadPool;
import io.cairn.platform.files.DiskCalls;
import io.cairn.platform.threads.WorkWatch;
import io.cairn.wal.CommitLog;
import io.cairn.wal.SyncPolicy;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Measures for how long this node's own storage has made no progress with the work that waits for it, whatever the cause.
 *
 * <p>It watches the appends to the WAL, its syncs, the syncs of state files, the flushes that writers wait for, the reads of
 * the row store, and the refusal of writes. Work that never reaches the storage does not count, so neither does a wait for
 * a script, a pause, a replica, eviction or the write rate limit. A large append or flush makes progress with each part
 * that it writes. Calls that are slow but return show in {@link #latencyMillis} instead.
 *
 * <p>Each call samples counters, and neither touches the disk nor takes a lock that is held during I/O. A fault is measured
 * from the first call that sees it. The engine must have its data.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StorageWatch {
    /** The longest stall with which a replica is still better off than a primary that steps down. */
    public static final long SUCCESSOR_TOLERANCE_MILLIS = 1_000;

    /** How much longer a sync may take while no client waits for it. */
    private static final long BACKGROUND_SYNC_MILLIS = 2_000;

    /** One kind of work, which is stalled while some is pending and a counter of completed work is unchanged. */
    private static final class Progress {
        private boolean wasPending;
        private long completed;
        private long sinceMillis;
        private long sampledMillis;

        /** Subtracts the time since the last sample instead of adding it, so that occasional work hides no stall. */
        void excuse(long nowMillis) {
            sinceMillis = Math.min(nowMillis, sinceMillis + 2 * (nowMillis - sampledMillis));
        }

        long stalledMillis(boolean isPending, long nowCompleted, long nowMillis) {
            if (!isPending || !wasPending || nowCompleted != completed) {
                sinceMillis = nowMillis;
            }
            sampledMillis = nowMillis;
            wasPending = isPending;
            completed = nowCompleted;
            return nowMillis - sinceMillis;
        }
    }

    private final EngineContext context;
    private final DiskCalls calls;
    private final BooleanSupplier hasSpaceAsPrimary;
    private final Predicate<CommitLog> isSyncing;
    private final WorkWatch flushWork;
    private final Progress appends = new Progress();
    private final Progress syncs = new Progress();
    private final Progress flushes = new Progress();
    private final Progress admissions = new Progress();
    private final Progress stateFiles = new Progress();

    StorageWatch(
            EngineContext context, DiskCalls calls, BooleanSupplier hasSpaceAsPrimary, Predicate<CommitLog> isSyncing) {
        this.context = context;
        this.calls = calls;
        this.hasSpaceAsPrimary = hasSpaceAsPrimary;
        this.isSyncing = isSyncing;
        this.flushWork = new WorkWatch(() -> context.awaitedBy(awaitedFlusher(context.keyspace())));
    }

    /** Returns the measurements of the writes and syncs in the data directory. */
    public DiskCalls calls() {
        return calls;
    }

    /** Returns the sustained latency of reads, writes or syncs, whichever is highest. */
    public long latencyMillis() {
        ReadPool pool = context.keyspace().readPool();
        return Math.max(
                pool == null ? 0 : pool.reads().latencyMillis(),
                Math.max(calls.writeLatencyMillis(), calls.syncLatencyMillis()));
    }

    /** Returns for how long the storage has been stalled, failing or refusing writes, or 0 if it is not. */
    public long faultMillis() {
        return faultMillis(BACKGROUND_SYNC_MILLIS);
    }

    /**
     * Returns the duration of the fault for which a primary steps down. Without {@code min-replicas-to-ack}, a sync that
     * no client waits for does not count, because a failover would lose the writes that are acknowledged meanwhile.
     */
    public long stepDownMillis() {
        return faultMillis(context.committed().required() > 0 ? BACKGROUND_SYNC_MILLIS : Long.MAX_VALUE);
    }

    /** Returns whether this node would accept writes as a primary, and has had no fault for longer than a tolerance. */
    public boolean canLead(long toleranceMillis) {
        return faultMillis(0) <= toleranceMillis && context.writeError() == null && hasSpaceAsPrimary.getAsBoolean();
    }

    private static List<Thread> awaitedFlusher(Keyspace keyspace) {
        Thread flusher = keyspace.store() instanceof DiskStore disk ? disk.awaitedFlusher() : null;
        return flusher == null ? List.of() : List.of(flusher);
    }

    /** The flush of a very large write sorts its rows for a long time before it writes any. */
    private long flushMillis(Keyspace keyspace, long now) {
        if (flushWork.isWorking()) {
            flushes.excuse(now);
        }
        boolean isPending = !awaitedFlusher(keyspace).isEmpty();
        long steps = isPending ? context.changeCount() + keyspace.diskStore().flushSteps() : 0;
        return flushes.stalledMillis(isPending, steps, now);
    }

    private synchronized long faultMillis(long backgroundSyncMillis) {
        long now = context.clock().monotonicMillis();
        Keyspace keyspace = context.keyspace();
        boolean refuses = context.writeError() != null && !keyspace.status().isFrozen(); // a repair makes progress
        long longest = Math.max(admissions.stalledMillis(refuses, 0, now), flushMillis(keyspace, now));
        // An append that keeps failing may write a part of its record each time.
        long appended = keyspace.end() + (keyspace.appender().hasFailedAppend() ? 0 : calls.writes());
        longest = Math.max(longest, appends.stalledMillis(keyspace.appender().hasPendingAppend(), appended, now));
        ReadPool pool = keyspace.readPool();
        longest = Math.max(longest, pool == null ? 0 : pool.reads().faults().millis());
        long synced = calls.syncs();
        longest = Math.max(
                longest, stateFiles.stalledMillis(calls.isSyncingStateFile(), synced, now) - backgroundSyncMillis);
        CommitLog wal = keyspace.wal();
        long syncMillis = syncs.stalledMillis(isSyncing.test(wal), synced, now);
        boolean isAwaited = wal.policy() == SyncPolicy.ALWAYS || wal.isBehind();
        return Math.max(longest, isAwaited ? syncMillis : syncMillis - backgroundSyncMillis);
    }
}
