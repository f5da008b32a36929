package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares Cairn with Redis 8.8, and moves data between them by payload, by file and by replication. */
final class Redis88IT {
    private static final String CLAIM = "XREADGROUP GROUP g next CLAIM 1000000000 STREAMS jobs >";

    private static Peer peer;
    private static RunningServer server;
    private static RemoteSubject cairn;

    @BeforeAll
    static void start() throws IOException {
        peer = Peer.start(PeerServer.REDIS_8_8);
        server = RunningServer.start();
        cairn = new RemoteSubject(server.port());
    }

    @AfterAll
    static void stop() throws IOException {
        if (peer != null) {
            peer.close();
            cairn.close();
            server.close();
        }
    }

    @BeforeEach
    void clear() {
        for (Subject subject : List.of(peer, cairn)) {
            run(subject, "HELLO 2", "REPLICAOF NO ONE", "SELECT 0", "FLUSHALL");
        }
        run(peer, "DEBUG CHANGE-REPL-ID"); // the next replica needs a full resync
    }

    /** Runs commands that must succeed, and returns the last reply. */
    private static Object run(Subject subject, String... commands) {
        Object reply = Subject.NIL;
        for (String command : commands) {
            reply = subject.call(command.split(" "));
            assertTrue(!reply.toString().startsWith("-"), command + ": " + reply);
        }
        return reply;
    }

    /** Hides the idle times of XREADGROUP, and the {@code nacked-count} of 0 that Cairn omits. */
    private static Subject comparable(Subject subject) {
        return new Subject() {
            @Override
            public Object call(byte[]... args) {
                Object reply = subject.call(args);
                String name = Answers.text(args[0]);
                return name.equalsIgnoreCase("\"xinfo\"")
                        ? withoutZeroNacked(reply)
                        : name.equalsIgnoreCase("\"xreadgroup\"") ? Answers.timeless(reply) : reply;
            }

            @Override
            public void close() {}
        };
    }

    private static Object withoutZeroNacked(Object reply) {
        if (!(reply instanceof List<?> items)) {
            return reply;
        }
        List<Object> kept =
                new ArrayList<>(items.stream().map(Redis88IT::withoutZeroNacked).toList());
        int at = kept.indexOf("$nacked-count");
        if (at >= 0 && kept.get(at + 1).equals(0L)) {
            kept.subList(at, at + 2).clear();
        }
        return kept;
    }

    private static Differential differential(long seed) {
        return new Differential(comparable(cairn), comparable(peer), seed);
    }

    @Seeded(runs = 1, longRuns = 20)
    void repliesAsRedis88Does(long seed) {
        clear();
        Differential differential = differential(seed);
        for (int round = 0; round < Tier.choose(2, 4); round++) {
            differential.speak(2 + round % 2);
            differential.run(1000, List.of(new Redis88Generator()));
            differential.speak(2);
            differential.compareState();
        }
    }

    @Test
    void incrementsAtTheLimitsAsRedis88Does() {
        Differential differential = differential(0);
        for (String value : List.of("1e4932", "-1e4932", "inf", "9223372036854775807", "-9223372036854775808", "x")) {
            for (String options : List.of(
                    "BYFLOAT 1e4932",
                    "BYFLOAT 1e4932 SATURATE",
                    "BYFLOAT 1e4932 UBOUND inf",
                    "BYFLOAT 1e4932 UBOUND inf SATURATE",
                    "BYFLOAT 1 LBOUND inf UBOUND inf SATURATE",
                    "BYFLOAT 1 LBOUND 1e4932 SATURATE",
                    "BYINT -1",
                    "BYINT 1 SATURATE",
                    "BYINT 1 UBOUND -5 SATURATE",
                    "BYINT -1 LBOUND 5 SATURATE")) {
                differential.step("SET", "n", value);
                differential.step(("INCREX n " + options).split(" "));
                differential.step("GET", "n");
            }
        }
        differential.step("EVAL", "return redis.call('increx', 'f', 'byfloat', '1.5')", "0");
        differential.step("EVAL", "redis.setresp(3) return redis.call('increx', 'f', 'byfloat', '1.5')", "0");
    }

    /** Creates a stream in which 3-1 and then 1-1 are nacked, and 2-1 belongs to a consumer with an empty name. */
    private static void nack(Subject subject) {
        run(
                subject,
                "XADD jobs 1-1 a b",
                "XADD jobs 2-1 a b",
                "XADD jobs 3-1 a b",
                "XGROUP CREATE jobs g 0",
                "XGROUP CREATE jobs h $");
        subject.call("XREADGROUP", "GROUP", "g", "", "STREAMS", "jobs", ">");
        assertEquals(2L, run(subject, "XNACK jobs g FAIL IDS 2 3-1 1-1"));
    }

