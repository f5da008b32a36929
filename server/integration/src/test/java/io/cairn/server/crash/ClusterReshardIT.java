package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses {@code redis-cli --cluster} to migrate slots between Cairn and real nodes in both directions, while clients
 * increment and append. Each acknowledged command must take effect once, and each key must be on one node.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ClusterReshardIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterReshardIT.class);
    private static final int WRITERS = 2;
    private static final int MOVED = 150;
    private static final String REDIS = "redis-server";
    private static final String CAIRN = ProcessCluster.CAIRN;

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreSound() throws IOException {
        Soundness.requireAll(path);
    }

    @Test
    void betweenCairnAndRealNodes() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(path, 15_000, List.of(CAIRN, REDIS, CAIRN))) {
            List<CountingWriter> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                writers.add(new CountingWriter(cluster, i));
            }
            writers.forEach(Thread::start);
            try {
                for (int[] move : new int[][] {{0, 1}, {1, 0}, {0, 2}}) {
                    awaitWrites(writers);
                    reshard(cluster, move[0], move[1]);
                }
                fix(cluster);
                cluster.tool("rebalance", "--cluster-threshold", "1");
                awaitWrites(writers);
            } finally {
                for (CountingWriter writer : writers) {
                    writer.end();
                }
            }
            cluster.tool("check");
            long expected = 0;
            for (CountingWriter writer : writers) {
                expected += writer.require();
            }
            assertEquals(expected, cluster.keys(), "each key on one node");
        }
    }

    private static void awaitWrites(List<CountingWriter> writers) throws IOException {
        for (CountingWriter writer : writers) {
            writer.awaitWrites();
        }
    }

    private static void reshard(ProcessCluster cluster, int from, int to) throws IOException, InterruptedException {
        long since = System.nanoTime();
        cluster.reshard(from, to, MOVED);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
        LOG.info("from={} to={} slots={} millis={}", from, to, MOVED, millis);
    }

    /** A move that was given up half way. */
    private static void fix(ProcessCluster cluster) throws IOException, InterruptedException {
        int slot = 16_383;
        try (RespClient target = new RespClient(cluster.port(1));
                RespClient source = new RespClient(cluster.port(2))) {
            target.succeed("CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.id(2));
            source.succeed("CLUSTER", "SETSLOT", slot, "MIGRATING", cluster.id(1));
        }
        cluster.tool("fix");
    }
}
