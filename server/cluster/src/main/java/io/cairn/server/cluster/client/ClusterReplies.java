package io.cairn.server.cluster.client;

import static io.cairn.server.command.Reply.addField;

import io.cairn.server.cluster.BusLink;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Liveness;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.info.InfoValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Formats the replies of CLUSTER NODES, SLOTS, SHARDS, LINKS and INFO.
 *
 * <p><i>Thread-safe.</i>
 */
final class ClusterReplies {
    private static final Liveness UNKNOWN = new Liveness(0, 0, false, 0);

    /** An inclusive range of slots with the same owner. */
    private record Range(int first, int last, ClusterNode owner) {}

    private final ClusterControl control;
    private final Endpoints endpoints;

    ClusterReplies(ClusterControl control, Configuration configuration) {
        this.control = control;
        this.endpoints = new Endpoints(configuration);
    }

    private static List<Range> ranges(Topology now) {
        List<Range> ranges = new ArrayList<>();
        for (int first = 0; first < Topology.SLOTS; ) {
            ClusterNode owner = now.owner(first);
            int end = first + 1;
            while (end < Topology.SLOTS && isSame(now.owner(end), owner)) {
                end++;
            }
            if (owner != null) {
                ranges.add(new Range(first, end - 1, owner));
            }
            first = end;
        }
        return ranges;
    }

    private static boolean isSame(@Nullable ClusterNode one, @Nullable ClusterNode other) {
        return (one == null || other == null)
                ? one == null && other == null
                : one.id().equals(other.id());
    }

    private static List<ClusterNode> replicas(Topology now, ClusterNode primary) {
        return now.nodes().stream()
                .filter(node -> node.is(NodeFlag.REPLICA) && primary.id().equals(node.primaryId()))
                .sorted(Comparator.comparing(ClusterNode::id))
                .toList();
    }

    private static Liveness liveness(Map<String, Liveness> all, ClusterNode node) {
        return all.getOrDefault(node.id(), UNKNOWN);
    }

    // ---- NODES

