package io.cairn.server.join;

import static io.cairn.server.join.Nodes.call;
import static io.cairn.server.join.Nodes.cluster;
import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.FreePort;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the health and the readiness of cluster nodes while they are added and removed. */
class ShardHealthIT {
    private final Nodes nodes = new Nodes();

    @AfterEach
    void stop() throws IOException {
        nodes.close();
    }

    private static String health(String node) throws IOException {
        return call(node, "INFO", "health");
    }

    private static void awaitSurvival(String primary) throws IOException {
        await("no obstacle is reported", () -> !health(primary).contains("failover_impossible"));
    }

    private static void awaitObstacle(String primary, String obstacle) throws IOException {
        awaitText("failover_obstacle:" + obstacle, () -> call(primary, "INFO", "replication"));
        awaitText("code=failover_impossible", () -> health(primary));
    }

    @Test
    void aShardOfTwoIsAtRiskUntilAThirdNodeHasJoined() throws IOException {
        List<String> all = nodes.start(3, "--min-replicas-to-ack", "1");
        String primary = all.get(0);
        cluster("create", all).exited(0);
        awaitSurvival(primary);

        String gone = call(all.get(2), "CLUSTER", "MYID");
        nodes.destroy(all.get(2));
        awaitObstacle(primary, "members_absent");
        for (String node : all.subList(0, 2)) {
            call(node, "CLUSTER", "FORGET", gone);
        }
        awaitText("quorum_members:2", () -> call(primary, "INFO", "replication"));
        awaitObstacle(primary, "too_few_replicas");
        for (String node : all.subList(0, 2)) {
            awaitText("ready:1", () -> health(node));
        }

        int bus = FreePort.find();
        String added = nodes.start(1, "--min-replicas-to-ack", "1", "--cluster-port", "" + bus)
                .get(0);
        call(primary, "CLUSTER", "MEET", "127.0.0.1", Nodes.port(added), bus);
        awaitText("cluster_state:ok", () -> call(added, "CLUSTER", "INFO"));
        String health = health(added);
        assertTrue(health.contains("ready:0") && health.contains("code=joining"), health);
        call(added, "CLUSTER", "REPLICATE", call(primary, "CLUSTER", "MYID"));
        awaitText("ready:1", () -> health(added));
        awaitSurvival(primary);

        call(added, "CONFIG", "SET", "cluster-replica-no-failover", "yes");
        awaitObstacle(primary, "too_few_replicas");
        awaitText("ready:1", () -> health(added));
    }

    @Test
    void anAsynchronousShardNeedsOneReplica() throws IOException {
        List<String> all = nodes.start(6);
        cluster("create", all, "--shards", 3).exited(0);
        awaitSurvival(all.get(0));
        awaitSurvival(all.get(2));
        nodes.destroy(all.get(1));
        awaitObstacle(all.get(0), "too_few_replicas");
        awaitSurvival(all.get(2));
    }
}