    private static List<Object> claimedIds(Subject subject) {
        List<?> entries = (List<?>) ((List<?>) ((List<?>) run(subject, CLAIM)).get(0)).get(1);
        return entries.stream().<Object>map(entry -> ((List<?>) entry).get(0)).toList();
    }

    private static Object copy(Subject from, Subject to, String key) {
        byte[] payload = Latin1.bytes(run(from, "DUMP " + key).toString().substring(1));
        return to.call(Latin1.bytes("RESTORE"), Latin1.bytes(key), Latin1.bytes("0"), payload, Latin1.bytes("REPLACE"));
    }

    @Test
    void payloadsKeepNackedEntriesAndTheirOrderInBothDirections() {
        nack(peer);
        run(peer, "SET text hello", "XADD plain 1-1 a b");
        for (String key : List.of("jobs", "text", "plain")) {
            assertEquals("+OK", copy(peer, cairn, key));
        }
        differential(0).compareReplica(comparable(peer));
        run(peer, "SELECT 0");
        run(cairn, "SELECT 0");
        assertEquals("+OK", copy(cairn, peer, "jobs"));
        assertEquals(List.of("$3-1", "$1-1"), claimedIds(peer));
        assertEquals(List.of("$3-1", "$1-1"), claimedIds(cairn));
    }

    @Test
    @Tag("full")
    void restoresNackedEntriesOfAGroupThatIsTooLargeToBuffer() {
        peer.call(
                "EVAL",
                "for i = 1, 33000 do redis.call('xadd', 'jobs', i .. '-1', 'a', 'b') end"
                        + " redis.call('xgroup', 'create', 'jobs', 'g', 0)"
                        + " redis.call('xreadgroup', 'group', 'g', 'first', 'streams', 'jobs', '>')",
                "0");
        run(peer, "XNACK jobs g FAIL IDS 2 32999-1 5-1");
        assertEquals("+OK", copy(peer, cairn, "jobs"));
        run(cairn, "XNACK jobs g FAIL IDS 1 1-1");
        assertEquals(List.of("$32999-1", "$5-1", "$1-1"), claimedIds(cairn));
    }

