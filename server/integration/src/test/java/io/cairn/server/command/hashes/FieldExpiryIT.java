package io.cairn.server.command.hashes;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Answers;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
import io.cairn.testing.Latin1;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests hash field expiration on complete servers: fields are deleted when they expire, and their TTLs are preserved
 * when data is transferred.
 */
final class FieldExpiryIT {
    private static final long FAR_MILLIS = 4_000_000_000_000L;
    private static final int LARGE = 1500;

    private static void call(Subject subject, List<String> words) {
        Object answer = subject.call(words.toArray(new String[0]));
        assertFalse(answer.toString().startsWith("-"), () -> words.get(0) + " -> " + answer);
    }

    /** A packed hash and a large one, every third field of which expires. */
    private static void fill(Subject primary) {
        call(primary, List.of("HSET", "small", "f0", "v", "f1", "v", "f2", "v"));
        call(primary, List.of("HPEXPIREAT", "small", Long.toString(FAR_MILLIS), "FIELDS", "1", "f0"));
        List<String> set = new ArrayList<>(List.of("HSET", "large"));
        for (int i = 0; i < LARGE; i++) {
            set.addAll(List.of("f" + i, "value " + i));
        }
        call(primary, set);
        for (int i = 0; i < LARGE; i += 3) {
            call(primary, List.of("HPEXPIREAT", "large", Long.toString(FAR_MILLIS + i), "FIELDS", "1", "f" + i));
        }
    }

    private static List<Object> state(Subject subject) {
        List<Object> state = new ArrayList<>();
        for (String key : List.of("small", "large")) {
            state.add(subject.call("OBJECT", "ENCODING", key));
            state.add(Answers.sortedPairs(subject.call("HGETALL", key)));
            for (int i = 0; i < (key.equals("small") ? 3 : LARGE); i++) {
                state.add(subject.call("HPEXPIRETIME", key, "FIELDS", "1", "f" + i));
            }
        }
        return state;
    }

    private static void follow(Subject replica, int port) throws IOException {
        assertEquals("+OK", replica.call("REPLICAOF", "127.0.0.1", Integer.toString(port)));
        awaitText("master_link_status:up", () -> replica.info("replication"));
    }

    @Test
    void fieldExpiriesReachReplicasAndDumps() throws Exception {
        try (RunningServer one = RunningServer.start("--engine", "memory");
                RunningServer other = RunningServer.start();
                RemoteSubject primary = new RemoteSubject(one.port());
                RemoteSubject replica = new RemoteSubject(other.port())) {
            fill(primary);
            List<Object> expected = state(primary);
            assertTrue(expected.contains(List.of(FAR_MILLIS)), "times are kept");
            follow(replica, one.port());
            assertEquals(expected, state(replica));

            call(primary, List.of("HPERSIST", "small", "FIELDS", "1", "f0"));
            call(primary, List.of("HPEXPIRE", "small", "1000000000", "FIELDS", "1", "f1"));
            List<Object> changed = state(primary);
            await("the replica has the same times", () -> state(replica).equals(changed));

            assertEquals("+OK", replica.call("REPLICAOF", "NO", "ONE"));
            for (String key : List.of("small", "large")) {
                byte[] payload = Latin1.bytes(((String) replica.call("DUMP", key)).substring(1));
                call(replica, List.of("DEL", key));
                Object restored = replica.call(Latin1.bytes("RESTORE"), Latin1.bytes(key), Latin1.bytes("0"), payload);
                assertEquals("+OK", restored);
            }
            assertEquals(changed, state(replica));
            call(replica, List.of("SAVE"));
            try (RunningServer third = RunningServer.start(
                            "--load-rdb", other.directory().resolve("dump.rdb").toString());
                    RemoteSubject loaded = new RemoteSubject(third.port())) {
                assertEquals(changed, state(loaded));
            }
        }
    }

