package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Seeded;
import io.cairn.wal.WalIdentity;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A cursor over keys, with what the batch has not committed yet. */
class KeyCursorTest {
    private final EngineContext context = new EngineContext(Clock.SYSTEM);
    private final CommittableBatch batch;
    private int steps;

    KeyCursorTest() {
        AppliedState state = AppliedState.empty(WalIdentity.of("f".repeat(40)), 16, 0, -1);
        context.keyspace(new Keyspace(counted(RowStore.class, new MemoryRowStore()), null, state));
        batch = new CommittableBatch(context, true);
        batch.begin(1);
    }

    /** Wraps the store and its cursors so that they count steps. */
    private <T> T counted(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            steps += method.getName().equals("next") ? 1 : 0;
            Object result = method.invoke(target, args);
            return result instanceof RowCursor cursor ? counted(RowCursor.class, cursor) : result;
        }));
    }

    private void put(int db, String key, boolean exists) {
        byte[] name = key.getBytes(StandardCharsets.US_ASCII);
        assertTrue(batch.tryLock(db, name));
        byte[] row = MetaRow.of(ValueType.STRING, Encoding.EMBSTR, false, MetaRow.NO_EXPIRY, name);
        batch.set(db, name, exists ? row : null);
    }

    private List<String> keys() {
        List<String> keys = new ArrayList<>();
        int namespace = batch.namespace(0);
        try (RowCursor cursor = batch.rows()
                .cursor(Family.META, SystemRows.namespaceStart(namespace), SystemRows.namespaceStart(namespace + 1))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                keys.add(new String(cursor.key(), 4, cursor.key().length - 4, StandardCharsets.US_ASCII));
            }
        }
        return keys;
    }

    /** A script alternates between writes and commands that iterate, count or sample keys, and may be rolled back. */
    @Seeded(runs = 10)
    void followsWritesAndRollbacks(long seed) {
        Random random = new Random(seed);
        TreeSet<String> model = new TreeSet<>();
        batch.commit();
        for (int script = 0; script < 5; script++) {
            batch.exclusively(1, () -> {
                runScript(model, random);
                batch.commit();
            });
        }
    }

    private void runScript(Set<String> model, Random random) {
        for (int step = 0; step < 40; step++) {
            CommittableBatch.Mark mark = batch.mark();
            TreeSet<String> before = new TreeSet<>(model);
            boolean exists = random.nextBoolean();
            for (int i = random.nextInt(200), end = i + random.nextInt(100); i < end; i++) {
                String key = "k" + (1000 + i);
                put(0, key, exists);
                put(1, key, !exists);
                model.remove(key);
                model.addAll(exists ? List.of(key) : List.of());
            }
            requireKeys(model, random);
            if (random.nextInt(3) == 0) {
                batch.rollback(mark);
                model.clear();
                model.addAll(before);
                requireKeys(model, random);
            }
        }
    }

    private void requireKeys(Set<String> model, Random random) {
        assertEquals(new ArrayList<>(model), keys());
        assertEquals(model.size(), batch.whole().keys(0));
        RowCursor.Pick drawn = batch.whole().randomKey(0, random);
        assertTrue(
                drawn == null
                        ? model.size() < 100
                        : model.contains(new String(MetaKey.name(drawn.key()), StandardCharsets.US_ASCII)));
    }

    @Test
    void aScriptStepsOverEachKeyThatItDeletedOnlyAFewTimes() {
        int keys = 2000;
        for (int i = 0; i < keys; i++) {
            put(0, "k" + i, true);
        }
        batch.exclusively(1, () -> {
            int namespace = batch.namespace(0);
            for (int i = 0; i < keys; i++) {
                try (RowCursor cursor = batch.rows().cursor(Family.META, SystemRows.namespaceStart(namespace), null)) {
                    cursor.seekToFirst();
                    put(0, new String(MetaKey.name(cursor.key()), StandardCharsets.US_ASCII), false);
                }
            }
            assertEquals(List.of(), keys());
        });
        assertTrue(steps < 32 * keys, steps + " steps");
    }

    /** RENAME moves the same array, so a key that is renamed back has its stored row again. */
    @Test
    void showsAKeyThatReturnsToItsStoredRowInsideAGap() {
        for (int i = 0; i < 40; i++) {
            put(0, "k" + i, true);
        }
        batch.exclusively(1, () -> {
            byte[] key = "k2".getBytes(StandardCharsets.US_ASCII);
            byte[] row = batch.write(0, key);
            keys().forEach(each -> put(0, each, false));
            assertEquals(List.of(), keys());
            batch.set(0, key, row);
            assertEquals(List.of("k2"), keys());
        });
    }

    @Test
    void showsUncommittedChangesOfTheBatch() {
        put(0, "a", true);
        put(0, "c", true);
        put(1, "other", true);
        batch.commit();
        batch.begin(2);
        assertEquals(List.of("a", "c"), keys());
        put(0, "b", true);
        put(0, "c", false);
        put(0, "d", false);
        assertEquals(List.of("a", "b"), keys());
        batch.abandon();
        batch.begin(3);
        assertEquals(List.of("a", "c"), keys());
    }
}