    @Test
    void restoresLibraries() {
        peer.call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)");
        byte[] payload = Latin1.bytes(run(peer, "FUNCTION DUMP").toString().substring(1));
        assertEquals(
                "+OK", cairn.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload, Latin1.bytes("FLUSH")));
        assertEquals(1L, run(cairn, "FCALL one 0"));
    }

    @Test
    void xnackServesAReaderThatIsBlockedWithClaim() throws IOException {
        run(cairn, "XADD jobs 1-1 a b", "XGROUP CREATE jobs g 0", "XREADGROUP GROUP g first STREAMS jobs >");
        try (RawClient reader = server.connect()) {
            reader.send(
                    RawClient.request(CLAIM.replace("CLAIM", "BLOCK 0 CLAIM").split(" ")));
            awaitInfo(cairn, "blocked_clients:1");
            run(cairn, "XNACK jobs g FAIL IDS 1 1-1");
            assertTrue(reader.reply().contains("1-1"));
        }
    }

    private static void awaitInfo(Subject subject, String text) throws IOException {
        Await.await(
                () -> "INFO contains " + text,
                () -> run(subject, "INFO").toString().contains(text));
    }

    private static void replicate(Subject replica, int port) throws IOException {
        run(replica, "REPLICAOF 127.0.0.1 " + port);
        awaitInfo(replica, "master_link_status:up");
    }

    private static void awaitApplied(Subject replica) throws IOException {
        Await.await(
                () -> "the replica has the last write",
                () -> run(replica, "EXISTS applied").equals(1L));
    }

    @Seeded(runs = 1, longRuns = 20)
    void replicatesFromRedis88(long seed) throws IOException {
        clear();
        nack(peer);
        replicate(cairn, peer.port());
        // Redis does not propagate a consumer that claimed nothing, so its own replica is the reference.
        try (Peer reference = Peer.start(PeerServer.REDIS_8_8)) {
            replicate(reference, peer.port());
            new Differential(peer, reference, seed).runExclusively(1500, List.of(new Redis88Generator()));
            run(peer, "SET applied yes");
            awaitApplied(cairn);
            awaitApplied(reference);
            new Differential(comparable(cairn), reference, seed).compareReplica(comparable(reference));
        }
        assertTrue(run(cairn, "INFO").toString().contains("unexpected_error_replies:0"));
    }

    @Test
    void anOlderReplicaGetsNackedEntriesWithAConsumerAndAllOtherNewWrites() throws IOException {
        nack(cairn);
        try (Peer older = Peer.start()) {
            replicate(older, server.port());
            run(cairn, "ZADD z 5 m", "ZUNIONSTORE u 2 z z AGGREGATE COUNT", "INCREX n BYINT 7 UBOUND 3 SATURATE");
            run(cairn, "SET applied yes");
            awaitApplied(older);
            assertEquals(List.of("$2", "$3"), List.of(run(older, "ZSCORE u m"), run(older, "GET n")));
            run(older, "REPLICAOF NO ONE");
            assertEquals(List.of("$1-1", "$3-1"), claimedIds(older));
        }
    }

    private static void createArrays() {
        run(
                peer,
                "ARSET array 0 short 12345 1.5 a-string-that-is-longer-than-the-others",
                "ARSET array 4000000000000 far");
        run(peer, "ARINSERT inserted a b", "SET text hello");
    }

    @Test
    void refusesAnArrayPayloadWithTheNameOfItsKey() {
        createArrays();
        String reply = copy(peer, cairn, "array").toString();
        assertEquals(
                "-ERR Bad data format: the value for key array is of a type that Cairn does not support: array (RDB type 28)",
                reply);
        assertEquals(0L, run(cairn, "DBSIZE"));
    }

    @Test
    void loadsADumpFileWithArraysOnlyIfTheyMayBeSkipped() throws IOException {
        nack(peer);
        createArrays();
        run(peer, "SAVE");
        String file = peer.directory().resolve("dump.rdb").toString();
        Exception refused = assertThrows(
                Exception.class, () -> RunningServer.start("--load-rdb", file).close());
        assertTrue(
                refused.toString().matches("(?s).*\\(array\\).*skip-unsupported-keys.*key=(array|inserted).*"),
                refused::toString);
        try (RunningServer loaded = RunningServer.start("--load-rdb", file, "--skip-unsupported-keys", "yes");
                RemoteSubject client = new RemoteSubject(loaded.port())) {
            assertEquals(List.of("$jobs", "$text"), Answers.sorted(run(client, "KEYS *")));
            assertEquals(List.of("$3-1", "$1-1"), claimedIds(client));
        }
    }

    @Test
    void aFullResyncNamesAnArrayAndSkipsItOnRequest() throws IOException {
        createArrays();
        run(cairn, "SET old kept", "REPLICAOF 127.0.0.1 " + peer.port());
        awaitInfo(cairn, "link_snapshot_rejected:RDB type 28 (array)");
        assertEquals("$kept", run(cairn, "GET old"));
        run(cairn, "CONFIG SET skip-unsupported-keys yes");
        replicate(cairn, peer.port());
        assertEquals(List.of("$text"), run(cairn, "CONFIG SET skip-unsupported-keys no", "KEYS *"));
        run(peer, "ARSET array 1 x");
        awaitInfo(cairn, "apply_stopped_command:");
    }

    @Test
    void restoreRefusesATtlThatOverflowsAndKeepsTheKey() {
        run(cairn, "SET k v");
        byte[] payload = Latin1.bytes(run(cairn, "DUMP k").toString().substring(1));
        Object reply = cairn.call(
                Latin1.bytes("RESTORE"),
                Latin1.bytes("k"),
                Latin1.bytes(Long.toString(Long.MAX_VALUE)),
                payload,
                Latin1.bytes("REPLACE"));
        assertEquals("-ERR invalid expire time in 'restore' command", reply);
        assertEquals("$v", run(cairn, "GET k"));
    }

    @Test
    void aListpackHashAboveFourKibibytesKeepsItsInsertionOrder() {
        for (Subject subject : List.of(peer, cairn)) {
            Stream.iterate(0, i -> i < 500, i -> i + 1)
                    .forEach(i -> run(subject, "HSET h f" + i * 37 % 503 + " " + "v".repeat(50)));
            run(subject, "HDEL h f37 f74", "HSET h f37 again f0 changed");
        }
        assertEquals(run(peer, "HGETALL h"), run(cairn, "HGETALL h"));
        assertEquals(run(peer, "HSCAN h 0 COUNT 1"), run(cairn, "HSCAN h 0 COUNT 1"));
        run(cairn, "HPEXPIREAT h 4000000000000 FIELDS 1 f111"); // Redis would move the field to the front
        assertEquals("+OK", copy(cairn, cairn, "h"));
        assertEquals(run(peer, "HKEYS h"), run(cairn, "HKEYS h"));

        // A long value drops the order, and leaves the hash as earlier releases stored it.
        run(cairn, "CONFIG SET hash-max-listpack-value 4096");
        for (Subject subject : List.of(peer, cairn)) {
            run(subject, "HSET h f0 " + "v".repeat(2000), "HSET h new v", "HDEL h f37");
        }
        run(cairn, "CONFIG SET hash-max-listpack-value 64");
        assertEquals(Answers.sortedPairs(run(peer, "HGETALL h")), Answers.sortedPairs(run(cairn, "HGETALL h")));
    }
}
