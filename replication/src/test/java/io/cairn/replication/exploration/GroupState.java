package io.cairn.replication.exploration;

import io.cairn.replication.exploration.Event.Kind;
import io.cairn.replication.quorum.Epoch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A state of the nodes, the messages in transit and the committed entries, and the claim that it must satisfy. It is
 * changed only between {@link #then} and {@link #settle}.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class GroupState {
    /** A committed entry, and the earliest epoch that has committed it. */
    private record Commit(char entry, Epoch epoch) {}

    private static final Event DISCONNECT = new Event(Kind.DISCONNECT);

    private final NodeState.Table table;
    private final GroupState previous;
    private final String action;
    private final int actor;
    private final int peer;
    private final NodeState[] nodes;
    private List<List<Event>> inTransit; // by replica and primary
    private List<Commit> commits;
    private long commitsFingerprint;
    private long spent; // four bits per bound
    private String conflict;

    /** Creates the initial state. */
    GroupState(NodeState.Table table) {
        this.table = table;
        this.previous = null;
        this.action = "";
        this.actor = -1;
        this.peer = -1;
        this.nodes = new NodeState[3 + table.bounds.get(Bound.CLONES) + table.bounds.get(Bound.SPARES)];
        Arrays.setAll(nodes, table::initial);
        this.inTransit = Collections.nCopies(nodes.length * nodes.length, List.of());
        this.commits = List.of(new Commit(ExploredNode.FIRST_ENTRY.charAt(0), nodes[0].report.adopted()));
    }

    private GroupState(GroupState previous, String action, int actor, int peer) {
        this.table = previous.table;
        this.previous = previous;
        this.action = action;
        this.actor = actor;
        this.peer = peer;
        this.nodes = previous.nodes.clone();
        this.inTransit = previous.inTransit;
        this.commits = previous.commits;
        this.commitsFingerprint = previous.commitsFingerprint;
        this.spent = previous.spent;
    }

    int size() {
        return nodes.length;
    }

    NodeState node(int index) {
        return nodes[index];
    }

    boolean isClone(int node) {
        return node > ExploredNode.ORIGINAL && allows(Bound.CLONES);
    }

    int spent(Bound bound) {
        return bound.isCount() ? (int) (spent >>> (4 * bound.ordinal())) & 15 : 0;
    }

    /** Whether the bound allows one more occurrence. */
    boolean allows(Bound bound) {
        return spent(bound) < table.bounds.get(bound);
    }

    boolean isInTransit(int replica, int primary) {
        return !queue(replica, primary).isEmpty();
    }

    // ---- steps

    /** Begins a successor. The arguments describe the step in a trace; the peer may be -1. */
    GroupState then(int node, String verb, int other) {
        return new GroupState(this, verb, node, other);
    }

    GroupState spend(Bound bound) {
        spent += unit(bound);
        return this;
    }

    private static long unit(Bound bound) {
        return 1L << (4 * bound.ordinal());
    }

    GroupState with(int node, Event event) {
        apply(node, event);
        return this;
    }

    /** Passes an event to a node and returns its reply. */
    String apply(int node, Event event) {
        NodeState.Transition transition = nodes[node].after(event);
        ExploredNode.Output output = transition.output();
        nodes[node] = transition.next();
        if (output.beginsChange) {
            spend(Bound.CHANGES);
        }
        if (output.acknowledgement != null) {
            List<Event> queue = new ArrayList<>(queue(node, nodes[node].primary));
            queue.add(output.acknowledgement);
            replaceQueue(node, nodes[node].primary, queue);
        }
        for (int offset = 0; offset < output.committed.length(); offset++) {
            commit(offset, output.committed.charAt(offset), output.committedIn);
        }
        return output.reply;
    }

    /** Delivers the oldest message from a replica to a primary. */
    GroupState deliver(int replica, int primary) {
        List<Event> queue = queue(replica, primary);
        replaceQueue(replica, primary, List.copyOf(queue.subList(1, queue.size())));
        return with(primary, queue.get(0));
    }

    /** Ends the step with the effects that are not delayed. Returns false if the state is outside the bounds. */
    boolean settle() {
        propagate();
        for (NodeState node : nodes) {
            if (node.report.fence().number() > table.bounds.get(Bound.EPOCHS)) {
                return false;
            }
        }
        return spent(Bound.CHANGES) <= table.bounds.get(Bound.CHANGES);
    }

    /** Ends the step like {@link #settle}, whatever the bounds. */
    GroupState propagate() {
        for (int replica = 0; replica < nodes.length; replica++) {
            for (int primary = 0; primary < nodes.length; primary++) {
                if (settle(replica, primary)) {
                    return propagate();
                }
            }
        }
        return this;
    }

    private boolean settle(int replica, int primary) {
        boolean isConnected = nodes[replica].primary == primary;
        boolean isImmediate = !allows(Bound.DELAYS);
        // A clone that outlasts the connection of its original takes its place, which is outside the claim.
        boolean isOrphan = isClone(replica) && !nodes[primary].feeds(ExploredNode.ORIGINAL);
        if (!nodes[primary].feeds(replica)) {
            if (isInTransit(replica, primary)) {
                replaceQueue(replica, primary, List.of());
            }
            if (isConnected) {
                apply(replica, DISCONNECT);
            }
            return false;
        }
        if (isImmediate && isInTransit(replica, primary) && !isOrphan) {
            deliver(replica, primary);
            return true;
        }
        if ((isImmediate && !isConnected) || isOrphan) {
            apply(primary, new Event(Kind.DETACH, replica, ""));
            return true;
        }
        return false;
    }

    private List<Event> queue(int replica, int primary) {
        return inTransit.get(replica * nodes.length + primary);
    }

    private void replaceQueue(int replica, int primary, List<Event> queue) {
        inTransit = new ArrayList<>(inTransit);
        inTransit.set(replica * nodes.length + primary, queue);
    }

    // ---- the claim

    private void commit(int offset, char entry, Epoch epoch) {
        if (offset == commits.size()) {
            commits = new ArrayList<>(commits);
            commits.add(new Commit(entry, epoch));
            commitsFingerprint = table.fingerprints.ofValue(commits);
        } else if (commits.get(offset).entry() != entry) {
            conflict = "entry " + entry + " is committed in place of " + commits.get(offset);
        } else if (commits.get(offset).epoch().isAfter(epoch)) {
            commits = new ArrayList<>(commits);
            commits.set(offset, new Commit(entry, epoch));
            commitsFingerprint = table.fingerprints.ofValue(commits);
        }
    }

    /**
     * Returns how this state violates the claim, or null: no two entries are committed at one offset, and a primary that
     * serves has what was committed in its epoch and in earlier ones. A primary of another group must have everything.
     */
    String violation() {
        for (NodeState node : nodes) {
            for (int offset = 0; node.isServing && offset < commits.size(); offset++) {
                Commit commit = commits.get(offset);
                boolean isReplaced = ExploredNode.GROUP.equals(node.report.group())
                        && commit.epoch().isAfter(node.report.adopted());
                if (!isReplaced && (offset >= node.wal.length() || node.wal.charAt(offset) != commit.entry())) {
                    return "primary " + node.report.node() + " lacks " + commit;
                }
            }
        }
        return conflict;
    }

    /** Whether everything that the bounds allow has happened, and a later primary has committed a write. */
    boolean isComplete() {
        return commits.get(commits.size() - 1).epoch().number() > 1
                && table.bounds.keySet().stream().noneMatch(bound -> bound.isCount() && allows(bound));
    }

    /** The number of committed entries. */
    int committed() {
        return commits.size();
    }

    long fingerprint() {
        return fingerprint(spent);
    }

    /** The fingerprint of this state with one more crash left, from which everything is reachable that is from here. */
    long fingerprintWithCrashLeft() {
        return fingerprint(spent(Bound.CRASHES) == 0 ? spent : spent - unit(Bound.CRASHES));
    }

    private long fingerprint(long counts) {
        long hash = Fingerprints.mix(0, counts);
        for (NodeState node : nodes) {
            hash = Fingerprints.mix(hash, node.fingerprint);
        }
        for (int i = 0; i < inTransit.size(); i++) {
            if (!inTransit.get(i).isEmpty()) {
                hash = Fingerprints.mix(hash + i, table.fingerprints.ofValue(inTransit.get(i)));
            }
        }
        return Fingerprints.mix(hash, commitsFingerprint);
    }

    /** The steps from the initial state, each with the nodes that it has changed. */
    String trace() {
        if (previous == null) {
            return "";
        }
        StringBuilder text = new StringBuilder(previous.trace() + "\n" + previous.name(actor) + " " + action);
        text.append(peer < 0 ? "" : " " + previous.name(peer));
        for (int i = 0; i < nodes.length; i++) {
            if (!nodes[i].toString().equals(previous.nodes[i].toString())) {
                text.append("\n        ").append(nodes[i]);
            }
        }
        return text.toString();
    }

    private String name(int node) {
        return (isClone(node) ? "the clone of " : "") + nodes[node].report.node();
    }
}
