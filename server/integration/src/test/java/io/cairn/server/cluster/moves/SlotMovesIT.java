package io.cairn.server.cluster.moves;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests atomic slot migration between two nodes: the data arrives unchanged, and active clients are redirected. */
class SlotMovesIT {
    private static final int MANY = Tier.choose(25_000, 100_000);
    private static final long FAR_MILLIS = 4_000_000_000_000L;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static void fill(RespClient client, String command, String key, int count, boolean isPairs)
            throws IOException {
        List<Object> words = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (isPairs) {
                words.add(i);
            }
            words.add("element:" + i);
            if (words.size() >= 1000 || i == count - 1) {
                words.addAll(0, List.of(command, key));
                client.succeed(words.toArray());
                words.clear();
            }
        }
    }

    /** A key of each kind, and large ones. All are in slot 0 or 3300. */
    private static void fill(RespClient client) throws IOException {
        client.succeed("SET", "b", "north");
        client.succeed("SET", "{b}due", "ridge", "PXAT", FAR_MILLIS);
        client.succeed("SET", "{b}large", new byte[20 << 20]);
        client.succeed("SETBIT", "{b}bits", 100_000, 1);
        client.succeed("PFADD", "{b}visitors", "ann", "ben");
        client.succeed("SADD", "{b}numbers", 1, 2, 3);
        client.succeed("SADD", "{b}words", "one", "two", "");
        client.succeed("ZADD", "{b}scores", "-inf", "low", 0.1, "some", "1e300", "much", "inf", "high");
        client.succeed("HSET", "{b}hash", "field", "value", "due", "value");
        client.succeed("HPEXPIREAT", "{b}hash", FAR_MILLIS, "FIELDS", 1, "due");
        client.succeed("PEXPIREAT", "{b}hash", FAR_MILLIS + 1);
        fill(client, "RPUSH", "{06S}list", MANY, false);
        fill(client, "HSET", "{06S}hash", MANY, true);
        fill(client, "SADD", "{06S}set", MANY, false);
        fill(client, "ZADD", "{06S}scores", MANY, true);

        String stream = "{b}stream";
        for (int i = 1; i <= 200; i++) {
            client.succeed("XADD", stream, i + "-1", "field", "value" + i);
        }
        client.succeed("XDEL", stream, "7-1", "200-1");
        client.succeed("XGROUP", "CREATE", stream, "readers", 0);
        client.succeed("XGROUP", "CREATECONSUMER", stream, "readers", "idle");
        client.succeed("XREADGROUP", "GROUP", "readers", "ann", "COUNT", 20, "STREAMS", stream, ">");
        client.succeed("XREADGROUP", "GROUP", "readers", "ben", "COUNT", 5, "STREAMS", stream, ">");
        client.succeed("XACK", stream, "readers", "3-1");
        client.succeed("XNACK", stream, "readers", "FATAL", "IDS", 2, "9-1", "4-1");
        client.succeed("XDEL", stream, "9-1", "12-1");
        client.succeed("XTRIM", stream, "MINID", 5);
        client.succeed("XADD", "{b}empty", "5-5", "field", "value");
        client.succeed("XDEL", "{b}empty", "5-5");
        client.succeed("XGROUP", "CREATE", "{b}never", "readers", "$", "MKSTREAM");
        client.succeed("XADD", "{b}produced", "IDMP", "sensor", "first", "*", "field", "value");
    }

    /** All that a client can find out about the keys of a slot. */
    private static Map<String, String> look(RespClient client, int slot) throws IOException {
        Map<String, String> seen = new TreeMap<>();
        for (Object name : client.list("CLUSTER", "GETKEYSINSLOT", slot, 1000)) {
            String key = Endpoint.format(name);
            String type = client.text("TYPE", key);
            String value = "stream".equals(type) ? stream(client, key) : Endpoint.format(client.call("DUMP", key));
            seen.put(key, type + " " + client.text("PEXPIRETIME", key) + " " + value);
        }
        return seen;
    }

    private static String stream(RespClient client, String key) throws IOException {
        String full = Endpoint.format(client.call("XINFO", "STREAM", key, "FULL", "COUNT", 0));
        return full.replaceAll("(seen|active)-time, -?\\d+", "").replaceAll("radix-tree-\\w+, \\d+", "");
    }

    @Test
    void everyValueTypeArrivesUnchanged() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient source = nodes.node(0).connect();
                RespClient target = nodes.node(1).connect()) {
            // Valkey needs no more than these permissions.
            target.succeed((Object[])
                    "ACL SETUSER mover on >pw +cluster|syncslots +select +@write -flushall -flushdb -swapdb -function ~*"
                            .split(" "));
            source.succeed("CONFIG", "SET", "masteruser", "mover", "masterauth", "pw");
            fill(source);
            long keys = (Long) source.succeed("DBSIZE");
            Map<String, String> small = look(source, 3300);
            Map<String, String> large = look(source, 0);
            nodes.migrate(nodes.node(0), nodes.node(1), 0, 4000);
            assertEquals(small.keySet(), look(target, 3300).keySet());
            look(target, 3300).forEach((key, value) -> assertEquals(small.get(key), value, key));
            Map<String, String> moved = look(target, 0);
            large.forEach((key, value) -> assertTrue(value.equals(moved.get(key)), key));
            assertEquals(keys, target.succeed("DBSIZE"));
            await("nothing is left", () -> source.succeed("DBSIZE").equals(0L));

            nodes.node(1).server().end();
        }
    }

    /** Slows down the deletion of former slots. A handshake waits for the current batch, so each pauses only once. */
    private static final class SlowDeletion implements StepObserver {
        @Override
        public void at(Step step) {
            if (step == Step.BEFORE_PUBLISH
                    && StackWalker.getInstance()
                            .walk(frames -> frames.anyMatch(
                                    frame -> frame.getClassName().equals(KeyDeletion.class.getName())))) {
                LockSupport.parkNanos(500_000_000);
            }
        }
    }

    /** The deletion empties slot 0 first. It would find the imported key in a later step, and delete that too. */
    @Test
    @Tag("full")
    void anEmptiedSlotReturnsOnlyAfterTheWholeDeletion() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        Node first = nodes.node(0);
        Node second = nodes.node(1);
        first.text("SET", "{06S}key", "value");
        first.call("EVAL", "for i = 1, 50000 do redis.call('SET', KEYS[1] .. i, i) end", 1, "{b}");
        first.observe(new SlowDeletion());
        nodes.migrate(first, second, 0, 4000);
        await(
                "slot 0 is empty",
                () -> first.reply("CLUSTER", "COUNTKEYSINSLOT", 0).equals("0"));

        second.text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", first.id());
        String outcome = Cluster.awaitEndOfMigration(second);
        assertTrue(outcome.contains("handshake") && outcome.contains("Slot 0 still holds keys from before"), outcome);
        assertEquals("0", first.reply("DBSIZE"), "the remaining keys stay hidden");

        first.observe(StepObserver.NONE);
        await(
                "the deletion has finished",
                () -> first.reply("CLUSTER", "SETSLOT", 0, "IMPORTING", second.id())
                        .equals("OK"));
        first.text("CLUSTER", "SETSLOT", 0, "STABLE");
        nodes.migrate(second, first, 0, 0);
        first.awaitReply("value", "GET", "{06S}key");
    }

    private static RespClient subscriber(RunningServer node, Object... command) throws IOException {
        RespClient client = new RespClient(node.port());
        client.send(command);
        client.flush();
        return client;
    }

    @Test
    @Tag("smoke")
    void clientsOfTheSlotAreRedirected() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient client = nodes.node(0).connect();
                RespClient watching = nodes.node(0).connect();
                RespClient queueing = nodes.node(0).connect();
                RespClient popping = subscriber(nodes.node(0).server(), "BLPOP", "{b}queue", 0);
                RespClient reading =
                        subscriber(nodes.node(0).server(), "XREAD", "BLOCK", 0, "STREAMS", "{b}stream", "9-9");
                RespClient listening = subscriber(nodes.node(0).server(), "SSUBSCRIBE", "{b}news");
                RespClient invalidated = nodes.node(0).connect()) {
            Object id = invalidated.succeed("CLIENT", "ID");
            invalidated.succeed("SUBSCRIBE", "__redis__:invalidate");
            client.succeed("SET", "b", "north");
            client.succeed("XADD", "{b}stream", "1-1", "field", "value");
            client.succeed("CLIENT", "TRACKING", "ON", "REDIRECT", id);
            client.succeed("GET", "b");
            watching.succeed("WATCH", "b");
            queueing.succeed("MULTI");
            queueing.succeed("SET", "b", "south");
            assertEquals("[ssubscribe, {b}news, 1]", Endpoint.format(listening.receive()));
            await("both wait", () -> client.text("INFO", "clients").contains("blocked_clients:2"));
            nodes.migrate(nodes.node(0), nodes.node(1), 3300, 3300);
            String moved =
                    "Failure[message=MOVED 3300 127.0.0.1:" + nodes.node(1).port() + "]";
            assertEquals(moved, Endpoint.format(popping.receive()));
            assertEquals(moved, Endpoint.format(reading.receive()));
            assertEquals(moved, Endpoint.format(client.call("GET", "b")));
            assertEquals("[sunsubscribe, {b}news, 0]", Endpoint.format(listening.receive()));
            assertEquals("[message, __redis__:invalidate, [b]]", Endpoint.format(invalidated.receive()));
            assertEquals(moved, Endpoint.format(queueing.call("EXEC")).replace("EXECABORT ", ""));
            watching.succeed("MULTI");
            watching.succeed("PING");
            assertEquals("null", Endpoint.format(watching.call("EXEC")), "a watched key has gone");
        }
    }
}
