package io.cairn.server.cluster;

import io.cairn.replication.quorum.Survival;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of this node's view of the cluster. Every change creates a new instance, so a reader that takes the
 * reference once sees consistent slots, nodes and state.
 *
 * <p><i>Immutable.</i>
 */
public final class Topology {
    /** The number of hash slots. */
    public static final int SLOTS = 16384;

    /** Whether this node serves clients, and if not, why. */
    public enum State {
        OK,
        /** A slot is unassigned, or its owner has failed. */
        NOT_COVERED,
        /** This node cannot reach the majority of primaries, or of its shard's members where those vote. */
        MINORITY,
        /** This node started or rejoined too recently to trust its slot assignments. */
        JOINING
    }

    private final ClusterNode myself;
    private final Map<String, ClusterNode> nodes = new HashMap<>();
    private final @Nullable ClusterNode[] owners = new ClusterNode[SLOTS];
    private final List<String> voters = new ArrayList<>();
    private final boolean votes;
    private final boolean isOnlyShard;
    private final Map<Integer, String> migrating;
    private final Map<Integer, String> importing;
    private final BitSet held;
    private final State state;
    private final long currentEpoch;
    private final BitSet plain = new BitSet(SLOTS);

    /**
     * @param nodes all known nodes, including this one
     * @param slots disjoint slot sets by node ID; they are copied
     * @param migrating the migrating slots, each with the ID of its target node
     * @param importing the importing slots, each with the ID of its source node
     * @param held the slots whose writes block (see {@link #isHeld}); must not be modified afterwards
     */
    public Topology(
            String myId,
            Collection<ClusterNode> nodes,
            Map<String, BitSet> slots,
            Map<Integer, String> migrating,
            Map<Integer, String> importing,
            BitSet held,
            State state,
            long currentEpoch) {
        nodes.forEach(node -> this.nodes.put(node.id(), node));
        this.myself = known(myId);
        this.migrating = Map.copyOf(migrating);
        this.importing = Map.copyOf(importing);
        this.held = held;
        this.state = state;
        this.currentEpoch = currentEpoch;
        slots.forEach((id, owned) -> {
            ClusterNode owner = known(id);
            if (!owned.isEmpty()) {
                voters.add(id);
            }
            for (int from = owned.nextSetBit(0); from >= 0; ) {
                int end = owned.nextClearBit(from);
                Arrays.fill(owners, from, end, owner);
                from = owned.nextSetBit(end);
            }
        });
        BitSet mine = slots.getOrDefault(myId, new BitSet());
        votes = !mine.isEmpty();
        if (state == State.OK) {
            plain.or(mine);
        }
        this.migrating.keySet().forEach(plain::clear);
        plain.andNot(held);
        isOnlyShard = migrating.isEmpty()
                && voters.stream()
                        .allMatch(id -> known(id).shardId().equals(myself.shardId()) || id.equals(myself.primaryId()))
                && slots.values().stream().mapToInt(BitSet::cardinality).sum() == SLOTS;
    }

    private ClusterNode known(String id) {
        ClusterNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("unknown node " + id);
        }
        return node;
    }

    /** Returns this node. */
    public ClusterNode myself() {
        return myself;
    }

    /** Returns whether the given node is this node. */
    public boolean isMyself(@Nullable ClusterNode node) {
        return node != null && node.id().equals(myself.id());
    }

    /** Returns all known nodes, this one first. */
    public List<ClusterNode> nodes() {
        List<ClusterNode> all = new ArrayList<>(nodes.size());
        all.add(myself);
        nodes.values().stream().filter(node -> !node.id().equals(myself.id())).forEach(all::add);
        return all;
    }

    /** Returns the node with the given ID, or null if it is unknown. */
    public @Nullable ClusterNode node(String id) {
        return nodes.get(id);
    }

    /** Returns whether the node has been forgotten, or is now in another shard than this node. */
    public boolean isOutsideShard(String id) {
        ClusterNode node = nodes.get(id);
        return node == null || !node.shardId().equals(myself.shardId());
    }

    /** Returns the primary that owns the slot, or null if it is unassigned. */
    public @Nullable ClusterNode owner(int slot) {
        return owners[slot];
    }

    /** Returns whether this node's shard owns all slots and is moving none of them. */
    public boolean isOnlyShard() {
        return isOnlyShard;
    }

    /** Returns whether this node votes in elections, which it does if it owns slots. */
    public boolean votes() {
        return votes;
    }

    /**
     * Returns whether commands on the slot need no routing checks: this node owns the slot, the slot is neither
     * migrating nor being handed over, and the cluster is up.
     */
    public boolean isPlain(int slot) {
        return plain.get(slot);
    }

    /**
     * Returns what the cluster could do if this node failed as a primary. It is meant to replace a primary with slots
     * that replicates synchronously, and any other if it has three primaries and a replica that may stand for election.
     *
     * @param doMembersVote whether the members of this shard vote, rather than the primaries
     */
    public Survival.Setup failoverSetup(boolean isSynchronous, boolean doMembersVote) {
        boolean hasCandidates =
                nodes.values().stream().anyMatch(node -> node.is(NodeFlag.REPLICA) && !node.is(NodeFlag.NO_FAILOVER));
        long remaining = voters.stream()
                .filter(id -> !id.equals(myself.id()) && isWorking(id))
                .count();
        return new Survival.Setup(
                votes && (isSynchronous || (hasCandidates && voters.size() > 2)),
                doMembersVote || remaining > voters.size() / 2,
                id -> !isOutsideShard(id) && isWorking(id));
    }

    /** Returns whether a known node has an address, and is flagged neither PFAIL nor FAIL. */
    public boolean isWorking(String id) {
        ClusterNode node = known(id);
        return !node.is(NodeFlag.SUSPECTED) && !node.is(NodeFlag.FAILED) && !node.is(NodeFlag.NO_ADDRESS);
    }

    /** Returns the target node ID of each migrating slot. */
    public Map<Integer, String> migrating() {
        return migrating;
    }

    /** Returns the source node ID of each importing slot. */
    public Map<Integer, String> importing() {
        return importing;
    }

    /**
     * Returns whether writes to the slot block, because its handover to or from another node is not yet known to both
     * nodes, or because its former keys are still being deleted.
     */
    public boolean isHeld(int slot) {
        return held.get(slot);
    }

    /** Returns whether {@link #isHeld} is true for any slot. */
    public boolean holdsAny() {
        return !held.isEmpty();
    }

    /** Returns the cluster state as this node sees it. */
    public State state() {
        return state;
    }

    /** Returns the highest epoch that this node has seen. */
    public long currentEpoch() {
        return currentEpoch;
    }
}
