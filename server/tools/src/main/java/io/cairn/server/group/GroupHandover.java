package io.cairn.server.group;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One planned handover in a standalone group. It asks the successor only once, because each attempt pauses writes, and
 * never forces a promotion.
 */
final class GroupHandover {
    private static final String TIMEOUT = "cluster-manual-failover-timeout";

    /** A GROUP FAILOVER that was accepted, and the time after which the nodes abandon it. */
    private record Request(GroupView before, NodeView successor, long sentNanos, long timeoutMillis) {
        boolean hasExpired() {
            return TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - sentNanos) - Rounds.REPLY_MILLIS > timeoutMillis;
        }
    }

    private final GroupNodes nodes;
    private final @Nullable ListedNode wanted;
    private final Console console;
    private @Nullable Request request;

    /** @param wanted the successor, or null for the best one */
    GroupHandover(GroupNodes nodes, @Nullable ListedNode wanted, Console console) {
        this.nodes = nodes;
        this.wanted = wanted;
        this.console = console;
    }

    /** Takes the next step, and returns if the successor commits writes. */
    void round() throws IOException {
        Request sent = request;
        boolean hasExpired = sent != null && sent.hasExpired(); // A survey can take long.
        GroupView group = nodes.survey();
        group.requireStable();
        NodeView primary = group.primary();
        if (sent == null) {
            if (wanted == null || !wanted.id().equals(primary.id())) {
                throw new Rounds.Pending(ask(group).address() + " to take over");
            }
            console.line("%s is already the primary", primary.address());
        } else if (sent.successor().id().equals(primary.id())) {
            requireFollowers(sent.before(), group);
            console.line(
                    "%s has taken over from %s",
                    primary.address(), sent.before().primary().address());
        } else if (hasExpired) {
            throw new ToolException(
                    sent.successor().address() + " has not taken over within " + TIMEOUT + ", and " + primary.address()
                            + " is the primary",
                    "see the server logs of both for the cause");
        } else {
            throw new Rounds.Pending(sent.successor().address() + " to take over");
        }
    }

    private NodeView ask(GroupView group) throws IOException {
        NodeView successor = successor(group);
        // A primary can commit with fewer members than its successor needs for the election.
        int members = group.members().size();
        long needed = Math.max(members - group.acks(), members / 2 + 1);
        if (group.acks() > 0 && group.countingReplicas().size() + 1 < needed) {
            throw new Rounds.Pending(needed + " of the " + members + " members to be healthy, which an election needs");
        }
        long timeoutMillis = timeoutMillis(successor);
        successor.change(nodes.login(), "FAILOVER");
        request = new Request(group, successor, Stopwatch.nanos(), timeoutMillis);
        return successor;
    }

    private NodeView successor(GroupView group) throws IOException {
        ListedNode named = wanted;
        if (named != null && !group.members().contains(named.id())) {
            throw new ToolException(
                    named.address() + " is not a member, so it cannot be promoted",
                    "check that it has caught up and that its replica-priority is above 0");
        }
        // A primary whose members do not vote reports no order.
        List<String> order =
                List.of(group.primary().info().text("group_successors").split(",", -1));
        return group.countingReplicas().stream()
                .filter(node -> named == null || named.id().equals(node.id()))
                .filter(node -> node.info().number("link_catching_up") == 0)
                .min(Comparator.comparingInt(
                                (NodeView node) -> order.contains(node.id()) ? order.indexOf(node.id()) : order.size())
                        .thenComparingLong(node -> node.info().number("slave_priority"))
                        .thenComparingLong(node -> node.info().number("promotion_millis")))
                .orElseThrow(() -> new Rounds.Pending(
                        (named == null ? "a replica" : named.address()) + " to be healthy and in sync"));
    }

    private long timeoutMillis(NodeView node) throws IOException {
        try {
            return new InfoFields(node.address().pairs(nodes.login(), "CONFIG", "GET", TIMEOUT)).number(TIMEOUT);
        } catch (RefusedException e) {
            return Long.MAX_VALUE; // For a user without CONFIG, only --timeout ends the wait.
        }
    }

    /** The former primary is usually stopped next, so the other replicas must acknowledge writes by then. */
    private static void requireFollowers(GroupView before, GroupView now) throws Rounds.Pending {
        for (NodeView replica : before.countingReplicas()) {
            NodeView node = now.find(replica.id());
            if (node != null
                    && !node.equals(now.primary())
                    && !now.countingReplicas().contains(node)) {
                throw new Rounds.Pending(node.address() + " to follow the new primary "
                        + now.primary().address());
            }
        }
        NodeView former = now.find(before.primary().id());
        if (former != null && !former.info().isReplica()) {
            throw new Rounds.Pending(former.address() + " to become a replica");
        }
    }
}
