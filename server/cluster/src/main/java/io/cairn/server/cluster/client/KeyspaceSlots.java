package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.KeyDeletion;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
    /** The spaces in which the last search has found keys although their counts were zero. */
    private final Set<Integer> uncounted = ConcurrentHashMap.newKeySet();

    /** Creates a view of the engine's keyspace. */
    public KeyspaceSlots(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
        this.deletion = new KeyDeletion(context);
    }

    @Override
    public long keysIn(int slot) {
        return Math.max(context.keyspace().state().keysOf(slot), uncounted.contains(slot) ? 1 : 0);
    }

    /** Without slots, as in a standalone group, this searches all databases. */
    @Override
    public boolean search(BitSet slots) {
        Keyspace keyspace = context.keyspace();
        AppliedState state = keyspace.state();
        BitSet spaces = state.hasSlots() ? slots : state.allSpaces();
        boolean isCounted = spaces.stream().anyMatch(space -> state.keysOf(space) > 0);
        BitSet found = isCounted ? new BitSet() : keyspace.search(ReadMode.DISK).withKeys(spaces);
        uncounted.removeIf(space -> spaces.get(space) && !found.get(space));
        found.stream().forEach(uncounted::add);
        return isCounted || !found.isEmpty();
    }

    @Override
    public void findKeys(BitSet slots) {
        context.keyspace().search(ReadMode.DISK).withReadableKeys(slots).stream()
                .forEach(uncounted::add);
    }

    @Override
    public BitSet mayHaveKeys(BitSet slots) {
        try {
            return context.keyspace().search(ReadMode.MEMORY).inUse(slots);
        } catch (WouldBlockException | StorageException unknown) {
            return (BitSet) slots.clone();
        }
    }

    @Override
    public boolean isArriving(int slot) {
        return context.keyspace().state().imports().slots().get(slot);
    }

    @Override
    public boolean isEmpty() {
        return context.keyspace().state().allKeys() == 0 && uncounted.isEmpty();
    }

    @Override
    public BitSet lost() {
        return context.keyspace().state().imports().lost();
    }

    @Override
    public boolean drop(BitSet slots) {
        synchronized (batch) {
            if (slots.cardinality() == Topology.SLOTS) {
                flush();
                return false;
            }
            return dropSome(slots);
        }
    }

    @Override
    public void flush() {
        synchronized (batch) {
            search(SlotData.allSlots());
            runExclusively(() -> {
                if (!isEmpty()) {
                    batch.whole().flushAll();
                    batch.logOutOfBand(FLUSHALL);
                }
            });
        }
    }

    /** Runs one step of the deletion. The keys are hidden from clients from the first call on. */
    private boolean dropSome(BitSet slots) {
        BitSet held = (BitSet) slots.clone();
        if (lost().intersects(slots)) { // Another search would scan the tombstones of the deleted keys.
            slots.stream().filter(slot -> keysIn(slot) == 0).forEach(held::clear);
        } else {
            held.and(context.keyspace().search(ReadMode.DISK).inUse(slots));
        }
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
        uncounted.removeIf(slots::get);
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
