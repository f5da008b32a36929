package io.cairn.server.group;

import io.cairn.server.join.Address;
import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.join.Survey;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.TypeConversionException;

/** The nodes of a running standalone group, as one of them has listed them. That node may stop afterwards. */
record GroupNodes(List<ListedNode> listed, LoginOptions login) {
    static GroupNodes of(ServerAddress server) throws IOException {
        server.timeout(Rounds.REPLY_MILLIS);
        try (ServerSession session = server.connect()) {
            String state = InfoFields.parse(session.call("INFO", "cluster")).text("group_state");
            if (state.isEmpty() || state.equals("joining")) {
                throw new ToolException(
                        server.name() + " is not part of a standalone group",
                        "give a node of the group with -h and -p");
            }
            return new GroupNodes(ListedNode.all(session.call("GROUP", "NODES"), server.host()), server.login());
        }
    }

    /** Finds a node by its address, or by at least as much of its ID as {@code cairn status} shows. */
    ListedNode named(String name) throws IOException {
        List<ListedNode> found = name.matches("[0-9a-f]{8,40}")
                ? listed.stream().filter(node -> node.id().startsWith(name)).toList()
                : at(name);
        if (found.isEmpty()) {
            throw new ToolException("the group has no node " + name, "run cairn status to list the nodes");
        }
        if (found.size() > 1) {
            throw new ToolException("several nodes match " + name, "give the complete ID, which GROUP NODES shows");
        }
        return found.get(0);
    }

    private List<ListedNode> at(String name) throws IOException {
        Address address;
        try {
            address = Address.parse(name);
        } catch (TypeConversionException e) {
            throw new ToolException("invalid node", "give HOST:PORT, or at least 8 characters of its ID", e);
        }
        List<ListedNode> onPort =
                listed.stream().filter(node -> node.port() == address.port()).toList();
        List<ListedNode> literal = onPort.stream()
                .filter(node -> address.host().equalsIgnoreCase(node.host())
                        || address.host().equalsIgnoreCase(node.hostname()))
                .toList();
        if (!literal.isEmpty()) {
            return literal;
        }
        try {
            List<String> ips = Arrays.stream(InetAddress.getAllByName(address.host()))
                    .map(InetAddress::getHostAddress)
                    .toList();
            return onPort.stream().filter(node -> ips.contains(node.host())).toList();
        } catch (UnknownHostException e) {
            throw new ToolException("cannot resolve " + address.host(), "give the ID that cairn status shows", e);
        }
    }

    /** Queries all nodes. A server that has taken over the address of a node is left out. */
    GroupView survey() throws IOException {
        List<Address> addresses = listed.stream()
                .filter(ListedNode::hasAddress)
                .map(node -> new Address(node.host(), node.port()))
                .toList();
        List<NodeView> answers = new Survey<>(addresses, address -> NodeView.of(address, login))
                .answers().stream()
                        .filter(view ->
                                listed.stream().anyMatch(node -> node.id().equals(view.id())))
                        .toList();
        NodeView primary = answers.stream()
                .filter(node -> node.hasSlots() && node.info().isPrimary())
                .max(Comparator.comparingLong(node -> node.info().number("cluster_my_epoch")))
                .orElseThrow(() -> new Rounds.Pending("the group to have a primary that answers"));
        return new GroupView(primary, answers);
    }

    /** Runs a command on a node. A refusal names the node. */
    void send(NodeView node, String... command) throws IOException {
        try {
            node.address().call(login, command);
        } catch (RefusedException e) {
            throw e.from(node.address().toString());
        }
    }
}
