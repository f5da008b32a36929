package io.cairn.server.execution;

import io.cairn.engine.keyspace.event.ChangeListener;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.server.blocking.Waiters;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Serves blocked clients after a change that no client command made: one from the replication stream, or an expiry.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReadyKeys implements ChangeListener {
    private record Changed(int db, ByteBuffer key) {}

    private final Waiters waiters;
    private final WorkerPool pool;
    private final ConditionPoller conditions;
    private final Pause pause;
    private final Set<Changed> scheduled = ConcurrentHashMap.newKeySet();

    ReadyKeys(Waiters waiters, WorkerPool pool, ConditionPoller conditions, Pause pause) {
        this.waiters = waiters;
        this.pool = pool;
        this.conditions = conditions;
        this.pause = pause;
    }

    @Override
    public boolean listens() {
        return !waiters.none();
    }

    /** Schedules a task that serves the clients blocked on the key. */
    @Override
    public void changed(int db, byte[] key) {
        Changed changed = new Changed(db, ByteBuffer.wrap(key));
        if (waiters.any(db, key) && scheduled.add(changed)) {
            pool.add(WorkerPool.Lane.DISK, worker -> {
                scheduled.remove(changed); // first, so that a later change schedules a new task
                BlockingBatch blockingBatch = worker.serve(db, key);
                if (blockingBatch != null) {
                    conditions.await(blockingBatch, () -> changed(db, key));
                }
            });
        }
    }

    /** Serving a blocked pop is a write, so this waits for the end of a pause. */
    @Override
    public void changedAll() {
        if (pause.isOn()) {
            conditions.await(new Pause.Hold(() -> !pause.isOn()), this::changedAll);
        } else {
            waiters.keys().forEach(key -> changed(key.db(), key.key()));
        }
    }
}