    @Test
    void aRealServerGetsPlainHashesAndTheDeletions() throws Exception {
        try (Peer peer = Peer.startInstalled();
                RunningServer server = RunningServer.start();
                RemoteSubject primary = new RemoteSubject(server.port())) {
            fill(primary);
            follow(peer, server.port());
            assertEquals(
                    Answers.sortedPairs(primary.call("HGETALL", "large")),
                    Answers.sortedPairs(peer.call("HGETALL", "large")));
            call(primary, List.of("HPEXPIRE", "large", "1", "FIELDS", "2", "f0", "f7"));
            call(primary, List.of("HPEXPIRE", "small", "1", "FIELDS", "3", "f0", "f1", "f2"));
            await("all fields are due", () -> primary.call("EXISTS", "small").equals(0L));
            await("small is gone there", () -> peer.call("EXISTS", "small").equals(0L));
            await("two fields are gone there", () -> peer.call("HLEN", "large").equals(LARGE - 2L));
            assertEquals(
                    Answers.sortedPairs(primary.call("HGETALL", "large")),
                    Answers.sortedPairs(peer.call("HGETALL", "large")));
            call(primary, List.of("SET", "behind", "1"));
            await("the stream goes on", () -> peer.call("GET", "behind").equals("$1"));
        }
    }

    @Test
    @Tag("full")
    void massFieldExpiryIsReplicated() throws Exception {
        int many = 9000;
        int more = 50;
        try (Peer peer = Peer.startInstalled();
                RunningServer server = RunningServer.start();
                RemoteSubject primary = new RemoteSubject(server.port())) {
            follow(peer, server.port());
            call(primary, List.of("DEBUG", "SET-ACTIVE-EXPIRE", "0"));
            for (String key : List.of("all", "most", "later")) {
                List<String> set = new ArrayList<>(List.of("HSET", key));
                List<String> expire = new ArrayList<>(List.of("HPEXPIRE", key, "1", "FIELDS", Integer.toString(many)));
                for (int i = 0; i < many + (key.equals("most") ? more : 0); i++) {
                    set.addAll(List.of("f" + i, "value " + i));
                    if (i < many) {
                        expire.add("f" + i);
                    }
                }
                call(primary, set);
                call(primary, expire);
            }
            call(primary, List.of("HSET", "later", "still", "there"));
            call(primary, List.of("HPEXPIREAT", "later", Long.toString(FAR_MILLIS), "FIELDS", "1", "still"));
            await("all fields are due", () -> scanned(primary, "all").isEmpty());
            await("most fields are due", () -> scanned(primary, "most").size() == more);
            await("all but one are due", () -> scanned(primary, "later").equals(List.of("still")));
            call(primary, List.of("DEBUG", "SET-ACTIVE-EXPIRE", "1"));
            server.scheduler().awaitIdle("janitor");
            assertEquals("" + 3 * many, Await.field(primary.info("stats"), "expired_subkeys"));
            await("all is gone there", () -> peer.call("EXISTS", "all").equals(0L));
            await("most of them are gone there", () -> peer.call("HLEN", "most").equals((long) more));
            await("all but one are gone there", () -> peer.call("HLEN", "later").equals(1L));
            assertEquals(
                    Answers.sortedPairs(primary.call("HGETALL", "most")),
                    Answers.sortedPairs(peer.call("HGETALL", "most")));
            assertEquals(List.of(FAR_MILLIS), primary.call("HPEXPIRETIME", "later", "FIELDS", "1", "still"));
        }
    }

    /** The fields that a whole iteration shows. */
    private static List<String> scanned(Subject subject, String key) {
        List<String> fields = new ArrayList<>();
        String cursor = "0";
        do {
            List<?> page = (List<?>) subject.call("HSCAN", key, cursor, "COUNT", "1000");
            cursor = page.get(0).toString().substring(1);
            List<?> pairs = (List<?>) page.get(1);
            for (int i = 0; i < pairs.size(); i += 2) {
                fields.add(pairs.get(i).toString().substring(1));
            }
        } while (!cursor.equals("0"));
        return fields;
    }
}
