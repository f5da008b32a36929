package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.KeyDeletion;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Implements {@link SlotData} on the engine's current keyspace.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyspaceSlots implements SlotData {
    private static final byte[] FLUSHALL = "FLUSHALL".getBytes(StandardCharsets.US_ASCII);
    private static final long PREEMPT_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final EngineContext context;
    private final CommittableBatch batch; // Its monitor guards itself and the following field.
    private final KeyDeletion deletion;

    /** Creates a view of the engine's keyspace. */
    public KeyspaceSlots(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
        this.deletion = new KeyDeletion(context);
    }

    @Override
    public long keysIn(int slot) {
        return context.keyspace().state().keysOf(slot);
    }

    @Override
    public boolean isArriving(int slot) {
        return context.keyspace().state().imports().slots().get(slot);
    }

    @Override
    public boolean isEmpty() {
        AppliedState state = context.keyspace().state();
        return (state.hasSlots() ? state.keys(0) : state.allKeys()) == 0;
    }

    @Override
    public BitSet lost() {
        return context.keyspace().state().imports().lost();
    }

    @Override
    public boolean drop(BitSet slots) {
        synchronized (batch) {
            if (slots.cardinality() == Topology.SLOTS) {
                runExclusively(() -> {
                    if (!isEmpty()) {
                        batch.whole().flushAll();
                        batch.logOutOfBand(FLUSHALL);
                    }
                });
                return false;
            }
            return dropSome(slots);
        }
    }

    /** Runs one step of the deletion. The keys are hidden from clients from the first call on. */
    private boolean dropSome(BitSet slots) {
        BitSet held = (BitSet) slots.clone();
        slots.stream().filter(slot -> keysIn(slot) == 0).forEach(held::clear);
        held.andNot(lost());
        if (!held.isEmpty()) {
            runExclusively(() -> {
                held.or(lost());
                batch.whole().lose(held);
            });
        }
        if (!context.primary()) {
            return false; // A replica receives the deletions from its primary.
        }
        if (deletion.run(slots)) {
            return true;
        }
        if (lost().intersects(slots)) {
            runExclusively(() -> {
                BitSet left = (BitSet) lost().clone();
                left.andNot(slots);
                batch.whole().lose(left);
            });
        }
        return false;
    }

    /**
     * Runs the change exclusively, if this node is a primary. A long-running script is preempted after a second,
     * because role changes wait for this method.
     */
    private void runExclusively(Runnable change) {
        Runnable work = () -> {
            if (context.primary()) {
                change.run();
            }
        };
        long since = Stopwatch.nanos();
        while (batch.tryExclusively(work) != null) {
            if (Stopwatch.nanos() - since > PREEMPT_AFTER_NANOS) {
                context.preempt(() -> batch.exclusively(work));
                return;
            }
            LockSupport.parkNanos(this, PAUSE_NANOS);
        }
    }
}
