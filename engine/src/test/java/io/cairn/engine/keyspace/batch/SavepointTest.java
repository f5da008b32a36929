package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Seeded;
import io.cairn.wal.WalIdentity;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks nested savepoints, and that a batch's heap depends on the rows that it changes. */
class SavepointTest {
    private static final int KEYS = 4;

    private final EngineContext context = new EngineContext(Clock.SYSTEM);

    private record Add(int by) implements RowEdit {
        @Override
        public void apply(byte[] row) {
            row[0] += (byte) by;
        }

        @Override
        public void revert(byte[] row) {
            row[0] -= (byte) by;
        }
    }

    private record Savepoint(CommittableBatch.Mark mark, int[] model) {}

    private CommittableBatch begin() {
        context.keyspace(
                new Keyspace(new MemoryRowStore(), null, AppliedState.empty(WalIdentity.of("a".repeat(40)), 1, 0, -1)));
        CommittableBatch batch = new CommittableBatch(context, true);
        batch.begin(1);
        for (int i = 0; i < KEYS; i++) {
            assertTrue(batch.tryLock(0, key(i)));
        }
        batch.beginUnit(true);
        return batch;
    }

    private static byte[] key(int number) {
        return new byte[] {(byte) number};
    }

    private static byte[] meta(ValueType type, byte[] value) {
        return MetaRow.of(type, Encoding.RAW, false, MetaRow.NO_EXPIRY, value);
    }

    /** The model has the values of the keys and then those of the rows, with 0 for none. */
    @Seeded(runs = 20)
    void rollsBackToAnyActiveSavepoint(long seed) {
        Random random = new Random(seed);
        CommittableBatch batch = begin();
        Deque<Savepoint> active = new ArrayDeque<>();
        int[] model = new int[2 * KEYS];
        for (int step = 0; step < 2000; step++) {
            int action = random.nextInt(20);
            if (action < 4) {
                active.push(new Savepoint(batch.mark(), model.clone()));
            } else if (action < 9 && !active.isEmpty()) {
                while (active.size() > 1 && random.nextInt(5) == 0) {
                    active.pop(); // an exception can skip the release of inner savepoints
                }
                if (action < 7) {
                    batch.release(active.pop().mark());
                } else {
                    batch.rollback(active.element().mark());
                    model = active.element().model().clone();
                }
            } else if (action == 9 && random.nextInt(10) == 0) {
                batch.endUnit();
                batch.beginUnit(true);
                active.clear();
            } else {
                change(batch, model, random.nextInt(model.length), random.nextInt(5));
            }
            assertArrayEquals(model, values(batch), "step " + step);
        }
    }

    private static void change(CommittableBatch batch, int[] model, int index, int value) {
        byte[] key = key(index);
        if (index < KEYS) {
            batch.set(0, key, value == 0 ? null : meta(ValueType.STRING, key(value)));
        } else if (value == 0) {
            batch.rows().delete(Family.ROWS, key);
        } else if (model[index] != 0 && value % 2 == 0) {
            byte[] row = Objects.requireNonNull(batch.rows().get(Family.ROWS, key));
            batch.rows().edit(batch.rows().writable(Family.ROWS, key, row), new Add(value - model[index]));
        } else {
            batch.rows().put(Family.ROWS, key, key(value));
        }
        model[index] = value;
    }

    private static int[] values(CommittableBatch batch) {
        int[] values = new int[2 * KEYS];
        Arrays.setAll(values, i -> {
            byte[] row = i < KEYS ? batch.peek(0, key(i)) : batch.rows().get(Family.ROWS, key(i));
            return row == null ? 0 : row[row.length - 1];
        });
        return values;
    }

    @Test
    void countsRepeatedlyChangedRowsOnceAndEveryCommand() {
        context.configure(old -> old.withMaxHeapBytes(8 << 20));
        CommittableBatch batch = begin();
        CommittableBatch.Mark unit = batch.mark();
        byte[] chunk = new byte[8192];
        byte[] inline = meta(ValueType.STRING, chunk);
        Runnable tenThousandCommands = () -> {
            for (int i = 0; i < 10_000; i++) {
                CommittableBatch.Mark command = batch.mark();
                batch.rows().put(Family.ROWS, key(0), chunk);
                batch.rows().put(Family.ROWS, key(0), chunk);
                batch.set(0, key(1), inline);
                batch.release(command);
            }
        };
        tenThousandCommands.run();
        assertThrows(BatchTooLargeException.class, () -> {
            for (int i = 0; i < 3; i++) {
                tenThousandCommands.run();
            }
        });
        batch.rollback(unit);
        assertEquals(0, batch.needs().uncommittedBytes());
        assertNull(batch.rows().get(Family.ROWS, key(0)));
        assertFalse(batch.isTouched(0, key(1)));
    }

    @Test
    void editsACopyOfAStoredRow() {
        CommittableBatch batch = begin();
        byte[] stored = {1};
        CommittableBatch.Mark before = batch.mark();
        byte[] own = batch.rows().writable(Family.SCORES, key(0), stored);
        batch.rows().edit(own, new Add(2));
        assertSame(own, batch.rows().writable(Family.SCORES, key(0), own));
        assertArrayEquals(new byte[] {3}, batch.rows().get(Family.SCORES, key(0)));
        assertArrayEquals(new byte[] {1}, stored);
        batch.rollback(before);
        assertNull(batch.rows().get(Family.SCORES, key(0)));
    }

    @Test
    void ordersChangedKeysByWhenTheyGotTheirType() {
        CommittableBatch batch = begin();
        CommittableBatch.Mark unit = batch.mark();
        batch.set(0, key(0), meta(ValueType.STRING, key(1)));
        batch.set(0, key(1), meta(ValueType.LIST, key(1)));
        batch.touch(0, key(3));
        CommittableBatch.Mark command = batch.mark();
        batch.set(0, key(0), meta(ValueType.LIST, key(1)));
        batch.set(0, key(2), meta(ValueType.LIST, key(1)));
        batch.set(0, key(1), meta(ValueType.LIST, key(2)));
        batch.release(command);
        assertEquals(
                List.of(1, 0, 2),
                batch.changedKeys(unit).stream().map(key -> (int) key.key()[0]).toList());
    }
}
