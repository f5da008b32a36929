package io.cairn.server.info;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.TestClock;
import io.cairn.server.differential.Peer;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the INFO counters with those of a real server that received the same commands. */
final class InfoCountersIT {
    /** What each command changes, hits and misses is compared. The last of each line differs in nothing but that. */
    private static final String COMMANDS = """
            set a 1
            get a
            get none
            mset b 1 c 2 d 3
            mget a none b none2
            exists a none a
            incr a
            append a 2
            strlen a
            setrange a 0 9
            getrange a 0 1
            setbit bits 3 1
            setbit bits 3 1
            getbit bits 3
            bitfield bits set u8 0 3 set u8 8 3
            bitop not bits2 bits
            getset a 3
            getex b ex 100
            getdel a
            setnx b 1
            msetnx b 1 e 1
            expire b 100
            ttl b
            persist b
            type b
            touch b none
            del b c d none
            hset h a 1 b 2 c 3
            hget h a
            hget h none
            hmget h a none
            hexists none a
            hlen none
            hincrby h a 3
            hdel h a b none
            rpush l a b c d e
            lrange l 0 -1
            lindex l 0
            lpos l a
            llen none
            lpop l
            lpop l 2
            rpop none
            ltrim l 0 0
            lpush l x y x
            lrem l 0 x
            lmove l m left right
            lmpop 2 none m left count 3
            sadd s a b c d e f
            sadd s a b
            sismember s a
            smembers s
            scard none
            srem s a b none
            smove s t c
            sunion s t none
            sunionstore u s t
            sinter s t
            sdiffstore u none s
            sadd s 1 2 3 4
            spop s 3
            srandmember s
            zadd z 1 a 2 b 3 c
            zadd z 1 a 5 b
            zscore z a
            zrange z 0 -1
            zrangebyscore none 0 1
            zincrby z 3 a
            zrem z a none
            zpopmin z
            zadd z 1 a 2 b 3 c
            zremrangebyrank z 0 1
            zunionstore zz 1 z
            zrangestore zy z 0 -1
            zmpop 1 z min count 5
            geoadd g 1 1 a 2 2 b
            geopos g a none
            geodist g a b
            xadd x 1-1 a b
            xadd x 1-2 a b
            xadd x 1-3 a b
            xlen x
            xrange x - +
            xread streams x 0
            xgroup create x g 0
            xgroup createconsumer x g c
            xreadgroup group g c count 2 streams x >
            xreadgroup group g d count 1 streams x >
            xclaim x g d 0 1-1
            xautoclaim x g e 0 0
            xack x g 1-1 1-2 9-9
            xgroup delconsumer x g e
            xdel x 1-1
            xtrim x maxlen 0
            pfadd p a b c
            pfadd p a
            pfadd p d e
            pfcount p
            pfmerge q p
            rename g h
            copy h i
            move i 1
            lpush k b a c
            sort k alpha store sorted
            sort k alpha
            object encoding k
            dump k
            unlink h s none
            publish a b
            scan 0
            flushdb
            flushdb""";

    private static final Pattern TIMES = Pattern.compile("usec=\\d+,usec_per_call=[\\d.]+");

    private static Map<String, String> info(RawClient client) throws IOException {
        Map<String, String> fields = new LinkedHashMap<>();
        client.call("INFO", "everything").lines().forEach(line -> {
            int colon = line.indexOf(':');
            if (colon > 0) {
                fields.put(line.substring(0, colon), line.substring(colon + 1));
            }
        });
        return fields;
    }

    /** Changes, hits and misses of each command. */
    private static List<String> counted(RawClient client) throws IOException {
        List<String> figures = new ArrayList<>();
        long[] before = counts(client);
        for (String line : COMMANDS.split("\n")) {
            client.call(line.split(" "));
            long[] now = counts(client);
            figures.add(line + ": changes=" + (now[0] - before[0]) + " hits=" + (now[1] - before[1]) + " misses="
                    + (now[2] - before[2]));
            before = now;
        }
        return figures;
    }

