package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Shares one checkpoint among all replicas that request a full resync while it is in use.
 *
 * <p>The checkpoint pins the WAL until its last user is online and holds its own pin. Closing it closes a database and
 * deletes files, so that runs as a separate task: the last user may be an event loop.
 *
 * <p><i>Thread-safe.</i>
 */
final class SharedCheckpoints {
    /** One user's reference to a checkpoint. */
    final class Lease implements AutoCloseable {
        private final Shared shared;
        private boolean closed;

        private Lease(Shared shared) {
            this.shared = shared;
        }

        Checkpoint checkpoint() {
            return shared.checkpoint;
        }

        @Override
        public void close() {
            release(this);
        }
    }

    private static final class Shared {
        final Checkpoint checkpoint;
        int users;

        Shared(Checkpoint checkpoint) {
            this.checkpoint = checkpoint;
        }
    }

    private final Engine engine;
    private final Executor tasks;
    private @Nullable Shared current;

    SharedCheckpoints(Engine engine, Executor tasks) {
        this.engine = engine;
        this.tasks = tasks;
    }

    /**
     * Returns the current checkpoint if it has the current replication id and the WAL after it is intact and short
     * enough. Otherwise creates a new one.
     *
     * @param maxLogBytes maximum WAL bytes that may follow a reused checkpoint
     */
    synchronized Lease acquire(long maxLogBytes) throws IOException {
        Shared shared = current;
        Wal wal = engine.wal();
        if (shared == null
                || wal != null && shared.checkpoint.state().offset() < wal.intactFrom()
                || engine.offset() - shared.checkpoint.state().offset() > maxLogBytes
                || !shared.checkpoint
                        .state()
                        .identity()
                        .id()
                        .equals(engine.identity().id())
                || shared.checkpoint.state().offset() > engine.offset()) {
            shared = new Shared(engine.checkpoint());
            current = shared;
        }
        shared.users++;
        return new Lease(shared);
    }

    /** Creates a private checkpoint that does not pin the WAL, for a client that wants only the snapshot. */
    Lease acquireUnshared() throws IOException {
        Shared unshared = new Shared(engine.checkpoint());
        unshared.checkpoint.releaseWal();
        unshared.users = 1;
        return new Lease(unshared);
    }

    private synchronized void release(Lease lease) {
        if (lease.closed) {
            return;
        }
        lease.closed = true;
        Shared shared = lease.shared;
        if (--shared.users == 0) {
            if (current == shared) {
                current = null;
            }
            tasks.execute(shared.checkpoint::close);
        }
    }
}
