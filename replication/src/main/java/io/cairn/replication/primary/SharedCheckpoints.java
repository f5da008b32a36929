package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.wal.CommitLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoints of full resyncs. One is shared among all replicas that request a full resync while it is being sent,
 * and it is retained for a replica that may resume an interrupted transfer.
 *
 * <p>A checkpoint pins the WAL until its last lease ends. Closing it closes a database and deletes files, so that runs
 * as a separate task: the last user may be an event loop.
 *
 * <p><i>Thread-safe.</i>
 */
final class SharedCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(SharedCheckpoints.class);
    private static final int REASONS_MAX = 256;

    /** Each checkpoint costs memory and file descriptors, and replicas that keep failing may never come back. */
    static final int RETAINED_MAX = 4;

    /** One transfer's reference to a checkpoint. Only the first call that ends it has an effect. */
    final class Lease implements AutoCloseable {
        private final Shared shared;
        private final String replica;
        private final @Nullable String token;
        private long suspendedMillis = -1;
        private volatile @Nullable ChunkPlan plan;

        private Lease(Shared shared, String replica, @Nullable String token) {
            this.shared = shared;
            this.replica = replica;
            this.token = token;
        }

        Checkpoint checkpoint() {
            return shared.checkpoint;
        }

        /** The token with which the transfer can be resumed, or null if it cannot. */
        @Nullable
        String token() {
            return token;
        }

        /** The plan of a transfer in chunks, or null until it has been chosen. */
        @Nullable
        ChunkPlan plan() {
            return plan;
        }

        void plan(ChunkPlan chosen) {
            plan = chosen;
        }

        private boolean isSuspended() {
            return suspendedMillis >= 0;
        }

        /** Ends this lease, and retains the checkpoint if the transfer can be resumed. */
        void suspend() {
            retain(this);
        }

        /** Ends this lease, and remembers what to tell a replica that tries to resume. */
        void close(Resync.Reason reason) {
            release(this, reason);
        }

        @Override
        public void close() {
            release(this, null);
        }
    }

    private static final class Shared {
        final Checkpoint checkpoint;
        final @Nullable CommitLog wal;
        final boolean isPrivate;
        private boolean isClosed;

        Shared(Checkpoint checkpoint, @Nullable CommitLog wal, boolean isPrivate) {
            this.checkpoint = checkpoint;
            this.wal = wal;
            this.isPrivate = isPrivate;
        }

        long offset() {
            return checkpoint.state().offset();
        }

        synchronized void close() {
            if (!isClosed) {
                isClosed = true;
                checkpoint.close();
            }
        }
    }

    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private final Executor tasks;
    private final Clock clock;

    /** Held while a checkpoint is created, which takes long, and taken before this object's monitor. */
    private final Object creating = new Object();

    private final List<Lease> leases = new ArrayList<>();
    private final Set<Shared> open = ConcurrentHashMap.newKeySet();
    private final Map<String, Resync.Reason> reasons = new LinkedHashMap<>(); // by token, oldest first

    SharedCheckpoints(Engine engine, Supplier<ReplicationSettings> settings, Executor tasks) {
        this.engine = engine;
        this.settings = settings;
        this.tasks = tasks;
        this.clock = engine.clock();
    }

    /**
     * Returns a checkpoint that is being sent, if the WAL after it is intact and short enough, or else a new one.
     *
     * @param token identifies the transfer if it can be resumed
     */
    Lease acquire(String replica, @Nullable String token) throws IOException {
        synchronized (creating) {
            Lease joined = join(replica, token);
            if (joined != null) {
                return joined;
            }
            CommitLog wal = engine.wal();
            return lease(new Shared(engine.checkpoint(), wal, false), replica, token);
        }
    }

    private synchronized @Nullable Lease join(String replica, @Nullable String token) {
        for (int i = leases.size() - 1; i >= 0; i--) {
            Shared shared = leases.get(i).shared;
            if (!leases.get(i).isSuspended()
                    && !shared.isPrivate
                    && isContinued(shared)
                    && engine.offset() - shared.offset() <= settings.get().replicaLogBytesMax() / 2) {
                return lease(shared, replica, token);
            }
        }
        return null;
    }

    /** Whether the current WAL continues a checkpoint, under the same replication ID. */
    private boolean isContinued(Shared shared) {
        CommitLog wal = engine.wal();
        return wal == shared.wal
                && shared.offset() >= wal.intactFrom()
                && shared.offset() <= engine.offset()
                && shared.checkpoint
                        .state()
                        .identity()
                        .id()
                        .equals(engine.identity().id());
    }

    /** Creates a private checkpoint that does not pin the WAL, for a client that wants only the snapshot. */
    Lease acquireUnshared(String client) throws IOException {
        Shared unshared = new Shared(engine.checkpoint(), null, true);
        unshared.checkpoint.releaseWal();
        return lease(unshared, client, null);
    }

    private synchronized Lease lease(Shared shared, String replica, @Nullable String token) {
        Lease lease = new Lease(shared, replica, token);
        leases.add(lease);
        open.add(shared);
        return lease;
    }

    /**
     * Takes over the lease of an earlier connection, which this node may still consider open. Returns null if the
     * checkpoint is gone; {@link #reasonNotResumed} then tells why.
     */
    synchronized @Nullable Lease resume(String replica, String token) {
        Lease earlier = leases.stream()
                .filter(lease -> token.equals(lease.token))
                .findFirst()
                .orElse(null);
        if (earlier == null || releaseIfUnusable(earlier)) {
            return null;
        }
        leases.remove(earlier);
        Lease resumed = lease(earlier.shared, replica, token);
        resumed.plan = earlier.plan;
        return resumed;
    }

    synchronized Resync.Reason reasonNotResumed(String token) {
        return reasons.getOrDefault(token, Resync.Reason.RESUME_UNKNOWN);
    }

    private synchronized void retain(Lease lease) {
        if (lease.token != null && leases.contains(lease)) {
            Lease retained = lease(lease.shared, lease.replica, lease.token);
            retained.plan = lease.plan;
            retained.suspendedMillis = clock.monotonicMillis();
            leases.remove(lease);
            releaseIfUnusable(retained);
            while (suspended().stream().map(each -> each.shared).distinct().count() > RETAINED_MAX) {
                suspended().get(0).close(Resync.Reason.RESUME_EXPIRED);
            }
        } else {
            release(lease, null);
        }
    }

    /** Releases what is retained for a replica that has come back without resuming. */
    synchronized void forget(String replica) {
        suspended().stream().filter(lease -> lease.replica.equals(replica)).forEach(Lease::close);
    }

    /** The number of interrupted transfers whose checkpoint and WAL are retained. */
    int retained() {
        return suspended().size();
    }

    private synchronized List<Lease> suspended() {
        return leases.stream().filter(Lease::isSuspended).toList();
    }

    /** Releases retained checkpoints that have exceeded a limit. */
    void tick() {
        for (Lease lease : suspended()) {
            if (!releaseIfUnusable(lease) && isDiskShort(lease.plan)) {
                lease.close(Resync.Reason.RESUME_DISK_SPACE);
            }
        }
    }

    /** Leaves a margin, so that the space is freed before writes are refused. */
    private boolean isDiskShort(@Nullable ChunkPlan plan) {
        try {
            return engine.janitor().freeSpace().spareBytes()
                            <= engine.janitor().freeSpace().minFreeBytes() / 4
                    || (plan != null && !plan.hasSpace());
        } catch (StorageException e) {
            LOG.warn("cannot determine the free disk space", e);
            return true;
        }
    }

    private synchronized boolean releaseIfUnusable(Lease lease) {
        ReplicationSettings limits = settings.get();
        // A checkpoint of the memory engine keeps a copy of each row that changes, so it is not retained.
        long retentionMillis = engine.options().memory() ? 0 : limits.fullSyncRetentionMillis();
        if (!isContinued(lease.shared)) {
            lease.close(Resync.Reason.RESUME_HISTORY_CHANGED);
        } else if (engine.offset() - lease.shared.offset() > limits.replicaLogBytesMax()) {
            lease.close(Resync.Reason.RESUME_WAL_LIMIT);
        } else if (lease.isSuspended() && clock.monotonicMillis() - lease.suspendedMillis >= retentionMillis) {
            lease.close(Resync.Reason.RESUME_EXPIRED);
        }
        return !leases.contains(lease);
    }

    private synchronized void release(Lease lease, Resync.@Nullable Reason reason) {
        if (!leases.remove(lease)) {
            return;
        }
        Shared shared = lease.shared;
        if (reason != null && lease.token != null) {
            LOG.info(
                    "full resync can no longer be resumed replica={} reason={} offset={}",
                    lease.replica,
                    reason.code(),
                    shared.offset());
            reasons.put(lease.token, reason);
            if (reasons.size() > REASONS_MAX) {
                reasons.remove(reasons.keySet().iterator().next());
            }
        }
        if (leases.stream().noneMatch(other -> other.shared == shared)) {
            tasks.execute(() -> close(shared));
        }
    }

    private void close(Shared shared) {
        try {
            shared.close();
        } catch (StorageException e) {
            LOG.warn("cannot delete a checkpoint; the next start will delete it", e);
        } finally {
            open.remove(shared);
        }
    }

    /** Closes all checkpoints at shutdown, and waits for those that are being closed. */
    void close() {
        synchronized (this) {
            leases.clear();
        }
        open.forEach(this::close);
    }
}
