package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.node.SimulatedNode.Write;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The writes that have been committed, and that clients may therefore have had acknowledged or have read. It checks
 * that every later primary has them, also after their slot has moved to another shard.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class CommittedHistory {
    /** Signals that the invariant is violated. */
    static final class LostWriteError extends AssertionError {
        private static final long serialVersionUID = 1;

        LostWriteError(Write write, SimulatedNode node) {
            super(write + " is missing on node " + node.number + " at " + node.nowMillis() + ": "
                    + node.replication.voter.report().encode());
        }
    }

    private record Commit(Write write, Report primary) {}

    private final List<Commit> commits = new ArrayList<>();
    private final Set<Write> committed = new HashSet<>();
    private final Map<Write, Integer> commitsBefore = new HashMap<>();
    private final Map<Write, String> groups = new HashMap<>();
    private final Map<SimulatedNode, String> checked = new HashMap<>();

    int size() {
        return commits.size();
    }

    /** Records that a primary has logged a write. */
    void accepted(SimulatedNode primary, Write write) {
        groups.put(write, String.valueOf(primary.replication.voter.report().group()));
        commitsBefore.put(write, commits.size());
    }

    /** Records a commit. The write must follow all writes to its slot that were committed before it was accepted. */
    void committed(SimulatedNode primary, int index) {
        Write write = primary.log().get(index);
        // The copy that a migration imports stays hidden until the shard that accepted the write has committed it too.
        boolean isImported = !Objects.equals(
                groups.get(write), primary.replication.voter.report().group());
        if (!isImported && committed.add(write)) {
            Set<Write> before = new HashSet<>();
            for (int i = 0; i < index; i++) {
                if (primary.log().get(i).slot() == write.slot()) {
                    before.add(primary.log().get(i));
                }
            }
            for (int i = 0, end = commitsBefore.getOrDefault(write, 0); i < end; i++) {
                Write earlier = commits.get(i).write;
                if (earlier.slot() == write.slot() && !before.contains(earlier)) {
                    throw new LostWriteError(earlier, primary);
                }
            }
            commits.add(new Commit(write, primary.replication.voter.report()));
        }
    }

    /** Checks that a node that has won an epoch has every write that its shard committed in earlier epochs. */
    void checkPrimary(SimulatedNode node) {
        Report own = node.replication.voter.report();
        String state = own.adopted() + " " + node.life();
        if (node.replication.leader.status().phase() == Leader.Phase.LEADING
                && !state.equals(checked.put(node, state))) {
            Set<Write> log = new HashSet<>(node.log());
            for (Commit commit : commits) {
                if (Objects.equals(commit.primary.group(), own.group())
                        && own.adopted().isAfter(commit.primary.adopted())
                        && !log.contains(commit.write)) {
                    throw new LostWriteError(commit.write, node);
                }
            }
        }
    }

    /** Checks that a node has every committed write of the slots that it serves. */
    void checkOwner(SimulatedNode node) {
        Set<Write> log = new HashSet<>(node.log());
        for (Commit commit : commits) {
            if (node.topology().isPlain(commit.write.slot()) && !log.contains(commit.write)) {
                throw new LostWriteError(commit.write, node);
            }
        }
    }
}