    private static long[] counts(RawClient client) throws IOException {
        Map<String, String> info = info(client);
        return new long[] {
            Long.parseLong(info.get("rdb_changes_since_last_save")),
            Long.parseLong(info.get("keyspace_hits")),
            Long.parseLong(info.get("keyspace_misses"))
        };
    }

    @Test
    void countsChangesHitsAndMisses() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start();
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            assertEquals(String.join("\n", counted(theirs)), String.join("\n", counted(ours)));
            ours.call("SET", "a", "1");
            ours.call("SAVE");
            assertEquals("0", info(ours).get("rdb_changes_since_last_save"));
        }
    }

    /** Clients that wait for others, or for a pause to end, and errors that end their waiting. */
    private static Map<String, String> waited(int port) throws IOException {
        Map<String, String> seen = new LinkedHashMap<>();
        try (RawClient operator = new RawClient(port);
                RawClient client = new RawClient(port)) {
            String id = client.call("CLIENT", "ID").strip().substring(1);
            client.send(RawClient.request("BLPOP", "l", "0"));
            awaitBlocked(operator, 1);
            operator.call("CLIENT", "UNBLOCK", id, "ERROR");
            seen.put("unblocked", client.reply());
            operator.call("XGROUP", "CREATE", "x", "g", "$", "MKSTREAM");
            client.send(RawClient.request("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "x", ">"));
            awaitBlocked(operator, 1);
            operator.call("XGROUP", "DESTROY", "x", "g");
            seen.put("group gone", client.reply());
            client.send(RawClient.request("WAIT", "1", "0"));
            awaitBlocked(operator, 1);
            operator.call("CLIENT", "UNBLOCK", id, "ERROR");
            seen.put("wait", client.reply());
            operator.call("CLIENT", "PAUSE", "1000000", "WRITE");
            client.send(RawClient.request("SET", "a", "1"));
            awaitBlocked(operator, 1);
            seen.put("flags", operator.call("CLIENT", "LIST", "ID", id).replaceAll("(?s).* flags=(\\w+) .*", "$1"));
            operator.call("CLIENT", "UNPAUSE");
            seen.put("after the pause", client.reply());
            awaitBlocked(operator, 0);
            info(operator).forEach((name, value) -> {
                if (name.startsWith("errorstat_")
                        || name.equals("total_error_replies")
                        || name.matches("cmdstat_(blpop|xreadgroup|set)")) {
                    seen.put(name, TIMES.matcher(value).replaceAll(""));
                } else if (name.equals("cmdstat_wait")) { // Redis 8.6 counts a WAIT that blocked as two calls
                    seen.put(name, value.substring(value.indexOf("rejected_calls")));
                }
            });
        }
        return new TreeMap<>(seen);
    }

    private static void awaitBlocked(RawClient operator, int clients) throws IOException {
        await(
                "clients that wait: " + clients,
                () -> info(operator).get("blocked_clients").equals(Integer.toString(clients)));
    }

    @Test
    void countsBlockedClientsAndUnblockErrors() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start()) {
            assertEquals(waited(peer.port()), waited(server.port()));
        }
    }

    @Test
    void countsFromZeroAfterAReset() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(clock);
                RawClient client = server.connect()) {
            client.call("SET", "gone", "1", "PX", "1");
            client.call("SAVE");
            client.call("HSET", "h", "f", "1");
            client.call("HEXPIRE", "h", "1000", "FIELDS", "1", "f");
            clock.advance(2);
            server.scheduler().awaitIdle("janitor");
            assertEquals("1", info(client).get("expired_keys"));
            await("the hash is counted", () -> info(client).get("db0").endsWith(",subexpiry=1"));
            client.call("CONFIG", "RESETSTAT");
            Map<String, String> after = info(client);
            for (String name : List.of(
                    "expired_keys", "evicted_keys", "rdb_saves", "lazyfreed_objects", "sync_full", "keyspace_hits")) {
                assertEquals("0", after.get(name), name);
            }
            client.call("SAVE");
            assertEquals("1", info(client).get("rdb_saves"));
        }
    }
}
