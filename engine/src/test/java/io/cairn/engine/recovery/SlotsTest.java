package io.cairn.engine.recovery;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.TestClock;
import io.cairn.engine.TestOptions;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Latin1;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Tier;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a cluster node stores its keys by slot. */
class SlotsTest {
    /** SET key value [expiry], DEL key. */
    private static final CommandExecutor COMMANDS = new CommandExecutor() {
        @Override
        public void execute(CommandBatch batch, int db, byte[][] args) {
            boolean sets = args[0][0] == 'S';
            long due = args.length > 3 ? Long.parseLong(text(args[3])) : MetaRow.NO_EXPIRY;
            batch.set(db, args[1], sets ? MetaRow.of(ValueType.STRING, Encoding.EMBSTR, false, due, args[2]) : null);
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return false;
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            each.accept(args[1], db);
        }
    };

    @TempDir
    private Path directory;

    @TempDir
    private Path copies;

    private CommittableBatch batch =
            new CommittableBatch(new EngineContext(Clock.SYSTEM), true); // of the engine that was opened last

    private Engine open(boolean memory, boolean inSlots) throws IOException {
        EngineOptions options =
                TestOptions.small(directory, memory, WalOptions.defaults(), TestClock.stopped(1_000_000));
        Engine engine = Engine.open(inSlots ? options.inSlots() : options, COMMANDS);
        batch = new CommittableBatch(engine.context(), true);
        return engine;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private void run(int db, String... words) {
        batch.begin(1_000_000);
        byte[][] args = Arrays.stream(words).map(Latin1::bytes).toArray(byte[][]::new);
        assertTrue(batch.tryLock(db, args[1]));
        batch.beginUnit(true);
        COMMANDS.execute(batch, db, args);
        batch.effect(db, args);
        batch.endUnit();
        batch.commit();
    }

    private void drop(int... slots) {
        BitSet dropped = new BitSet();
        Arrays.stream(slots).forEach(dropped::set);
        byte[] message = bytes("cairn:dropped-slots " + SlotRanges.text(dropped)); // as former versions logged it
        batch.exclusively(1_000_000, () -> {
            batch.whole().dropSlots(dropped);
            batch.logOutOfBand(bytes("PING"), message);
        });
    }

    /** All keys in the order of the walk, which agrees with all counts. */
    private List<String> keys(Engine engine) {
        assertSame(engine.context(), batch.context());
        batch.begin(1_000_000);
        List<String> keys = new ArrayList<>();
        Map<Integer, Long> counts = new TreeMap<>();
        try (KeyWalk walk = KeyWalk.ofDatabase(batch, 0, new byte[0])) {
            for (walk.seekToFirst(); walk.valid(); walk.next()) {
                keys.add(text(walk.key()));
                counts.merge(KeySlot.of(walk.key()), 1L, Long::sum);
            }
        }
        for (int slot = 0; slot < KeySlot.COUNT; slot++) {
            assertEquals(counts.getOrDefault(slot, 0L), batch.whole().keysInSlot(slot), "slot " + slot);
        }
        assertEquals(keys.size(), batch.whole().keys(0));
        batch.abandon();
        return keys;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countsAndIteratesBySlotAlsoAfterARestart(boolean memory) throws IOException {
        List<String> expected = new ArrayList<>();
        try (Engine engine = open(memory, true)) {
            for (int i = 0; i < 300; i++) {
                run(0, "SET", "key:" + i, "v");
                expected.add("key:" + i);
            }
            run(0, "SET", "{key:1}:b", "v");
            run(0, "DEL", "key:7");
            expected.add("{key:1}:b");
            expected.remove("key:7");
            expected.sort((one, other) -> {
                int slots = KeySlot.of(bytes(one)) - KeySlot.of(bytes(other));
                return slots != 0 ? slots : one.compareTo(other);
            });
            assertEquals(expected, keys(engine));
        }
        try (Engine engine = open(memory, true)) {
            assertEquals(expected, keys(engine));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void droppedSlotStaysEmptyAfterWalReplay(boolean memory) throws IOException {
        int slot = KeySlot.of(bytes("{a}"));
        Path copy = copies.resolve("crashed");
        try (Engine engine = open(memory, true)) {
            run(0, "SET", "{a}1", "old");
            run(0, "SET", "{a}2", "old");
            run(0, "SET", "other", "v");
            drop(slot, 5);
            assertEquals(List.of("other"), keys(engine));
            run(0, "SET", "{a}2", "new");
            assertEquals(2, keys(engine).size());
            LiveDirectory.copy(directory, copy); // as a crash would leave it: rows behind the log
        }
        directory = copy;
        try (Engine engine = open(memory, true)) {
            assertEquals(2, keys(engine).size());
            Collector collector = new Collector(engine.context());
            collector.runToEnd();
            assertTrue(keys(engine).contains("{a}2"));
            batch.begin(1_000_000);
            assertNull(batch.read(0, bytes("{a}1")));
            assertArrayEquals(bytes("new"), MetaRow.payload(assertNotNullRow(batch.read(0, bytes("{a}2")))));
            batch.abandon();
        }
    }

    /** Keys that a replica, or a node after a crash, has of a slot that is not its shard's yet. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void importingSlotsAreHiddenUntilTheImportCompletes(boolean memory) throws IOException {
        BitSet slot = new BitSet();
        slot.set(KeySlot.of(bytes("{a}")));
        try (Engine engine = open(memory, true)) {
            run(0, "SET", "other", "v");
            batch.exclusively(1_000_000, () -> batch.whole().importing("one", slot));
            run(0, "SET", "{a}1", "v");
            run(0, "SET", "{a}2", "v");
            assertSeen(List.of("other"));
            batch.exclusively(1_000_000, () -> batch.whole().importing("again", slot));
            batch.exclusively(1_000_000, () -> batch.whole().imported("again"));
            assertSeen(List.of("{a}1", "{a}2", "other"));
            batch.exclusively(1_000_000, () -> batch.whole().importing("two", slot));
            engine.keepRows();
            LiveDirectory.copy(directory, copies.resolve("crashed"));
        }
        directory = copies.resolve("crashed");
        try (Engine engine = open(memory, true)) {
            assertSeen(List.of("other"));
            assertEquals(
                    List.of("two"),
                    List.copyOf(engine.keyspace().state().imports().arriving().keySet()));
            engine.beginHistory();
            assertSeen(List.of("other"));
            batch.exclusively(1_000_000, () -> batch.whole().abortImports());
            assertTrue(engine.keyspace().state().imports().isEmpty());
            assertEquals(List.of("other"), keys(engine));
        }
    }

    private void assertSeen(List<String> expected) {
        batch.begin(1_000_000);
        List<String> seen = new ArrayList<>();
        for (byte[] prefix : List.of(new byte[0], bytes("{a}"))) {
            try (KeyWalk walk = KeyWalk.ofDatabase(batch, 0, prefix)) {
                for (walk.seekToFirst(); walk.valid(); walk.next()) {
                    seen.add(text(walk.key()));
                }
            }
        }
        assertEquals(Set.copyOf(expected), Set.copyOf(seen));
        assertEquals(expected.size(), batch.whole().keys(0));
        Set<String> drawn = new TreeSet<>();
        for (int i = 0; i < 100; i++) {
            byte[] row = Objects.requireNonNull(batch.whole().randomKey(0, new Random(i)))
                    .key();
            drawn.add(text(Arrays.copyOfRange(row, Integer.BYTES, row.length)));
        }
        assertEquals(Set.copyOf(expected), drawn);
        batch.abandon();
    }

    private static byte[] assertNotNullRow(byte[] row) {
        assertNotNull(row);
        return row;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void flushRemovesEarlierWritesAndKeepsLaterOnes(boolean memory) throws IOException {
        try (Engine engine = open(memory, true)) {
            run(0, "SET", "before", "v");
            batch.exclusively(1_000_000, () -> {
                COMMANDS.execute(batch, 0, new byte[][] {bytes("SET"), bytes("within"), bytes("v")});
                batch.whole().flush(0);
                COMMANDS.execute(batch, 0, new byte[][] {bytes("SET"), bytes("behind"), bytes("v")});
            });
            assertEquals(List.of("behind"), keys(engine));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void conversionMovesKeysOfDatabase0ToSlotsAndKeepsCollections(boolean memory) throws IOException {
        byte[] large = bytes("large");
        try (Engine engine = open(memory, false)) {
            for (int i = 0; i < 5000; i++) {
                run(0, "SET", "key:" + i, "v", String.valueOf(2_000_000 + i));
            }
            batch.exclusively(1_000_000, () -> {
                SetEdit set = Sets.edit(batch, 0, large, null);
                for (int i = 0; i < 2000; i++) {
                    set.add(bytes("member:" + i));
                }
                set.store();
            });
            engine.keepRows(); // that was not logged
        }
        try (Engine engine = open(memory, true)) {
            assertEquals(5001, keys(engine).size());
            assertEquals(5000, engine.keyspace().state().expires(0));
            Collector collector = new Collector(engine.context());
            collector.runToEnd();
            batch.begin(1_000_000);
            assertTrue(Sets.contains(batch, assertNotNullRow(batch.read(0, large)), bytes("member:1999")));
            batch.abandon();
            run(0, "DEL", "key:0");
        }
        try (Engine engine = open(memory, true)) {
            assertEquals(5000, keys(engine).size());
        }
        IOException refused = assertThrows(IOException.class, () -> open(memory, false));
        assertTrue(String.valueOf(refused.getMessage()).contains("cluster-enabled yes"));
    }

    /** A store whose write of that number fails, and all after it. */
    private static RowStore failing(RowStore store, int write) {
        AtomicInteger writes = new AtomicInteger();
        InvocationHandler calls = (proxy, method, args) -> {
            if (method.getName().equals("write") && writes.incrementAndGet() >= write) {
                throw new StorageException("the process ends here");
            }
            return method.invoke(store, args);
        };
        return (RowStore)
                Proxy.newProxyInstance(RowStore.class.getClassLoader(), new Class<?>[] {RowStore.class}, calls);
    }

    static List<Integer> failingWrites() {
        return Tier.rotate(2, List.of(1, 5, 2, 3, 4, 6, 7, 8));
    }

    /** The last writes come behind the step with which the slots count. */
    @ParameterizedTest
    @MethodSource("failingWrites")
    void interruptedConversionCompletesAtTheNextStart(int write) throws IOException {
        Path crashed = copies.resolve("crashed");
        try (Engine engine = open(false, false)) {
            for (int i = 0; i < 5000; i++) {
                run(0, "SET", "key:" + i, "v", String.valueOf(2_000_000 + i));
            }
            Keyspace whole = engine.keyspace();
            Keyspace keyspace = new Keyspace(failing(whole.store(), write), whole.wal(), whole.state());
            assertThrows(StorageException.class, () -> SlotConversion.run(keyspace));
            LiveDirectory.copy(directory, crashed);
        }
        directory = crashed;
        try (Engine engine = open(false, true)) {
            assertEquals(5000, keys(engine).size());
            assertEquals(5000, engine.keyspace().state().expires(0));
        }
    }

    @Test
    void conversionRefusesKeysInOtherDatabasesAndKeepsThem() throws IOException {
        try (Engine engine = open(false, false)) {
            run(3, "SET", "key", "v");
            assertEquals(1, engine.keyspace().state().keys(3));
        }
        IOException refused = assertThrows(IOException.class, () -> open(false, true));
        assertTrue(String.valueOf(refused.getMessage()).contains("database 3 has 1"));
        try (Engine engine = open(false, false)) {
            assertEquals(1, engine.keyspace().state().keys(3));
            assertFalse(engine.keyspace().state().hasSlots());
        }
    }
}
