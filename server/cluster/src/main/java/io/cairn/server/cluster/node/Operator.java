package io.cairn.server.cluster.node;

import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.OpenSlots;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.command.CommandException;
import java.util.BitSet;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The administrative operations on a node, mostly CLUSTER subcommands. Each method validates its request completely
 * before it changes any state.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class Operator {
    private static final Logger LOG = LoggerFactory.getLogger(Operator.class);
    private static final long BANNED_MILLIS = 60_000;

    /** How long after its request the target of a handover may take the slots. */
    static final long TAKEN_WITHIN_MILLIS = FailureDetector.WRITABLE_AFTER_MILLIS * 3 / 4;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private final Role role;
    private final SlotClaims claims;
    private final ManualFailover manualFailover;
    private final ElectionGuard guard;

    Operator(
            KnownNodes nodes,
            NodePorts ports,
            Messenger messenger,
            Role role,
            SlotClaims claims,
            ManualFailover manualFailover,
            ElectionGuard guard) {
        this.guard = guard;
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
        this.role = role;
        this.claims = claims;
        this.manualFailover = manualFailover;
    }

    private KnownNode known(String id, String refusal) {
        KnownNode node = nodes.find(id);
        if (node == null || node.is(NodeFlag.HANDSHAKE)) {
            throw new CommandException("ERR " + refusal + id);
        }
        return node;
    }

    private static void require(boolean holds, String refusal) {
        if (!holds) {
            throw new CommandException("ERR " + refusal);
        }
    }

    private void requirePromotable() {
        String refusal = ports.promotionRefusal();
        require(refusal == null, "This replica cannot be promoted: " + refusal);
    }

    void meet(String ip, int port, int busPort) {
        boolean isInProgress =
                nodes.all().stream().anyMatch(node -> node.is(NodeFlag.HANDSHAKE) && node.isAt(ip, port, busPort));
        if (!isInProgress) {
            KnownNode pending = nodes.add(KnownNodes.newId(ports.random()), ports.nowMillis());
            pending.set(NodeFlag.HANDSHAKE, true);
            pending.isToMeet = true;
            pending.address(ip, port, 0, busPort);
        }
    }

    void forget(String id) {
        if (nodes.banned(ports.nowMillis()).containsKey(id) && nodes.find(id) == null) {
            return;
        }
        KnownNode node = known(id, "Unknown node ");
        require(node != nodes.myself(), "I tried hard but I can't forget myself...");
        require(node != nodes.myself().primary(), "Can't forget my master!");
        BitSet given = nodes.givenTo().getOrDefault(id, new BitSet());
        require(
                given.isEmpty() || node.is(NodeFlag.FAILED) || node.is(NodeFlag.NO_ADDRESS),
                "A slot handover to this node is pending: try again when it has completed");
        cancelHandover(given); // Our new epoch wins even if the node has announced a takeover and later returns.
        nodes.remove(node);
        nodes.ban(id, ports.nowMillis() + BANNED_MILLIS);
        nodes.others().forEach(other -> messenger.heartbeat(other.link, BusMessage.Type.PING));
    }

    void replicate(String id) {
        KnownNode primary = known(id, "Unknown node ");
        KnownNode myself = nodes.myself();
        require(primary != myself, "Can't replicate myself");
        require(!primary.isReplica(), "I can only replicate a master, not a replica.");
        require(
                myself.isReplica()
                        || ports.isStandby()
                        || (myself.slots.isEmpty() && ports.slots().isEmpty()),
                "To set a master the node must be empty and without assigned slots.");
        if (myself.primary() != primary) {
            manualFailover.end();
            role.choose(primary);
        } else {
            role.followAgain();
        }
    }

    void failover(Failover way) {
        KnownNode myself = nodes.myself();
        KnownNode primary = myself.primary();
        require(myself.isReplica(), "You should send CLUSTER FAILOVER to a replica");
        require(primary != null, "I'm a replica but my master is unknown to me");
        requirePromotable();
        KnownNode former = Objects.requireNonNull(primary);
        boolean isReachable = !former.is(NodeFlag.FAILED) && former.link != null && former.link.wire() != null;
        require(
                way != Failover.COORDINATED || isReachable,
                "Master is down or failed, please use CLUSTER FAILOVER FORCE");
        if (way == Failover.TAKEOVER) {
            manualFailover.end();
            role.lead(guard.forced(former), () -> {
                if (myself.primary() == former) {
                    nodes.currentEpoch(nodes.currentEpoch() + 1);
                    role.replace(former, nodes.currentEpoch(), PromotionReason.FORCED);
                }
            });
        } else {
            manualFailover.begin(
                    former, way == Failover.FORCE ? ManualFailover.Mode.FORCED : ManualFailover.Mode.COORDINATED);
        }
    }

    /** Takes over from a primary that is shutting down and has named this node as its successor. */
    void succeed() {
        KnownNode primary = nodes.myself().primary();
        require(primary != null, "This node is not the replica of a known primary");
        requirePromotable();
        manualFailover.begin(Objects.requireNonNull(primary), ManualFailover.Mode.SUCCESSION);
    }

    /**
     * @param hard whether the node also gets a new ID and resets its epochs
     */
    void reset(boolean hard) {
        KnownNode myself = nodes.myself();
        boolean wasReplica = myself.isReplica() || ports.isStandby();
        require(
                wasReplica || ports.slots().isEmpty(),
                "CLUSTER RESET can't be called with master nodes containing keys");
        manualFailover.end();
        nodes.others().forEach(nodes::remove);
        nodes.ownAll(myself, null);
        nodes.importing.clear();
        nodes.migrating.clear();
        nodes.given.clear();
        nodes.taken.clear();
        nodes.doubtful.clear();
        myself.bePrimary();
        if (hard) {
            nodes.currentEpoch(0);
            nodes.lastVoteEpoch = 0;
            myself.configEpoch(0);
            nodes.rename(myself, KnownNodes.newId(ports.random()));
            myself.shard(null);
        }
        nodes.bind();
        if (wasReplica) {
            promoteAndFlush();
        } else if (ports.report().isSynchronous()) { // Its quorum consists of nodes that it has just forgotten.
            nodes.replicated = OpenSlots.NONE;
            role.lead(Promotion.Unelected.DETACHED, () -> {});
        }
    }

    /** Promotes the local replica and deletes all its keys. */
    private void promoteAndFlush() {
        nodes.replicated = OpenSlots.NONE;
        role.leadAndFlush(claims::flush);
    }

    /** Leaves the shard and becomes an empty primary. */
    void detach() {
        KnownNode myself = nodes.myself();
        if (myself.isReplica()) {
            manualFailover.end();
            myself.bePrimary();
            myself.shard(KnownNodes.newId(ports.random()));
            nodes.bind();
            promoteAndFlush();
        }
    }

    void addSlots(BitSet slots) {
        requireNoStandby();
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            require(nodes.owner(slot) == null, "Slot " + slot + " is already busy");
            // An interrupted import is allowed here, because a restored node must be able to add its slots.
            requireNoDeletion(slot, claims.isDropping(slot));
        }
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            nodes.importing.remove(slot);
            nodes.own(slot, nodes.myself());
        }
    }

    void createGroup() {
        BitSet all = new BitSet(Topology.SLOTS);
        all.set(0, Topology.SLOTS);
        addSlots(all);
        messenger.broadcastPong(nodes.others()); // They cannot join until they know the primary.
    }

    void requireDropped(BitSet slots) {
        slots.stream().forEach(slot -> requireNoDeletion(slot, claims.isDropping(slot)));
    }

    /** Also refuses a slot whose deletion may be about to begin: after an interrupted atomic import, or a reset. */
    private void requireVacant(int slot) {
        requireNoDeletion(slot, claims.isDropping(slot) || ports.slots().isArriving(slot) || role.awaitsFlush());
    }

    private static void requireNoDeletion(int slot, boolean isDeleted) {
        require(!isDeleted, "Slot " + slot + " still holds keys from before, try again");
    }

    void deleteSlots(BitSet slots) {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            require(nodes.owner(slot) != null, "Slot " + slot + " is already unassigned");
        }
        slots.stream().forEach(slot -> nodes.own(slot, null));
    }

    void flushSlots() {
        require(ports.slots().isEmpty(), "DB must be empty to perform CLUSTER FLUSHSLOTS.");
        nodes.ownAll(nodes.myself(), null);
    }

    void migrate(int slot, String to) {
        requirePrimary();
        require(nodes.owner(slot) == nodes.myself(), "I'm not the owner of hash slot " + slot);
        nodes.migrating.put(slot, target(to, "I don't know about node "));
        nodes.touch();
    }

    void importFrom(int slot, String from) {
        requirePrimary();
        require(nodes.owner(slot) != nodes.myself(), "I'm already the owner of hash slot " + slot);
        KnownNode source = target(from, "I don't know about node ");
        requireVacant(slot);
        nodes.importing.put(slot, source);
        nodes.touch();
    }

    private void requirePrimary() {
        require(nodes.myself().isPrimary(), "Please use SETSLOT only with masters.");
        requireNoStandby();
    }

    /** A standby has outdated keys, and cannot write. */
    private void requireNoStandby() {
        require(
                !ports.isStandby(),
                "This node was restored as a replica: run CLUSTER REPLICATE, or CLUSTER RESET to delete its keys");
    }

    private KnownNode target(String id, String refusal) {
        KnownNode node = known(id, refusal);
        require(node.isPrimary(), "Target node is not a master");
        return node;
    }

    void stabilize(int slot) {
        requirePrimary();
        nodes.migrating.remove(slot);
        nodes.importing.remove(slot);
        nodes.bind();
    }

    void assign(int slot, String id) {
        requirePrimary();
        KnownNode next = target(id, "Unknown node ");
        KnownNode myself = nodes.myself();
        boolean wasMine = nodes.owner(slot) == myself;
        require(
                !wasMine || next == myself || ports.slots().keysIn(slot) == 0,
                "Can't assign hashslot " + slot + " to a different node while I still hold keys for this hash slot.");
        if (next == myself && !wasMine) {
            requireVacant(slot);
        }
        nodes.migrating.remove(slot);
        nodes.own(slot, next);
        nodes.touch();
        if (next == myself) {
            if (ports.slots().keysIn(slot) > 0) {
                nodes.bind();
            }
            if (nodes.importing.remove(slot) != null) {
                raiseEpoch(); // This claim must override the source node's.
                messenger.broadcastPong(nodes.others());
            }
        } else if (wasMine && myself.slots.isEmpty() && ports.settings().replicasMigrate()) {
            role.follow(next);
        }
    }

    void beginHandover(BitSet slots, String to) {
        requirePrimary();
        KnownNode next = target(to, "Unknown node ");
        requireOwner(slots, nodes.myself());
        if (manualFailover.hasSuccessor() && ports.report().isSynchronous()) {
            throw new CommandException("TRYAGAIN A manual failover is in progress");
        }
        if (next.knownEpoch < nodes.myself().configEpoch()) { // Other nodes would reject the target's claim.
            throw new CommandException("TRYAGAIN Node " + to + " has not received this node's config epoch yet");
        }
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            KnownNodes.Given before = nodes.given.get(slot);
            require(before == null || before.to() == next, "Slot " + slot + " is being handed over to another node");
        }
        KnownNodes.Given given = new KnownNodes.Given(next, nodes.myself().configEpoch());
        slots.stream().forEach(slot -> nodes.given.put(slot, given));
        nodes.bind(); // Otherwise, after a restart, this node could accept writes to slots that the target owns.
    }

    /** Starts a new version of the open slots, which tells the replicas that a handover is granted at about this time. */
    void grantHandover() {
        if (!nodes.replicated.equals(OpenSlots.NONE)) {
            nodes.replicated = nodes.replicated.next();
            nodes.bind();
        }
    }

    private void requireOwner(BitSet slots, KnownNode owner) {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            require(nodes.owner(slot) == owner, "Slot " + slot + " has changed its owner");
        }
    }

    /** Cancels a handover. Skips one epoch, because the target may have taken it without announcing it. */
    void cancelHandover(BitSet slots) {
        boolean wereGiven = false;
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            wereGiven |= nodes.given.remove(slot) != null;
        }
        if (wereGiven) {
            nodes.currentEpoch(nodes.currentEpoch() + 1);
            claims.nextEpoch();
            messenger.broadcastPong(nodes.others());
        }
    }

    /**
     * With synchronous replication, adds the intent to claim the slots to the open slots. The source deletes its keys
     * when it receives the claim, so every possible successor of this node must know beforehand that one may exist.
     *
     * @return whether {@link #takeOver} must wait until the open slots are replicated
     */
    boolean prepareTakeOver(BitSet slots, String from) {
        if (!ports.report().isSynchronous()) {
            return false;
        }
        requirePrimary();
        nodes.claiming.put(slots.nextSetBit(0), known(from, "Unknown node "));
        return true;
    }

    /** Withdraws the intent of {@link #prepareTakeOver}. */
    void cancelTakeOver(BitSet slots) {
        nodes.claiming.remove(slots.nextSetBit(0));
    }

    /**
     * Claims slots that were handed over, unless the request is old. If this node has stalled since then, the source
     * may have seen it fail and kept the slots; or the source is a Valkey node that has restarted, forgotten the
     * handover and resumed writes.
     */
    void takeOver(BitSet slots, String from, long askedMillis) {
        cancelTakeOver(slots); // The next version of the open slots has either the claim or nothing.
        requirePrimary();
        // The successor in a manual failover does not wait for the outcome of a claim.
        require(!manualFailover.hasSuccessor() || !ports.report().isSynchronous(), "A manual failover is in progress");
        require(
                ports.nowMillis() - askedMillis < Math.min(ports.settings().timeoutMillis() / 2, TAKEN_WITHIN_MILLIS),
                "The slot handover has timed out");
        requireOwner(slots, known(from, "Unknown node "));
        requireDropped(slots);
        slots.stream().forEach(slot -> {
            nodes.importing.remove(slot);
            nodes.own(slot, nodes.myself());
        });
        nodes.taken.or(slots);
        nodes.currentEpoch(greatestEpoch());
        // Even if ours is already the highest: other nodes ignore updates with an epoch that they know.
        claims.nextEpoch();
        messenger.broadcastPong(nodes.others());
    }

    /** Unblocks writes to the slots, once their takeover is durable and announced. */
    void serve(BitSet slots) {
        nodes.taken.andNot(slots);
        nodes.touch();
    }

    boolean bumpEpoch() {
        return !nodes.isHandingOverSynchronously() && raiseEpoch();
    }

    private boolean raiseEpoch() {
        long greatest = greatestEpoch();
        long mine = nodes.myself().configEpoch();
        if (mine != 0 && mine == greatest) {
            return false;
        }
        nodes.currentEpoch(greatest);
        claims.nextEpoch();
        return true;
    }

    private long greatestEpoch() {
        return nodes.all().stream().mapToLong(KnownNode::configEpoch).reduce(nodes.currentEpoch(), Math::max);
    }

    void setConfigEpoch(long epoch) {
        require(epoch >= 0 && epoch <= Long.MAX_VALUE / 2, "Invalid config epoch specified: " + epoch);
        require(
                nodes.all().size() == 1,
                "The user can assign a config epoch only when the node does not know any other node.");
        require(nodes.myself().configEpoch() == 0, "Node config epoch is already non-zero");
        nodes.myself().configEpoch(epoch);
        nodes.currentEpoch(Math.max(nodes.currentEpoch(), epoch));
        nodes.bind();
    }

    /**
     * Reconciles the slot assignments with the loaded keys: claims unassigned slots that contain keys, and marks other
     * nodes' slots that contain keys as importing.
     */
    void adoptKeys() {
        if (!nodes.myself().isPrimary() || ports.isStandby() || ports.slots().isEmpty()) {
            return;
        }
        for (int slot = 0; slot < Topology.SLOTS; slot++) {
            KnownNode owner = nodes.owner(slot);
            if (owner == nodes.myself()
                    || nodes.importing.containsKey(slot)
                    || claims.isLost(slot)
                    || ports.slots().isArriving(slot)
                    || ports.slots().keysIn(slot) == 0) {
                continue;
            }
            if (owner == null) {
                LOG.warn("found keys in an unassigned slot, claiming it slot={}", slot);
                nodes.own(slot, nodes.myself());
            } else {
                LOG.warn("found keys in another node's slot, marking it as importing slot={} node={}", slot, owner);
                nodes.importing.put(slot, owner);
                nodes.touch();
            }
        }
    }
}
