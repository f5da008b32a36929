package io.cairn.server.join;

import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Adds an empty node that refuses the login, because its files lack the group's shared passwords. The primary meets it,
 * and the node then follows by itself and receives the users. Until then it is queried as the replication user, which is
 * never shared and so is current in its files.
 *
 * <p><i>Confined to the main thread.</i>
 */
public record GroupInvitation(Layout layout, LoginOptions login) {
    /** Queries a node. If that must be invited first, it asks for another round. */
    NodeView view(Address node) throws IOException {
        try {
            return NodeView.of(node, login);
        } catch (IOException e) {
            inviteIfRefused(node, e);
            throw e;
        }
    }

    /** Returns if an invitation is not the remedy for this failure. */
    public void inviteIfRefused(Address node, IOException failure) throws IOException {
        if (!RefusedException.isLoginRefusal(failure)) {
            return;
        }
        List<NodeView> members = sharingMembers(node);
        if (members.isEmpty()) {
            return;
        }
        NodeView primary = members.stream()
                .filter(NodeView::hasSlots)
                .findFirst()
                .orElseThrow(() -> new Rounds.Pending("a primary that accepts the login, which " + node + " refuses"));
        InfoFields info = infoAsReplica(node, primary);
        if (!info.has("group_shared_settings") || !info.has("group_bus_port")) {
            return;
        }
        if (info.text("group_state").equals("joining")) {
            if (info.offset() > 0) {
                throw new ToolException(
                        node + " refuses the login and holds data",
                        "check the address, or start it with an empty directory",
                        failure);
            }
            primary.change(login, "MEET", node.ip(), Integer.toString(node.port()), info.text("group_bus_port"));
        }
        throw new Rounds.Pending(node + " to receive the shared users; it still refuses the login."
                + " If it is already a member, correct the user on that node");
    }

    private List<NodeView> sharingMembers(Address except) throws IOException {
        List<NodeView> members = new ArrayList<>();
        for (Address other :
                layout.nodes().stream().filter(node -> !node.equals(except)).toList()) {
            try {
                members.add(NodeView.of(other, login));
            } catch (IOException e) {
                if (!Rounds.isTransient(e) && !RefusedException.isLoginRefusal(e)) {
                    throw e;
                }
            }
        }
        members.removeIf(node -> !node.isEstablished() || !node.info().has("group_shared_settings"));
        return members;
    }

    private InfoFields infoAsReplica(Address node, NodeView primary) throws IOException {
        Map<String, String> own = primary.address().pairs(login, "CONFIG", "GET", "masteruser", "masterauth");
        try (ServerSession session = login.connectAs(
                node.host(), node.port(), own.getOrDefault("masteruser", ""), own.getOrDefault("masterauth", ""))) {
            return node.requireLoaded(session.call("INFO", "replication", "persistence", "cluster"));
        } catch (IOException e) {
            if (Rounds.isTransient(e)) {
                throw e;
            }
            throw new ToolException(
                    node + " refuses both the login and INFO for the group's replication user",
                    "if it is a member, give it the same passwords as the others; if it is new,"
                            + " start it with the current password of that user, and with +info among its rules",
                    e);
        }
    }
}
