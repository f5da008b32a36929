package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.node.NodePorts.Copy;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves slot ownership: of two claims to a slot, the one with the higher config epoch wins. Each primary therefore
 * needs a unique epoch.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class SlotClaims {
    private static final Logger LOG = LoggerFactory.getLogger(SlotClaims.class);

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private final Role role;
    private final BitSet dropping = new BitSet(Topology.SLOTS);

    /** The slots that this node has last lost at the end of a migration. A restart forgets them, which costs only a copy. */
    private final BitSet handedOver = new BitSet(Topology.SLOTS);

    /** The slots that this node has last lost to Redis or Valkey, which take them before the keys are durable. */
    private final BitSet unconfirmed = new BitSet(Topology.SLOTS);

    SlotClaims(KnownNodes nodes, NodePorts ports, Messenger messenger, Role role) {
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
        this.role = role;
    }

    /** Applies another primary's claim to slots. */
    void claimed(KnownNode by, long epoch, BitSet slots) {
        if (by == nodes.myself() || (slots.equals(by.slots) && !nodes.doubtful.intersects(slots))) {
            return;
        }
        BitSet confirmed = (BitSet) by.slots.clone();
        confirmed.and(slots);
        nodes.doubtful.andNot(confirmed);
        BitSet wanted = (BitSet) slots.clone();
        wanted.andNot(by.slots);
        KnownNode myPrimary = nodes.myPrimary();
        BitSet taken = new BitSet(Topology.SLOTS);
        for (int slot = wanted.nextSetBit(0); slot >= 0; slot = wanted.nextSetBit(slot + 1)) {
            KnownNode owner = nodes.owner(slot);
            if (!nodes.importing.containsKey(slot)
                    && (owner == null
                            || nodes.doubtful.get(slot)
                            || owner.configEpoch() < epoch
                            || isGiven(slot, epoch))) {
                if (owner == myPrimary && owner != null) {
                    taken.set(slot);
                    handedOver.set(slot, nodes.given.containsKey(slot));
                    unconfirmed.set(slot, by.isForeign());
                }
                nodes.own(slot, by);
            }
        }
        if (epoch >= by.configEpoch()) { // An older claim may arrive late on the node's other link.
            BitSet left = (BitSet) by.slots.clone();
            left.andNot(slots);
            nodes.doubtful.or(left);
        }
        if (!taken.isEmpty() && myPrimary != null) {
            taken(myPrimary, by, slots, taken);
        }
    }

    /**
     * Returns whether the claim completes a handover by this node, whose own epoch may have increased since. The
     * claimant need not be the target, which may have passed the slot on.
     */
    private boolean isGiven(int slot, long epoch) {
        KnownNodes.Given given = nodes.given.get(slot);
        return given != null && given.epoch() < epoch;
    }

    /** Handles the loss of slots from this node's shard to another node. */
    private void taken(KnownNode myPrimary, KnownNode by, BitSet slots, BitSet taken) {
        if (myPrimary.slots.isEmpty() || taken.cardinality() > 1) {
            LOG.info("another node took over slots of this shard count={} by={}", taken.cardinality(), by);
        } else {
            // Typically one of many during resharding.
            LOG.debug("another node took over a slot of this shard slot={} by={}", taken.nextSetBit(0), by);
        }
        boolean isReplaced = slots.equals(taken);
        if (myPrimary.slots.isEmpty() && (isReplaced || ports.settings().replicasMigrate())) {
            role.follow(successor(myPrimary, by));
        } else if (nodes.myself().isPrimary()) {
            nodes.lost.or(taken);
        }
    }

    /** A node with an outdated view can lose its last slots to another shard, although its own has a new primary. */
    private KnownNode successor(KnownNode former, KnownNode lastTaker) {
        return lastTaker.shard().equals(former.shard())
                ? lastTaker
                : nodes.others().stream()
                        .filter(node -> node.isVotingPrimary() && node.shard().equals(former.shard()))
                        .findFirst()
                        .orElse(lastTaker);
    }

    /**
     * Deletes the keys of lost slots. Called after the new topology is published and the data is loaded. The slots stay
     * recorded in {@code nodes.conf} until the deletion completes; otherwise, after a crash, their keys would be
     * mistaken for an import.
     *
     * <p>A slot can also be lost without a migration, for example to the node of another cluster after a wrong CLUSTER
     * MEET. This shard then has the only copy of its keys.
     */
    void dropLost() {
        BitSet now = (BitSet) nodes.lost.clone();
        if (nodes.myself().isPrimary() && !ports.isStandby()) {
            now.or(ports.slots().lost()); // A former primary may have started the deletion.
        }
        now.andNot(dropping);
        if (now.isEmpty()) {
            return;
        }
        BitSet inUse = ports.slots().mayHaveKeys(now);
        for (int slot = now.nextSetBit(0); slot >= 0; slot = now.nextSetBit(slot + 1)) {
            if (!inUse.get(slot) && !ports.slots().lost().get(slot)) {
                now.clear(slot);
                nodes.lost.clear(slot);
            }
        }
        if (!now.isEmpty()) {
            drop(now, copyFor(now), () -> {
                if (nodes.lost.intersects(now)) {
                    nodes.lost.andNot(now);
                    nodes.bind(); // Otherwise, after a crash, the deletion would be repeated on newly imported keys.
                }
            });
        }
    }

    private Copy copyFor(BitSet lost) {
        BitSet untouched = (BitSet) lost.clone();
        untouched.andNot(ports.slots().lost());
        if (!untouched.stream().allMatch(handedOver::get)) {
            return Copy.TO_REVIEW;
        }
        return untouched.intersects(unconfirmed) ? Copy.SPARE : Copy.NONE;
    }

    /**
     * Blocks writes to those of this node's slots that a deletion still includes, because it would remove new keys too.
     * A promoted replica can have such slots. Called before the topology is published.
     */
    void holdEmptying() {
        BitSet deleted = (BitSet) dropping.clone();
        deleted.or(ports.slots().lost());
        if (role.awaitsFlush()) {
            deleted.set(0, Topology.SLOTS);
        }
        deleted.and(nodes.myself().slots);
        nodes.emptying(deleted);
    }

    /** Returns whether the slot's keys are scheduled for deletion. */
    boolean isLost(int slot) {
        return nodes.lost.get(slot);
    }

    /** Deletes the keys of these slots. The slots cannot be assigned to this node until that completes. */
    private void drop(BitSet slots, Copy copy, Runnable dropped) {
        LOG.info("deleting the keys of slots that this node no longer owns slots={}", slots.cardinality());
        dropping.or(slots);
        ports.drop(slots, copy, () -> {
            dropping.andNot(slots);
            dropped.run();
        });
    }

    /** Deletes all keys of a node that has left its shard. No slot can be assigned to it until that completes. */
    void flush() {
        LOG.info("deleting all keys because this node has left its shard");
        dropping.set(0, Topology.SLOTS);
        ports.flush(dropping::clear);
    }

    /** Returns whether the slot's old keys are still being deleted. */
    boolean isDropping(int slot) {
        return dropping.get(slot) || ports.slots().lost().get(slot);
    }

    /**
     * Sends an UPDATE to a node that claims a slot with a stale epoch. A replica normally learns its primary's slots
     * from the primary. Once that has failed, other nodes correct it, so that it does not take over without the most
     * recently added slots.
     */
    void correct(KnownNode sender, @Nullable KnownNode primary, long epoch, BitSet slots) {
        if (slots.equals(primary == null ? sender.slots : primary.slots)) {
            return;
        }
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            KnownNode owner = nodes.owner(slot);
            if (owner == null || owner == sender || (owner == primary && !owner.is(NodeFlag.FAILED))) {
                continue;
            }
            if (owner.configEpoch() > epoch) {
                messenger.update(sender, owner);
                return;
            }
        }
    }

    /** Resolves a config epoch collision between two primaries: the one with the smaller ID takes a new epoch. */
    void resolveEpochCollision(KnownNode sender, long epoch) {
        KnownNode myself = nodes.myself();
        if (sender.isPrimary()
                && myself.isPrimary()
                && epoch == myself.configEpoch()
                && !nodes.isHandingOverSynchronously()
                && myself.id().compareTo(sender.id()) < 0) {
            nextEpoch();
            LOG.info("config epoch collision resolved epoch={}", myself.configEpoch());
        }
    }

    /** Takes a config epoch higher than all known epochs, without an election. */
    void nextEpoch() {
        nodes.currentEpoch(nodes.currentEpoch() + 1);
        nodes.myself().configEpoch(nodes.currentEpoch());
        nodes.bind();
    }
}
