package io.cairn.server.execution;

import io.cairn.engine.keyspace.ChangeListener;
import io.cairn.engine.keyspace.Obstacle;
import io.cairn.server.blocking.Waiters;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Has clients served that wait for keys, when these were changed where nobody serves clients: by a primary's stream, or by an expiry.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReadyKeys implements ChangeListener {
    private record Changed(int db, ByteBuffer key) {}

    private final Waiters waiters;
    private final WorkerPool pool;
    private final Conditions conditions;
    private final Set<Changed> scheduled = ConcurrentHashMap.newKeySet();

    ReadyKeys(Waiters waiters, WorkerPool pool, Conditions conditions) {
        this.waiters = waiters;
        this.pool = pool;
        this.conditions = conditions;
    }

    @Override
    public boolean listens() {
        return !waiters.none();
    }

    /** Serves those who wait for the key soon. */
    @Override
    public void changed(int db, byte[] key) {
        Changed changed = new Changed(db, ByteBuffer.wrap(key));
        if (waiters.any(db, key) && scheduled.add(changed)) {
            pool.add(WorkerPool.Lane.DISK, worker -> {
                scheduled.remove(changed); // first: what changes from now on is looked at again
                Obstacle obstacle = worker.serve(db, key);
                if (obstacle != null) {
                    conditions.await(obstacle, () -> changed(db, key));
                }
            });
        }
    }

    @Override
    public void changedAll() {
        waiters.keys().forEach(key -> changed(key.db(), key.key()));
    }
}
