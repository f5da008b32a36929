package io.cairn.server.keytransfer;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.SlotClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Migrates large values between two nodes while the connection breaks or a node is killed. Each value stays intact on
 * the source, no partial value is visible on the target, and the next attempt succeeds. After a broken connection, that
 * attempt is made immediately.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LargeMoveCrashIT {
    private static final int SOURCE = 0;
    private static final int TARGET = 1;
    private static final int SLOT = 0;
    private static final String[] KEYS = {"{06S}string", "{06S}stream", "{06S}hash"};
    private static final int PARTS = 160;
    private static final int PART_BYTES = 100_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private interface Fault {
        void inject() throws IOException;
    }

    private static void fill(RespClient client) throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < PARTS; i++) {
            byte[] part = new byte[PART_BYTES];
            random.nextBytes(part);
            client.succeed("APPEND", KEYS[0], part);
            client.succeed("XADD", KEYS[1], "5-" + (i + 1), "f", part);
            client.succeed("HSET", KEYS[2], "field" + i, part);
        }
        client.succeed("XGROUP", "CREATE", KEYS[1], "readers", "0");
        client.succeed("XREADGROUP", "GROUP", "readers", "ann", "COUNT", 3, "STREAMS", KEYS[1], ">");
        client.succeed("HPEXPIREAT", KEYS[2], 3_000_000_000_000L, "FIELDS", 2, "field3", "field7");
        client.succeed("PEXPIREAT", KEYS[2], 3_100_000_000_000L);
    }

    private static byte[] dump(RespClient client, String key) throws IOException {
        client.succeed("ASKING");
        return (byte[]) client.succeed("DUMP", key);
    }

    private static Object migrate(Cluster cluster, String port, String key) throws IOException {
        try (RespClient client = cluster.node(SOURCE).connect()) {
            return client.call("MIGRATE", "127.0.0.1", port, key, 0, 20_000);
        }
    }

    private static Object migrate(Cluster cluster, String key) throws IOException {
        return migrate(cluster, Integer.toString(cluster.node(TARGET).port()), key);
    }

    /** The reply to a move that meets a fault when a part has arrived, and no more than that. */
    private static Object migrateHalfway(Cluster cluster, String key, Fault fault) throws IOException {
        long others = arrived(cluster);
        AtomicBoolean hasStruck = new AtomicBoolean();
        try (Relay relay = Relay.delaying(cluster.node(TARGET).port())) {
            relay.passesWhile(() -> hasStruck.get() || arrived(cluster) == others);
            CompletableFuture<Object> reply = CompletableFuture.supplyAsync(() -> {
                try {
                    return migrate(cluster, "" + relay.port(), key);
                } catch (IOException e) {
                    return e;
                }
            });
            Await.await("a part has arrived", () -> arrived(cluster) != others);
            fault.inject();
            hasStruck.set(true);
            return reply.join();
        }
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    @Variant
    void interruptedMigrationLeavesTheValueOnTheSource() throws Exception {
        Cluster cluster =
                Cluster.create(testbed.add(2, CAIRN, Presets.cluster(60_000)).start(), 2);
        try (RespClient source = cluster.node(SOURCE).connect();
                RespClient target = cluster.node(TARGET).connect()) {
            fill(source);
            target.succeed("CLUSTER", "SETSLOT", SLOT, "IMPORTING", cluster.id(SOURCE));
            source.succeed("CLUSTER", "SETSLOT", SLOT, "MIGRATING", cluster.id(TARGET));
        }
        cutOff(cluster, KEYS[0], true, () -> {
            try (RespClient target = cluster.node(TARGET).connect()) {
                target.succeed("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
            }
        });
        cutOff(cluster, KEYS[1], false, () -> cluster.node(TARGET).kill());
        cutOff(cluster, KEYS[2], false, () -> cluster.node(SOURCE).kill());
    }

    private static void cutOff(Cluster cluster, String key, boolean mayTryAgain, Fault fault) throws Exception {
        byte[] before;
        Object time;
        try (RespClient source = cluster.node(SOURCE).connect()) {
            before = dump(source, key);
            time = source.succeed("PEXPIRETIME", key);
        }
        Object reply = migrateHalfway(cluster, key, fault);
        boolean isMoved = "OK".equals(reply);
        assertEquals(mayTryAgain, isMoved, () -> "the reply was " + reply);
        cluster.nodes().start();
        cluster.awaitOk();
        try (RespClient source = cluster.node(SOURCE).connect();
                RespClient target = cluster.node(TARGET).connect()) {
            List<String> expected = List.of(KEYS).subList(List.of(KEYS).indexOf(key) + (isMoved ? 1 : 0), KEYS.length);
            assertEquals((long) expected.size(), source.succeed("CLUSTER", "COUNTKEYSINSLOT", SLOT), "none comes back");
            if (!isMoved) {
                assertArrayEquals(before, dump(source, key), key);
                assertEquals(time, source.succeed("PEXPIRETIME", key));
                target.succeed("ASKING");
                assertEquals(0L, target.succeed("EXISTS", key), "a part can be read");
                assertEquals("OK", migrate(cluster, key));
            }
            assertFalse(
                    source.list("CLUSTER", "GETKEYSINSLOT", SLOT, 100).stream().anyMatch(left -> is(left, key)));
            assertArrayEquals(before, dump(target, key), key);
            target.succeed("ASKING");
            assertEquals(time, target.succeed("PEXPIRETIME", key));
            for (Object left : target.list("CLUSTER", "GETKEYSINSLOT", SLOT, 100)) {
                target.succeed("ASKING");
                boolean isWhole = Stream.of(KEYS).anyMatch(moved -> is(left, moved));
                assertTrue(isWhole || (Long) target.succeed("PTTL", left) > 0, "what is left goes by itself");
            }
        }
    }

    /** Works on a stream wherever it is, and remembers what it was told. */
    private static final class Worker extends Thread {
        private final SlotClient client;
        private final List<String> added = new ArrayList<>();
        private final List<String> acknowledged = new ArrayList<>();
        private final List<String> wrong = new ArrayList<>();
        private volatile boolean isOver;

        Worker(Cluster cluster) {
            super("worker");
            client = new SlotClient(cluster.nodes().ports(), 2_000);
        }

        private static String text(@Nullable Object reply) {
            return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.US_ASCII) : "";
        }

        private @Nullable Object call(Object... command) throws IOException {
            return client.call(KEYS[1], command);
        }

        private void work() throws IOException {
            String id = text(call("XADD", KEYS[1], "*", "job", "x"));
            if (!id.isEmpty()) {
                added.add(id);
            }
            call("XREADGROUP", "GROUP", "readers", "ben", "COUNT", 2, "STREAMS", KEYS[1], ">");
            int next = acknowledged.size();
            if (next < added.size() && Long.valueOf(1).equals(call("XACK", KEYS[1], "readers", added.get(next)))) {
                acknowledged.add(added.get(next));
            }
            if (call("XLEN", KEYS[1]) instanceof Long length && length < PARTS + added.size()) {
                wrong.add(length + " entries of " + (PARTS + added.size()));
            }
        }

        @Override
        public void run() {
            while (!isOver) {
                try {
                    work();
                } catch (IOException e) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20)); // the node is being started
                }
            }
            try {
                client.close();
            } catch (IOException e) {
                wrong.add(e.toString());
            }
        }
    }

    @Test
    @Variant
    void noAcknowledgedStreamWriteIsLost() throws Exception {
        Cluster cluster =
                Cluster.create(testbed.add(2, CAIRN, Presets.cluster(60_000)).start(), 2);
        try (RespClient source = cluster.node(SOURCE).connect();
                RespClient target = cluster.node(TARGET).connect()) {
            fill(source);
            source.succeed("XGROUP", "SETID", KEYS[1], "readers", "$");
            target.succeed("CLUSTER", "SETSLOT", SLOT, "IMPORTING", cluster.id(SOURCE));
            source.succeed("CLUSTER", "SETSLOT", SLOT, "MIGRATING", cluster.id(TARGET));
        }
        Worker worker = new Worker(cluster);
        worker.start();
        for (int node : new int[] {TARGET, SOURCE}) {
            assertNotEquals(
                    "OK",
                    migrateHalfway(cluster, KEYS[1], () -> cluster.node(node).kill()));
            cluster.node(node).start();
            cluster.awaitOk();
        }
        assertEquals("OK", migrate(cluster, KEYS[1]));
        worker.isOver = true;
        worker.join();
        assertEquals(List.of(), worker.wrong);
        assertFalse(worker.acknowledged.isEmpty());
        cluster.node(TARGET).kill(); // so that it reads what its log says of the move
        cluster.node(TARGET).start();
        cluster.awaitOk();
        try (RespClient target = cluster.node(TARGET).connect()) {
            for (String id : worker.added) {
                target.succeed("ASKING");
                assertEquals(1, target.list("XRANGE", KEYS[1], id, id).size(), id);
            }
            for (String id : worker.acknowledged) {
                target.succeed("ASKING");
                assertEquals(List.of(), target.list("XPENDING", KEYS[1], "readers", id, id, 1), id);
            }
        }
    }

    private static boolean is(Object name, String key) {
        return Arrays.equals((byte[]) name, key.getBytes(StandardCharsets.US_ASCII));
    }

    private static long arrived(Cluster cluster) throws IOException {
        try (RespClient target = cluster.node(TARGET).connect()) {
            return (Long) target.succeed("CLUSTER", "COUNTKEYSINSLOT", SLOT);
        }
    }
}
