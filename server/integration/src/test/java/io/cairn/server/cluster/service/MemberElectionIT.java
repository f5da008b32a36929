package io.cairn.server.cluster.service;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when the members of a shard elect its primary, and what happens without their majority. */
class MemberElectionIT {
    /** A key in slot 3300. */
    private static final String KEY = "b";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node cairn() throws IOException {
        String[] directives = {
            "--min-replicas-to-ack", "1",
            "--min-replicas-max-lag", "600",
            "--min-replicas-ack-timeout", "600000",
            "--cluster-allow-replica-migration", "no"
        };
        return testbed.add(IN_PROCESS, Presets.cluster(30_000, directives));
    }

    private Node peer(PeerServer server) throws IOException {
        return testbed.add(Program.peer(server), Presets.cluster(30_000));
    }

    private void detectFailures() throws IOException {
        testbed.nodes().configure("cluster-node-timeout", 1_000);
    }

    private List<Node> addThree() throws IOException {
        return new ArrayList<>(List.of(cairn(), cairn(), cairn()));
    }

    private static void awaitVoters(String voters, List<Node> shard) throws IOException {
        for (Node node : shard) {
            node.awaitReply("cluster_failover_voters:" + voters, "CLUSTER", "INFO");
        }
    }

    /** Waits until one of the nodes serves the key, and returns that node. */
    private static Node awaitOwner(List<Node> shard) throws IOException {
        return new NodeGroup(shard)
                .awaitOne(
                        "a node serves the key", node -> node.reply("GET", KEY).equals("north"));
    }

    @Test
    @Tag("full")
    void aRedisNodeRestoresTheRulesOfRedisAndAPrimaryNeedsAMajorityWithoutIt() throws IOException {
        List<Node> shard = addThree();
        Node primary = shard.get(0);
        Node redis = peer(PeerServer.REDIS_8_6);
        Cluster cluster = Cluster.join(testbed.nodes().start(), primary);
        cluster.addMembers(primary, shard.get(1), shard.get(2));
        primary.awaitReply("OK", "SET", KEY, "north");
        awaitVoters("primaries", shard);
        redis.kill();
        shard.get(1).stop();
        shard.get(2).stop();
        detectFailures();
        primary.awaitReply("slave,fail ", "CLUSTER", "NODES");
        primary.awaitReply("north", "GET", KEY);

        assertEquals("OK", primary.reply("CLUSTER", "FORGET", redis.id()));
        primary.awaitReply("CLUSTERDOWN", "GET", KEY);
        primary.awaitReply("OK", "QUORUM", "FORCE"); // The operator declares the replicas lost.
        primary.awaitReply("north", "GET", KEY);
    }

    @Test
    @Tag("smoke")
    void aClusterFailsOverAfterItGrowsAndAfterItShrinks() throws IOException {
        List<Node> first = addThree();
        List<Node> second = addThree();
        Node source = first.get(0);
        Node target = second.get(0);
        Cluster cluster = Cluster.join(testbed.nodes().start(), source);
        cluster.addMembers(source, first.get(1), first.get(2));
        cluster.addMembers(target, second.get(1), second.get(2));
        source.awaitReply("OK", "SET", KEY, "north");
        migrate(first, second);
        awaitVoters("members", first);
        awaitVoters("members", second);

        second.remove(0).stop();
        detectFailures();
        awaitOwner(second);
        source.awaitReply("cluster_state:ok", "CLUSTER", "INFO");

        migrate(second, first);
        Node owner = awaitOwner(first);
        first.remove(owner);
        owner.stop();
        awaitOwner(first);
    }

    /** Migrates the slot of the key between the primaries of two shards. A handover times out if the machine stalls. */
    private static void migrate(List<Node> from, List<Node> to) throws IOException {
        await("the slots migrate", () -> {
            for (Node target : to) {
                if (target.reply("GET", KEY).equals("north")) {
                    return true;
                }
                for (Node source : from) { // Replicas refuse it, as the source and as the target.
                    source.reply("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 4_000, "NODE", target.id());
                }
            }
            return false;
        });
    }
}
