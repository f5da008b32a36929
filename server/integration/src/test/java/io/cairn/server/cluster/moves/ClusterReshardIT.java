package io.cairn.server.cluster.moves;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses {@code redis-cli --cluster} to migrate slots between Cairn and real nodes in both directions, while clients
 * increment and append. Each acknowledged command must take effect once, and each key must be on one node.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
class ClusterReshardIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterReshardIT.class);
    private static final int MOVED = 150;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    void betweenCairnAndRealNodes() throws Exception {
        List<Program> programs = List.of(CAIRN, Program.peer(PeerServer.INSTALLED), CAIRN);
        Cluster cluster =
                Cluster.create(testbed.add(programs, Presets.cluster(15_000)).start(), 3);
        RedisCli tool = new RedisCli(cluster, testbed.directory());
        CountingLoad load = new CountingLoad(testbed);
        for (int[] move : new int[][] {{0, 1}, {1, 0}, {0, 2}}) {
            load.awaitWrites();
            long since = System.nanoTime();
            tool.reshard(move[0], move[1], MOVED);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
            LOG.info("from={} to={} slots={} millis={}", move[0], move[1], MOVED, millis);
        }
        abandonMigration(cluster);
        tool.run("fix");
        tool.run("rebalance", "--cluster-threshold", "0.1");
        load.awaitWrites();
        load.stop();
        tool.run("check");
        assertEquals(load.verify(), cluster.keys(), "each key on one node");
    }

    private static void abandonMigration(Cluster cluster) throws IOException {
        int slot = 16_383;
        cluster.node(1).text("CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.id(2));
        cluster.node(2).text("CLUSTER", "SETSLOT", slot, "MIGRATING", cluster.id(1));
    }
}
