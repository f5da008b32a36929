package io.cairn.server.join;

import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Bootstraps a standalone group around the one node that has data, or around the first node. The others must be empty, or
 * replicas, whose data is a copy. {@link ClusterJoin} then adds them.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class GroupBootstrap {
    private final Layout layout;
    private final ClusterJoin join;

    public GroupBootstrap(Layout layout, ClusterJoin join) {
        this.layout = layout;
        this.join = join;
    }

    /**
     * Returns if a node knows the group's primary. Otherwise it takes the next step, and asks for another round.
     *
     * @param mayChange false to only report why no group can be bootstrapped
     */
    public void bootstrapIfNew(boolean mayChange) throws IOException {
        if (layout.shards().size() > 1) {
            throw new ToolException("a standalone group has no shards", "put all its nodes on one line");
        }
        if (join.survey().answers().stream().anyMatch(NodeView::isEstablished)) {
            return;
        }
        List<NodeView> all = join.survey().all();
        NodeView seed = seed(all);
        if (mayChange) {
            // The nodes meet first, because a primary in a group counts only the replicas that it knows.
            List<NodeView> strangers = all.stream()
                    .filter(node -> !seed.knows(node) || !node.knows(seed))
                    .toList();
            for (NodeView stranger : strangers) {
                join.meet(stranger, seed);
            }
            if (strangers.isEmpty()) {
                join.change(seed, "CREATE");
            }
        }
        throw new Rounds.Pending("the nodes to meet; they must reach each other's bus port" + join.refusals());
    }

    private NodeView seed(List<NodeView> all) throws IOException {
        List<NodeView> owners = all.stream().filter(NodeView::hasKeys).toList();
        if (owners.size() > 1) {
            throw new ToolException(
                    owners.get(0).address() + " and " + owners.get(1).address() + " are both primaries with data",
                    "make one a replica of the other with REPLICAOF, or start it with an empty directory");
        }
        if (!owners.isEmpty()) {
            requireCopies(all, owners.get(0));
            return owners.get(0);
        }
        NodeView seed = all.stream()
                .filter(node -> !node.isStandby())
                .min(Comparator.comparing((NodeView node) -> !node.hasHistory())
                        .thenComparing(node -> node.info().offset() == 0))
                .orElse(null);
        for (NodeView node : all) {
            if (seed == null || hasCopy(node)) {
                throw new ToolException(
                        node.address() + " is a replica, and no listed primary has its data",
                        "run REPLICAOF NO ONE on the node that is to take over");
            }
        }
        return Objects.requireNonNull(seed);
    }

    private static boolean hasCopy(NodeView node) {
        return node.isStandby() && node.info().hasKeys();
    }

    /** A replica with another history, or with more of the same one, would lose data in a full resync. */
    private void requireCopies(List<NodeView> all, NodeView owner) throws IOException {
        List<String> history =
                List.of(owner.info().replicationId(), owner.info().text("master_replid2"));
        for (NodeView node : all) {
            if (hasCopy(node) && !history.contains(node.info().replicationId())) {
                throw new ToolException(
                        node.address() + " is a replica whose data does not come from " + owner.address(),
                        "start the node whose data you do not need with an empty directory");
            }
            if (hasCopy(node) && isAhead(node, owner)) {
                throw new ToolException(
                        node.address() + " has newer writes of its primary than " + owner.address()
                                + ", and would lose them",
                        "run REPLICAOF NO ONE on the most advanced replica and make " + owner.address()
                                + " its replica, or start " + node.address() + " with an empty directory");
            }
        }
    }

    private boolean isAhead(NodeView replica, NodeView owner) throws IOException {
        boolean isCurrent = replica.info().replicationId().equals(owner.info().replicationId());
        if (isCurrent && replica.info().isLinkUp()) {
            return false; // It follows the owner, whose offset may have been read earlier.
        }
        long shared = isCurrent ? owner.info().offset() : owner.info().number("second_repl_offset") - 1;
        return replica.info().offset() > shared && join.hasWritesAfter(replica, shared);
    }
}
