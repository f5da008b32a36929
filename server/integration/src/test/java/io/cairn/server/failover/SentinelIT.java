package io.cairn.server.failover;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.nodes.Workload;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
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
 * Tests failover by real Sentinels from a primary that is killed or suspended under write load. No write that both
 * replicas acknowledged is lost, and no Cairn node needs a full resync: a returning node discards the writes that only
 * it has and resumes from there. Redis needs a full resync in that case.
 *
 * <p>{@code -Dcairn.rounds=N} runs N rounds, alternating with failovers of three Redis nodes so that both see the same
 * machine load. The test then logs how long clients had no writable primary.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
class SentinelIT {
    private static final Logger LOG = LoggerFactory.getLogger(SentinelIT.class);
    private static final int ROUNDS = Integer.getInteger("cairn.rounds", Tier.choose(1, 2));

    private static final boolean IS_MEASURED = System.getProperty("cairn.rounds") != null;
    private static final int WRITERS = 4;
    private static final int PATIENCE_MILLIS = 500;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    void threeCairns() throws Exception {
        run(List.of(CAIRN, CAIRN, CAIRN));
    }

    @Test
    @Tag("full")
    void withARealRedisAmongThem() throws Exception {
        run(List.of(CAIRN, Program.peer(PeerServer.INSTALLED), CAIRN));
    }

    private void run(List<Program> programs) throws Exception {
        List<Group> groups = new ArrayList<>(List.of(new Group(programs)));
        if (IS_MEASURED) {
            groups.add(new Group(Collections.nCopies(3, Program.peer(PeerServer.INSTALLED))));
        }
        for (int round = 0; round < ROUNDS; round++) {
            for (Group group : groups) {
                group.failOver(round % 2 == 0);
            }
        }
        groups.get(0).verify(); // where Sentinels try twice, three real ones may keep what a deposed primary took
        for (Group group : groups) {
            LOG.info(
                    "nodes={} gap_millis killed={} frozen={} snapshots_of_redis={}",
                    group.nodes.stream()
                            .map(node -> node.isCairn() ? "cairn" : "redis")
                            .toList(),
                    group.killedMillis,
                    group.frozenMillis,
                    group.nodes.countInLogs("Full resync from master"));
        }
    }

    /** A primary and two replicas with three Sentinels. Clients write to it only during its failovers. */
    private final class Group {
        private final NodeGroup nodes;
        private final Sentinels sentinels;
        private final List<TrackingWriter> writers = new ArrayList<>();
        private final List<String> discarded = new ArrayList<>();
        private final List<Long> killedMillis = new ArrayList<>();
        private final List<Long> frozenMillis = new ArrayList<>();

        Group(List<Program> programs) throws IOException {
            nodes = testbed.add(programs);
            nodes.stream()
                    .filter(Node::isCairn)
                    .forEach(node -> node.with(CrashedState.DIRECTIVES.toArray(String[]::new)));
            sentinels = new Sentinels(testbed.add(3, Program.sentinel(PeerServer.INSTALLED)));
            nodes.plus(sentinels.nodes()).start();
            for (Node replica : nodes.subList(1, 3)) {
                replica.follow(nodes.get(0));
            }
            nodes.awaitInSync(2);
            // This also shortens the time in which the old primary accepts writes, so a full run does without it.
            if (!IS_MEASURED && !Tier.isFull()) {
                sentinels.shortenPeriods(1_000);
            }
            sentinels.monitor(
                    nodes.get(0), "down-after-milliseconds", 1_000, "failover-timeout", 6_000, "parallel-syncs", 2);
        }

        /** Kills or suspends the primary until another one accepts writes, and then brings it back. */
        void failOver(boolean kills) throws IOException {
            List<TrackingWriter> current = new ArrayList<>();
            while (current.size() < WRITERS) {
                Workload keys = new NumberedKeys("key:" + (writers.size() + current.size()) + ":", 2);
                Client client = new StickyClient(sentinels::primaryPort, PATIENCE_MILLIS);
                current.add(testbed.closeLater(new TrackingWriter(client, keys, 1)));
            }
            writers.addAll(current);
            TrackingWriter.awaitWrites(current, 6);
            Node old = nodes.awaitOne("the Sentinels agree", sentinels::agreeOn);
            long fullResyncs = nodes.fullResyncs();
            long refusals = unknownIdRefusals();
            String replicationId = old.field("master_replid");
            long since = System.nanoTime();
            if (kills) {
                old.kill();
            } else {
                old.suspend();
            }
            current.get(0).awaitWritesWithout(old, 1);
            (kills ? killedMillis : frozenMillis).add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
            nodes.start();
            writeAlone(old);
            for (TrackingWriter writer : current) {
                writer.close();
            }
            nodes.awaitInSync(2);
            // If the Sentinels fail over twice and end at a Redis, it cannot resume the history of the first primary.
            long unavoidable = isForgottenByRedis(replicationId) ? unknownIdRefusals() - refusals : 0;
            assertEquals(fullResyncs + unavoidable, nodes.fullResyncs(), "full resyncs of Cairn");
        }

        /** The old primary accepts writes until a Sentinel makes it a replica. */
        private void writeAlone(Node old) {
            for (int i = 0; i < 50; i++) {
                String key = "alone:" + old.port() + ":" + discarded.size();
                if (old.ask("SET", key, "x").equals("OK")) {
                    discarded.add(key);
                }
            }
        }

        private long unknownIdRefusals() throws IOException {
            return nodes.countInLogs("Replication ID mismatch");
        }

        /** Returns whether the primary is a Redis that has forgotten a replication ID. Redis keeps the last two. */
        private boolean isForgottenByRedis(String replicationId) {
            return nodes.stream()
                    .filter(node -> !node.isCairn())
                    .map(node -> node.ask("INFO", "replication"))
                    .anyMatch(info -> info.contains("role:master") && !info.contains(replicationId));
        }

        /** Requires that all nodes have the same number of keys, with every acknowledged write and no discarded one. */
        void verify() throws IOException {
            nodes.awaitInSync(2);
            for (Node node : nodes) {
                try (Client reader = new StickyClient(node::port, Await.PATIENCE_MILLIS)) {
                    for (TrackingWriter writer : writers) {
                        writer.assertNoneLost(reader);
                    }
                    for (String key : discarded) {
                        assertNull(reader.call(key, "GET", key), "the new primary never had it");
                    }
                }
                assertEquals(nodes.get(0).call("DBSIZE"), node.call("DBSIZE"));
            }
        }
    }
}
