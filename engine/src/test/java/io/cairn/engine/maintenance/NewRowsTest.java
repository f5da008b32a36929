package io.cairn.engine.maintenance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.Keys;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.platform.time.Clock;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;

/**
 * Tests large collections whose rows reach the store before their commit. However the batch, the process or the machine
 * stops, each key has one complete collection and no orphaned rows remain.
 */
class NewRowsTest {
    private static final int KEYS = 3;
    private static final int DATABASES = 16;

    @TempDir
    Path directory;

    private int directories;
    private int collections;

    /** A store in use. */
    private static final class Running {
        final RocksRowStore store;
        final EngineContext context = new EngineContext(Clock.SYSTEM);
        final Collector collector = new Collector(context);
        final CommittableBatch batch;

        Running(Path directory) {
            store = RocksRowStore.open(directory, RocksOptions.small());
            AppliedState state = StateRows.read(store, DATABASES);
            if (state == null) {
                state = AppliedState.empty(WalIdentity.of("f".repeat(40)), DATABASES, 0, -1);
                RowBatch first = store.newBatch();
                state.writeTo(first, 0);
                store.write(first);
                store.flush();
            }
            context.keyspace(new Keyspace(store, null, state));
            batch = new CommittableBatch(context, true);
            batch.begin(1);
        }

        void commit() {
            batch.commit();
            batch.begin(1);
        }

        void abandon() {
            batch.abandon();
            batch.begin(1);
        }

        /** As a kill leaves it: nothing is applied or flushed. */
        void end() {
            batch.abandon();
            store.close();
        }
    }

