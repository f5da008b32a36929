package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a shard without a quorum does not choose a replica that has skipped a command. */
class SkippedCommandElectionIT {
    private static final int FAILOVER_TIMEOUT_MILLIS = 1000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** The first skipped command uses up the automatic resync of this hour. */
    private static void skipTwice(Node replica) throws IOException {
        skip(replica);
        Await.await("a full resync", () -> !replica.info().contains("diverged_command"));
        replica.awaitInfo("master_link_status:up");
        skip(replica);
    }

    private static void skip(Node replica) {
        replica.server().context().keyspace().divergence().skip(0, "SORT", "ERR syntax error");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void theIntactReplicaTakesOver(boolean handsOver) throws IOException {
        String[] directives = Presets.cluster(Presets.NEVER_MILLIS, "--cluster-replica-validity-factor", "0");
        NodeGroup nodes = testbed.add(5, Program.IN_PROCESS, directives).start();
        Node primary = nodes.get(0);
        Node wrong = nodes.get(3);
        Node intact = nodes.get(4);
        Cluster cluster = Cluster.join(nodes, primary, nodes.get(1), nodes.get(2));
        for (Node replica : NodeGroup.of(wrong, intact)) {
            replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
            replica.awaitInfo("master_link_status:up");
        }
        cluster.awaitOk();
        skipTwice(wrong);
        for (Node node : nodes) {
            Cluster.awaitView(node, wrong, line -> line.contains("slave,nofailover"));
            Cluster.awaitView(node, intact, line -> line.contains("slave "));
        }

        if (handsOver) {
            primary.ask("SHUTDOWN", "FAILOVER");
        } else {
            primary.stop();
            nodes.without(primary)
                    .forEach(node -> node.ask("CONFIG", "SET", "cluster-node-timeout", FAILOVER_TIMEOUT_MILLIS));
        }
        intact.awaitReply("myself,master", "CLUSTER", "NODES");
        assertEquals("slave", wrong.field("role"));
    }
}
