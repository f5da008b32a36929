package io.cairn.server.cluster.node;

import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.BusLink;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Liveness;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.command.CommandException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link ClusterControl}: passes requests to the state machine, and holds the state that the machine last
 * published for lock-free reads.
 *
 * <p><i>Thread-safe.</i>
 */
public final class NodeControl implements ClusterControl {
    private static final Logger LOG = LoggerFactory.getLogger(NodeControl.class);
    private static final long SAVED_WITHIN_SECONDS = 30;

    private final Clock clock;
    private final ClusterMachine machine;
    private final SlotData data;
    private final Executor bus;
    private final LongSupplier overLimit;
    private final List<Consumer<Topology>> followers = new CopyOnWriteArrayList<>();
    private volatile Topology topology;
    private volatile Map<String, Liveness> liveness = Map.of();
    private volatile List<BusLink> links = List.of();
    private volatile boolean areMigrationsPersisted = true; // The state loaded at startup is already durable.
    private long moves; // Guarded by the machine.

    /**
     * Creates the node from its saved configuration.
     *
     * @param saved the content of {@code nodes.conf}, or null for a new node
     * @param bus runs asynchronous work
     * @throws IOException if the content is corrupt; the message names the line
     */
    public NodeControl(@Nullable String saved, NodePorts ports, Executor bus, LongSupplier overLimit)
            throws IOException {
        this.bus = bus;
        this.overLimit = overLimit;
        KnownNodes nodes;
        try {
            KnownNodes known = saved == null
                    ? null
                    : NodesText.read(saved, ports.settings().isSecure(), ports.nowMillis());
            nodes = known == null ? new KnownNodes(KnownNodes.newId(ports.random()), ports.nowMillis()) : known;
        } catch (NodesText.CorruptException e) {
            throw new IOException(e.getMessage(), e);
        }
        clock = ports.clock();
        data = ports.slots();
        machine = new ClusterMachine(nodes, ports, this::publish);
        topology = nodes.topology();
    }

    private void publish(Topology next) {
        topology = next;
        followers.forEach(follower -> follower.accept(next));
    }

    /** Returns the state machine. */
    public ClusterMachine machine() {
        return machine;
    }

    /** Runs the periodic work. Must be called ten times per second. */
    public void tick() {
        synchronized (machine) {
            machine.tick();
            poll();
        }
    }

    private void poll() {
        Map<String, Liveness> nextLiveness = new HashMap<>();
        List<BusLink> nextLinks = new ArrayList<>();
        for (KnownNode node : machine.nodes().all()) {
            Link link = node.link;
            boolean isConnected = node == machine.nodes().myself() || (link != null && link.wire() != null);
            nextLiveness.put(
                    node.id(),
                    new Liveness(
                            node.pingSentTimestamp(clock),
                            node.pongReceivedTimestamp(clock),
                            isConnected,
                            node.offset));
            add(nextLinks, node, link);
            add(nextLinks, node, node.inbound);
        }
        liveness = Map.copyOf(nextLiveness);
        links = List.copyOf(nextLinks);
    }

    private void add(List<BusLink> all, KnownNode node, @Nullable Link link) {
        Wire wire = link == null ? null : link.wire();
        if (link != null && wire != null) {
            long waiting = wire.waitingBytes();
            all.add(new BusLink(
                    link.isOutgoing,
                    node.id(),
                    clock.toWallMillis(link.createdMillis),
                    waiting > 0 ? "rw" : "r",
                    waiting,
                    waiting));
        }
    }

    private void run(Consumer<Operator> operation) {
        run(operation, Messenger::whenSaved);
    }

    /**
     * Runs one step of a slot migration, and waits for the disk only if the step is binding. After a crash, the node
     * recovers any other state from its keys and from the other nodes.
     */
    private void step(Consumer<Operator> operation) {
        run(operation, Messenger::whenBound);
    }

    private void run(Consumer<Operator> operation, BiConsumer<Messenger, Runnable> when) {
        CountDownLatch saved = new CountDownLatch(1);
        synchronized (machine) {
            machine.run(operation);
            when.accept(machine.messenger(), saved::countDown);
        }
        await(saved);
    }

