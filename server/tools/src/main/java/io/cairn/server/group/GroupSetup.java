package io.cairn.server.group;

import io.cairn.server.join.Address;
import io.cairn.server.join.ClusterJoin;
import io.cairn.server.join.CreateCommand;
import io.cairn.server.join.GroupBootstrap;
import io.cairn.server.join.Layout;
import io.cairn.server.join.NodeView;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.LossTolerance;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.List;

/**
 * The stages in which running servers become a standalone group. Each may be repeated, and includes the earlier ones.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class GroupSetup {
    private static final int MIN_VOTERS = 3;
    private static final long URGENT_STEP_MILLIS = 5;

    private final Layout layout;
    private final LoginOptions login;
    private final Rounds rounds;
    private final Console console;

    GroupSetup(Layout layout, LoginOptions login, Rounds rounds, Console console) {
        this.layout = layout;
        this.login = login;
        this.rounds = rounds;
        this.console = console;
    }

    /** Selects the nodes, which must all accept the login of the first. They are polled often, because clients may be waiting. */
    public static GroupSetup of(List<ServerAddress> nodes, long timeoutSeconds, Console console) {
        Layout layout = Layout.of(
                nodes.stream()
                        .map(node -> new Address(node.host(), node.port()))
                        .toList(),
                1);
        return new GroupSetup(layout, nodes.get(0).login(), new Rounds(timeoutSeconds, URGENT_STEP_MILLIS), console);
    }

    /** Connects the nodes over the cluster bus. Their roles stay as they are. */
    public void introduce() throws IOException, InterruptedException {
        rounds.repeat(console, () -> {
            ClusterJoin join = new ClusterJoin(layout, login, change -> {});
            List<NodeView> all = join.survey().all();
            for (NodeView node : all) {
                for (NodeView other : all) {
                    if (!node.knows(other)) {
                        join.meet(node, other);
                        throw new Rounds.Pending(
                                node.address() + " to reach the bus port of " + other.address() + join.refusals());
                    }
                }
            }
        });
    }

    /** Returns as soon as the group accepts writes on all nodes. */
    public void establish() throws IOException, InterruptedException {
        rounds.repeat(console, () -> {
            for (NodeView node : joinAll()) {
                if (!node.info().text("cluster_state").equals("ok")
                        || !node.info().text("quorum_state").matches("ok|")) {
                    throw new Rounds.Pending(node.address() + " to accept writes");
                }
            }
        });
    }

    /** Waits until the group can also fail over, and prints the roles. */
    public void create() throws IOException, InterruptedException {
        rounds.repeat(console, () -> {
            List<NodeView> all = joinAll();
            for (NodeView node : all) {
                requireRoles(node, all);
                CreateCommand.requireCounting(node, node.hasSlots() ? all.size() - 1 : 0);
            }
            CreateCommand.requireMemberElections(all);
            all.forEach(node -> console.line("%s %s", node.hasSlots() ? "primary" : "replica", node.address()));
            all.stream().filter(NodeView::hasSlots).forEach(primary -> {
                warnAboutTolerance(primary, all);
                warnAboutAbsentNodes(primary, all);
            });
        });
        if (layout.nodes().size() < MIN_VOTERS) {
            console.say("warning: a group fails over by itself only with three nodes");
        }
    }

    /** Only the given nodes count, because a former primary that is down never announces another role. */
    private static void requireRoles(NodeView node, List<NodeView> all) throws Rounds.Pending {
        for (NodeView other : all) {
            ListedNode seen = node.find(other.id());
            if (seen == null || (seen.isPrimary() && seen.slots().isEmpty())) {
                throw new Rounds.Pending(node.address() + " to learn the role of " + other.address());
            }
        }
        if (!node.info().text("cluster_state").equals("ok")) {
            throw new Rounds.Pending(node.address() + " to reach the primary and a majority of the group");
        }
    }

    private void warnAboutAbsentNodes(NodeView primary, List<NodeView> all) {
        for (ListedNode other : primary.known()) {
            if (!other.isConnected() && all.stream().noneMatch(node -> node.id().equals(other.id()))) {
                console.say("warning: " + other.address() + " is down; if it is gone for good, run cairn group remove "
                        + other.address());
            }
        }
    }

    private void warnAboutTolerance(NodeView primary, List<NodeView> all) {
        long members = all.stream()
                .filter(node -> node.hasSlots() || node.info().number("slave_priority") > 0)
                .count();
        long acks = primary.info().number("quorum_acks");
        String warning = new LossTolerance(members, acks).warning();
        if (acks > 0 && warning != null) {
            console.say("warning: " + warning);
        }
    }

    private List<NodeView> joinAll() throws IOException {
        ClusterJoin join = new ClusterJoin(layout, login, change -> {});
        new GroupBootstrap(layout, join).bootstrapIfNew(true);
        join.joinAll();
        for (NodeView node : join.survey().all()) {
            if (node.info().text("group_primary_port").equals("closed")) {
                throw new Rounds.Pending(node.address() + " to open its primary port; its server log has the details");
            }
        }
        return join.survey().all();
    }
}
