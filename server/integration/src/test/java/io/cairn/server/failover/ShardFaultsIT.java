package io.cairn.server.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.Links;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@link FaultTrials} on the processes of a cluster and a group, and some sequences of faults that it does not draw. */
@Timeout(value = 2, unit = TimeUnit.HOURS) // for long runs; every wait has its own limit
class ShardFaultsIT {
    /** These take longer than a manual failover needs to pause the writes. */
    private static final int WRITES = 50;

    private static final int SYNCS_PER_PROMOTION = 20;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private NodeGroup nodes;
    private FaultTrials trials;

    @Seeded(runs = 1, longRuns = 3)
    @Tag("full")
    @Tag("alone")
    void writesResumeAndNoneIsLost(long seed) throws Exception {
        createShard(seed);
        trials.requireWritesToResume(30);
    }

    @Seeded(runs = 1, longRuns = 3)
    @Tag("full")
    void noAsynchronousReplicaIsPromotedWhileItIsCatchingUp(long seed) throws Exception {
        create(seed, 4, 3, 0);
        trials.requireNoStalePromotion(8);
    }

    @Seeded(runs = 1, longRuns = 3)
    @Tag("alone")
    void writesResumeAndNoneIsLostInAStandaloneGroup(long seed) throws Exception {
        createGroup(seed);
        trials.requireWritesToResume(Tier.choose(3, 30));
    }

    @Test
    @Tag("full")
    @Tag("alone")
    void heavyWorkChangesNoRole() throws Exception {
        createGroup(0);
        for (HeavyWork work : HeavyWork.values()) {
            trials.requireSameRolesDuring(work);
        }
        trials.requireAllWrites();
    }

    private void createGroup(long seed) throws IOException, InterruptedException {
        nodes = testbed.add(3, FaultTrials.program(), Presets.group(FaultTrials.TIMEOUT_MILLIS));
        for (Node node : nodes) {
            node.withFaultyDisk().with(FaultTrials.DIRECTIVES.toArray(String[]::new));
        }
        Links links = testbed.closeLater(new Links(nodes));
        StandaloneGroup.create(nodes.start());
        trials = testbed.closeLater(
                new FaultTrials(nodes, nodes, links, replica -> replica.ask("GROUP", "FAILOVER"), seed));
    }

    private void createShard(long seed) throws IOException, InterruptedException {
        create(seed, 3, 1, 1);
    }

    /** The trials affect the first shard. */
    private void create(long seed, int count, int shards, int acks) throws IOException, InterruptedException {
        nodes = testbed.add(
                count,
                FaultTrials.program(),
                Presets.cluster(FaultTrials.TIMEOUT_MILLIS, "--min-replicas-to-ack", "" + acks));
        for (Node node : nodes) {
            node.withFaultyDisk().with(FaultTrials.DIRECTIVES.toArray(String[]::new));
        }
        Links links = testbed.closeLater(new Links(nodes));
        Cluster.create(nodes.start(), shards);
        NodeGroup members = NodeGroup.of(nodes.get(0)).plus(nodes.subList(shards, count));
        trials = testbed.closeLater(
                new FaultTrials(members, nodes, links, replica -> replica.ask("CLUSTER", "FAILOVER"), seed));
    }

    /** A promotion stores several files, and the node appends nothing to its WAL meanwhile. */
    @Test
    @Tag("full")
    void writesResumeWhereverAPromotionHangs() throws Exception {
        createShard(0);
        for (int syncs = 0; syncs <= SYNCS_PER_PROMOTION; syncs++) {
            Node victim = nodes.without(trials.awaitHealthyPrimary()).get(syncs % 2);
            victim.disk().hangAfterSyncs(syncs);
            victim.ask("CLUSTER", "FAILOVER");
            trials.writer().awaitWrites(WRITES);
            Thread.sleep(FaultTrials.TIMEOUT_MILLIS);
            trials.writer().awaitWrites(WRITES);
            victim.disk().set(FaultyDisk.State.GOOD);
        }
        trials.requireAllWrites();
    }

    @Test
    @Tag("full")
    void slowSyncsAndAPauseOfAllNodesCauseNoFailoverAndPreventNone() throws Exception {
        createShard(0);
        Node primary = trials.awaitHealthyPrimary();
        String epoch = epoch(primary);
        for (Node node : nodes) {
            node.suspend();
        }
        Thread.sleep(3L * FaultTrials.TIMEOUT_MILLIS);
        nodes.revive();
        trials.writer().awaitWrites(WRITES);

        primary.disk().delay(FaultyDisk.Call.SYNC, FaultTrials.TIMEOUT_MILLIS / 2);
        primary.awaitReply("code=volume_slow", "INFO", "health");
        Thread.sleep(3L * FaultTrials.TIMEOUT_MILLIS);
        assertEquals(epoch, epoch(primary));

        for (Node node : nodes.without(primary)) {
            node.disk().delay(FaultyDisk.Call.SYNC, FaultTrials.TIMEOUT_MILLIS / 2);
            node.awaitReply("code=volume_slow", "INFO", "health");
        }
        primary.kill();
        trials.writer().awaitWrites(WRITES);
        for (Node node : nodes) {
            node.disk().delay(FaultyDisk.Call.SYNC, 0);
        }
        primary.revive();
        trials.requireAllWrites();
    }

    private static String epoch(Node node) throws IOException {
        return Await.field(node.text("CLUSTER", "INFO"), "cluster_current_epoch");
    }

    @Test
    @Tag("full")
    void aForgottenMemberStaysOutUntilItIsMetAgain() throws Exception {
        createShard(0);
        Node victim = nodes.without(trials.awaitHealthyPrimary()).get(0);
        String id = victim.id();
        victim.kill();
        for (Node other : nodes.without(victim)) {
            Await.await("a node forgets it", () -> {
                String reply = other.ask("CLUSTER", "FORGET", id);
                return reply.equals("OK") || reply.contains("Unknown node");
            });
        }
        Await.await(
                "two members remain",
                () -> nodes.without(victim).stream()
                        .allMatch(node -> node.ask("INFO", "replication").contains("quorum_members:2")));
        victim.start();
        Await.await(
                "it replicates without counting",
                () -> nodes.without(victim).stream()
                        .anyMatch(node -> node.ask("INFO", "replication").contains("reason=not_in_shard")));
        trials.writer().awaitWrites(WRITES);
        for (Node other : nodes.without(victim)) {
            assertFalse(other.field("quorum_members").equals("3"), other.info());
        }
        Await.awaitText(
                "failover_impossible",
                () -> nodes.without(victim).stream()
                        .map(node -> node.ask("INFO", "health"))
                        .toList()
                        .toString());
        meet(victim, nodes.without(victim));
        trials.requireAllWrites();
    }

    /** For a minute after CLUSTER FORGET, a node that has yet to meet it makes the others forget it again. */
    private void meet(Node newcomer, List<Node> known) throws IOException {
        String id = newcomer.id();
        Await.await("the nodes meet", () -> {
            known.forEach(node -> node.ask(
                    "CLUSTER",
                    "MEET",
                    "127.0.0.1",
                    newcomer.route().port(),
                    newcomer.route().busPort()));
            TimeUnit.MILLISECONDS.sleep(500);
            return known.stream().allMatch(node -> node.ask("CLUSTER", "NODES").contains(id));
        });
    }
}