    /**
     * Returns one line per node.
     *
     * @param isSecure whether the client uses TLS, here and in the methods below
     */
    Reply nodes(boolean isSecure) {
        Topology now = control.topology();
        StringBuilder text = new StringBuilder();
        lines(now, now.nodes(), isSecure).forEach(line -> text.append(line).append('\n'));
        return new Reply.Verbatim("txt", text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns one line per replica of the primary. */
    Reply replicas(ClusterNode primary, boolean isSecure) {
        Topology now = control.topology();
        return Reply.array(lines(now, replicas(now, primary), isSecure).stream()
                .map(Reply::bulk)
                .toList());
    }

    private List<String> lines(Topology now, List<ClusterNode> nodes, boolean isSecure) {
        Map<String, StringBuilder> slots = new TreeMap<>();
        for (Range range : ranges(now)) {
            StringBuilder all = slots.computeIfAbsent(range.owner().id(), id -> new StringBuilder());
            all.append(' ').append(range.first());
            if (range.last() > range.first()) {
                all.append('-').append(range.last());
            }
        }
        StringBuilder own = slots.computeIfAbsent(now.myself().id(), id -> new StringBuilder());
        new TreeMap<>(now.migrating())
                .forEach((slot, to) ->
                        own.append(" [").append(slot).append("->-").append(to).append(']'));
        new TreeMap<>(now.importing())
                .forEach((slot, from) ->
                        own.append(" [").append(slot).append("-<-").append(from).append(']'));
        Map<String, Liveness> liveness = control.liveness();
        return nodes.stream()
                .map(node -> line(node, isSecure, now.isMyself(node), liveness(liveness, node))
                        + slots.getOrDefault(node.id(), new StringBuilder()))
                .toList();
    }

    private String line(ClusterNode node, boolean isSecure, boolean isMyself, Liveness liveness) {
        String address = node.ip() + ":" + endpoints.port(node, isSecure) + "@" + node.busPort()
                + (node.hostname().isEmpty() ? "" : "," + node.hostname());
        List<String> flags = new ArrayList<>();
        for (NodeFlag flag : NodeFlag.values()) {
            if (node.is(flag)) {
                flags.add(flag.word());
            }
        }
        String primary = node.primaryId();
        return String.join(
                " ",
                node.id(),
                address,
                flags.isEmpty() ? "noflags" : String.join(",", flags),
                primary == null ? "-" : primary,
                String.valueOf(liveness.pingSentMillis()),
                String.valueOf(liveness.pongReceivedMillis()),
                String.valueOf(node.configEpoch()),
                isMyself || liveness.connected() ? "connected" : "disconnected");
    }

    // ---- SLOTS

    /** Returns the slot ranges, each with its primary and the replicas that have data. */
    Reply slots(boolean isSecure) {
        Topology now = control.topology();
        Map<String, Liveness> liveness = control.liveness();
        List<Reply> all = new ArrayList<>();
        for (Range range : ranges(now)) {
            List<Reply> parts = new ArrayList<>();
            parts.add(Reply.integer(range.first()));
            parts.add(Reply.integer(range.last()));
            parts.add(node(range.owner(), isSecure));
            for (ClusterNode replica : replicas(now, range.owner())) {
                if (!replica.is(NodeFlag.FAILED) && liveness(liveness, replica).replicationOffset() > 0) {
                    parts.add(node(replica, isSecure));
                }
            }
            all.add(Reply.array(parts));
        }
        return Reply.array(all);
    }

    private Reply node(ClusterNode node, boolean isSecure) {
        List<Reply> more = new ArrayList<>();
        if (!endpoints.preferred().equals("ip")) {
            addField(more, "ip", Reply.bulk(node.ip()));
        }
        if (!endpoints.preferred().equals("hostname") && !node.hostname().isEmpty()) {
            addField(more, "hostname", Reply.bulk(node.hostname()));
        }
        return Reply.array(List.of(
                endpoints.hostOrNull(node),
                Reply.integer(endpoints.port(node, isSecure)),
                Reply.bulk(node.id()),
                new Reply.Pairs(more)));
    }

    // ---- SHARDS

    /** Returns each primary with its slots and replicas. */
    Reply shards() {
        Topology now = control.topology();
        Map<String, Liveness> liveness = control.liveness();
        Map<String, List<Reply>> slots = new TreeMap<>();
        for (Range range : ranges(now)) {
            List<Reply> ends = slots.computeIfAbsent(range.owner().id(), id -> new ArrayList<>());
            ends.add(Reply.integer(range.first()));
            ends.add(Reply.integer(range.last()));
        }
        List<Reply> shards = new ArrayList<>();
        for (ClusterNode primary : now.nodes()) {
            if (!primary.is(NodeFlag.REPLICA)) {
                List<Reply> nodes = new ArrayList<>();
                nodes.add(member(primary, liveness(liveness, primary)));
                replicas(now, primary).forEach(replica -> nodes.add(member(replica, liveness(liveness, replica))));
                List<Reply> shard = new ArrayList<>();
                addField(shard, "slots", Reply.array(slots.getOrDefault(primary.id(), List.of())));
                addField(shard, "nodes", Reply.array(nodes));
                shards.add(new Reply.Pairs(shard));
            }
        }
        return Reply.array(shards);
    }

    private Reply member(ClusterNode node, Liveness liveness) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "id", Reply.bulk(node.id()));
        if (node.port() > 0) {
            addField(fields, endpoints.areSecure() ? "tls-port" : "port", Reply.integer(node.port()));
        }
        if (node.secondPort() > 0) {
            addField(fields, endpoints.areSecure() ? "port" : "tls-port", Reply.integer(node.secondPort()));
        }
        addField(fields, "ip", Reply.bulk(node.ip()));
        addField(fields, "endpoint", Reply.bulk(endpoints.host(node)));
        if (!node.hostname().isEmpty()) {
            addField(fields, "hostname", Reply.bulk(node.hostname()));
        }
        boolean isReplica = node.is(NodeFlag.REPLICA);
        addField(fields, "role", Reply.bulk(isReplica ? "replica" : "master"));
        addField(fields, "replication-offset", Reply.integer(liveness.replicationOffset()));
        boolean isFailed = node.is(NodeFlag.FAILED) || node.is(NodeFlag.SUSPECTED);
        boolean isLoading = isReplica && liveness.replicationOffset() == 0;
        addField(fields, "health", Reply.bulk(isFailed ? "fail" : isLoading ? "loading" : "online"));
        return new Reply.Pairs(fields);
    }

