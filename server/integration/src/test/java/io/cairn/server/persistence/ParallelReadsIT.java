package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.field;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that cold rows are read in parallel, and without the locks of their keys. */
final class ParallelReadsIT {
    private static final int MEMBERS = 1000;
    private static final int KEYS = 64;
    private static final int IN_FLIGHT = 3;

    private final TestClock clock = TestClock.running();
    private RunningServer server;
    private RespClient client;

    /** Something that the test sends or waits for. */
    private interface Work {
        void run() throws IOException;
    }

    @BeforeEach
    void fill() throws IOException {
        server = start();
        client = new RespClient(server.port());
        List<String> commands = new ArrayList<>();
        commands.add("HSET hash " + words("m# #", MEMBERS));
        commands.add("ZADD zset " + words("# m#", MEMBERS));
        commands.add("SADD set " + words("m#", MEMBERS));
        commands.add("BF.INSERT filter CAPACITY 1000000 ITEMS " + words("m#", KEYS));
        commands.add("MSET " + words("k# #", KEYS));
        send(commands);
        flush(server);
    }

    private RunningServer start() throws IOException {
        return RunningServer.start(clock, SlowReads.TINY_CACHES.toArray(String[]::new));
    }

    @AfterEach
    void close() throws IOException {
        DiskReads.injectFaults(null);
        client.close();
        server.close();
    }

