package io.cairn.server.join;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.join.Rounds.Pending;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code cairn cluster create}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "create",
        description = {
            "Creates a cluster of one or more shards from running servers that are empty or restored.",
            "It waits for servers that are still starting, and returns when the cluster accepts writes."
        },
        footer = {
            "",
            "The servers need cluster-enabled yes, and min-replicas-to-ack for a failover that loses no write. A server"
                    + " that belongs to another cluster is refused before anything is changed.",
            "",
            "One node of each shard may be restored from a backup, and becomes its primary. Then every shard needs a"
                    + " restored node or --empty-shard, and the slots of their keys must not overlap."
                    + " Slots that belonged to none of the restored shards need --give-up-slots.",
            "",
            "It is safe to repeat: the command completes an interrupted run, and leaves a complete cluster as it is.",
            "",
            "A restored node keeps the slots in which it has keys, and the other slots are divided among the"
                    + " shards.",
            "",
            "See docs/operate/cluster.md."
        })
@Examples({
    "# One shard: a primary and two replicas",
    "cairn cluster create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002",
    "cairn cluster create --shards 2 a1:6379 a2:6379 a3:6379 b1:6379 b2:6379 b3:6379"
})
public final class CreateCommand implements Callable<Integer> {
    private static final String ACKS = "min-replicas-to-ack";
    private static final String VOTERS = "cluster_failover_voters";

    /** The number of voters that a failover needs: primaries of the cluster, or members of the shard. */
    private static final int MIN_VOTERS = 3;

    private final Console console;

    @Mixin
    private LayoutOptions nodes = new LayoutOptions();

    @Mixin
    private MissingBackups missing = new MissingBackups();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private LoginOptions login = new LoginOptions();