    // ---- LINKS

    /** Returns the cluster bus connections. */
    Reply links() {
        return Reply.array(control.links().stream().map(ClusterReplies::link).toList());
    }

    private static Reply link(BusLink link) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "direction", Reply.bulk(link.outgoing() ? "to" : "from"));
        addField(fields, "node", Reply.bulk(link.nodeId()));
        addField(fields, "create-time", Reply.integer(link.createdMillis()));
        addField(fields, "events", Reply.bulk(link.events()));
        addField(fields, "send-buffer-allocated", Reply.integer(link.sendBufferAllocatedBytes()));
        addField(fields, "send-buffer-used", Reply.integer(link.sendBufferUsedBytes()));
        return new Reply.Pairs(fields);
    }

    // ---- INFO

    /** Returns the cluster state and statistics. */
    InfoValues info() {
        Topology now = control.topology();
        int assigned = 0;
        int suspected = 0;
        int failed = 0;
        for (int slot = 0; slot < Topology.SLOTS; slot++) {
            ClusterNode owner = now.owner(slot);
            assigned += owner == null ? 0 : 1;
            failed += owner != null && owner.is(NodeFlag.FAILED) ? 1 : 0;
            suspected += owner != null && owner.is(NodeFlag.SUSPECTED) && !owner.is(NodeFlag.FAILED) ? 1 : 0;
        }
        long size =
                ranges(now).stream().map(range -> range.owner().id()).distinct().count();
        InfoValues values = new InfoValues();
        values.add("cluster_state", InfoValues.status(now.state() == Topology.State.OK, "ok", "fail"));
        values.add("cluster_slots_assigned", assigned);
        values.add("cluster_slots_ok", assigned - suspected - failed);
        values.add("cluster_slots_pfail", suspected);
        values.add("cluster_slots_fail", failed);
        values.add("cluster_known_nodes", now.nodes().size());
        values.add("cluster_size", size);
        values.add("cluster_current_epoch", now.currentEpoch());
        values.add("cluster_my_epoch", epoch(now));
        values.add("cluster_failover_voters", control.doMembersVote() ? "members" : "primaries");
        List<String> awaited = control.awaitedNodes();
        if (!awaited.isEmpty()) {
            values.add("cluster_failover_waiting_for", String.join(",", awaited));
        }
        add(values, "sent", control.messagesSent());
        add(values, "received", control.messagesReceived());
        values.add("total_cluster_links_buffer_limit_exceeded", control.linksOverLimit());
        return values;
    }

    private static long epoch(Topology now) {
        String primaryId = now.myself().primaryId();
        @Nullable ClusterNode primary = primaryId == null ? null : now.node(primaryId);
        return primary == null ? now.myself().configEpoch() : primary.configEpoch();
    }

    private static void add(InfoValues values, String direction, Map<String, Long> messages) {
        new TreeMap<>(messages)
                .forEach((type, count) ->
                        values.add("cluster_stats_messages_" + type.replace('-', '_') + "_" + direction, count));
        values.add(
                "cluster_stats_messages_" + direction,
                messages.values().stream().mapToLong(Long::longValue).sum());
    }
}
