package io.cairn.server.group;

import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A standalone group at one moment.
 *
 * @param nodes those that have answered, including the primary
 */
record GroupView(NodeView primary, List<NodeView> nodes) {
    /** The view of a node, or null if it has not answered. */
    @Nullable
    NodeView find(String id) {
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElse(null);
    }

    /** The value of {@code min-replicas-to-ack} that is in effect. */
    long acks() {
        return primary.info().number("quorum_acks");
    }

    /** The IDs of the members. With asynchronous replication there is no membership, and all nodes count. */
    List<String> members() {
        return acks() > 0
                ? List.of(primary.info().text("quorum_member_ids").split(",", -1))
                : primary.known().stream().map(ListedNode::id).toList();
    }

    /** The members that follow the primary, acknowledge its writes, and can be promoted. */
    List<NodeView> countingReplicas() {
        return nodes.stream()
                .filter(node -> members().contains(node.id()) && follows(node))
                .filter(node -> node.info().number("slave_priority") > 0
                        && !node.myself().flags().contains("nofailover"))
                .filter(node -> acks() == 0 || acknowledges(node.info()))
                .toList();
    }

    private boolean acknowledges(InfoFields replica) {
        return replica.epoch() == primary.info().epoch() && !replica.has("not_counting_reason");
    }

    /** Whether a node is a replica of the primary, and its link is up. */
    boolean follows(NodeView node) {
        return primary.id().equals(node.myself().primaryId()) && node.info().isLinkUp();
    }

    /** Returns if the primary commits writes, and no change of the membership is in progress. */
    void requireStable() throws Rounds.Pending {
        InfoFields info = primary.info();
        if (!info.text("group_state").equals("ok") || !info.text("quorum_state").matches("ok|")) {
            throw new Rounds.Pending(primary.address() + " to accept writes");
        }
        if (info.number("quorum_changing") == 1) {
            throw new Rounds.Pending(primary.address() + " to complete a change of the membership");
        }
    }
}
