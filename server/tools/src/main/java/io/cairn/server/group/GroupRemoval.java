package io.cairn.server.group;

import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/**
 * Removes a node from a standalone group. Each round derives its step from the state of the group, so an interrupted
 * removal can be repeated. The steps are:
 *
 * <ol>
 *   <li>Require 2N + 1 healthy members without the node, so that the group still tolerates the loss of N.
 *   <li>Hand over if it is the primary.
 *   <li>Set its priority to 0, and wait until the membership has changed.
 *   <li>Make it record its removal, and shut it down.
 *   <li>Make the others forget it. A forgotten node counts as gone, so the primary too must find it down first.
 * </ol>
 */
final class GroupRemoval {
    private final GroupNodes nodes;
    private final ListedNode leaving;
    private final Console console;
    private @Nullable GroupHandover handover;

    GroupRemoval(GroupNodes nodes, ListedNode leaving, Console console) {
        this.nodes = nodes;
        this.leaving = leaving;
        this.console = console;
    }

    /** Takes the next step, and returns if the node is removed. */
    void round() throws IOException {
        if (handover != null) {
            handover.round();
            handover = null;
        }
        GroupView group = nodes.survey();
        group.requireStable();
        boolean isMember = group.members().contains(leaving.id());
        if (isMember) {
            requireEnoughOthers(group);
        }
        if (group.primary().id().equals(leaving.id())) {
            handover = new GroupHandover(nodes, null, console);
            throw new Rounds.Pending(leaving.address() + " to hand over");
        }
        NodeView running = group.find(leaving.id());
        if (running != null) {
            nodes.send(running, "CONFIG", "SET", "replica-priority", "0");
            // Without a link, the primary cannot learn of the priority, and the node leaves like one that is down.
            if (isMember && group.acks() > 0 && group.follows(running)) {
                throw new Rounds.Pending(leaving.address() + " to leave the membership");
            }
            recordRemoval(running);
            shutDown(running);
            throw new Rounds.Pending(leaving.address() + " to shut down");
        }
        forget(group);
        if (isMember) {
            throw new Rounds.Pending(leaving.address() + " to leave the membership");
        }
        report(group);
    }

    /** A full disk, or a release without the command, must not prevent the removal. */
    private void recordRemoval(NodeView node) throws IOException {
        try {
            node.address().call(nodes.login(), "GROUP", "LEAVE");
        } catch (RefusedException e) {
            console.say("warning: " + leaving.address() + " has not recorded its removal, so it would admit its old"
                    + " users if it started again: " + e.error());
        }
    }

    /** A node that obeys closes the connection without a reply. The next round shows whether it has stopped. */
    private void shutDown(NodeView node) throws IOException {
        try {
            nodes.send(node, "SHUTDOWN");
        } catch (IOException e) {
            if (!(e.getCause() instanceof EOFException || e.getCause() instanceof SocketException)) {
                throw e;
            }
        }
    }

    private void requireEnoughOthers(GroupView group) throws IOException {
        long needed = 2 * group.acks() + 1;
        int remaining = group.members().size() - 1;
        if (remaining < needed) {
            throw new ToolException(
                    "a group with min-replicas-to-ack " + group.acks() + " needs " + needed + " members, but only "
                            + remaining + " would remain",
                    "first add a node with cairn group create"
                            + (group.acks() > 1 ? ", or lower that directive on all nodes" : ""));
        }
        long healthy = group.nodes().stream()
                .filter(node -> !node.id().equals(leaving.id()))
                .filter(node ->
                        node.equals(group.primary()) || group.countingReplicas().contains(node))
                .count();
        if (healthy < needed) {
            throw new Rounds.Pending(needed + " other members to be healthy; cairn status shows their problems");
        }
    }

    private void forget(GroupView group) throws IOException {
        ListedNode seen = group.primary().find(leaving.id());
        if (seen != null
                && seen.isConnected()
                && !seen.isFailed()
                && !seen.flags().contains("fail?")) {
            throw new Rounds.Pending(leaving.address() + " to answer or to stop; the primary is still connected to it");
        }
        for (NodeView node : group.nodes()) {
            if (node.find(leaving.id()) != null) {
                node.change(nodes.login(), "FORGET", leaving.id());
            }
        }
    }

    private void report(GroupView group) {
        console.line(
                "removed %s; disable its service, and move its data aside before you use it again", leaving.address());
        for (ListedNode other : nodes.listed()) {
            if (!other.id().equals(leaving.id()) && group.find(other.id()) == null) {
                console.say(
                        "warning: " + other.address()
                                + " is down and still knows the removed node; repeat this command if it lists that node when it returns");
            }
        }
    }
}
