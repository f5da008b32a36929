package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.differential.Node;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that reads do not step over the same deleted rows again and again, wherever the deletions are stored. */
class DeletedRowsTest {
    private static final int HISTORY = 4000;
    private static final int LIVE = 2;
    private static final int ROUNDS = 10;

    /** The commands that add and remove the element whose number replaces #, and the reads of the remaining ones. */
    private record Workload(String add, String remove, String... reads) {}

    private static final List<Workload> WORKLOADS = List.of(
            new Workload(
                    "XADD jobs #-1 f v;XREADGROUP GROUP g c STREAMS jobs >",
                    "XACK jobs g #-1",
                    "XPENDING jobs g",
                    "XPENDING jobs g - + 10 c",
                    "XAUTOCLAIM jobs g other 600000 0",
                    "XREADGROUP GROUP g c STREAMS jobs 0"),
            new Workload("XADD log #-1 f v", "XDEL log #-1", "XRANGE log - +", "XREVRANGE log + -", "XINFO STREAM log"),
            new Workload("XGROUP CREATECONSUMER log g c#", "XGROUP DELCONSUMER log g c#", "XINFO CONSUMERS log g"),
            new Workload("SADD set m#", "SREM set m#", "SMEMBERS set", "SSCAN set 0", "SRANDMEMBER set"),
            new Workload("HSET hash f# v;HPEXPIRE hash 9# FIELDS 1 f#", "HDEL hash f#", "HGETALL hash"),
            new Workload(
                    "ZADD window # m#",
                    "ZREM window m#",
                    "ZRANGEBYSCORE window -inf +inf",
                    "ZREVRANGE window 0 -1",
                    "ZCOUNT window 1 +inf",
                    "ZSCAN window 0"),
            new Workload("RPUSH list # " + "x".repeat(300), "LPOP list 2", "LRANGE list 0 -1"),
            new Workload("SET key:# v PX 9#", "DEL key:#", "SCAN 0", "KEYS key:*", "RANDOMKEY"));

    @TempDir
    Path directory;

    private RocksRowStore store;
    private Node node;

    /** The store has no caches that could hide the cost, and flushes only when it is told to. */
    @BeforeEach
    void open() throws IOException {
        RocksOptions options = RocksOptions.small().withRowCacheBytes(0).withWriteBufferBytes(32 << 20);
        store = RocksRowStore.open(directory.resolve("rows"), options);
        node = new Node(store, directory.resolve("wal"), () -> 1, new Random(1));
        run("XGROUP CREATE jobs g $ MKSTREAM;XGROUP CREATE log g $ MKSTREAM;XADD log 0-1 f v;ZADD window 0 first", 0);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void run(String commands, int number) {
        for (String command : commands.split(";")) {
            byte[][] words = Arrays.stream(
                            command.replace("#", Integer.toString(number)).split(" "))
                    .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                    .toArray(byte[][]::new);
            assertFalse(node.run(words) instanceof Reply.Error, command);
        }
    }

    private long skipped() {
        node.commit();
        return store.stats().get("rows_skipped");
    }

    static List<Arguments> flushes() {
        return Tier.rotate(1, List.of(Arguments.of(true, true), Arguments.of(true, false), Arguments.of(false, false)));
    }

    @ParameterizedTest
    @MethodSource("flushes")
    void readsCostTheSameAfterManyDeletions(boolean flushesRows, boolean flushesDeletions) {
        for (int i = 1; i <= HISTORY + LIVE; i++) {
            for (Workload workload : WORKLOADS) {
                run(workload.add, i);
            }
        }
        flushIf(flushesRows);
        for (int i = 1; i <= HISTORY; i++) {
            for (Workload workload : WORKLOADS) {
                run(workload.remove, i);
            }
        }
        flushIf(flushesDeletions);
        assertAll(WORKLOADS.stream().map(workload -> () -> {
            round(workload, 0);
            long before = skipped();
            for (int round = 1; round <= ROUNDS; round++) {
                round(workload, round);
            }
            long perRound = (skipped() - before) / ROUNDS;
            assertTrue(perRound < HISTORY / 4, workload.reads[0] + " skips " + perRound + " rows");
        }));
    }

    private void flushIf(boolean wanted) {
        node.commit();
        if (wanted) {
            store.flush();
        }
    }

    private void round(Workload workload, int round) {
        run(workload.add, HISTORY + LIVE + 1 + round);
        run(workload.remove, HISTORY + 1 + round);
        node.commit();
        for (String read : workload.reads) {
            run(read, 0);
        }
    }

    @Test
    void shortLivedKeysAndPendingEntriesLeaveNoTombstones() {
        for (int i = 1; i <= HISTORY; i++) {
            run("SET lock:# " + "x".repeat(1000) + " EX 9;XADD jobs #-1 f v;XREADGROUP GROUP g c STREAMS jobs >", i);
            node.commit();
            run("DEL lock:#;XACK jobs g #-1;XDEL jobs #-1", i);
        }
        flushIf(true);
        long bytes = store.stats().get("sst_bytes");
        assertTrue(bytes < 3 * HISTORY, bytes + " bytes");
    }

    /** Refreshing a TTL moves the key's entry in the expiry index, whose first entry the janitor keeps looking up. */
    @Test
    void theNextExpiryIsFoundWithoutSkippingEarlierOnes() {
        for (int ttl = 1; ttl <= 2; ttl++) {
            for (int i = 0; i < HISTORY; i++) {
                run("SET session:# v EX " + ttl, i);
            }
            flushIf(true);
        }
        long before = 0;
        for (int round = 0; round <= ROUNDS; round++) {
            before = round == 1 ? skipped() : before;
            try (RowCursor cursor = store.cursor(Family.EXPIRES, new byte[0], null, ReadMode.DISK)) {
                cursor.seekToFirst();
                assertTrue(cursor.valid());
            }
        }
        assertEquals(before, skipped());
    }
}
