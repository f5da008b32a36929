package io.cairn.engine.keyspace.batch;

import static io.cairn.testing.Latin1.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CommandBatchTest {
    private static final long NOW = 1_000_000;

    private final MemoryRowStore store = new MemoryRowStore();
    private final EngineContext context = new EngineContext(Clock.SYSTEM);
    private Keyspace keyspace = newKeyspace();
    private CommittableBatch batch = new CommittableBatch(context, true);

    private Keyspace newKeyspace() {
        return new Keyspace(store, null, AppliedState.empty(WalIdentity.of("a".repeat(40)), 4, 0, -1));
    }

    @BeforeEach
    void open() {
        keyspace = newKeyspace();
        context.keyspace(keyspace);
        batch = new CommittableBatch(context, true);
    }

    private static byte[] row(String value, long expireAtMillis) {
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, expireAtMillis, bytes(value));
    }

    private static byte[] collection(long version) {
        byte[] row = MetaRow.allocate(ValueType.HASH, Encoding.HASHTABLE, true, MetaRow.NO_EXPIRY, 16);
        MetaRow.payloadLong(row, 0, version);
        return row;
    }

    private void set(int db, String key, byte[] row) {
        batch.begin(NOW);
        assertTrue(batch.tryLock(db, bytes(key)));
        batch.beginUnit(true);
        batch.set(db, bytes(key), row);
        batch.effect(db, bytes("SET"), bytes(key), bytes("v"));
        batch.endUnit();
    }

    private String log() {
        return US_ASCII.decode(batch.log().parts().get(0)).toString();
    }

    @Test
    void seesItsOwnWritesBeforeOthersDo() {
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        CommittableBatch other = new CommittableBatch(context, true);
        other.begin(NOW);
        assertNotNull(batch.read(0, bytes("k")));
        assertNull(other.read(0, bytes("k")));
        batch.commit();
        assertNotNull(other.read(0, bytes("k")));
        other.commit();
    }

    @Test
    void expiresKeysByTheTimeOfTheBatch() {
        set(0, "k", row("v", NOW + 5));
        assertNotNull(batch.read(0, bytes("k")));
        batch.begin(NOW + 5);
        assertNull(batch.read(0, bytes("k")));
        batch.commit();
    }

    @Test
    void refusesChangesThatExceedTheHeapBudget() {
        context.configure(old -> old.withMaxHeapBytes(8 << 20));
        int most = (8 << 20) / 100;
        for (int step = 0; step < 3; step++) {
            batch.begin(NOW);
            batch.beginUnit(true);
            changeRows(most / 2);
            batch.endUnit();
            assertTrue(batch.needs().isFull());
            batch.commit(); // and nothing of it is in the heap
        }
        batch.begin(NOW);
        batch.beginUnit(true);
        CommittableBatch.Mark before = batch.mark();
        assertThrows(StorageException.class, () -> changeRows(most));
        batch.rollback(before);
        changeRows(most / 2); // what was taken back does not count
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(1, keyspace.state().keys(0));
    }

    private void changeRows(int count) {
        for (int i = 0; i < count; i++) {
            batch.rows()
                    .put(
                            Family.ROWS,
                            ByteBuffer.allocate(12).putLong(1).putInt(i).array(),
                            new byte[0]);
        }
    }

    @Test
    void uncommittedFlushHasNoEffect() {
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertThrows(
                StorageException.class,
                () -> batch.exclusively(NOW, () -> {
                    batch.whole().flush(0);
                    batch.whole().swap(1, 2);
                    assertEquals(0, batch.whole().keys(0));
                    assertEquals(1, keyspace.state().keys(0), "background work must not see, let alone store it");
                    throw new StorageException("the log is full");
                }));
        assertEquals(1, keyspace.state().keys(0));
        assertEquals(1, keyspace.state().namespace(1));
        batch.begin(NOW);
        assertNotNull(batch.read(0, bytes("k")));
        batch.commit();
    }

    @Test
    void rollbackUndoesWholeDatabaseOperations() {
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        set(1, "other", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        batch.exclusively(NOW, () -> {
            batch.beginUnit(true);
            batch.whole().flush(1);
            CommittableBatch.Mark mark = batch.mark();
            batch.whole().flush(0);
            batch.set(0, bytes("new"), row("v", MetaRow.NO_EXPIRY));
            batch.whole().swap(0, 2);
            batch.whole().flush(0);
            batch.rollback(mark);
            assertNotNull(batch.read(0, bytes("k")));
            batch.endUnit();
        });
        assertEquals(1, keyspace.state().keys(0));
        assertEquals(0, keyspace.state().keys(1));
        assertEquals(0, keyspace.state().namespace(0));
        assertNull(store.get(Family.SYSTEM, SystemRows.trashedNamespace(0), ReadMode.DISK));
        assertNotNull(store.get(Family.SYSTEM, SystemRows.trashedNamespace(1), ReadMode.DISK));
        batch.begin(NOW);
        assertNotNull(batch.read(0, bytes("k")));
        assertNull(batch.read(0, bytes("new")));
        batch.commit();
    }

    @Test
    void cachedRowFollowsRollbacksAndIsDroppedAtCommit() {
        byte[] element = bytes("version1element");
        batch.begin(NOW);
        batch.rows().put(Family.ROWS, element, bytes("one"));
        batch.endUnit();
        batch.commit();
        batch.begin(NOW);
        assertArrayEquals(bytes("one"), batch.rows().getAndKeep(element, false));
        assertNull(batch.rows().getAndKeep(bytes("version1other+++t"), true));
        CommittableBatch.Mark mark = batch.mark();
        batch.rows().put(Family.ROWS, element, bytes("two"));
        assertArrayEquals(bytes("two"), batch.rows().getAndKeep(element, false));
        batch.rows().delete(Family.ROWS, element);
        assertNull(batch.rows().getAndKeep(element, false));
        batch.rollback(mark);
        assertArrayEquals(bytes("one"), batch.rows().getAndKeep(element, false));
        batch.commit();

        CommittableBatch other = new CommittableBatch(context, true);
        other.begin(NOW);
        other.rows().put(Family.ROWS, element, bytes("three"));
        other.endUnit();
        other.commit();
        batch.begin(NOW);
        assertArrayEquals(bytes("three"), batch.rows().getAndKeep(element, false));
        batch.commit();
    }

    @Test
    void refusesToWriteWithoutTheStripe() {
        batch.begin(NOW);
        assertThrows(IllegalStateException.class, () -> batch.set(0, bytes("k"), row("v", MetaRow.NO_EXPIRY)));
    }

    @Test
    void countsKeysAndExpiriesFromTheNetChange() {
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        set(0, "b", row("v", NOW + 5));
        set(1, "c", row("v", NOW + 7));
        assertEquals(2, batch.whole().keys(0));
        batch.commit();
        assertEquals(2, keyspace.state().keys(0));
        assertEquals(1, keyspace.state().expires(0));
        assertEquals(1, keyspace.state().keys(1));

        batch.begin(NOW);
        assertTrue(batch.tryLock(0, bytes("b")));
        batch.set(0, bytes("b"), row("w", MetaRow.NO_EXPIRY));
        batch.set(0, bytes("b"), null);
        batch.set(0, bytes("b"), row("x", NOW + 9));
        batch.commit();
        assertEquals(2, keyspace.state().keys(0));
        assertEquals(1, keyspace.state().expires(0));
        assertNull(store.get(Family.EXPIRES, SystemRows.expiry(NOW + 5, 0, bytes("b")), ReadMode.DISK));
        assertNotNull(store.get(Family.EXPIRES, SystemRows.expiry(NOW + 9, 0, bytes("b")), ReadMode.DISK));
    }

    @Test
    void deletesAnExpiredKeyBeforeTheCommandThatWritesIt() {
        set(0, "k", row("old", NOW - 1));
        batch.commit();
        batch.begin(NOW);
        assertNull(batch.read(0, bytes("k")));
        assertTrue(batch.tryLock(0, bytes("k")));
        batch.beginUnit(true);
        assertNull(batch.write(0, bytes("k")));
        batch.set(0, bytes("k"), row("new", MetaRow.NO_EXPIRY));
        batch.effect(0, bytes("SET"), bytes("k"), bytes("new"));
        batch.endUnit();
        String multi = "*1\r\n$5\r\nMULTI\r\n";
        String del = "*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n";
        String set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\nnew\r\n";
        String exec = "*1\r\n$4\r\nEXEC\r\n";
        assertEquals(multi + del + set + exec, log());
        batch.commit();
        assertEquals(1, keyspace.state().keys(0));
        assertEquals(0, keyspace.state().expires(0));
    }

    @Test
    void seesExpiredKeysWhileItAppliesAStream() {
        set(0, "k", row("old", NOW - 1));
        batch.commit();
        batch.mode().streaming(true);
        batch.begin(NOW);
        assertNotNull(batch.read(0, bytes("k")));
        batch.commit();
        batch.mode().streaming(false);
    }

    @Test
    void rollingBackAReplayedAnnouncementReleasesNoHeap() {
        batch.begin(NOW);
        CommittableBatch.Mark mark = batch.mark();
        batch.mode().streaming(true);
        batch.events().announce(() -> 1000);
        batch.mode().streaming(false);
        batch.rollback(mark);
        assertEquals(0, batch.events().heapBytes());
        batch.commit();
    }

    @Test
    void selectsTheDatabaseOnlyWhenItChanges() {
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        set(0, "b", row("v", MetaRow.NO_EXPIRY));
        set(3, "c", row("v", MetaRow.NO_EXPIRY));
        String one = "*3\r\n$3\r\nSET\r\n$1\r\n%s\r\n$1\r\nv\r\n";
        assertEquals(
                one.formatted("a") + one.formatted("b") + "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n" + one.formatted("c"),
                log());
        batch.commit();
        long select = "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n".length();
        long set = one.formatted("a").length();
        assertEquals(2 * select + 3 * set, keyspace.end(), "the first command of a stream selects");
        set(3, "d", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(2 * select + 4 * set, keyspace.end());
        assertEquals(3, keyspace.state().streamDb());
    }

    @Test
    void rollsBackKeysRowsAndLogToAMark() {
        set(0, "a", row("1", MetaRow.NO_EXPIRY));
        String before = log();
        CommittableBatch.Mark mark = batch.mark();
        assertTrue(batch.tryLock(0, bytes("b")));
        batch.beginUnit(true);
        batch.set(0, bytes("a"), null);
        batch.set(0, bytes("b"), collection(batch.rows().newVersion()));
        batch.rows().put(Family.ROWS, bytes("r"), bytes("1"));
        batch.effect(0, bytes("DEL"), bytes("a"));
        batch.rollback(mark);
        assertEquals(before, log());
        assertNotNull(batch.read(0, bytes("a")));
        assertNull(batch.read(0, bytes("b")));
        assertNull(batch.rows().get(Family.ROWS, bytes("r")));
        batch.commit();
        assertEquals(1, keyspace.state().keys(0));
    }

    @Test
    void rollsBackAUnitThatCouldNotBeLogged() {
        set(0, "a", row("1", MetaRow.NO_EXPIRY));
        String before = log();
        CommittableBatch.Mark mark = batch.mark();
        batch.beginUnit(true);
        batch.set(0, bytes("a"), null);
        batch.effect(0, bytes("DEL"), bytes("a"));
        batch.effect(0, new byte[][] {bytes("DEL"), null}); // as good as no memory for it
        assertThrows(NullPointerException.class, batch::endUnit);
        batch.rollback(mark);
        assertNotNull(batch.read(0, bytes("a")));
        assertEquals(before, log());
        assertEquals(0, batch.log().effects());
        batch.commit();
    }

    @Test
    void deletesAnExpiredKeyThatAWriteCommandReads() {
        set(0, "a", row("v", NOW - 1));
        set(0, "b", row("v", NOW - 1));
        batch.commit();
        batch.begin(NOW);
        assertTrue(batch.tryLock(0, bytes("a")));
        batch.beginUnit(false);
        assertNull(batch.read(0, bytes("a")));
        batch.endUnit();
        assertEquals("", log());
        batch.beginUnit(true);
        assertNull(batch.read(0, bytes("a")));
        assertNull(batch.read(0, bytes("b")), "its stripe is not held: it is no key of the command");
        batch.endUnit();
        assertTrue(log().contains("DEL"), log());
        assertTrue(log().contains("a") && !log().contains("b"), log());
        batch.commit();
        assertEquals(1, keyspace.state().keys(0));
    }

    @Test
    void marksDroppedVersionsAsGarbageButNotRenamedOnes() {
        batch.begin(NOW);
        assertTrue(batch.tryLock(0, bytes("a")) && batch.tryLock(0, bytes("b")));
        long one = batch.rows().newVersion();
        long two = batch.rows().newVersion();
        batch.set(0, bytes("a"), collection(one));
        batch.set(0, bytes("b"), collection(two));
        batch.commit();

        batch.begin(NOW);
        assertTrue(batch.tryLock(0, bytes("a")) && batch.tryLock(0, bytes("b")));
        byte[] moved = batch.write(0, bytes("a"));
        batch.set(0, bytes("b"), moved);
        batch.set(0, bytes("a"), null);
        batch.commit();
        assertNull(store.get(Family.SYSTEM, SystemRows.trashedVersion(one), ReadMode.DISK));
        assertNotNull(store.get(Family.SYSTEM, SystemRows.trashedVersion(two), ReadMode.DISK));
        assertEquals(1, keyspace.state().keys(0));
    }

    @Test
    void flushTakesAFreshNamespaceAndSwapExchangesTwo() {
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        set(1, "b", row("v", NOW + 5));
        batch.commit();
        batch.exclusively(NOW, () -> batch.whole().swap(0, 1));
        assertEquals(1, keyspace.state().expires(0));
        batch.begin(NOW);
        assertNotNull(batch.read(0, bytes("b")));
        assertNotNull(batch.read(1, bytes("a")));
        batch.commit();
        batch.exclusively(NOW, () -> {
            batch.set(0, bytes("doomed"), row("v", MetaRow.NO_EXPIRY));
            batch.whole().flush(0);
            batch.set(0, bytes("c"), row("v", MetaRow.NO_EXPIRY));
        });
        batch.begin(NOW);
        assertNull(batch.read(0, bytes("b")));
        assertNull(batch.read(0, bytes("doomed")));
        assertNotNull(batch.read(0, bytes("c")));
        batch.commit();
        assertEquals(1, keyspace.state().keys(0));
        assertEquals(0, keyspace.state().expires(0));
        assertEquals(1, keyspace.state().keys(1));
    }

    @Test
    void appliedStateSurvivesItsEncoding() {
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        set(2, "b", row("v", NOW + 5));
        batch.commit();
        batch.exclusively(NOW, () -> batch.whole().flush(1));
        AppliedState read = Objects.requireNonNull(StateRows.read(store, 4));
        assertEquals(keyspace.end(), read.offset());
        assertEquals(2, read.streamDb());
        assertEquals(1, read.keys(0));
        assertEquals(1, read.expires(2));
        assertEquals(keyspace.state().namespace(1), read.namespace(1));
        assertEquals(keyspace.state().identity(), read.identity());
    }

    @Test
    void notifiesWatchersOfModifiedKeys() {
        AtomicInteger told = new AtomicInteger();
        Watches.Watcher watcher = told::incrementAndGet;
        context.watches().add(0, bytes("a"), watcher);
        set(0, "b", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(0, told.get());
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(1, told.get());
        batch.exclusively(NOW, () -> batch.whole().flush(0));
        assertEquals(2, told.get());
        context.watches().remove(0, bytes("a"), watcher);
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(2, told.get());
    }

    @Test
    void notifiesRowListenersBeforeReleasingTheStripe() {
        List<String> told = new ArrayList<>();
        CommittableBatch other = new CommittableBatch(context, true);
        other.begin(NOW);
        Watches.Listener listener = (family, row) -> told.add(
                family + " " + new String(row, StandardCharsets.US_ASCII) + " " + other.tryLock(0, bytes("a")));
        context.watches().listen(listener);
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        batch.rows().put(Family.ROWS, bytes("put"), bytes("1"));
        batch.rows().delete(Family.SCORES, bytes("gone"));
        assertEquals(List.of(), told);
        batch.commit();
        assertEquals(List.of("ROWS put false", "SCORES gone false"), told);
        assertTrue(other.tryLock(0, bytes("a")));
        other.commit();
        context.watches().ignore(listener);
        set(0, "a", row("w", MetaRow.NO_EXPIRY));
        batch.rows().put(Family.ROWS, bytes("put"), bytes("2"));
        batch.commit();
        assertEquals(2, told.size());
    }

    /** Else a transaction that is begun again, because a value was not in memory, would be failed by itself. */
    @Test
    void doesNotNotifyWatchersOfRolledBackWrites() {
        set(0, "a", row("v", MetaRow.NO_EXPIRY));
        batch.commit();
        AtomicInteger told = new AtomicInteger();
        context.watches().add(0, bytes("a"), told::incrementAndGet);
        set(0, "b", row("v", MetaRow.NO_EXPIRY));
        CommittableBatch.Mark mark = batch.mark();
        assertTrue(batch.tryLock(0, bytes("a")));
        batch.set(0, bytes("a"), row("w", MetaRow.NO_EXPIRY));
        batch.touch(0, bytes("a"));
        batch.rollback(mark);
        batch.commit();
        assertEquals(0, told.get());
        batch.begin(NOW);
        assertTrue(batch.tryLock(0, bytes("a")));
        batch.touch(0, bytes("a"));
        set(0, "b", row("w", MetaRow.NO_EXPIRY));
        batch.commit();
        assertEquals(1, told.get());
    }

    @Test
    void cursorMergesUncommittedRowsInBothDirections() {
        batch.begin(NOW);
        for (String key : List.of("b", "d", "f")) {
            batch.rows().put(Family.ROWS, bytes(key), bytes("stored"));
        }
        batch.commit();
        batch.begin(NOW);
        batch.rows().put(Family.ROWS, bytes("a"), bytes("own"));
        batch.rows().put(Family.ROWS, bytes("d"), bytes("own"));
        batch.rows().delete(Family.ROWS, bytes("f"));
        batch.rows().put(Family.ROWS, bytes("g"), bytes("own"));
        batch.rows().put(Family.ROWS, bytes("z"), bytes("outside"));
        try (RowCursor cursor = batch.rows().cursor(Family.ROWS, bytes("a"), bytes("h"))) {
            List<String> forward = new ArrayList<>();
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                forward.add(new String(cursor.key(), US_ASCII) + "=" + new String(cursor.value(), US_ASCII));
            }
            assertEquals(List.of("a=own", "b=stored", "d=own", "g=own"), forward);
            List<String> backward = new ArrayList<>();
            for (cursor.seekForPrev(bytes("f")); cursor.valid(); cursor.prev()) {
                backward.add(new String(cursor.key(), US_ASCII));
            }
            assertEquals(List.of("d", "b", "a"), backward);
            cursor.seek(bytes("b"));
            cursor.next();
            assertArrayEquals(bytes("d"), cursor.key());
            cursor.prev();
            assertArrayEquals(bytes("b"), cursor.key());
            cursor.next();
            cursor.next();
            assertArrayEquals(bytes("g"), cursor.key());
            cursor.next();
            assertFalse(cursor.valid());
        }
        batch.commit();
    }

    @Test
    void anyFailureAfterTheWalAppendStopsWrites() {
        RowStore failing = (RowStore) Proxy.newProxyInstance(
                RowStore.class.getClassLoader(), new Class<?>[] {RowStore.class}, (proxy, method, args) -> {
                    if (method.getName().equals("write")) {
                        throw new OutOfMemoryError("Cannot reserve direct memory");
                    }
                    return method.invoke(store, args);
                });
        keyspace = new Keyspace(failing, null, AppliedState.empty(WalIdentity.of("a".repeat(40)), 4, 0, -1));
        context.keyspace(keyspace);
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        assertThrows(StorageException.class, batch::commit);
        assertNotNull(keyspace.failure());
        set(0, "k", row("v", MetaRow.NO_EXPIRY));
        assertThrows(StorageException.class, batch::commit);
    }
}