    private static List<String> numbered(String pattern, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> pattern.replace("#", Integer.toString(i)))
                .toList();
    }

    private static String words(String pattern, int count) {
        return String.join(" ", numbered(pattern, count));
    }

    private static List<String> transaction(List<String> commands) {
        List<String> all = new ArrayList<>(commands);
        all.add(0, "MULTI");
        all.add("EXEC");
        return all;
    }

    /** Sends the commands as one pipeline, which must succeed. */
    private void send(List<String> commands) throws IOException {
        for (String command : commands) {
            client.send((Object[]) command.split(" "));
        }
        client.flush();
        for (String command : commands) {
            String reply = String.valueOf(client.receive());
            assertTrue(!reply.contains("Failure"), command + ": " + reply);
        }
    }

    private static void flush(RunningServer of) {
        of.context().keyspace().store().flush();
    }

    private static boolean isOn(String threads) {
        return Thread.currentThread().getName().matches(threads);
    }

    @Test
    void readsFromDiskWithoutTheKeysLock() throws IOException {
        CommittableBatch probe = new CommittableBatch(server.context(), true);
        List<List<String>> cases = List.of(
                List.of("HGET hash m1"),
                List.of("HINCRBY hash m2 1"),
                List.of("ZINCRBY zset 500 m3"),
                List.of("ZRANK zset m4"),
                List.of("SMISMEMBER set m5 m6 m7 m8"),
                List.of("HINCRBY hash m9 1", "ZSCORE zset m10"),
                transaction(List.of("HINCRBY hash m11 1", "SREM set m12")),
                List.of("EVAL return(redis.call('HINCRBY',KEYS[1],'m13',1)) 1 hash"));
        for (List<String> commands : cases) {
            AtomicInteger reads = new AtomicInteger();
            Set<String> locked = ConcurrentHashMap.newKeySet();
            DiskReads.injectFaults(mode -> {
                if (!mode.mayWait() && reads.get() == 0) {
                    throw WouldBlockException.INSTANCE;
                }
                if (mode.mayWait() && isOn("(disk|script|read)-.*")) {
                    reads.incrementAndGet();
                    locked.addAll(lockedKeys(probe));
                }
            });
            send(commands);
            assertTrue(reads.get() > 0, commands.toString());
            assertEquals(Set.of(), locked, commands.toString());
            flush(server);
        }
        assertEquals("3", client.text("HGET", "hash", "m2"));
        assertEquals("14", client.text("HGET", "hash", "m13"));
    }

    private static synchronized List<String> lockedKeys(CommittableBatch probe) {
        probe.begin();
        try {
            return List.of("hash", "zset", "set").stream()
                    .filter(key -> !probe.tryLock(0, key.getBytes(UTF_8)))
                    .toList();
        } finally {
            probe.abandon();
        }
    }

    @Test
    void takesEffectOnceIfNothingStaysCached() throws IOException {
        client.succeed("CONFIG", "RESETSTAT");
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
        });
        assertEquals(8L, client.call("HINCRBY", "hash", "m7", 1));
        assertTrue(client.text("INFO", "commandstats").contains("cmdstat_hincrby:calls=1,"));

        flush(server);
        send(transaction(List.of("HINCRBY hash m7 1", "ZINCRBY zset 1 m7")));
        flush(server);
        assertEquals(10L, client.call("EVAL", "return redis.call('HINCRBY', KEYS[1], 'm7', 1)", 1, "hash"));
        assertEquals("8", client.text("ZSCORE", "zset", "m7"));
    }

    /** Runs work with nothing cached. Each read waits a while for others, until enough were in flight at once. */
    private static void assertParallel(String what, String threads, Work work) throws IOException {
        AtomicInteger inFlight = new AtomicInteger();
        CountDownLatch enough = new CountDownLatch(1);
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            if (isOn(threads)) {
                if (inFlight.incrementAndGet() >= IN_FLIGHT) {
                    enough.countDown();
                }
                try {
                    enough.await(100, TimeUnit.MILLISECONDS);
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
                inFlight.decrementAndGet();
            }
        });
        work.run();
        assertEquals(0, enough.getCount(), what);
    }

    @Test
    void readsTheRowsOfOneClientInParallel() throws IOException {
        List<List<String>> cases = List.of(
                numbered("GET k#", KEYS),
                transaction(numbered("ZRANK zset m#", KEYS)),
                List.of("MGET " + words("k#", KEYS)),
                List.of("HMGET hash " + words("m#", KEYS)),
                List.of("SMISMEMBER set " + words("m#", KEYS)),
                List.of("BF.MEXISTS filter " + words("m#", KEYS)),
                List.of("BF.MADD filter " + words("n#", KEYS)),
                List.of("BF.MADD filter " + words("n#", 2 * MEMBERS)), // too many for a dry run
                List.of("BF.ADD filter item"),
                List.of("ZMSCORE zset " + words("m#", KEYS)));
        for (List<String> commands : cases) {
            assertParallel(commands.get(0), "(disk|read)-.*", () -> send(commands));
        }
        String info = client.text("INFO", "everything");
        assertTrue(Long.parseLong(field(info, "rows_disk_reads")) > 0);
        assertTrue(Long.parseLong(field(info, "rows_disk_read_micros")) > 0);
    }

    @Test
    void replicaReadsInParallel() throws IOException {
        try (RunningServer replica = start();
                RespClient other = new RespClient(replica.port())) {
            other.succeed("REPLICAOF", "127.0.0.1", server.port());
            awaitInSync(client, other);
            List<String> increments = numbered("HINCRBY hash m# 1", KEYS);
            send(increments); // the primary's memtable now holds the rows, so only the replica will read from disk
            awaitInSync(client, other);
            for (List<String> commands : List.of(transaction(increments), increments)) {
                flush(replica);
                assertParallel(commands.get(0), "applier|read-.*", () -> {
                    send(commands);
                    awaitInSync(client, other);
                });
            }
            assertEquals("10", other.text("HGET", "hash", "m7"));
        }
    }

    @Test
    void expiryAndGarbageCollectionReadInParallel() throws IOException {
        client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        client.succeed("CONFIG", "SET", "hash-max-listpack-entries", 0);
        send(numbered("HSET e# f v", MEMBERS));
        send(numbered("PEXPIRE e# 1", MEMBERS));
        clock.advance(2);
        flush(server);
        Set<Boolean> ofKeys = ConcurrentHashMap.newKeySet();
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            if (isOn("read-.*")) {
                ofKeys.add(StackWalker.getInstance()
                        .walk(frames ->
                                frames.anyMatch(frame -> frame.getClassName().endsWith(".Expirer"))));
            }
            LockSupport.parkNanos(100_000);
        });
        client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 1);
        server.awaitIdle();
        assertEquals(4L + KEYS, client.call("DBSIZE"));
        assertFalse(hasGarbage());
        assertEquals(Set.of(true, false), ofKeys);
    }

    @Test
    void scansInKeyOrderReadInParallel() throws IOException {
        send(numbered("XADD s# 1-1 f #", MEMBERS));
        try (RunningServer replica = start();
                RespClient other = new RespClient(replica.port())) {
            other.succeed("REPLICAOF", "127.0.0.1", server.port());
            awaitInSync(client, other);
            assertParallel(
                    "check-replicas",
                    "scan-read-.*",
                    () -> CommandRun.of("check-replicas", "--timeout", 180, "-p", server.port())
                            .exited(0));
        }
        client.succeed("CONFIG", "SET", "min-free-disk-bytes", 1L << 60); // leaves no space for a sort
        assertParallel("SAVE", "scan-read-.*", () -> client.succeed("SAVE"));
    }

    @Test
    @Tag("full")
    void indexBuildsAndFieldExpiryReadInParallelOnASlowDisk() throws IOException {
        client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        send(numbered("HSET e# n # f v long " + "x".repeat(5000), MEMBERS));
        send(numbered("HPEXPIRE e# 1 FIELDS 1 f", MEMBERS));
        clock.advance(2);
        flush(server);
        Set<String> onPool = ConcurrentHashMap.newKeySet();
        DiskReads.injectFaults(mode -> {
            if (isOn("read-.*")) {
                StackWalker.getInstance().forEach(frame -> onPool.add(frame.getMethodName()));
            }
            LockSupport.parkNanos(1_000_000);
        });
        client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 1);
        server.scheduler().awaitIdle("janitor");
        assertEquals("" + MEMBERS, field(client.text("INFO", "stats"), "expired_subkeys"));
        assertTrue(onPool.contains("removeExpired"));

        flush(server);
        DiskReads reads = server.context().keyspace().readPool().reads();
        while (!reads.isSlow()) {
            reads.end(ReadMode.DISK, reads.begin(ReadMode.DISK));
        }
        send(List.of("FT.CREATE numbers PREFIX 1 e SCHEMA n NUMERIC"));
        server.awaitIdle();
        assertEquals(List.of((long) MEMBERS), client.call("FT.SEARCH", "numbers", "*", "LIMIT", 0, 0));
        assertTrue(onPool.contains("loadFields"));
    }

    private boolean hasGarbage() {
        byte[] from = {SystemRows.TRASHED_VERSION};
        byte[] to = {(byte) (SystemRows.TRASHED_VERSION + 1)};
        try (RowCursor marks = server.context().keyspace().store().cursor(Family.SYSTEM, from, to, ReadMode.DISK)) {
            marks.seekToFirst();
            return marks.valid();
        }
    }
}
