package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.differential.Node;
import io.cairn.testing.Latin1;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which reads and writes of whole values reach RocksDB. */
class WholeCollectionsTest extends CommandScript {
    private RowStore store;

    @Override
    protected Node openNode(Path data, LongSupplier wallMillis) throws IOException {
        store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        return new Node(store, data, wallMillis, new Random(1));
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "HSET key f# TEXT, HGETALL key,     HDEL key f7,    100",
        "HSET key f# TEXT, HKEYS key,       HDEL key f7,    4000",
        "SADD key #TEXT,   SMEMBERS key,    SREM key 7TEXT, 100",
        "ZADD key # #TEXT, ZRANGE key 0 -1, ZREM key 7TEXT, 100"
    })
    void staysCachedAndCurrent(String addition, String read, String removal, int textBytes) {
        String text = "x".repeat(textBytes);
        add(addition.replace("TEXT", text), 0, 100);
        Object first = call(read);

        call(removal.replace("TEXT", text));
        add(addition.replace("TEXT", text), 100, 120);
        Object changed = call(read);
        assertNotEquals(first, changed);
        assertEquals(1, store.stats().get("collection_cache_misses"));
        assertEquals(1, store.stats().get("collection_cache_rows"));

        call("COPY key copy");
        node.commit();
        assertEquals(changed, call(read.replace(" key", " copy")));

        CommittableBatch batch = node.batch();
        batch.exclusively(START, batch.whole()::flushAll);
        assertEquals(List.of(), call(read));
        add(addition.replace("TEXT", text), 0, 100);
        assertEquals(first, call(read));
    }

    @Test
    void leavesTheTombstonesOfAQueueAlone() {
        add("ZADD key # m#", 0, 10_000);
        add("ZPOPMIN key 9800", 0, 1);
        long skipped = store.stats().get("rows_skipped");
        assertEquals(200, ((List<?>) call("ZRANGE key 0 -1")).size());
        assertTrue(store.stats().get("rows_skipped") - skipped < 5000);
    }

    @Test
    void longStringsAndTheTimesOfFieldsAreReadFromTheRowCache() {
        add("HSETEX hash EX 100 FIELDS 1 f# v", 0, 1000);
        add("SETRANGE key #0000 x", 1, 20);
        assertEquals(19 * 4L, call("BITCOUNT key"));
        add("SETRANGE key 5 x", 0, 1);
        call("HTTL hash FIELDS 1 f7");
        long blocks = blocksRead();
        assertEquals(20 * 4L, call("BITCOUNT key"));
        call("GET key");
        assertEquals(List.of(100L), call("HTTL hash FIELDS 1 f7"));
        assertEquals(blocks, blocksRead());
    }

    @Test
    void longValuesOfACachedHashAreReadFromTheRowCache() {
        add("HSET key f# #" + "x".repeat(3000), 0, 20);
        call("HGETALL key");
        add("HDEL key f#", 0, 2);
        add("HSET key f# #" + "y".repeat(3000), 18, 22);
        long blocks = blocksRead();

        Object all = call("HGETALL key");

        assertEquals(blocks, blocksRead());
        call("COPY key copy");
        assertEquals(call("HGETALL copy"), all);
    }

    @Test
    void theTopOfAGrowingSortedSetStaysCached() {
        add("ZADD key # m#", 0, 1000);
        long misses = 0;
        for (int i = 1000; i < 1010; i++) {
            misses = store.stats().get("range_cache_misses");
            add("ZADD key # m#", i, i + 1);
            assertEquals(List.of("$m" + i, "$m" + (i - 1)), call("ZREVRANGE key 0 1"));
        }
        assertEquals(misses, store.stats().get("range_cache_misses"));
    }

    @Test
    void aNewCollectionIsNotLookedUpInTheStore() {
        Map<String, Long> before = store.stats();

        call("ZADD key " + IntStream.range(0, 600).mapToObj(i -> i + " m" + i).collect(Collectors.joining(" ")));

        for (String name : List.of("element_cache_misses", "range_cache_misses")) {
            assertEquals(before.get(name), store.stats().get(name), name);
        }
    }

    @ParameterizedTest
    @CsvSource({"SCORE, 0, 4999", "SCORE, 300, 4599", "RANK, 0, 4997", "RANK, 900, 4999"})
    void aRemovalOfMostMembersWritesOnlyTheOthers(String by, int first, int last) {
        add("ZADD key # m#", 0, 5000);
        call("EXPIRE key 100");
        call("COPY key copy");
        add("ZREM copy m#", first, last + 1);

        assertEquals(last - first + 1L, call("ZREMRANGEBY" + by + " key " + first + " " + last));
        node.commit();

        assertTrue(store.stats().get("pending_rows") < 2000);
        for (String read :
                List.of("ZRANGE # 0 -1 WITHSCORES", "ZRANK # m4999", "ZCOUNT # 7 4800", "TTL #", "OBJECT ENCODING #")) {
            assertEquals(call(read.replace("#", "copy")), call(read.replace("#", "key")), read);
        }
    }

    @Test
    void changesOfScoresDoNotEnlargeACachedSortedSet() {
        add("ZADD key # #" + "x".repeat(100), 0, 100);
        call("ZRANGE key 0 -1");
        long bytes = store.stats().get("collection_cache_live_bytes");

        add("ZINCRBY key 1000 #" + "x".repeat(100), 0, 50);

        assertEquals(bytes, store.stats().get("collection_cache_live_bytes"));
        call("COPY key copy");
        assertEquals(call("ZRANGE copy 0 -1 WITHSCORES"), call("ZRANGE key 0 -1 WITHSCORES"));
    }

    @Test
    void largeValuesOfAHashAreCopiedOnlyIfTheyAreReturned() {
        int length = LargeRows.THRESHOLD_BYTES + 1;
        add("HSET key f# " + "x".repeat(length), 0, 3);
        assertAll(
                () -> assertCopies(1, "HGET key f1"),
                () -> assertCopies(1, "HSCAN key 0 MATCH f1"),
                () -> assertCopies(0, "HSCAN key 0 NOVALUES"),
                () -> assertCopies(0, "HRANDFIELD key 2"),
                () -> assertEquals(1L, assertCopies(0, "HEXISTS key f1")),
                () -> assertEquals((long) length, assertCopies(0, "HSTRLEN key f1")),
                () -> assertEquals(List.of(-1L, -2L), assertCopies(0, "HTTL key FIELDS 2 f1 none")),
                () -> assertEquals(List.of(1L), assertCopies(0, "HEXPIRE key 100 FIELDS 1 f1")),
                () -> assertEquals(List.of(1L), assertCopies(0, "HPERSIST key FIELDS 1 f1")),
                () -> assertEquals(0L, assertCopies(0, "HSETNX key f1 v")),
                () -> assertEquals(0L, assertCopies(0, "HSET key f1 v")),
                () -> assertEquals(1L, assertCopies(0, "HDEL key f2")));
    }

    /** Runs a command, checks how many large rows it copies from RocksDB to the heap, and returns its reply. */
    private Object assertCopies(int expected, String command) {
        AtomicInteger copies = new AtomicInteger();
        LongConsumer outer = LargeRows.ask(bytes -> copies.incrementAndGet());
        try {
            Object reply = call(command);
            assertEquals(expected, copies.get(), command);
            return reply;
        } finally {
            LargeRows.ask(outer);
        }
    }

    private long blocksRead() {
        return store.stats().get("block_cache_hits") + store.stats().get("block_cache_misses");
    }

    @Test
    void aResultThatIsDeletedInItsBatchIsNeverWritten() {
        CommittableBatch batch = node.batch();
        byte[] key = {'k'};
        batch.tryLock(0, key);
        Strings.set(batch, 0, key, Latin1.bytes("x".repeat(100 * Strings.CHUNK_BYTES)), MetaRow.NO_EXPIRY);
        batch.set(0, key, null);
        node.commit();
        try (RowCursor rows = store.cursor(Family.ROWS, new byte[0], null, ReadMode.DISK)) {
            rows.seekToFirst();
            assertFalse(rows.valid());
        }
    }

    private void add(String command, int from, int to) {
        for (int i = from; i < to; i++) {
            call(command.replace("#", Integer.toString(i)));
        }
        node.commit();
        store.flush();
    }
}
