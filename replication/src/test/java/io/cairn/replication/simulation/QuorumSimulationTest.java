package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.cairn.replication.quorum.Candidacy;
import io.cairn.replication.quorum.Election;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Report;
import io.cairn.testing.Seeded;
import io.cairn.testing.Trace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Simulates the failover protocol with partitions, crashes, lost tails, emptied, restored and cloned directories,
 * outdated configuration files, overrides, unrelated primaries, added and
 * removed replicas, and changes of N. Any node is promoted at any time and any node is pointed at any other, which
 * covers whatever Sentinel, FAILOVER, FAILOVER ABORT or an operator does. Everything committed must be in the history
 * of every later primary, and once the faults stop, writes must be committed again.
 */
class QuorumSimulationTest {
    private static final int STEPS = 80;
    private static final int MAX_NODES = 5;
    private static final Logger QUORUM_LOG = (Logger) LoggerFactory.getLogger(Election.class.getPackageName());

    private final Map<ModelNode, ModelNode.Copy> backups = new HashMap<>();
    private Random random;
    private World world;
    private ModelGroup group;
    private boolean holdsElections;
    private int nextPort;
    private int nextEntry;

    /** A seed makes thousands of state changes, and each of them is logged. */
    @BeforeAll
    static void silenceTheLog() {
        QUORUM_LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreTheLog() {
        QUORUM_LOG.setLevel(null);
    }

    @Seeded(runs = 30, longRuns = 5000)
    void everyLaterPrimaryHasWhatWasCommitted(long seed) {
        simulate(seed, true, Trace.NONE);
    }

    @Seeded(runs = 4, longRuns = 500)
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> simulate(seed, true, trace));
    }

    @Test
    void findsALostWriteWithoutTheElectionRule() {
        assertThrows(ModelGroup.LostWrite.class, () -> {
            for (long seed = 0; seed < 20; seed++) {
                simulate(seed, false, Trace.NONE);
            }
        });
    }

    private void simulate(long seed, boolean withElections, Trace trace) {
        random = new Random(seed);
        world = new World(random, trace);
        backups.clear();
        nextPort = 0;
        nextEntry = 0;
        group = new ModelGroup(random.nextBoolean(), 1 + random.nextInt(2));
        holdsElections = withElections;
        ModelNode first = add(null);
        for (int i = group.acks + random.nextInt(MAX_NODES - group.acks); i > 0; i--) {
            add(first);
        }
        run(2000);
        for (int step = 0; step < STEPS; step++) {
            fault(any());
            run(random.nextInt(random.nextInt(8) == 0 ? 4000 : 400));
        }
        ModelNode primary = heal();
        for (int i = 0; i < 30 && !group.isSettled(); i++) {
            run(1000);
        }
        assertTrue(group.isSettled(), () -> "the group has recovered" + group);
        int before = group.committed.size();
        run(3000);
        world.run(2000);
        assertTrue(group.committed.size() > before, () -> "writes are committed" + group);
        for (ModelNode node : group.nodes) {
            assertEquals(group.committed, node.wal, () -> "WAL of " + node.port + " under " + primary.port + group);
        }
    }

    private ModelNode add(ModelNode primary) {
        ModelNode node = new ModelNode(group, world, nextPort++);
        group.nodes.add(node);
        node.source = primary;
        node.start();
        return node;
    }

    private ModelNode any() {
        return group.nodes.get(random.nextInt(group.nodes.size()));
    }

    /** Lets time pass while clients write to every node that accepts writes. */
    private void run(int millis) {
        for (int left = millis; left > 0; left -= 40) {
            for (ModelNode node : group.nodes) {
                // A candidate logs PUBLISH, which Sentinel sends all the time.
                boolean logs = node.isAvailable || node.leader.phase() == Leader.Phase.ELECTING;
                if (node.isUp && node.source == null && logs && random.nextBoolean()) {
                    node.append(List.of(nextEntry++));
                }
            }
            world.run(Math.min(left, 40));
            world.trace(() -> "committed=" + group.committed.size() + group);
            group.check();
        }
    }

    private void fault(ModelNode node) {
        if (!node.isUp) {
            boolean isOutdated = node.voter.report().isMember() && random.nextInt(4) == 0;
            node.start(isOutdated ? 0 : group.acks);
            return;
        }
        switch (random.nextInt(17)) {
            case 0 -> node.crash();
            case 1 -> losePower(node);
            case 2 -> group.blocked.add(List.of(node.port, any().port));
            case 3 ->
                group.nodes.forEach(other -> {
                    group.blocked.add(List.of(node.port, other.port));
                    group.blocked.add(List.of(other.port, node.port));
                });
            case 4 -> group.blocked.clear();
            case 5 -> promote(node);
            case 6, 7 -> failOver(node);
            case 8 -> elect(node);
            case 9, 10 -> {
                ModelNode other = any();
                if (other != node && (other.source == null || random.nextBoolean())) {
                    node.follow(other);
                }
            }
            case 11 -> node.disconnectReplicas("a connection was lost");
            case 12 -> backups.put(node, node.copy());
            case 13 -> pointAtForeignPrimary(node);
            default -> {
                ModelNode primary = heal();
                run(1500);
                if (group.isSettled()) {
                    reconfigure(primary, node);
                }
            }
        }
    }

    /** Points a member at a primary with other data, as an outdated configuration file or a mistake does. */
    private void pointAtForeignPrimary(ModelNode node) {
        ModelNode source = node.source;
        if (source == null || !node.voter.report().isMember()) {
            return;
        }
        ModelNode foreign = new ModelNode(group, world, nextPort++);
        foreign.isForeign = true;
        foreign.wal.add(nextEntry++);
        foreign.start(random.nextInt(2));
        node.follow(foreign);
        run(500);
        node.follow(source);
        foreign.crash();
    }

    /** Starts another replica from a block-level copy of a running node. */
    private void startClone(ModelNode primary, ModelNode original) {
        if (group.isCluster || group.nodes.size() == MAX_NODES || !group.mayDamage()) {
            return;
        }
        ModelNode.Copy copy = original.copy();
        run(random.nextInt(500));
        ModelNode clone = add(primary);
        clone.restoreBlocks(copy);
        clone.start();
        run(6000);
        assertTrue(group.isSettled(), () -> "the clone has joined as a new member" + group);
    }

    /** Empties the primary while a replica is down, and overrides the election. The others have every write. */
    private void override(ModelNode primary, ModelNode absent) {
        if (group.isCluster || absent == primary || group.nodes.size() < 3 || !group.mayDamage()) {
            return;
        }
        world.run(2000);
        absent.crash();
        primary.empty();
        primary.start();
        run(3000);
        if (random.nextBoolean()) {
            primary.leader.force();
        } else if (primary.leader.phase() == Leader.Phase.ELECTING) {
            primary.leader.require(0);
            primary.leader.require(group.acks);
        }
        run(3000);
        absent.start();
        run(4000);
    }

    /** The primary returns with an empty directory at another address, and the replicas are pointed at that. */
    private void replacePrimaryElsewhere(ModelNode primary) {
        if (group.isCluster || !group.mayDamage()) {
            return;
        }
        primary.crash();
        group.nodes.remove(primary);
        ModelNode successor = add(null);
        group.nodes.stream().filter(node -> node != successor).forEach(node -> node.follow(successor));
        awaitNewcomer();
    }

    private void losePower(ModelNode node) {
        if (group.mayDamage()) {
            node.losePower();
        }
    }

    private void promote(ModelNode node) {
        if (!group.isCluster || node.voter.state().group() != null) {
            node.promote(holdsElections ? node.leader::start : () -> node.leader.startByForce(List.of()));
        }
    }

    private void failOver(ModelNode node) {
        promote(node);
        redirectSomeTo(node);
    }

    private void redirectSomeTo(ModelNode primary) {
        for (ModelNode other : group.nodes) {
            if (other != primary && other.isUp && random.nextInt(4) > 0) {
                other.follow(primary);
            }
        }
    }

    /** Fences the reachable nodes as the cluster does. The candidate may then be promoted late, or never. */
    private void elect(ModelNode node) {
        if (node.source == null || !group.isCluster) {
            return;
        }
        Candidacy candidacy = new Candidacy(new Candidacy.Transport() {
            private final List<Report> replies = new ArrayList<>();

            @Override
            public Report own() {
                return node.voter.report();
            }

            @Override
            public List<Report> reports() {
                return replies;
            }

            @Override
            public boolean fence(Epoch epoch) {
                node.voter.fence(epoch);
                replies.clear();
                for (ModelNode other : group.nodes) {
                    if (other != node && group.reaches(node, other)) {
                        replies.add(other.voter.fence(epoch));
                    }
                }
                return true;
            }
        });
        candidacy.advance(); // the replies to the fence count in the next call
        boolean hasWon = candidacy.advance().step() == Election.Step.LEAD;
        Epoch epoch = candidacy.epoch();
        List<Report> reports = candidacy.reports();
        run(random.nextInt(random.nextBoolean() ? 20 : 2000));
        if (hasWon && random.nextInt(4) > 0) {
            node.promote(() -> node.leader.start(epoch, reports));
            redirectSomeTo(node);
        }
    }

    /** Starts a change that the faults which follow can interrupt. */
    private void reconfigure(ModelNode primary, ModelNode node) {
        int size = group.nodes.size();
        switch (random.nextInt(9)) {
            case 0 -> {
                if (size < MAX_NODES && group.mayDamage()) {
                    add(primary);
                    awaitNewcomer();
                }
            }
            case 1 -> {
                if (node != primary && size > group.acks + 1 && group.mayDamage()) {
                    remove(node);
                }
            }
            case 2 -> changeAcks(size);
            case 3 -> {
                if (group.mayDamage()) {
                    group.departed.add(node.id());
                    node.empty();
                    // A cluster treats it as a new node.
                    node.source = group.isCluster && node == primary ? other(node) : node.source;
                    awaitNewcomer();
                }
            }
            case 4 -> {
                ModelNode.Copy backup = backups.get(node);
                if (backup != null && backup.id().equals(node.id()) && group.mayDamage()) {
                    node.restore(backup);
                }
            }
            case 5 -> startClone(primary, node);
            case 6 -> override(primary, node);
            case 7 -> replacePrimaryElsewhere(primary);
            default -> losePower(node);
        }
    }

    /**
     * Outside a cluster, a newcomer can take the place of a member that is merely cut off. That is safe only if the
     * group is too small for both sides to proceed.
     */
    private void awaitNewcomer() {
        if (!group.isCluster && group.nodes.size() > group.acks + 2) {
            group.nodes.stream().filter(node -> !node.isUp).forEach(ModelNode::start);
            run(4000);
        }
    }

    private void remove(ModelNode node) {
        if (!group.isCluster) {
            node.eligibility = Eligibility.PRIORITY_0;
            run(4000);
        }
        node.crash();
        group.nodes.remove(node);
        group.departed.add(node.id());
    }

    private ModelNode other(ModelNode node) {
        return group.nodes.get((group.nodes.indexOf(node) + 1) % group.nodes.size());
    }

    private void changeAcks(int size) {
        int acks = 3 - group.acks;
        if (size <= acks || !group.mayDamage()) {
            return;
        }
        boolean lowers = acks < group.acks;
        group.acks = acks;
        group.nodes.forEach(node -> node.leader.require(acks));
        if (lowers) {
            run(3000); // a fault during this change would turn it into the operator's override
        }
    }

    private ModelNode heal() {
        group.blocked.clear();
        group.nodes.stream().filter(node -> !node.isUp).forEach(ModelNode::start);
        group.nodes.forEach(node -> node.leader.require(group.acks));
        ModelNode chosen = any();
        ModelNode primary = random.nextBoolean() && chosen.source != null && group.nodes.contains(chosen.source)
                ? chosen.source
                : chosen;
        if (group.isCluster && primary.voter.state().group() == null) {
            primary = other(primary); // a cluster never promotes a node that is in no group
        }
        promote(primary);
        for (ModelNode node : group.nodes) {
            if (node != primary) {
                node.follow(primary);
            }
        }
        return primary;
    }
}
