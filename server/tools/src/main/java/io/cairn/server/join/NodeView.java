package io.cairn.server.join;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.cluster.settings.SettingsLimits;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster node reports about itself and the others.
 *
 * <p><i>Immutable.</i>
 *
 * @param known all nodes in its CLUSTER NODES, including itself
 * @param info its CLUSTER INFO, and the sections of INFO on replication and keys
 */
public record NodeView(Address address, ListedNode myself, List<ListedNode> known, InfoFields info) {
    public static NodeView of(Address address, LoginOptions login) throws IOException {
        try (ServerSession session = login.connect(address.host(), address.port())) {
            // This comes first, because a restored node lists the slots of its keys only after it has loaded them.
            InfoFields first = address.requireLoaded(session.call("INFO", "persistence", "cluster"));
            String command = first.busCommand();
            List<ListedNode> known = ListedNode.all(session.call(command, "NODES"), address.host());
            ListedNode myself = known.stream()
                    .filter(ListedNode::isMyself)
                    .findFirst()
                    .orElseThrow(() -> new IOException(address + " does not list itself in CLUSTER NODES"));
            String info = session.call(command, "INFO")
                    + session.call("INFO", "replication", "persistence", "keyspace", "dataset", "cluster");
            return new NodeView(address, myself, known, address.requireLoaded(info));
        } catch (RefusedException e) {
            if (e.error().contains("cluster support disabled")) {
                throw new ToolException(address + " is not a cluster node", "start it with --cluster-enabled yes", e);
            }
            throw Rounds.isTransient(e) ? e : new IOException(address + ": " + e.getMessage(), e);
        }
    }

    /** Runs a subcommand of CLUSTER or GROUP. A generic error means that this view is outdated, so the round is repeated. */
    public void change(LoginOptions login, String... subcommand) throws IOException {
        String[] command = new String[subcommand.length + 1];
        command[0] = info.busCommand();
        System.arraycopy(subcommand, 0, command, 1, subcommand.length);
        try {
            address.call(login, command);
        } catch (RefusedException e) {
            if (!e.error().startsWith("ERR") || e.error().startsWith(SettingsLimits.EXCEEDED)) {
                throw e;
            }
            throw new Rounds.Pending(address + " to accept " + command[0] + " " + subcommand[0] + ": " + e.error());
        }
    }

    /** Whether this is a node of a standalone group. */
    boolean isGroup() {
        return info.isGroup();
    }

    public String id() {
        return myself.id();
    }

    @Nullable
    public ListedNode find(@Nullable String id) {
        return known.stream().filter(node -> node.id().equals(id)).findFirst().orElse(null);
    }

    public boolean knows(NodeView other) {
        return find(other.id()) != null;
    }

    /** Whether the node was restored as a replica and has no primary yet. Its data is only a copy, and does not count. */
    boolean isStandby() {
        return info.has("repl_standby") || (isGroup() && myself.isPrimary() && !hasSlots() && info.isReplica());
    }

    boolean hasKeys() {
        return !isStandby() && info.hasKeys();
    }

    long keys() {
        return info.databases().stream().mapToLong(db -> db.number("keys")).sum();
    }

    public boolean hasSlots() {
        return !myself.slots().isEmpty();
    }

    /** Whether the node has never been part of a cluster, and has no data. */
    boolean isNew() {
        return known.size() == 1 && !hasSlots() && !hasKeys();
    }

    /** Whether the node's WAL continues earlier data, as after a restore, even of a backup without keys. */
    boolean hasHistory() {
        return !isStandby() && info.number("repl_backlog_first_byte_offset") > 1;
    }

    /** Whether the node has keys, or a history that may have left function libraries. */
    boolean hasData() {
        return hasKeys() || hasHistory();
    }

    /** Whether the node has keys but has never been part of a cluster, as after a restore. */
    boolean isRestored() {
        return hasKeys() && known.size() == 1 && info.number("cluster_my_epoch") == 0;
    }

    /** The slots of the shard whose backup the node was restored from, or null if it reports none. */
    @Nullable
    BitSet restoredSlots() {
        if (!info.has("restored_slots")) {
            return null;
        }
        String ranges = info.text("restored_slots");
        return ranges.isEmpty() ? new BitSet() : SlotRanges.of(ranges.replace(',', ' '));
    }

    /** Whether the two nodes know a node in common, which may be one of them. */
    boolean isRelatedTo(NodeView other) {
        return known.stream().anyMatch(node -> other.find(node.id()) != null);
    }

    /** Whether the node knows an owner for every slot, which shows that its cluster has been created. */
    boolean isEstablished() {
        return known.stream().mapToInt(node -> node.slots().cardinality()).sum() == SlotRanges.SLOTS;
    }

    /** Whether the node is a replica of a primary with slots, which may have failed. */
    boolean followsOwner() {
        ListedNode primary = find(myself.primaryId());
        return primary != null && !primary.slots().isEmpty();
    }

    /** Whether the node knows this many nodes and is connected to all of them, and to its primary if it has one. */
    boolean isSettled(int nodes) {
        return known.size() == nodes
                && known.stream().allMatch(node -> node.isConnected() && node.hasAddress())
                && (hasSlots() || info.isLinkUp());
    }
}
