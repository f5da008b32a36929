package io.cairn.server.join;

import io.cairn.server.join.Rounds.Pending;
import io.cairn.server.rebalance.RebalanceTool;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn cluster resize}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "resize",
        description = {
            "Changes a cluster so that it consists of the listed nodes.",
            "It adds new nodes, migrates slots to new shards and away from the shards that are not listed, and then"
                    + " forgets the nodes of those shards. Clients can keep writing."
        },
        footer = {
            "",
            "To remove shards, run it with --drain-only, stop their nodes, and run it again without that option."
                    + " The nodes need cluster-allow-replica-migration no, so that a drained shard does not join"
                    + " another one. A node is never removed from a shard that has slots.",
            "",
            "It is safe to repeat. If it was interrupted while it filled a new shard, finish with cairn rebalance.",
            "",
            "See docs/operate/kubernetes.md."
        })
@Examples({
    "# Add the shard b to the shard a",
    "cairn cluster resize --shards 2 a1:6379 a2:6379 a3:6379 b1:6379 b2:6379 b3:6379",
    "cairn cluster resize --drain-only a1:6379 a2:6379 a3:6379"
})
public final class ResizeCommand implements Callable<Integer> {
    private final Console console;

    @Option(
            names = "--drain-only",
            description = "Only migrate the slots of shards that are not listed. If there are none, the listed nodes"
                    + " need not all be running")
    private boolean onlyDrains;

    @Mixin
    private LayoutOptions nodes = new LayoutOptions();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private LoginOptions login = new LoginOptions();

    private boolean hasStartedMigrating;

    /** Creates the command. */
    public ResizeCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Layout layout = nodes.layout();
        login.timeout(Rounds.REPLY_MILLIS);
        rounds.repeat(console, () -> placeSlots(layout));
        rounds.repeat(console, () -> {
            ClusterJoin join = new ClusterJoin(layout, login, console::say);
            if (hasSlotsElsewhere(join, layout)) {
                throw new Pending("all nodes to learn the new owners of the slots");
            }
            if (!onlyDrains) {
                join.joinAll();
                for (NodeView node : join.survey().all()) {
                    forgetUnlisted(node, join);
                }
            }
        });
        console.line("all slots are on the listed nodes");
        return ExitStatus.SUCCESS;
    }

    private void placeSlots(Layout layout) throws IOException, InterruptedException {
        ClusterJoin join = new ClusterJoin(layout, login, console::say);
        boolean mustMigrate = hasStartedMigrating || hasSlotsElsewhere(join, layout);
        if (onlyDrains && !mustMigrate) {
            return; // An upgrade may be the remedy for a cluster that is down.
        }
        join.joinAll();
        List<NodeView> all = join.survey().all();
        List<NodeView> primaries =
                all.stream().filter(node -> node.myself().isPrimary()).toList();
        NodeView first = all.get(0);
        // The plan gives slots to every node that the first one regards as a primary.
        if (primaries.size() != layout.shards().size()
                || !all.stream().allMatch(node -> followsListed(node, join) && knowsRole(first, node))) {
            throw new Pending("each listed shard to have one primary, which its other nodes follow");
        }
        if (mustMigrate || !primaries.stream().allMatch(NodeView::hasSlots)) {
            migrate(first, join);
        }
    }

    private static boolean knowsRole(NodeView observer, NodeView node) {
        ListedNode entry = observer.find(node.id());
        return entry != null && entry.isPrimary() == node.myself().isPrimary();
    }

    /** Whether any node knows an owner of slots that is not listed. An absent owner is recognized by its address. */
    private static boolean hasSlotsElsewhere(ClusterJoin join, Layout layout) throws IOException {
        List<NodeView> answers = join.survey().answers();
        if (answers.stream().noneMatch(NodeView::isEstablished)) {
            join.survey().all();
        }
        return answers.stream()
                .flatMap(node -> node.known().stream())
                .anyMatch(node -> !node.slots().isEmpty()
                        && !join.isListed(node)
                        && !layout.nodes().contains(new Address(node.hostname(), node.port()))
                        && !layout.nodes().contains(new Address(node.host(), node.port())));
    }

    private static boolean followsListed(NodeView node, ClusterJoin join) {
        ListedNode primary = node.find(node.myself().primaryId());
        return node.myself().isPrimary() || (primary != null && join.isListed(primary));
    }

    private void migrate(NodeView first, ClusterJoin join) throws Pending, InterruptedException {
        List<String> drained = first.known().stream()
                .filter(node -> !join.isListed(node) && node.isPrimary() && node.hasAddress() && !node.isFailed())
                .map(ListedNode::id)
                .toList();
        Address seed = first.address();
        hasStartedMigrating = true;
        try {
            RebalanceTool.balanceSlots(console, ServerAddress.of(seed.host(), seed.port(), login), drained);
        } catch (IOException | IllegalArgumentException e) {
            // A failover or a restart interrupts a migration, and changes which nodes are primaries.
            throw new Pending("the slots to migrate: " + e.getMessage());
        }
    }

    private void forgetUnlisted(NodeView node, ClusterJoin join) throws IOException {
        for (ListedNode other : node.known()) {
            if (join.isListed(other)) {
                continue;
            }
            String name = other.hostname().isEmpty() ? other.address() : other.hostname();
            ListedNode primary = node.find(other.primaryId());
            if (!other.slots().isEmpty()) {
                throw new Pending("the shard of " + name + " to elect a primary");
            }
            if (primary != null && !primary.slots().isEmpty()) {
                throw new ToolException(
                        name + " is not listed, but is a replica in a shard that has slots",
                        "list it, or remove it with CLUSTER FORGET");
            }
            if (other.isConnected()) {
                throw new Pending(name + " to be stopped; it has no slots");
            }
            join.change(node, "FORGET", other.id());
        }
    }
}
