package io.cairn.server.cluster.node;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.OpenSlots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's mutable cluster state: nodes, slot assignments and epochs. Each slot has at most one owner, which is a known
 * primary.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class KnownNodes {
    private static final int ID_CHARS = 40;

    /**
     * A pending slot handover, which survives a restart. The target may claim the slot at any time, with an epoch
     * higher than {@code epoch}, the owner's epoch at the handover.
     */
    record Given(KnownNode to, long epoch) {}

    private final Map<String, KnownNode> byId = new LinkedHashMap<>();
    private final @Nullable KnownNode[] owners = new KnownNode[Topology.SLOTS];
    private final Map<String, Long> bannedUntilMillis = new HashMap<>();
    private final KnownNode myself;
    private Topology.State state = Topology.State.JOINING;
    private long currentEpoch;
    private boolean isChanged = true;
    private boolean isBinding;

    /** Slots that their owner no longer claims, so that any claim to them is accepted. */
    final BitSet doubtful = new BitSet(Topology.SLOTS);

    /** The migrating slots, each with its target node. */
    final Map<Integer, KnownNode> migrating = new TreeMap<>();

    /** The importing slots, each with its source node. */
    final Map<Integer, KnownNode> importing = new TreeMap<>();

    /** Slots that another node has taken over and whose keys have yet to be deleted here. */
    final BitSet lost = new BitSet(Topology.SLOTS);

    /** Slots that this node is handing over. */
    final Map<Integer, Given> given = new TreeMap<>();

    /** The first slot of each handover that this node is about to claim, with its source node. */
    final Map<Integer, KnownNode> claiming = new TreeMap<>();

    /** Slots that this node has taken over but not yet announced. */
    final BitSet taken = new BitSet(Topology.SLOTS);

    /** Slots of this node whose former keys are still being deleted. */
    private BitSet emptying = new BitSet();

    /** On a primary, the open slots as last sent to its replicas. On a replica, the newest ones that it has received. */
    OpenSlots replicated = OpenSlots.NONE;

    /** The last epoch in which this node has voted. */
    long lastVoteEpoch;

    /** Creates the state of a node that knows no other nodes. */
    KnownNodes(String myId, long nowMillis) {
        myself = new KnownNode(myId, nowMillis, this::touch);
        myself.set(NodeFlag.MYSELF, true);
        myself.bePrimary();
        byId.put(myId, myself);
    }

    /** Generates a random node ID. */
    static String newId(RandomGenerator random) {
        StringBuilder id = new StringBuilder(ID_CHARS);
        while (id.length() < ID_CHARS) {
            id.append(Character.forDigit(random.nextInt(16), 16));
        }
        return id.toString();
    }

    /** Records a change that must be published. */
    void touch() {
        isChanged = true;
    }

    /** Records a binding change: one that must be durable before any further message is sent. */
    void bind() {
        isChanged = true;
        isBinding = true;
    }

    /** Whether there was a change since the last call. */
    boolean takeChanged() {
        boolean was = isChanged;
        isChanged = false;
        return was;
    }

    /** Whether there was a binding change since the last call. */
    boolean takeBinding() {
        boolean was = isBinding;
        isBinding = false;
        return was;
    }

    KnownNode myself() {
        return myself;
    }

    /**
     * Returns the primary of this node's shard, which may be this node; null for a replica whose primary is unknown.
     */
    @Nullable
    KnownNode myPrimary() {
        return myself.isPrimary() ? myself : myself.primary();
    }

    Collection<KnownNode> all() {
        return byId.values();
    }

    /** Returns all nodes except this one. */
    List<KnownNode> others() {
        List<KnownNode> others = new ArrayList<>(byId.values());
        others.remove(myself);
        return others;
    }

    @Nullable
    KnownNode find(String id) {
        return byId.get(id);
    }

    KnownNode add(String id, long nowMillis) {
        KnownNode node = new KnownNode(id, nowMillis, this::touch);
        byId.put(id, node);
        touch();
        return node;
    }

    void rename(KnownNode node, String id) {
        byId.remove(node.id());
        node.id(id);
        byId.put(id, node);
    }

    void remove(KnownNode gone) {
        gone.unlink();
        if (gone.inbound != null) {
            gone.inbound.node = null;
        }
        byId.remove(gone.id());
        for (int slot = gone.slots.nextSetBit(0); slot >= 0; slot = gone.slots.nextSetBit(slot + 1)) {
            owners[slot] = null;
        }
        migrating.values().removeIf(node -> node == gone);
        importing.values().removeIf(node -> node == gone);
        given.values().removeIf(slot -> slot.to() == gone);
        for (KnownNode node : byId.values()) {
            node.reports.remove(gone);
            if (node.primary() == gone) {
                node.beReplica(null);
            }
        }
        touch();
    }

    /** Returns whether a handover of slots to the node is pending. */
    boolean mayTake(KnownNode node) {
        return given.values().stream().anyMatch(slot -> slot.to() == node);
    }

    /**
     * Returns whether this primary replicates synchronously and has a pending handover. It then postpones raising its
     * config epoch: if it has been replaced, it would win back all slots except those, and split its shard.
     */
    boolean isHandingOverSynchronously() {
        return !given.isEmpty() && !replicated.equals(OpenSlots.NONE);
    }

    /** Prevents gossip from adding the node again until the given time. */
    void ban(String id, long untilMillis) {
        bannedUntilMillis.put(id, untilMillis);
    }

    /** Lifts the ban of a node, and returns whether there was one. */
    boolean unban(String id) {
        return bannedUntilMillis.remove(id) != null;
    }

    /** Returns the banned nodes, each with the time at which its ban expires. */
    Map<String, Long> banned(long nowMillis) {
        bannedUntilMillis.values().removeIf(until -> until <= nowMillis);
        return bannedUntilMillis;
    }

    @Nullable
    KnownNode owner(int slot) {
        return owners[slot];
    }

    /** Assigns the slot to a node, or unassigns it if {@code next} is null. */
    void own(int slot, @Nullable KnownNode next) {
        KnownNode former = owners[slot];
        doubtful.clear(slot);
        if (former == next) {
            return;
        }
        if (former != null) {
            former.slots.clear(slot);
        }
        owners[slot] = next;
        if (next != null) {
            next.slots.set(slot);
        }
        if (next == myself) {
            lost.clear(slot);
        }
        if (former == myself) {
            migrating.remove(slot);
            given.remove(slot);
            taken.clear(slot);
        }
        touch();
    }

    /** Assigns all slots of one node to another, or unassigns them if {@code next} is null. */
    void ownAll(KnownNode former, @Nullable KnownNode next) {
        for (int slot = former.slots.nextSetBit(0); slot >= 0; slot = former.slots.nextSetBit(slot + 1)) {
            own(slot, next);
        }
    }

    List<KnownNode> replicasOf(KnownNode primary) {
        return byId.values().stream()
                .filter(node -> node.isReplica() && node.primary() == primary)
                .toList();
    }

    /** Returns the number of votes that form a majority. */
    int majority() {
        return (int) byId.values().stream().filter(KnownNode::isVotingPrimary).count() / 2 + 1;
    }

    long currentEpoch() {
        return currentEpoch;
    }

    void currentEpoch(long next) {
        if (currentEpoch != next) {
            currentEpoch = next;
            touch();
        }
    }

    Topology.State state() {
        return state;
    }

    void state(Topology.State next) {
        if (state != next) {
            state = next;
            touch();
        }
    }

    void emptying(BitSet next) {
        if (!emptying.equals(next)) {
            emptying = next;
            touch();
        }
    }

    Topology topology() {
        List<ClusterNode> nodes = new ArrayList<>(byId.size());
        Map<String, BitSet> slots = new HashMap<>();
        for (KnownNode node : byId.values()) {
            nodes.add(node.published());
            slots.put(node.id(), node.slots);
        }
        BitSet held = (BitSet) taken.clone();
        held.or(emptying);
        given.keySet().forEach(held::set);
        return new Topology(myself.id(), nodes, slots, ids(migrating), ids(importing), held, state, currentEpoch);
    }

    /** Returns the slots with a pending handover, by target node ID. */
    Map<String, BitSet> givenTo() {
        Map<String, BitSet> slots = new HashMap<>();
        given.forEach((slot, to) ->
                slots.computeIfAbsent(to.to().id(), id -> new BitSet()).set(slot));
        return slots;
    }

    /** Returns the current open slots of this primary, with the given version. */
    OpenSlots openSlots(long version) {
        return new OpenSlots(
                myself.configEpoch(),
                version,
                ids(migrating),
                ids(importing),
                ids(claiming),
                givenTo().keySet());
    }

    /** Continues the key-by-key migrations of the former primary, after this node has taken over its slots. */
    void inheritOpenSlots() {
        replicated.migrating().forEach((slot, id) -> {
            KnownNode target = find(id);
            if (target != null && owner(slot) == myself) {
                migrating.put(slot, target);
            }
        });
        replicated.importing().forEach((slot, id) -> {
            KnownNode source = find(id);
            if (source != null && owner(slot) != myself) {
                importing.put(slot, source);
            }
        });
    }

    private static Map<Integer, String> ids(Map<Integer, KnownNode> slots) {
        Map<Integer, String> ids = new HashMap<>();
        slots.forEach((slot, node) -> ids.put(slot, node.id()));
        return ids;
    }
}
