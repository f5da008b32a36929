package io.cairn.server.join;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.join.Rounds.Pending;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * One round of bringing cluster nodes into their places in a {@link Layout}. No rule can discard data:
 *
 * <ul>
 *   <li>Slots are assigned only while all nodes answer, and none knows a node outside the layout. A node with keys keeps
 *       their slots; see {@link ClusterBootstrap}.
 *   <li>Two nodes meet only if one is new or they have a node in common, so clusters are never merged.
 *   <li>A node with slots, or a replica of one, keeps its role. Failovers are left to the cluster.
 *   <li>A node is forgotten only if it has no slots and another node has taken its place.
 *   <li>A node is reset only if it has no keys and its shard has no slots.
 * </ul>
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class ClusterJoin {
    private final Layout layout;
    private final LoginOptions login;
    private final Consumer<String> changes;
    private final Survey<NodeView> survey;

    /**
     * Surveys the nodes.
     *
     * @param changes receives a description of each change of a role or of the membership
     */
    public ClusterJoin(Layout layout, LoginOptions login, Consumer<String> changes) throws IOException {
        this.layout = layout;
        this.login = login;
        this.changes = changes;
        survey = new Survey<>(layout.nodes(), new GroupInvitation(layout, login)::view);
        Map<String, Address> byId = new HashMap<>();
        for (NodeView node : survey.answers()) {
            NodeView first = survey.answers().get(0);
            if (node.isGroup() != first.isGroup()) {
                throw new ToolException(
                        (node.isGroup() ? node : first).address() + " is a node of a standalone group, but "
                                + (node.isGroup() ? first : node).address() + " is a cluster node",
                        "start all nodes with group-enabled yes, or all with cluster-enabled yes");
            }
            Address same = byId.put(node.id(), node.address());
            if (same != null) {
                throw new ToolException(
                        same + " and " + node.address() + " answer with the same node ID", "list each node once");
            }
        }
    }

    public Survey<NodeView> survey() {
        return survey;
    }

    /** Whether the nodes that have answered are those of a standalone group. */
    boolean isGroup() {
        return survey.answers().stream().anyMatch(NodeView::isGroup);
    }

    /** Whether a node of a standalone group may have writes after a replication offset. */
    boolean hasWritesAfter(NodeView node, long offset) throws IOException {
        return !node.address()
                .call(login, "GROUP", "WRITES-AFTER", Long.toString(offset))
                .equals("0");
    }

    /** Whether a node is one of those that have answered. */
    boolean isListed(ListedNode node) {
        return survey.answers().stream().anyMatch(listed -> listed.id().equals(node.id()));
    }

    /** Whether the nodes are new or restored, or in the state that an interrupted {@link #create} leaves. */
    boolean canCreate() {
        List<NodeView> all = survey.answers();
        boolean hasData = all.stream().anyMatch(NodeView::hasData);
        return survey.isComplete()
                && all.stream().noneMatch(NodeView::isEstablished)
                && all.stream().allMatch(node -> node.known().stream().allMatch(this::isListed))
                && all.stream()
                        .allMatch(node -> hasData
                                ? node.myself().isPrimary()
                                : !node.hasSlots()
                                        || node.myself().slots().equals(layout.initialSlots(node.address())));
    }

    /** Returns what {@link #create} would do, or fails if the restored nodes do not form a cluster. */
    Map<NodeView, BitSet> plan(MissingBackups missing) throws IOException {
        return new ClusterBootstrap(layout, survey.all()).plan(missing.emptyShards(layout), missing.slots());
    }

    /** Gives one node of each shard its slots, and introduces these nodes. The others then {@link #join}. */
    void create(MissingBackups missing) throws IOException {
        Map<NodeView, BitSet> plan = plan(missing);
        List<NodeView> primaries = List.copyOf(plan.keySet());
        for (int i = 0; i < primaries.size(); i++) {
            NodeView primary = primaries.get(i);
            // A restored node keeps epoch 0, which tells it from a complete cluster if this run is interrupted.
            if (!primary.hasKeys()
                    && primary.info().number("cluster_known_nodes") == 1
                    && primary.info().number("cluster_my_epoch") == 0) {
                change(primary, "SET-CONFIG-EPOCH", Integer.toString(i + 1));
            }
            addSlots(primary, Objects.requireNonNull(plan.get(primary)));
            if (!primary.knows(primaries.get(0))) {
                meet(primary, primaries.get(0));
            }
        }
        throw new Pending("the primaries to meet; they must reach each other's cluster bus port" + refusals());
    }

    private void addSlots(NodeView primary, BitSet slots) throws IOException {
        if (slots.isEmpty()) {
            return;
        }
        List<String> command = new ArrayList<>(List.of("ADDSLOTSRANGE"));
        for (int from = slots.nextSetBit(0); from >= 0; from = slots.nextSetBit(slots.nextClearBit(from))) {
            command.addAll(List.of(Integer.toString(from), Integer.toString(slots.nextClearBit(from) - 1)));
        }
        change(primary, command.toArray(String[]::new));
        changes.accept(
                primary.hasSlots()
                        ? "assigned " + slots.cardinality() + " slots without keys to " + primary.address()
                        : "assigned slots " + SlotRanges.text(slots) + " to " + primary.address());
    }

    /** Fails if restored nodes claim the same slot, for the case that one of them has keys in all slots. */
    void requireDisjointRestores() throws IOException {
        ClusterBootstrap.requireDisjoint(
                survey.all().stream().filter(NodeView::isRestored).toList());
    }

    /** Moves all nodes towards their places, and returns if all of them are there. */
    public void joinAll() throws IOException {
        Pending pending = null;
        for (NodeView node : survey.all()) {
            try {
                join(node);
            } catch (Pending e) {
                pending = pending == null ? e : pending;
            }
        }
        if (pending != null) {
            throw pending;
        }
    }

    /** Moves a node towards its place, and returns if it is the primary of its shard or a replica that is in sync. */
    void join(NodeView node) throws IOException {
        if (!node.isGroup() && wasRemoved(node)) {
            // For a minute after CLUSTER FORGET, the other nodes would keep removing the old ID.
            change(node, "RESET", "HARD");
            changes.accept(node.address() + " was removed from the cluster, and returns with a new ID");
            throw new Pending(node.address() + " to meet the other nodes");
        }
        meetOthers(node);
        if (!node.hasSlots() && !node.followsOwner()) {
            follow(node, primaryOf(layout.shardOf(node.address())));
        }
        if (isInUnwrittenQuorum(node)) {
            node.address().call(login, "QUORUM", "LEAVE");
            changes.accept(node.address() + " has left a quorum group that never had a write");
        }
        if (!node.myself().isPrimary()
                && (!node.info().isLinkUp() || node.info().number("repl_may_have_lost_tail") == 1)) {
            throw new Pending(node.address() + " to catch up with its primary; its server log has the details");
        }
        for (ListedNode other : node.known()) {
            if (isReplaced(other)) {
                change(node, "FORGET", other.id());
                changes.accept("removed the replaced node " + other.id());
                throw new Pending(node.address() + " to forget " + other.id());
            }
        }
    }

    /** Empty nodes that follow each other because of an old {@code replicaof} form a quorum group of their own. */
    private boolean isInUnwrittenQuorum(NodeView node) throws IOException {
        return node.isGroup()
                && node.info().text("link_refused_reason").contains("it is not in this node's quorum group")
                && !node.hasData()
                && !hasWritesAfter(node, 0);
    }

    /** Also repairs the links to nodes that have a new IP address, or have forgotten this one. */
    private void meetOthers(NodeView node) throws IOException {
        NodeView cluster = survey.answers().stream()
                .filter(view -> view.isEstablished() && !wasRemoved(view))
                .max(Comparator.comparingInt(view -> view.known().size()))
                .orElse(null);
        if (cluster == null) {
            survey.all();
            throw new Pending(
                    node.isGroup()
                            ? "the group to have a primary"
                            : "a cluster that covers all slots; it is created only from new or restored nodes");
        }
        if (cluster.isRestored()) {
            requireDisjointRestores();
        }
        if (!node.isNew() && !node.isRelatedTo(cluster)) {
            throw new ToolException(
                    node.address() + " holds data or belongs to another " + (node.isGroup() ? "group" : "cluster")
                            + " than " + cluster.address(),
                    "check the addresses, or start it with an empty directory");
        }
        NodeView stranger = null;
        for (NodeView other : survey.answers()) {
            if (other.equals(node) || wasRemoved(other) || !other.isRelatedTo(cluster)) {
                continue;
            }
            ListedNode entry = node.find(other.id());
            if (entry == null || !entry.hasAddress() || !entry.isConnected() || !other.knows(node)) {
                meet(node, other);
                stranger = other;
            }
        }
        if (stranger != null) {
            throw new Pending(node.address() + " to reach " + stranger.address() + " on its bus port "
                    + stranger.myself().busPort() + refusals());
        }
    }

    /** Whether a node is an empty member of a drained shard, which the owners of the slots have forgotten. */
    private boolean wasRemoved(NodeView node) {
        List<NodeView> owners =
                survey.answers().stream().filter(NodeView::hasSlots).toList();
        // A new node is unknown to the owners too, but has neither a primary nor a replica until they know it.
        boolean hasShard = !node.myself().isPrimary()
                || node.known().stream().anyMatch(other -> node.id().equals(other.primaryId()));
        return hasShard
                && !node.hasKeys()
                && !node.followsOwner()
                && node.isEstablished()
                && owners.stream().anyMatch(node::knows)
                && owners.stream().noneMatch(owner -> owner.knows(node));
    }

    public void meet(NodeView node, NodeView other) throws IOException {
        Address address = other.address();
        change(
                node,
                "MEET",
                address.ip(),
                Integer.toString(address.port()),
                Integer.toString(other.myself().busPort()));
    }

    /** A clause for a message on nodes that do not meet, which is empty unless a node reports refused peers. */
    public String refusals() {
        return survey.answers().stream()
                .filter(node -> node.info().has("bus_refused_peers"))
                .map(node -> "; " + node.address() + " reports refused bus connections with "
                        + node.info().text("bus_refused_peers") + ", and cairn status shows the remedy")
                .findFirst()
                .orElse("");
    }

    /** The member with slots, or in a shard without slots the first member that is a primary. */
    private NodeView primaryOf(List<Address> shard) throws IOException {
        for (NodeView member : survey.answers()) {
            if (shard.contains(member.address()) && member.hasSlots()) {
                return member;
            }
        }
        List<NodeView> members = survey.of(shard);
        if (members.stream().anyMatch(NodeView::followsOwner)) {
            throw new Pending(nameOf(shard) + " to elect a primary");
        }
        // A new node must not take the role from a primary that has replicas.
        return members.stream()
                .filter(member -> member.myself().isPrimary() && !member.isStandby())
                .min(Comparator.comparing(member -> members.stream()
                        .noneMatch(other -> member.id().equals(other.myself().primaryId()))))
                .orElseThrow(() -> new Pending("a primary in " + nameOf(shard)));
    }

    private String nameOf(List<Address> shard) {
        return isGroup() ? "the group" : "the shard of " + shard.get(0);
    }

    private void follow(NodeView node, NodeView primary) throws IOException {
        if (!primary.equals(node) && !primary.id().equals(node.myself().primaryId())) {
            change(node, "REPLICATE", primary.id());
            changes.accept(node.address() + " is now a replica of " + primary.address());
            throw new Pending(node.address() + " to catch up with its primary");
        }
    }

    /** Whether a node is the former identity of one that has returned with an empty directory. */
    private boolean isReplaced(ListedNode node) {
        if (isListed(node) || !node.slots().isEmpty() || node.isConnected()) {
            return false;
        }
        List<Address> places = layout.nodes().stream()
                .filter(address -> address.host().equalsIgnoreCase(node.hostname()))
                .toList();
        // A node loses its address when another ID answers there.
        return places.isEmpty()
                ? !node.hasAddress() && node.hostname().isEmpty() && survey.isComplete()
                : places.stream().allMatch(survey::hasAnswered);
    }

    /** Runs a subcommand of CLUSTER. */
    void change(NodeView node, String... subcommand) throws IOException {
        node.change(login, subcommand);
    }
}
