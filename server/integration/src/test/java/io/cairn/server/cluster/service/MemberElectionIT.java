package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.service.SynchronousCluster.Node;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the members of a shard elect its primary, and what happens without their majority. */
class MemberElectionIT {
    /** A key in slot 3300. */
    private static final String KEY = "b";

    private SynchronousCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new SynchronousCluster(directory);
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private List<Node> addThree() throws IOException {
        return new ArrayList<>(List.of(cluster.add(null), cluster.add(null), cluster.add(null)));
    }

    private static void awaitVoters(String voters, List<Node> shard) throws IOException {
        for (Node node : shard) {
            node.awaitReply("cluster_failover_voters:" + voters, "CLUSTER", "INFO");
        }
    }

    /** Waits until one of the nodes serves the key, and returns that node. */
    private static Node awaitOwner(List<Node> shard) throws IOException {
        Node[] owner = new Node[1];
        await("a node serves the key", () -> {
            for (Node node : shard) {
                owner[0] = node.call("GET", KEY).equals("north") ? node : owner[0];
            }
            return owner[0] != null;
        });
        return owner[0];
    }

    @Test
    void aRedisNodeRestoresTheRulesOfRedisAndAPrimaryNeedsAMajorityWithoutIt() throws IOException {
        List<Node> shard = addThree();
        Node primary = shard.get(0);
        Node redis = cluster.add(PeerServer.REDIS_8_6);
        cluster.join(primary);
        cluster.replicate(primary, shard.get(1), shard.get(2));
        primary.awaitReply("OK", "SET", KEY, "north");
        awaitVoters("primaries", shard);
        redis.stop();
        shard.get(1).stop();
        shard.get(2).stop();
        cluster.detectFailures();
        primary.awaitReply("slave,fail ", "CLUSTER", "NODES");
        primary.awaitReply("north", "GET", KEY);

        assertEquals("OK", primary.call("CLUSTER", "FORGET", redis.id));
        primary.awaitReply("CLUSTERDOWN", "GET", KEY);
        primary.awaitReply("OK", "QUORUM", "FORCE"); // The operator declares the replicas lost.
        primary.awaitReply("north", "GET", KEY);
    }

    @Test
    void aClusterFailsOverAfterItGrowsAndAfterItShrinks() throws IOException {
        List<Node> first = addThree();
        List<Node> second = addThree();
        Node source = first.get(0);
        Node target = second.get(0);
        cluster.join(source);
        cluster.replicate(source, first.get(1), first.get(2));
        cluster.replicate(target, second.get(1), second.get(2));
        source.awaitReply("OK", "SET", KEY, "north");
        migrate(first, second);
        awaitVoters("members", first);
        awaitVoters("members", second);

        second.remove(0).stop();
        cluster.detectFailures();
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
                if (target.call("GET", KEY).equals("north")) {
                    return true;
                }
                for (Node source : from) { // Replicas refuse it, as the source and as the target.
                    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 4_000, "NODE", target.id);
                }
            }
            return false;
        });
    }
}
