package io.cairn.server.keytransfer;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how atomic slot migrations between Valkey 9 nodes appear to the target's replicas and in its files. */
final class SlotImportsIT {
    private static final String NOTHING = "*0\r\n";
    private static final String MOVED = "*2\r\n$6\r\n{06S}1\r\n$6\r\n{06S}2\r\n"; // of slot 0

    @TempDir
    private Path directory;

    /** A Valkey node with slots. */
    private record Node(RedisProcess process, Path data, String busPort, RespClient client) implements AutoCloseable {
        static Node start(Path data, String first, String last) throws Exception {
            String busPort = Integer.toString(FreePort.find());
            RedisProcess process = RedisProcess.start(
                    PeerServer.VALKEY_9_1.program(),
                    Files.createDirectory(data),
                    "--cluster-enabled",
                    "yes",
                    "--cluster-port",
                    busPort,
                    "--cluster-node-timeout",
                    "600000",
                    "--appendonly",
                    "yes",
                    "--appendfsync",
                    "always",
                    "--enable-debug-command",
                    "yes");
            Node node = new Node(process, data, busPort, process.client());
            node.client.succeed("CLUSTER", "ADDSLOTSRANGE", first, last);
            return node;
        }

        String id() throws IOException {
            return text("CLUSTER", "MYID");
        }

        String text(String... command) throws IOException {
            return client.text((Object[]) command);
        }

        /** With "1", this node's migrations wait before they pause writes and hand over the slots. With "0", they continue. */
        void holdMoves(String isHeld) throws IOException {
            client.succeed("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", isHeld);
        }

        void moveSlot0(Node to) throws Exception {
            await(
                    "the move begins",
                    () -> "OK".equals(client.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", to.id())));
        }

        @Override
        public void close() throws IOException {
            client.close();
            process.close();
        }
    }

    private static RunningServer replicaOf(Node primary) throws Exception {
        RunningServer replica = RunningServer.clusterNode();
        replica.cluster().meet("127.0.0.1", primary.process().port(), Integer.parseInt(primary.busPort()));
        String id = primary.id();
        await("they know each other", () -> {
            var known = replica.cluster().topology().node(id);
            return known != null
                    && !known.is(NodeFlag.HANDSHAKE)
                    && replica.cluster().topology().owner(0) != null;
        });
        replica.cluster().replicate(id);
        return replica;
    }

    private static void await0(String what, RawClient replica, int keysInSlot, String keysSeen) throws Exception {
        await(
                what,
                () -> replica.call("CLUSTER", "COUNTKEYSINSLOT", "0").equals(":" + keysInSlot + "\r\n")
                        && replica.call("KEYS", "*").equals(keysSeen));
        boolean isSeen = !keysSeen.equals(NOTHING);
        assertEquals(isSeen ? ":2\r\n" : ":0\r\n", replica.call("DBSIZE"));
        assertEquals(isSeen, replica.call("INFO", "keyspace").contains("db0:keys=2"));
        assertEquals(isSeen, replica.call("RANDOMKEY").contains("{06S}"));
        assertEquals(keysSeen, replica.call("KEYS", "{06S}*"));
    }

    @Test
    void replicasSeeSlotsOnceTheirPrimaryHasThem() throws Exception {
        try (Node from = Node.start(directory.resolve("from"), "0", "8000");
                Node to = Node.start(directory.resolve("to"), "8001", "16383")) {
            from.client()
                    .succeed(
                            "CLUSTER",
                            "MEET",
                            "127.0.0.1",
                            Integer.toString(to.process().port()),
                            to.busPort());
            await(
                    "the cluster serves",
                    () -> "OK".equals(from.client().call("SET", "{06S}1", "1"))
                            && to.text("CLUSTER", "INFO").contains("cluster_state:ok"));
            from.client().succeed("SET", "{06S}2", "2");
            try (RunningServer first = replicaOf(to);
                    RawClient one = first.connect()) {
                one.await("replication", "master_link_status:up");
                from.holdMoves("1");
                from.moveSlot0(to);
                await0("the keys arrive", one, 2, NOTHING);
                assertEquals(NOTHING, keysOfFiles(to, "half"));

                try (RunningServer second = replicaOf(to);
                        RawClient other = second.connect()) {
                    await0("a snapshot has them, too", other, 2, NOTHING);
                    from.holdMoves("0");
                    await0("the slot is there", one, 2, MOVED);
                    await0("it is there, too", other, 2, MOVED);
                    assertEquals(MOVED, keysOfFiles(to, "whole"));

                    to.moveSlot0(from);
                    await0("the slot leaves", one, 0, NOTHING);
                    from.holdMoves("1");
                    from.moveSlot0(to);
                    await0("the keys arrive again", one, 2, NOTHING);
                    await0("and here", other, 2, NOTHING);
                    first.cluster().failover(ClusterControl.Failover.TAKEOVER);
                    await0("a new primary gives up what is not whole", one, 0, NOTHING);
                    await0("so does its replica", other, 0, NOTHING);
                    assertEquals("1", from.text("GET", "{06S}1"));
                }
            }
        }
    }

    /** What a server has that begins with the append-only files of a node. */
    private String keysOfFiles(Node node, String name) throws IOException {
        Path data = directory.resolve(name);
        Path files = Files.createDirectories(data.resolve("appendonlydir"));
        try (Stream<Path> all = Files.list(node.data().resolve("appendonlydir"))) {
            for (Path file : all.toList()) {
                Files.copy(file, files.resolve(file.getFileName()));
            }
        }
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RawClient client = server.connect()) {
            return client.call("KEYS", "*");
        }
    }
}
