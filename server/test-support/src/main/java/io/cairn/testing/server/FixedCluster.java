package io.cairn.testing.server;

import io.cairn.server.cluster.BusLink;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Liveness;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster topology that the test defines: this node, and other nodes that are never contacted.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FixedCluster implements ClusterControl {
    public static final String OWN_ID = "a".repeat(40);

    private final Map<String, ClusterNode> nodes = new TreeMap<>();
    private final Map<String, BitSet> owned = new HashMap<>();
    private final Map<Integer, String> migrating = new HashMap<>();
    private final Map<Integer, String> importing = new HashMap<>();
    private final BitSet held = new BitSet();
    private final Map<String, BitSet> given = new HashMap<>();
    private final List<Consumer<Topology>> followers = new CopyOnWriteArrayList<>();
    private final ConcurrentLinkedQueue<String> published = new ConcurrentLinkedQueue<>();
    private Topology.State state = Topology.State.OK;
    private volatile Topology topology;
    private volatile boolean areMigrationsPersisted = true;

    /** This node alone, a primary without slots. */
    public FixedCluster() {
        nodes.put(OWN_ID, node(OWN_ID, 0, Set.of(NodeFlag.MYSELF, NodeFlag.PRIMARY), null));
        topology = made();
    }

    private static ClusterNode node(String id, int port, Set<NodeFlag> flags, @Nullable String primaryId) {
        return new ClusterNode(id, "127.0.0.1", port, 0, port + 1, "", flags, primaryId, 1, "s".repeat(40));
    }

    private Topology made() {
        return new Topology(OWN_ID, nodes.values(), owned, migrating, importing, (BitSet) held.clone(), state, 1);
    }

    private synchronized void change(Runnable how) {
        how.run();
        topology = made();
        followers.forEach(each -> each.accept(topology));
    }

    /** Another primary. */
    public void know(String id, int port) {
        change(() -> nodes.put(id, node(id, port, Set.of(NodeFlag.PRIMARY), null)));
    }

    /** Another node answers where that one was. */
    public void lose(String id) {
        change(() -> nodes.put(id, node(id, 0, Set.of(NodeFlag.PRIMARY, NodeFlag.NO_ADDRESS), null)));
    }

    /** Makes this node a replica, or a primary again. */
    public void follow(@Nullable String primaryId) {
        Set<NodeFlag> flags = Set.of(NodeFlag.MYSELF, primaryId == null ? NodeFlag.PRIMARY : NodeFlag.REPLICA);
        change(() -> nodes.put(OWN_ID, node(OWN_ID, 0, flags, primaryId)));
    }

    /** Gives slots to a node, or takes them from whichever has them. */
    public void own(int from, int to, @Nullable String id) {
        change(() -> IntStream.rangeClosed(from, to).forEach(slot -> give(slot, id)));
    }

    private void give(int slot, @Nullable String id) {
        held.clear(slot);
        owned.values().forEach(slots -> slots.clear(slot));
        if (id != null) {
            owned.computeIfAbsent(id, of -> new BitSet()).set(slot);
        }
    }

    /** From now on the cluster is in that state. */
    public void state(Topology.State next) {
        change(() -> state = next);
    }

    /** What was told to other nodes. */
    public List<String> published() {
        return new ArrayList<>(published);
    }

    @Override
    public Topology topology() {
        return topology;
    }

    @Override
    public void follow(Consumer<Topology> listener) {
        followers.add(listener);
    }

    @Override
    public Map<String, Liveness> liveness() {
        return Map.of();
    }

    @Override
    public List<BusLink> links() {
        return List.of();
    }

    @Override
    public Map<String, Long> messagesSent() {
        return Map.of();
    }

    @Override
    public Map<String, Long> messagesReceived() {
        return Map.of();
    }

    @Override
    public long linksOverLimit() {
        return 0;
    }

    @Override
    public void meet(String ip, int port, int busPort) {
        throw unasked();
    }

    @Override
    public void forget(String nodeId) {
        throw unasked();
    }

    @Override
    public void replicate(String nodeId) {
        throw unasked();
    }

    @Override
    public void detach() {
        throw unasked();
    }

    @Override
    public void failover(Failover way) {
        throw unasked();
    }

    @Override
    public void succeed(String nodeId) {
        throw unasked();
    }

    @Override
    public void reset(boolean hard) {
        throw unasked();
    }

    private static IllegalStateException unasked() {
        return new IllegalStateException("no test asks for this");
    }

    @Override
    public void createGroup() {
        throw new UnsupportedOperationException("a fixed cluster is no group");
    }

    @Override
    public void addSlots(BitSet slots) {
        change(() -> slots.stream().forEach(slot -> give(slot, OWN_ID)));
    }

    @Override
    public void deleteSlots(BitSet slots) {
        change(() -> slots.stream().forEach(slot -> give(slot, null)));
    }

    @Override
    public void flushSlots() {
        own(0, Topology.SLOTS - 1, null);
    }

    @Override
    public void migrate(int slot, String toNodeId) {
        areMigrationsPersisted = false;
        change(() -> migrating.put(slot, toNodeId));
    }

    @Override
    public boolean areMigrationsPersisted() {
        return areMigrationsPersisted;
    }

    @Override
    public boolean areOpenSlotsReplicated() {
        return true;
    }

    @Override
    public List<String> awaitedNodes() {
        return List.of();
    }

    @Override
    public boolean doMembersVote() {
        return false;
    }

    @Override
    public void persistMigrations() {
        areMigrationsPersisted = true;
    }

    @Override
    public void importFrom(int slot, String nodeId) {
        change(() -> importing.put(slot, nodeId));
    }

    @Override
    public void stabilize(int slot) {
        change(() -> {
            migrating.remove(slot);
            importing.remove(slot);
        });
    }

    @Override
    public void assign(int slot, String nodeId) {
        change(() -> {
            migrating.remove(slot);
            importing.remove(slot);
            give(slot, nodeId);
        });
    }

    @Override
    public void beginHandover(BitSet slots, String toNodeId) {
        change(() -> {
            held.or(slots);
            given.computeIfAbsent(toNodeId, to -> new BitSet()).or(slots);
        });
    }

    @Override
    public void persistHandovers() {} // as long as this object is there

    @Override
    public synchronized Map<String, BitSet> given() {
        return Map.copyOf(given);
    }

    @Override
    public void cancelHandover(BitSet slots) {
        change(() -> {
            held.andNot(slots);
            given.values().forEach(to -> to.andNot(slots));
        });
    }

    @Override
    public void takeOver(BitSet slots, String fromNodeId, long askedMillis) {
        addSlots(slots);
    }

    @Override
    public boolean bumpEpoch() {
        return false;
    }

    @Override
    public void setConfigEpoch(long epoch) {
        throw unasked();
    }

    @Override
    public void saveConfig() {}

    @Override
    public void requireDropped(BitSet slots) {
        // This cluster never deletes keys.
    }

    @Override
    public int failureReports(String nodeId) {
        return 0;
    }

    @Override
    public void publish(boolean shard, byte[] channel, byte[] message) {
        published.add((shard ? "shard " : "") + new String(channel, java.nio.charset.StandardCharsets.UTF_8));
    }
}