    /** Creates the command. */
    public CreateCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Layout layout = nodes.layout();
        login.timeout(Rounds.REPLY_MILLIS);
        rounds.repeat(console, () -> {
            checkState(layout, new ClusterJoin(layout, login, change -> {}));
            checkSettings(layout);
        });
        rounds.repeat(console, () -> {
            ClusterJoin join = new ClusterJoin(layout, login, change -> {});
            if (join.canCreate()) {
                join.create(missing);
            }
            join.joinAll();
            List<NodeView> all = join.survey().all();
            for (NodeView node : all) {
                requireServing(node, replicasOf(node, all).size());
            }
            requireMemberElections(all);
            all.stream().filter(NodeView::hasSlots).forEach(primary -> print(primary, replicasOf(primary, all)));
        });
        return ExitStatus.SUCCESS;
    }

    /** Accepts new and restored nodes, and a cluster of these nodes with the requested number of shards. */
    private void checkState(Layout layout, ClusterJoin join) throws IOException {
        if (join.isGroup()) {
            throw new ToolException("these are nodes of a standalone group", "run cairn group create");
        }
        List<NodeView> all = join.survey().all();
        if (join.canCreate()) {
            join.plan(missing);
            return;
        }
        join.requireDisjointRestores();
        boolean exists = all.stream().anyMatch(node -> isClusterOf(node, all));
        for (NodeView node : all) {
            for (ListedNode other : node.known()) {
                if (!join.isListed(other)) {
                    throw new ToolException(
                            node.address() + " belongs to another cluster, with the node " + other.address(),
                            "check the addresses, or start it with an empty directory");
                }
            }
            if (!exists && node.hasKeys()) {
                throw new ToolException(
                        node.address() + " holds data", "check the addresses, or start it with an empty directory");
            }
        }
        long shards = all.stream().filter(NodeView::hasSlots).count();
        if (exists && shards != layout.shards().size()) {
            throw new ToolException(
                    "these nodes already form a cluster, in which the number of shards is " + shards, "check --shards");
        }
        for (NodeView node : all) {
            if (!exists && node.hasSlots() && !node.myself().slots().equals(layout.initialSlots(node.address()))) {
                throw new ToolException(
                        node.address() + " already owns other slots",
                        "check the addresses and --shards, or run CLUSTER RESET on it");
            }
        }
    }

    /** Whether a node covers all slots, and the others have joined it or are new. A cluster of one node is not extended. */
    private static boolean isClusterOf(NodeView node, List<NodeView> all) {
        boolean takesNewNodes = node.known().size() > 1 || node.isRestored();
        return node.isEstablished()
                && all.stream().allMatch(other -> other.isRelatedTo(node) || (takesNewNodes && other.isNew()));
    }

    private void checkSettings(Layout layout) throws IOException {
        int replicas = layout.shards().get(0).size() - 1;
        List<Address> asynchronous = new ArrayList<>();
        for (Address node : layout.nodes()) {
            Map<String, String> settings;
            try {
                settings = node.pairs(login, "CONFIG", "GET", ACKS, "requirepass", "masterauth");
            } catch (RefusedException e) {
                console.say("warning: cannot check " + ACKS + " on " + node + ": " + e.error());
                continue;
            }
            if (replicas > 0
                    && !settings.getOrDefault("requirepass", "").isEmpty()
                    && settings.getOrDefault("masterauth", "").isEmpty()) {
                throw new ToolException(
                        node + " has requirepass but no masterauth, so it could not replicate", "set masterauth");
            }
            int acks = Integer.parseInt(settings.getOrDefault(ACKS, "0"));
            if (acks > replicas) {
                throw new ToolException(
                        node + " has " + ACKS + " " + acks + ", which is more than the replicas of its shard",
                        "add nodes, or lower the directive");
            }
            if (acks == 0) {
                asynchronous.add(node);
            }
        }
        boolean hasFewShards = layout.shards().size() < MIN_VOTERS;
        if (replicas == 0 || (hasFewShards && replicas + 1 < MIN_VOTERS)) {
            console.say("warning: this cluster cannot fail over by itself; give each shard three nodes");
        } else if (!asynchronous.isEmpty()) {
            console.say("warning: " + ACKS + " is not set on " + names(asynchronous) + ", so "
                    + (hasFewShards
                            ? "this cluster cannot fail over by itself"
                            : "a failover can lose acknowledged writes")
                    + "; set it to 1 on all nodes");
        }
    }

    /** Returns if the node serves clients and, as a primary, could be replaced by any of its replicas. */
    private static void requireServing(NodeView node, int replicas) throws Pending {
        boolean knowsRoles = node.known().stream()
                .noneMatch(other -> other.isPrimary() && other.slots().isEmpty());
        if (!knowsRoles || !node.info().text("cluster_state").equals("ok")) {
            throw new Pending(node.address() + " to report a healthy cluster");
        }
        requireCounting(node, replicas);
    }

    /** Returns unless the node is a primary whose replicas do not count yet. */
    public static void requireCounting(NodeView node, int replicas) throws Pending {
        if (node.info().has("quorum_state")
                && (!node.info().text("quorum_state").equals("ok")
                        || node.info().number("quorum_changing") == 1
                        || node.info().number("quorum_members") <= node.info().number("counting_replicas")
                        || node.info().number("counting_replicas") < Math.min(replicas, MIN_VOTERS - 1))) {
            throw new Pending(
                    "the replicas of " + node.address() + " to count for " + ACKS + "; cairn status shows the reason");
        }
    }

    /** Returns if all nodes of the shards that can elect their own primary are ready to do so. */
    public static void requireMemberElections(List<NodeView> all) throws Pending {
        List<NodeView> primaries = all.stream().filter(NodeView::hasSlots).toList();
        if (primaries.size() >= MIN_VOTERS
                || !all.stream().allMatch(node -> node.info().has(VOTERS))) {
            return;
        }
        for (NodeView primary : primaries) {
            if (!primary.info().has("quorum_state") || primary.info().number("quorum_members") < MIN_VOTERS) {
                continue;
            }
            for (NodeView node : all) {
                boolean isInShard = primary.id().equals(node.id())
                        || primary.id().equals(node.myself().primaryId());
                if (isInShard && !node.info().text(VOTERS).equals("members")) {
                    throw new Pending(node.address() + " to be ready for an election");
                }
            }
        }
    }

    private static List<Address> replicasOf(NodeView primary, List<NodeView> all) {
        return all.stream()
                .filter(node -> primary.id().equals(node.myself().primaryId()))
                .map(NodeView::address)
                .toList();
    }

    private void print(NodeView primary, List<Address> replicas) {
        console.line(
                "slots %s: primary %s%s",
                SlotRanges.text(primary.myself().slots()),
                primary.address(),
                replicas.isEmpty() ? "" : ", replicas " + names(replicas));
    }

    private static String names(List<Address> nodes) {
        return String.join(" ", nodes.stream().map(Address::toString).toList());
    }
}
