package io.cairn.server.cluster.node;

import static io.cairn.server.cluster.node.SimulatedCluster.operate;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.replication.quorum.VoterState;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.node.SimulatedNode.Directory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * What operators and their tools do to the nodes of a cluster. Each event starts in a healthy cluster, because the
 * promise covers the loss of only one copy at a time.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class OperatorEvents {
    /** What happens to a node. */
    enum Event {
        /** It returns without its data, but with its cluster config file. */
        EMPTIED,
        /** It returns with a new volume, and so with a new ID. */
        REPLACED,
        /** It returns with an older copy of its directory. */
        RESTORED,
        /** A second node starts from a copy of its directory. */
        CLONED,
        /** It returns at another address. */
        MOVED,
        /** It returns with a configuration file that lacks {@code min-replicas-to-ack}. */
        OUTDATED_CONFIGURATION,
        /** It returns with an older cluster config file, but with its data. */
        OUTDATED_CLUSTER_CONFIGURATION,
        /** Its shard's primary fails, and a replica is promoted by force. */
        OVERRIDDEN
    }

    private final SimulatedCluster cluster;
    private final SimulatedWorld world;
    private final Random random;
    private final Map<String, Directory> backups = new HashMap<>();

    OperatorEvents(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.random = world.random;
        backUp();
    }

    /** Takes the copies that later events restore. */
    void backUp() {
        world.nodes.forEach(node -> backups.put(node.id(), node.backUp()));
    }

    /** Migrates slots, so that the copies name the wrong owners. */
    void reshard() {
        for (int i = 0; i < 30; i++) {
            if (world.nodes.stream().noneMatch(node -> node.topology().holdsAny())) {
                SimulatedMove.begin(world, 1 + random.nextInt(3_000), false);
            }
            cluster.run(100);
        }
    }

    void apply(Event event, SimulatedNode node) {
        Directory now = node.backUp();
        Directory old = backups.getOrDefault(node.id(), now);
        switch (event) {
            case EMPTIED -> restart(node, new Directory(now.nodesFile(), List.of(), VoterState.NONE));
            case REPLACED -> replace(node);
            case RESTORED -> restartWithOlderFile(node, copied(old));
            case CLONED -> runClone(node, random.nextBoolean() ? now : copied(now));
            case MOVED -> {
                node.crash();
                node.network++;
                restart(node, now);
            }
            case OUTDATED_CONFIGURATION -> restartWithoutAcks(node);
            case OUTDATED_CLUSTER_CONFIGURATION ->
                restartWithOlderFile(node, new Directory(old.nodesFile(), now.log(), now.quorum()));
            case OVERRIDDEN -> override(cluster.primaryOf(node));
        }
    }

    /** An older cluster config file can name nodes that have been replaced since. */
    private void restartWithOlderFile(SimulatedNode node, Directory directory) {
        restart(node, directory);
        cluster.run(15_000);
        for (ClusterNode known : node.topology().nodes()) {
            if (world.nodes.stream().noneMatch(other -> other.id().equals(known.id()))) {
                world.nodes.forEach(other -> operate(other, operator -> operator.forget(known.id())));
            }
        }
    }

    /** A server notices that its files were copied, but not that its volume was. */
    private static Directory copied(Directory original) {
        return new Directory(
                original.nodesFile(), original.log(), original.quorum().withLostTail());
    }

    /** The node may be back before the others notice, or after a failover. */
    private void restart(SimulatedNode node, Directory directory) {
        node.restore(directory);
        cluster.run(random.nextInt(random.nextBoolean() ? 500 : 8_000));
        node.restart(random.nextInt(1_000));
        cluster.run(random.nextInt(5_000));
    }

    /** Follows the runbook for a lost volume. */
    private void replace(SimulatedNode node) {
        String former = node.id();
        SimulatedNode survivor = shardOf(node).stream()
                .filter(other -> other != node)
                .findFirst()
                .orElseThrow();
        restart(node, new Directory("", List.of(), VoterState.NONE));

        cluster.await(
                "the shard has another primary",
                () -> world.nodes.stream()
                        .filter(other -> other != node)
                        .allMatch(other ->
                                !former.equals(other.topology().myself().primaryId())));
        SimulatedNode primary = cluster.primaryOf(survivor);
        cluster.run(3_000);
        world.nodes.forEach(other -> operate(other, operator -> operator.forget(former)));
        operate(node, operator -> operator.meet(primary.ip(), primary.port(), primary.port() + 10_000));
        cluster.run(4_000);
        assertNull(SimulatedWorld.run(node, operator -> operator.replicate(primary.id())));
    }

    private void runClone(SimulatedNode original, Directory directory) {
        SimulatedNode clone = new SimulatedNode(world, world.nodes.size());
        clone.restore(directory);
        cluster.run(random.nextInt(2_000));
        world.nodes.add(clone);
        clone.restart(random.nextInt(1_000));
        SimulatedNode primary = cluster.primaryOf(original);
        for (int i = 0; i < 80; i++) {
            cluster.run(100);
            assertFalse(clone.write(0, world.writes++), "the clone accepts no writes");
            for (SimulatedNode other : world.nodes.subList(0, clone.number)) {
                assertEquals(
                        original.ip(),
                        Objects.requireNonNull(other.topology().node(original.id()))
                                .ip(),
                        "clients are sent to the original");
            }
        }
        if (primary != original && random.nextBoolean()) {
            primary.crash();
            cluster.run(10_000);
        }
        clone.crash();
        world.nodes.remove(clone);
    }

    /** A replica with that file may also be promoted. */
    private void restartWithoutAcks(SimulatedNode node) {
        SimulatedNode primary = cluster.primaryOf(node);
        node.hasOutdatedConfiguration = true;
        restart(node, node.backUp());
        if (primary != node && random.nextBoolean()) {
            primary.crash();
            cluster.run(8_000);
        }
        node.hasOutdatedConfiguration = false;
        node.replication.leader.require(world.acks);
    }

    /** The promoted replica lacks the last writes, but can reach the replicas that have them. */
    private void override(SimulatedNode primary) {
        List<SimulatedNode> replicas =
                shardOf(primary).stream().filter(node -> node != primary).toList();
        SimulatedNode chosen = replicas.get(random.nextInt(replicas.size()));

        world.blocked.add(List.of(chosen.number, primary.number));
        cluster.run(random.nextInt(1_000));
        primary.crash();
        world.heal();
        cluster.run(random.nextInt(2_000));
        operate(chosen, operator -> operator.failover(random.nextBoolean() ? Failover.FORCE : Failover.TAKEOVER));
        cluster.run(8_000);
    }

    private List<SimulatedNode> shardOf(SimulatedNode node) {
        return world.nodes.stream()
                .filter(other -> cluster.primaryOf(other) == cluster.primaryOf(node))
                .toList();
    }
}
