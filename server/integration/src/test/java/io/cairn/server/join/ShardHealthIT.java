package io.cairn.server.join;

import static io.cairn.server.join.ClusterCommand.cluster;
import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the health and the readiness of cluster nodes while they are added and removed. */
class ShardHealthIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static String health(Node node) throws IOException {
        return node.text("INFO", "health");
    }

    private static void awaitSurvival(Node primary) throws IOException {
        await("no obstacle is reported", () -> !health(primary).contains("failover_impossible"));
    }

    private static void awaitObstacle(Node primary, String obstacle) throws IOException {
        awaitText("failover_obstacle:" + obstacle, () -> primary.text("INFO", "replication"));
        awaitText("code=failover_impossible", () -> health(primary));
    }

    @Test
    void aShardOfTwoIsAtRiskUntilAThirdNodeHasJoined() throws IOException {
        List<Node> all = testbed.startClusterNodes(3, "--min-replicas-to-ack", "1");
        Node primary = all.get(0);
        cluster("create", all).exited(0);
        awaitSurvival(primary);

        String gone = all.get(2).text("CLUSTER", "MYID");
        all.get(2).stop();
        awaitObstacle(primary, "members_absent");
        for (Node node : all.subList(0, 2)) {
            node.text("CLUSTER", "FORGET", gone);
        }
        awaitText("quorum_members:2", () -> primary.text("INFO", "replication"));
        awaitObstacle(primary, "too_few_replicas");
        for (Node node : all.subList(0, 2)) {
            awaitText("ready:1", () -> health(node));
        }

        Node added = testbed.startClusterNodes(1, "--min-replicas-to-ack", "1").get(0);
        primary.text("CLUSTER", "MEET", "127.0.0.1", added.port(), added.busPort());
        awaitText("cluster_state:ok", () -> added.text("CLUSTER", "INFO"));
        String health = health(added);
        assertTrue(health.contains("ready:0") && health.contains("code=joining"), health);
        added.text("CLUSTER", "REPLICATE", primary.text("CLUSTER", "MYID"));
        awaitText("ready:1", () -> health(added));
        awaitSurvival(primary);

        added.text("CONFIG", "SET", "cluster-replica-no-failover", "yes");
        awaitObstacle(primary, "too_few_replicas");
        awaitText("ready:1", () -> health(added));
    }

    @Test
    @Tag("full")
    void anAsynchronousShardNeedsOneReplica() throws IOException {
        List<Node> all = testbed.startClusterNodes(6);
        cluster("create", all, "--shards", 3).exited(0);
        awaitSurvival(all.get(0));
        awaitSurvival(all.get(2));
        all.get(1).stop();
        awaitObstacle(all.get(0), "too_few_replicas");
        awaitSurvival(all.get(2));
    }
}
