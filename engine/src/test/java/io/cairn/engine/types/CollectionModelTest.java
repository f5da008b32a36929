package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/**
 * Random changes to a few collections of one type, committed, abandoned and rolled back, against models in the heap.
 *
 * @param <M> what a collection must be
 */
public abstract class CollectionModelTest<M> {
    public static final int KEYS = 3;

    public final Map<Integer, M> models = new HashMap<>();

    /** By key, the edits of a value that was packed by size, including those that were rolled back. */
    private final Map<Integer, Integer> edits = new HashMap<>();

    /** Counts an edit of a value that is packed by size. Returns whether enough of them have moved it to rows. */
    public final boolean hasBecomeHot(Workbench bench, int number, byte[] key) {
        byte[] row = bench.row(key);
        return edits.merge(number, 1, Integer::sum) >= 32 && row != null && MetaRow.inRows(row);
    }

    public RowStore openStore() {
        return new MemoryRowStore();
    }

    public abstract M copyOf(M model);

    /** Changes one collection and its model; may be refused midway. */
    public abstract void change(Workbench bench, Random random);

    /** Compares a collection with its model. */
    public abstract void check(Workbench bench, int number, Random random);

    /** Compares what a dump and a load of a collection make of it. */
    public abstract void reload(Workbench bench, int number) throws IOException;

    public final void changeAndCompare(Workbench bench, Random random, int steps) throws IOException {
        models.clear();
        edits.clear();
        Map<Integer, M> committed = snapshot();
        for (int step = 0; step < steps; step++) {
            Map<Integer, M> before = snapshot();
            CommittableBatch.Mark mark = bench.batch.mark();
            bench.batch.beginUnit(true);
            while (!tryChange(bench, random)) {
                bench.batch.rollback(mark);
                restore(before);
            }
            if (random.nextInt(6) == 0) {
                bench.batch.rollback(mark);
                restore(before);
            } else {
                bench.batch.endUnit();
            }
            if (random.nextInt(10) == 0) {
                bench.commit();
                if (random.nextInt(12) == 0) {
                    bench.store.flush();
                }
                committed = snapshot();
            } else if (random.nextInt(30) == 0) {
                bench.abandon();
                restore(committed);
            }
            int checked = random.nextInt(KEYS);
            Workbench.insist(() -> check(bench, checked, random));
        }
        bench.commit();
        for (int i = 0; i < KEYS; i++) {
            int key = i;
            Workbench.insist(() -> check(bench, key, random));
            Workbench.insist(() -> reload(bench, key));
        }
    }

    private boolean tryChange(Workbench bench, Random random) {
        try {
            change(bench, random);
            return true;
        } catch (WouldBlockException e) {
            return false;
        }
    }

    private Map<Integer, M> snapshot() {
        return copy(models);
    }

    private void restore(Map<Integer, M> to) {
        models.clear();
        models.putAll(copy(to));
    }

    private Map<Integer, M> copy(Map<Integer, M> all) {
        Map<Integer, M> copy = new HashMap<>();
        all.forEach((key, model) -> copy.put(key, copyOf(model)));
        return copy;
    }
}