    @Seeded(runs = 2, longRuns = 100)
    void leavesCompleteCollectionsAndNoOrphanedRows(long seed) throws Exception {
        Random random = new Random(seed);
        Path current = directory.resolve("rows" + directories++);
        Running running = new Running(current);
        for (int step = 0; step < 40; step++) {
            switch (random.nextInt(9)) {
                case 0, 1 -> storeSet(running, random);
                case 2 -> storeSortedSet(running, random);
                case 3 -> running.commit();
                case 4 -> running.abandon();
                case 5 -> running.store.flush();
                case 6 -> running.collector.runOnce();
                case 7 -> copy(running, random.nextInt(KEYS), random.nextInt(KEYS));
                default -> {
                    if (random.nextBoolean()) { // a power cut: what was not flushed is gone
                        Path next = directory.resolve("rows" + directories++);
                        LiveDirectory.copy(current, next);
                        running.end();
                        current = next;
                    } else {
                        running.end();
                    }
                    running = new Running(current);
                    check(running);
                }
            }
        }
        running.commit();
        check(running);
        running.collector.runToEnd();
        checkNothingElse(running);
        running.end();
        try (Stream<Path> files = Files.list(current)) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.getFileName().toString().startsWith("run-"))
                            .toList());
        }
    }

    @Test
    void leavesNothingOfACollectionThatItsOwnBatchReplaces() {
        Running running = new Running(directory.resolve("rows"));
        for (int i = 0; i <= KEYS; i++) {
            storeSet(running, new Random(i));
        }
        running.commit();
        running.collector.runToEnd();
        checkNothingElse(running);
        running.end();
    }

    @Test
    @Tag("full")
    void copiesMoreThanFitsInTheHeap() {
        Running running = new Running(directory.resolve("rows"));
        running.context.configure(old -> old.withMaxHeapBytes(2 << 20));
        for (int i = 0; i < KEYS; i++) {
            storeSet(running, new Random(i));
            storeSortedSet(running, new Random(i + 1));
        }
        for (int i = 0; i < KEYS; i++) {
            copy(running, i, (i + 1) % KEYS);
        }
        running.commit();
        check(running);
        running.end();
    }

    /** Rows that the last flush knows nothing of are garbage as any: the disk has their space back when they are collected. */
    @Test
    void reclaimsRowsOrphanedByACrash() throws IOException {
        Path current = directory.resolve("rows");
        Running running = new Running(current);
        byte[] key = key(0);
        row(running, key);
        Random random = new Random(1);
        MemberSet members = new MemberSet();
        for (int i = 0; i < NewRows.MIN_INGESTED_ROWS; i++) {
            byte[] member = new byte[500];
            random.nextBytes(member);
            members.add(member);
        }
        Sets.store(running.batch, 0, key, members);
        Path left = directory.resolve("left");
        LiveDirectory.copy(current, left);
        running.end();

        running = new Running(left);
        assertTrue(fileBytes(running) > 10 << 20);
        running.collector.runToEnd();
        assertTrue(fileBytes(running) < 1 << 20, () -> "files are left");
        storeSet(running, random);
        running.commit();
        running.collector.runOnce();
        check(running);
        checkNothingElse(running);
        running.end();
    }

    /** As rows from the disk are that a server takes into memory. */
    @Test
    void marksOrphanedRowsAsGarbageInMemoryToo() {
        MemoryRowStore store = new MemoryRowStore();
        AppliedState state = AppliedState.empty(WalIdentity.of("f".repeat(40)), DATABASES, 0, -1);
        RowBatch rows = store.newBatch();
        state.writeTo(rows, 2);
        for (long version : new long[] {2, 3, 5}) {
            for (byte member = 0; member < 3; member++) {
                byte[] key = ByteBuffer.allocate(9).putLong(version).put(member).array();
                rows.put(version == 5 ? Family.SCORES : Family.ROWS, key, key);
            }
        }
        store.write(rows);
        try (Keyspace keyspace = new Keyspace(store, null, state)) {
            assertEquals(
                    List.of(false, true, false, true, false),
                    Stream.of(2L, 3L, 4L, 5L, 6L)
                            .map(keyspace.earlyVersions()::isGarbage)
                            .toList());
            AppliedState stored = StateRows.read(store, DATABASES);
            assertTrue(stored != null && stored.versions() == 5);
        }
    }

    private static long fileBytes(Running running) {
        return running.store.db().getLiveFilesMetaData().stream()
                .mapToLong(LiveFileMetaData::size)
                .sum();
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(US_ASCII);
    }

    private static byte @Nullable [] row(Running running, byte[] key) {
        assertTrue(running.batch.tryLock(0, key));
        return running.batch.write(0, key);
    }

    /** Members tell which collection they are of, and how many it has. */
    private byte[] member(int count, int index) {
        return (collections + ":" + count + ":" + index).getBytes(US_ASCII);
    }

    private static int count(Random random) {
        return (int) NewRows.MIN_INGESTED_ROWS + random.nextInt(1000) - 100;
    }

    private void storeSet(Running running, Random random) {
        byte[] key = key(random.nextInt(KEYS));
        row(running, key);
        collections++;
        int count = count(random);
        MemberSet members = new MemberSet();
        for (int i = 0; i < count; i++) {
            members.add(member(count, i));
        }
        Sets.store(running.batch, 0, key, members);
    }

    private void storeSortedSet(Running running, Random random) {
        byte[] key = key(random.nextInt(KEYS));
        row(running, key);
        collections++;
        int count = count(random);
        List<Scored> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            members.add(Scored.of(member(count, i), random.nextInt(100) - 50));
        }
        members.sort(Scored::compare);
        SortedSets.store(running.batch, 0, key, members);
    }

    private static void copy(Running running, int from, int to) {
        byte[] row = row(running, key(from));
        if (row != null && from != to) {
            row(running, key(to));
            running.batch.set(0, key(to), Keys.copy(running.batch, row));
        }
    }

    private static void check(Running running) {
        for (int number = 0; number < KEYS; number++) {
            byte[] row = row(running, key(number));
            if (row != null && MetaRow.type(row) == ValueType.SET) {
                Set<String> members = new HashSet<>();
                try (ElementCursor cursor = Sets.cursor(running.batch, row)) {
                    while (cursor.next()) {
                        Element element = cursor.element();
                        members.add(new String(element.member(), US_ASCII));
                        assertTrue(Sets.contains(running.batch, row, element.member()));
                    }
                }
                checkWhole(members, Sets.count(row));
            } else if (row != null) {
                Set<String> members = new HashSet<>();
                try (ScoredCursor cursor = SortedSets.byRank(running.batch, row, 0, SortedSets.size(row) - 1, false)) {
                    while (cursor.next()) {
                        Scored scored = cursor.current();
                        members.add(new String(scored.member(), US_ASCII));
                        assertEquals(scored.score(), SortedSets.score(running.batch, row, scored.member()));
                    }
                }
                checkWhole(members, SortedSets.size(row));
            }
        }
    }

    private static void checkWhole(Set<String> members, long count) {
        assertEquals(count, members.size());
        String[] first = members.iterator().next().split(":", -1);
        assertEquals(count, Long.parseLong(first[1]));
        for (int i = 0; i < count; i++) {
            assertTrue(members.contains(first[0] + ":" + first[1] + ":" + i));
        }
    }

    private static void checkNothingElse(Running running) {
        Set<Long> alive = new HashSet<>();
        for (int number = 0; number < KEYS; number++) {
            byte[] row = row(running, key(number));
            if (row != null) {
                alive.add(MetaRow.version(row));
            }
        }
        running.store.flush();
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            Set<Long> found = new HashSet<>();
            try (RowCursor cursor =
                    running.store.cursor(family, new byte[8], new byte[] {Byte.MAX_VALUE}, ReadMode.DISK)) {
                for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                    found.add(ByteBuffer.wrap(cursor.key()).getLong());
                }
            }
            found.removeAll(alive);
            assertEquals(Set.of(), found);
        }
    }
}
