package io.cairn.server.failover;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails a shard over repeatedly while clients append to lists and read them, and checks that nothing they were told is
 * lost. {@code -Dcairn.failovers=N} sets the number of failovers, and adds the comparison with asynchronous replication.
 */
final class PartitionIT {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionIT.class);
    private static final String FAILOVERS = "cairn.failovers";
    private static final String ON_REQUEST = "a comparison that runs only with -D" + FAILOVERS;
    private static final int WRITERS = 3;
    private static final int READERS = 2;
    private static final int REPLY_MILLIS = 1_500;

    /**
     * A primary with two replicas, and the Redis 8.6 processes that decide about its failover.
     *
     * @param isCluster whether those are two further primaries of a cluster, or three Sentinels
     * @param isCairn whether the nodes of the shard are Cairn, or Redis 8.6
     * @param replicasToAck the value of {@code min-replicas-to-ack}
     */
    private record Setup(boolean isCluster, boolean isCairn, int replicasToAck) {}

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final History history = new History();
    private Setup setup;
    private NodeGroup members;
    private NodeGroup voters;

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void clusterLosesNothing(long seed) throws Exception {
        assertNothingLost(run(new Setup(true, true, 1), Tier.choose(2, 6), seed));
    }

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void sentinelLosesNothing(long seed) throws Exception {
        assertNothingLost(run(new Setup(false, true, 2), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void redisClusterLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Setup(true, false, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void redisSentinelLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Setup(false, false, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void asynchronousClusterLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Setup(true, true, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void asynchronousSentinelLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Setup(false, true, 0), 3, seed));
    }

    private static void assertNothingLost(History.Verdict verdict) {
        assertEquals(List.of(), verdict.lostWrites(), "acknowledged writes were lost");
        assertEquals(List.of(), verdict.lostReads(), "values that clients had read were lost");
        assertEquals(List.of(), verdict.phantoms(), "refused or repeated writes took effect");
        assertTrue(verdict.writes() > 0 && verdict.reads() > 0, "the clients were never served");
    }

    private static void assertWritesLost(History.Verdict verdict) {
        assertFalse(verdict.lostWrites().isEmpty(), "asynchronous replication lost nothing");
    }

    private History.Verdict run(Setup chosen, int defaultFailovers, long seed) throws Exception {
        setup = chosen;
        int failovers = Integer.getInteger(FAILOVERS, defaultFailovers);
        Random random = new Random(seed);
        addNodes();
        Network network = testbed.closeLater(new Network(testbed.nodes()));
        join();
        List<TrackingWriter> clients = new ArrayList<>();
        for (int i = 0; i < WRITERS + READERS; i++) {
            Random own = new Random(random.nextLong());
            Client client = new StickyClient(
                    () -> members.get(own.nextInt(members.size())).port(), REPLY_MILLIS);
            clients.add(testbed.closeLater(new TrackingWriter(client, new ListWorkload(history, i < WRITERS, own), 0)));
        }
        failOver(new Faults(testbed.nodes(), setup.isCluster(), network, random), failovers);
        for (TrackingWriter client : clients) {
            client.close();
        }
        History.Verdict verdict = check();
        LOG.info(
                "{} failovers={} writes={} lost={} reads={} lost={}",
                setup,
                failovers,
                verdict.writes(),
                verdict.lostWrites().size(),
                verdict.reads(),
                verdict.lostReads().size());
        return verdict;
    }

    private void addNodes() throws IOException {
        Program redis = Program.peer(PeerServer.REDIS_8_6);
        String[] directives = {"--repl-timeout", "5", "--repl-ping-replica-period", "1"};
        members = testbed.add(Faults.MEMBERS, setup.isCairn() ? CAIRN : redis, directives);
        voters = setup.isCluster()
                ? testbed.add(2, redis, directives)
                : testbed.add(3, Program.sentinel(PeerServer.REDIS_8_6));
        for (Node node : testbed.nodes()) {
            node.withConfigFile();
            if (setup.isCluster()) {
                node.with(Presets.cluster(Faults.TIMEOUT_MILLIS, "--cluster-allow-replica-migration", "no"));
            }
            if (node.isCairn()) {
                node.with("--min-replicas-to-ack", "" + setup.replicasToAck());
            }
        }
    }

    private void join() throws IOException {
        Node primary = members.get(0);
        if (setup.isCluster()) {
            // The last third of the slots has the keys of the clients.
            Cluster.join(testbed.nodes().start(), voters.get(0), voters.get(1), primary);
            for (Node replica : members.without(primary)) {
                replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
            }
            return;
        }
        for (Node replica : members.without(primary)) {
            replica.with("--replicaof", primary.route().host(), "" + primary.port());
        }
        testbed.nodes().start();
        Sentinels sentinels = new Sentinels(voters);
        sentinels.shortenPeriods(2_000);
        sentinels.monitor(primary, sentinelSettings());
    }

    private static Object[] sentinelSettings() {
        return new Object[] {
            "down-after-milliseconds", Faults.TIMEOUT_MILLIS, "failover-timeout", 3 * Faults.TIMEOUT_MILLIS
        };
    }

    private void failOver(Faults faults, int failovers) throws Exception {
        Node primary = awaitHealthy();
        for (int done = 0, rounds = 1; done < failovers; rounds++) {
            assertTrue(rounds <= 2 * failovers + 6, "most faults caused no failover");
            int writes = history.writes();
            Await.await("the clients to write", () -> history.writes() > writes + 5 * WRITERS);
            faults.inject(members.indexOf(primary));
            Node successor = awaitHealthy();
            done += successor == primary ? 0 : 1;
            primary = successor;
            LOG.info("rounds={} failovers={} writes={}", rounds, done, history.writes());
        }
    }

    /** Waits until one primary acknowledges writes, both replicas follow it, and all others agree. */
    private Node awaitHealthy() throws IOException {
        return members.awaitOne(
                "a healthy shard",
                node -> node.isPrimary()
                        && isFollowed(node)
                        && isAgreed(node)
                        && node.ask("SET", "{a}probe", "1").equals("OK"));
    }

    private boolean isFollowed(Node primary) throws IOException {
        for (Node replica : members.without(primary)) {
            String role = replica.ask("ROLE");
            if (!role.contains(", " + primary.port() + ", connected,")) {
                // Redis can leave a replica attached to the old primary, which an operator has to repair.
                if (setup.isCluster() && !setup.isCairn() && followsReplica(role)) {
                    replica.ask("CLUSTER", "REPLICATE", primary.id());
                }
                return false;
            }
        }
        return true;
    }

    private boolean followsReplica(String role) {
        return members.stream()
                .anyMatch(other -> role.startsWith("[slave, " + other.route().host() + ",")
                        && other.ask("ROLE").startsWith("[slave,"));
    }

    private boolean isAgreed(Node primary) throws IOException {
        if (!setup.isCluster()) {
            Sentinels sentinels = new Sentinels(voters);
            sentinels.repairConflicts(primary, sentinelSettings());
            return sentinels.agreeOn(primary);
        }
        String address = primary.route().host() + ":";
        return voters.stream()
                .map(voter -> voter.ask("CLUSTER", "NODES"))
                .allMatch(view -> !view.contains("fail")
                        && view.lines().filter(line -> line.contains("slave")).count() == members.size() - 1
                        && view.lines().anyMatch(line -> line.contains(address) && line.endsWith("-16383")));
    }

    /** Reads the final lists, and starts again if a stall of the machine causes another failover meanwhile. */
    private History.Verdict check() throws IOException {
        List<History.Verdict> verdicts = new ArrayList<>();
        Await.await("the final lists", () -> {
            try (Client primary = new StickyClient(awaitHealthy()::port, Await.PATIENCE_MILLIS)) {
                return verdicts.add(history.check(key -> ListWorkload.read(primary, key)));
            } catch (IOException e) {
                LOG.info("reading the final lists failed", e);
                return false;
            }
        });
        return verdicts.get(0);
    }
}