    private static void await(CountDownLatch saved) {
        try {
            if (!saved.await(SAVED_WITHIN_SECONDS, TimeUnit.SECONDS)) {
                throw new CommandException("ERR the change was applied, but the cluster config file cannot be written");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException("ERR interrupted while the change was being saved");
        }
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
        return liveness;
    }

    @Override
    public List<BusLink> links() {
        return links;
    }

    @Override
    public Map<String, Long> messagesSent() {
        return machine.messenger().sent();
    }

    @Override
    public Map<String, Long> messagesReceived() {
        return machine.received();
    }

    @Override
    public long linksOverLimit() {
        return overLimit.getAsLong();
    }

    @Override
    public void meet(String ip, int port, int busPort) {
        run(operator -> operator.meet(ip, port, busPort));
    }

    @Override
    public void forget(String nodeId) {
        run(operator -> operator.forget(nodeId));
    }

    @Override
    public void replicate(String nodeId) {
        search(0, Topology.SLOTS);
        run(operator -> operator.replicate(nodeId));
    }

    @Override
    public void detach() {
        run(Operator::detach);
    }

    @Override
    public void failover(Failover way) {
        run(operator -> operator.failover(way));
    }

    @Override
    public void succeed(String nodeId) {
        if (nodeId.equals(topology.myself().id())) {
            bus.execute(() -> {
                try {
                    machine.run(Operator::succeed);
                } catch (CommandException e) {
                    LOG.warn("cannot take over from the primary that is shutting down reason={}", e.reply());
                }
            });
        }
    }

    @Override
    public void reset(boolean hard) {
        search(0, Topology.SLOTS);
        run(operator -> operator.reset(hard));
    }

    @Override
    public void addSlots(BitSet slots) {
        run(operator -> operator.addSlots(slots));
    }

    @Override
    public void createGroup() {
        run(operator -> {
            operator.createGroup();
            machine.groupCreated();
        });
    }

    @Override
    public void deleteSlots(BitSet slots) {
        run(operator -> operator.deleteSlots(slots));
    }

    @Override
    public void flushSlots() {
        search(0, Topology.SLOTS);
        run(Operator::flushSlots);
    }

    @Override
    public void migrate(int slot, String toNodeId) {
        step(operator -> {
            moves++;
            areMigrationsPersisted = false;
            operator.migrate(slot, toNodeId);
        });
    }

    @Override
    public boolean areMigrationsPersisted() {
        return areMigrationsPersisted;
    }

    @Override
    public void persistMigrations() {
        CountDownLatch kept = new CountDownLatch(1);
        synchronized (machine) {
            long known = moves;
            machine.messenger().whenKept(() -> {
                if (moves == known) {
                    areMigrationsPersisted = true;
                }
                kept.countDown();
            });
        }
        await(kept);
    }

    @Override
    public void importFrom(int slot, String nodeId) {
        step(operator -> operator.importFrom(slot, nodeId));
    }

    @Override
    public void stabilize(int slot) {
        run(operator -> operator.stabilize(slot));
    }

    @Override
    public void assign(int slot, String nodeId) {
        boolean isMine = nodeId.equals(topology.myself().id());
        search(slot, slot + 1);
        run(operator -> operator.assign(slot, nodeId), isMine ? Messenger::whenNoted : Messenger::whenBound);
    }

    /** Precedes a command that requires empty slots, because the state machine must not wait for the disk. */
    private void search(int fromSlot, int toSlot) {
        BitSet slots = new BitSet();
        slots.set(fromSlot, toSlot);
        data.search(slots);
    }

    @Override
    public void beginHandover(BitSet slots, String toNodeId) {
        machine.run(operator -> operator.beginHandover(slots, toNodeId));
    }

    @Override
    public void persistHandovers() {
        step(Operator::grantHandover);
    }

    @Override
    public boolean areOpenSlotsReplicated() {
        return machine.areOpenSlotsReplicated();
    }

    @Override
    public List<String> awaitedNodes() {
        return machine.awaitedNodes();
    }

    @Override
    public boolean doMembersVote() {
        return machine.doMembersVote();
    }

    /** Returns the IDs of the members to which this primary could hand over, the best one first. */
    public List<String> successors() {
        return machine.successors();
    }

    /** Returns why this node is the primary. */
    public PromotionReason promotionReason() {
        return machine.promotionReason();
    }

    /**
     * Hands this primary's role to a replica if {@link #doMembersVote}, and returns whether one has taken over. Blocks for
     * a few seconds at most.
     */
    public boolean resign() {
        // The machine does not tick while this node is silent.
        return machine.resign()
                .completeOnTimeout(false, Resignation.TIMEOUT_MILLIS + 1_000, TimeUnit.MILLISECONDS)
                .join();
    }

    @Override
    public Map<String, BitSet> given() {
        synchronized (machine) {
            return machine.nodes().givenTo();
        }
    }

    @Override
    public void cancelHandover(BitSet slots) {
        step(operator -> operator.cancelHandover(slots));
    }

    @Override
    public void takeOver(BitSet slots, String fromNodeId, long askedMillis) {
        prepareTakeOver(slots, fromNodeId);
        CountDownLatch served = new CountDownLatch(1);
        synchronized (machine) {
            machine.run(operator -> operator.takeOver(slots, fromNodeId, askedMillis));
            machine.whenReplicated(() -> bus.execute(
                    () -> { // Runs even if the caller has timed out waiting for the disk.
                        machine.run(operator -> operator.serve(slots));
                        served.countDown();
                    }));
        }
        await(served);
    }

    /** With synchronous replication, blocks until the intent to claim the slots is replicated. */
    private void prepareTakeOver(BitSet slots, String fromNodeId) {
        boolean[] isPrepared = new boolean[1];
        machine.run(operator -> isPrepared[0] = operator.prepareTakeOver(slots, fromNodeId));
        if (!isPrepared[0]) {
            return;
        }
        CountDownLatch replicated = new CountDownLatch(1);
        machine.whenReplicated(replicated::countDown);
        try {
            if (replicated.await(Operator.TAKEN_WITHIN_MILLIS, TimeUnit.MILLISECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        machine.run(operator -> operator.cancelTakeOver(slots));
        throw new CommandException("ERR The target's replicas did not confirm the slot handover in time");
    }

    @Override
    public boolean bumpEpoch() {
        boolean[] isBumped = new boolean[1];
        run(operator -> isBumped[0] = operator.bumpEpoch());
        return isBumped[0];
    }

    @Override
    public void setConfigEpoch(long epoch) {
        run(operator -> operator.setConfigEpoch(epoch));
    }

    @Override
    public void saveConfig() {
        run(operator -> machine.nodes().touch());
    }

    @Override
    public void requireDropped(BitSet slots) {
        machine.run(operator -> operator.requireDropped(slots));
    }

    @Override
    public int failureReports(String nodeId) {
        return machine.failureReports(nodeId);
    }

    @Override
    public void publish(boolean shard, byte[] channel, byte[] message) {
        bus.execute(() -> machine.publish(
                shard ? BusMessage.Type.PUBLISHSHARD : BusMessage.Type.PUBLISH,
                ByteBuffer.wrap(channel),
                ByteBuffer.wrap(message)));
    }

    /**
     * Searches the slots of which {@link #loaded} would otherwise trust a key count of zero. It reads from disk, so it must
     * not run on the thread of the bus.
     */
    public void findForeignKeys() {
        Topology now = topology;
        if (!now.myself().is(NodeFlag.REPLICA)) {
            BitSet uncounted = new BitSet();
            IntStream.range(0, Topology.SLOTS)
                    .filter(slot -> !now.isMyself(now.owner(slot)) && data.keysIn(slot) == 0)
                    .forEach(uncounted::set);
            uncounted.andNot(data.lost());
            data.findKeys(uncounted);
        }
    }

    /** Called when the data has finished loading. */
    public void loaded() {
        machine.loaded();
    }

    /** Runs the completion callback of an asynchronous {@link NodePorts} operation. */
    public void done(Runnable callback) {
        machine.resume(callback);
    }
}
