package io.cairn.server.crash;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.FaultyDisk.State;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inflicts one fault after another on a shard of three processes while a client writes. A fault strikes as soon as the
 * primary reports no problem, and lasts until the other two nodes accept writes. No acknowledged write may be lost.
 *
 * <p>A round has every fault once on the primary and once on a replica, in random order. CI runs a
 * selection. {@code -Dcairn.faults.minutes=N} repeats the rounds for that long. The pauses of the client are logged.
 */
class ShardFaultsIT {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFaultsIT.class);
    private static final long MINUTES = Long.getLong("cairn.faults.minutes", 0);

    /** At a hundred writes per second, a fault on a replica lasts longer than the node timeout. */
    private static final int WRITES_PER_FAULT = 250;

    private static final int WRITES_PER_REPAIR = 20;

    /** These take longer than a manual failover needs to pause the writes. */
    private static final int WRITES_PER_PROMOTION = 50;

    private static final int SYNCS_PER_PROMOTION = 20;

    /** After about this many syncs, a promotion hangs while it writes its state files. */
    private static final List<Integer> CI_SYNCS = List.of(11, 12, 13);

    private enum Fault {
        HUNG,
        SYNCS_HUNG,
        FAILING,
        FULL,
        NEARLY_FULL,
        CRASH,
        REBOOT,
        /** The node crashes and is forgotten. It returns, and only later is it met again. */
        FORGOTTEN
    }

    private record Event(Fault fault, boolean isOnPrimary) {
        @Override
        public String toString() {
            return "fault=" + fault + " node=" + (isOnPrimary ? "primary" : "replica");
        }
    }

    /** One event for each way in which a shard reacts to a fault. */
    private static final List<Event> CI_ROUND = List.of(
            new Event(Fault.HUNG, true),
            new Event(Fault.FAILING, true),
            new Event(Fault.NEARLY_FULL, true),
            new Event(Fault.REBOOT, true),
            new Event(Fault.SYNCS_HUNG, false),
            new Event(Fault.FULL, false),
            new Event(Fault.FORGOTTEN, false));

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final Map<String, List<Long>> pauses = new TreeMap<>();
    private NodeGroup nodes;
    private TrackingWriter writer;

    @AfterEach
    void logPauses() {
        pauses.forEach((event, millis) -> {
            Collections.sort(millis);
            LOG.warn(
                    "pause of writes {} count={} median_ms={} max_ms={}",
                    event,
                    millis.size(),
                    millis.get(millis.size() / 2),
                    millis.get(millis.size() - 1));
        });
    }

    @Seeded(runs = 1, longRuns = 3)
    @Timeout(value = 2, unit = TimeUnit.HOURS) // for long runs; every wait has its own limit
    void twoSoundNodesAcceptWritesAndLoseNone(long seed) throws Exception {
        Random random = new Random(seed);
        createShard();
        writer.awaitWritesWithout(nodes.get(1), WRITES_PER_REPAIR);
        List<Event> all = new ArrayList<>();
        for (Fault fault : Fault.values()) {
            all.addAll(List.of(new Event(fault, true), new Event(fault, false)));
        }
        List<Event> round = new ArrayList<>(Tier.choose(CI_ROUND, all));
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(MINUTES);
        do {
            Collections.shuffle(round, random);
            for (Event event : round) {
                survive(event, random);
            }
        } while (System.nanoTime() - endNanos < 0);
        requireAllWrites();
    }

    /** A promotion stores several files, and the node appends nothing to its WAL meanwhile. */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void twoSoundNodesAcceptWritesWhereverAPromotionHangs() throws Exception {
        createShard();
        for (int syncs : Tier.choose(
                CI_SYNCS, IntStream.rangeClosed(0, SYNCS_PER_PROMOTION).boxed().toList())) {
            Node victim = nodes.without(awaitHealthyPrimary()).get(syncs % 2);
            LOG.info("inflicting a hang after {} syncs node={}", syncs, victim);
            victim.disk().hangAfterSyncs(syncs);
            victim.ask("CLUSTER", "FAILOVER");
            writer.awaitWritesWithout(victim, WRITES_PER_PROMOTION);
            recordPause("fault=hung_promotion");
            victim.disk().set(State.GOOD);
        }
        requireAllWrites();
    }

    private void createShard() throws IOException, InterruptedException {
        nodes = testbed.add(
                3, CAIRN, Presets.cluster(2_000, "--min-replicas-to-ack", "1", "--min-free-disk-bytes", "64mb"));
        for (Node node : nodes) {
            node.withFaultyDisk();
        }
        Cluster.create(nodes.start(), 1);
        writer = testbed.closeLater(new TrackingWriter(StickyClient.of(nodes, 1_000), new NumberedKeys("key:"), 10));
    }

    private void survive(Event event, Random random) throws IOException {
        Node primary = awaitHealthyPrimary();
        Node victim = event.isOnPrimary() ? primary : nodes.without(primary).get(random.nextInt(2));
        String id = victim.id();
        LOG.info("inflicting {} victim={}", event, victim);
        writer.observe();
        switch (event.fault()) {
            case CRASH, REBOOT, FORGOTTEN -> victim.kill();
            default -> victim.disk().set(State.valueOf(event.fault().name()));
        }
        writer.awaitWritesWithout(victim, event.isOnPrimary() ? WRITES_PER_REPAIR : WRITES_PER_FAULT);
        recordPause(event.toString());

        if (event.fault() == Fault.REBOOT) {
            victim.disk().reboot();
        } else if (event.fault() == Fault.FORGOTTEN) {
            returnAfterForget(victim, id);
        }
        victim.disk().set(State.GOOD);
        victim.revive();
        awaitHealthyPrimary();
        recordPause("fault=repaired");
    }

    private void returnAfterForget(Node victim, String id) throws IOException {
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
        writer.awaitWritesWithout(victim, WRITES_PER_REPAIR);
        for (Node other : nodes.without(victim)) {
            assertFalse(other.field("quorum_members").equals("3") || isHealthyPrimary(other), other.info());
        }
        meet(victim, nodes.without(victim));
    }

    /** For a minute after CLUSTER FORGET, a node that has yet to meet it makes the others forget it again. */
    private void meet(Node newcomer, List<Node> known) throws IOException {
        String id = newcomer.id();
        Await.await("the nodes meet", () -> {
            known.forEach(node -> node.ask("CLUSTER", "MEET", "127.0.0.1", newcomer.port(), newcomer.busPort()));
            TimeUnit.MILLISECONDS.sleep(500);
            return known.stream().allMatch(node -> node.ask("CLUSTER", "NODES").contains(id));
        });
    }

    private Node awaitHealthyPrimary() throws IOException {
        return nodes.awaitOne("a primary reports no problem", ShardFaultsIT::isHealthyPrimary);
    }

    private static boolean isHealthyPrimary(Node node) {
        String info = node.ask("INFO", "replication", "health");
        return info.contains("role:master") && info.contains("ready:1") && !info.contains("problem0");
    }

    private void recordPause(String event) {
        pauses.computeIfAbsent(event, key -> new ArrayList<>())
                .add(writer.observe().longestPauseMillis());
    }

    private void requireAllWrites() throws IOException {
        awaitHealthyPrimary();
        writer.close();
        writer.assertNoneLost(testbed.closeLater(StickyClient.of(nodes, Await.PATIENCE_MILLIS)));
        LOG.warn("no write was lost acknowledged={}", writer.acknowledged());
    }
}
