package io.cairn.server.cluster.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks what an atomic slot migration keeps of streams, and what its source keeps of the data. */
class MovedStreamsIT {
    private static final int SLOT = 3300; // of {b}
    private static final List<String> KEYS = List.of("{b}jobs", "{b}emptied", "{b}refilled");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Creates streams with several consumers. Two have pending entries beyond their last ID. */
    private static void fill(Node node) throws IOException {
        for (String key : KEYS) {
            for (String command : List.of(
                    "XADD K 1-1 f v",
                    "XADD K 2-1 f v",
                    "XADD K 3-1 f v",
                    "XGROUP CREATE K workers 0",
                    "XGROUP CREATECONSUMER K workers unused",
                    "XREADGROUP GROUP workers first COUNT 2 STREAMS K >",
                    "XREADGROUP GROUP workers second STREAMS K >",
                    "XGROUP CREATE K auditors $")) {
                node.text((Object[]) command.replace(" K ", " " + key + " ").split(" "));
            }
        }
        for (String key : KEYS.subList(1, 3)) {
            node.text("XTRIM", key, "MAXLEN", 0);
            node.text("XSETID", key, "1-1");
        }
        node.text("XADD", "{b}refilled", "1-2", "f", "v");
        node.text("XADD", "{b}refilled", "1-3", "f", "v");
        node.text("XDEL", "{b}refilled", "1-3");
    }

    private static List<String> describe(Node node, String... command) throws IOException {
        List<String> replies = new ArrayList<>();
        for (String key : KEYS) {
            replies.add(node.reply(
                    Stream.of(command).map(arg -> arg.equals("K") ? key : arg).toArray()));
        }
        return replies;
    }

    @Test
    void keepsTheTimesOfConsumersAndAllPendingEntries() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--cluster-allow-replica-migration", "no");
        Cluster cluster = Cluster.join(nodes, nodes.get(0));
        cluster.awaitOk();
        fill(nodes.get(0));
        List<String> before = describe(nodes.get(0), "XINFO", "STREAM", "K", "FULL");
        assertTrue(
                before.stream().allMatch(info -> info.contains("seen-time") && info.contains("pel-count, 3")),
                before.toString());
        cluster.migrate(nodes.get(0), nodes.get(1), SLOT, SLOT);
        assertEquals(before, describe(nodes.get(1), "XINFO", "STREAM", "K", "FULL"));
    }

    @Test
    void valkeyGetsAllPendingEntriesAndTheSourceKeepsACopy() throws IOException {
        Node source = testbed.startClusterNodes(1, "--cluster-allow-replica-migration", "no")
                .get(0);
        Node valkey = testbed.add(Program.peer(PeerServer.VALKEY_9_1), "--cluster-enabled", "yes")
                .start();
        Cluster cluster = Cluster.join(NodeGroup.of(source, valkey), source);
        cluster.awaitOk();
        fill(source);
        List<String> pending = describe(source, "XPENDING", "K", "workers");
        cluster.migrate(source, valkey, SLOT, SLOT);
        assertEquals(pending, describe(valkey, "XPENDING", "K", "workers"));

        Await.await("the deletion", () -> source.text("DBSIZE").equals("0"));
        try (Stream<Path> copies = Files.list(source.directory().resolve("replaced"))) {
            assertTrue(Files.readString(copies.toList().getFirst().resolve("REPLACED"))
                    .endsWith("3 spare\n"));
        }
        assertFalse(source.text("INFO", "health").contains("data_replaced"));
    }
}
