package io.cairn.server.cluster.service;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.nodes.TrackingWriter.Observation;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the primary of three server processes with SIGKILL and SIGTERM while Jedis and Lettuce write. The clients
 * must resume by themselves, and no acknowledged write may be lost.
 *
 * <p>It also logs the longest pause between two acknowledged writes in each failover. {@code -Dcairn.failovers=N} sets
 * the number of failovers per signal, and adds ioredis, which needs Node.js.
 */
class ShardFailoverIT {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFailoverIT.class);
    private static final int FAILOVERS = Integer.getInteger("cairn.failovers", 1);
    private static final int TIMEOUT_MILLIS = 2_000;
    private static final int WRITES = Tier.choose(30, 100);
    private static final int HANDOVER_ATTEMPTS = 3;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final Map<String, TrackingWriter> writers = new TreeMap<>();
    private final Map<String, List<Observation>> observations = new TreeMap<>();
    private NodeGroup nodes;

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void clientsResumeAndLoseNoAcknowledgedWrite() throws IOException {
        nodes = testbed.add(3, CAIRN, Presets.cluster(TIMEOUT_MILLIS, "--min-replicas-to-ack", "1"));
        Cluster.create(nodes.start(), 1);
        awaitSteadyState();
        if (System.getProperty("cairn.failovers") != null) {
            write("ioredis", LibraryClient.ioredis(nodes.ports(), testbed.directory()));
        }
        write("jedis", LibraryClient.jedis(nodes.ports()));
        write("lettuce", LibraryClient.lettuce(nodes.ports()));
        for (int round = 0; round < FAILOVERS; round++) {
            terminatePrimary();
            Node primary = awaitSteadyState();
            primary.kill();
            observe("SIGKILL");
            primary.start();
        }
        awaitSteadyState();
        Client reader = testbed.closeLater(StickyClient.of(nodes, Await.PATIENCE_MILLIS));
        for (TrackingWriter writer : writers.values()) {
            writer.close();
            writer.assertNoneLost(reader);
        }
        observations.forEach(ShardFailoverIT::report);
    }

    private void write(String name, Client client) {
        writers.put(name, testbed.closeLater(new TrackingWriter(client, new NumberedKeys("{" + name + "}"), 5)));
    }

    /** Failure detection is off meanwhile, so only a handover can replace it. That times out if the machine stalls. */
    private void terminatePrimary() throws IOException {
        boolean isReplaced = false;
        for (int attempt = 0; !isReplaced; attempt++) {
            assertTrue(attempt < HANDOVER_ATTEMPTS, "no replica took over");
            nodes.configure("cluster-node-timeout", Presets.NEVER_MILLIS);
            Node primary = awaitSteadyState();
            primary.stop();
            for (Node replica : nodes.without(primary)) {
                isReplaced |= replica.text("CLUSTER", "NODES").contains("myself,master");
            }
            if (isReplaced) {
                observe("SIGTERM");
            }
            nodes.configure("cluster-node-timeout", TIMEOUT_MILLIS);
            primary.start();
        }
    }

    /** Waits until the shard is complete and all clients write, and returns its primary. */
    private Node awaitSteadyState() throws IOException {
        Node primary = nodes.awaitOne(
                "a primary with two replicas that know each other",
                node -> node.ask("INFO", "replication").contains("counting_replicas:2")
                        && nodes.stream().allMatch(ShardFailoverIT::isSettled));
        TrackingWriter.awaitWrites(List.copyOf(writers.values()), WRITES);
        writers.values().forEach(TrackingWriter::observe);
        return primary;
    }

    private static boolean isSettled(Node node) {
        String info = node.ask("CLUSTER", "INFO");
        String view = node.ask("CLUSTER", "NODES");
        return info.contains("cluster_state:ok")
                && info.contains("cluster_failover_voters:members")
                && view.lines().filter(line -> line.contains("slave")).count() == 2
                && !view.contains("disconnected");
    }

    private void observe(String signal) throws IOException {
        TrackingWriter.awaitWrites(List.copyOf(writers.values()), WRITES);
        writers.forEach((name, writer) -> observations
                .computeIfAbsent("signal=" + signal + " client=" + name, key -> new ArrayList<>())
                .add(writer.observe()));
    }

    private static void report(String what, List<Observation> seen) {
        List<Long> pauses =
                seen.stream().map(Observation::longestPauseMillis).sorted().toList();
        LOG.warn(
                "pause of writes {} failovers={} median_ms={} max_ms={} errors={} first_error={}",
                what,
                pauses.size(),
                pauses.get(pauses.size() / 2),
                pauses.get(pauses.size() - 1),
                seen.stream().mapToInt(Observation::errors).sum(),
                seen.stream()
                        .map(Observation::firstError)
                        .filter(error -> !error.isEmpty())
                        .findFirst()
                        .orElse("none"));
    }
}
