package io.cairn.server.cluster.node;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated atomic slot migration: the source pauses writes and sends the data, and the target takes over. The source
 * learns the outcome from the cluster or by asking, also after a restart. The message that grants the takeover may be
 * lost.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SimulatedMove {
    private static final int ASKS_MILLIS = 200;
    private static final int TIMEOUT_MILLIS = 5_000;

    private final SimulatedWorld world;
    private final SimulatedNode source;
    private final SimulatedNode target;
    private final BitSet slots;
    private final String sourceId;
    private final String targetId;
    private final long sourceLife;
    private final long targetLife;
    private List<SimulatedNode.Write> sent = List.of();
    private long askedMillis;
    private KnownNodes.@Nullable Given given;
    private boolean isSent;
    private boolean isDecided;
    private Runnable claimed = () -> {};

    private SimulatedMove(SimulatedWorld world, SimulatedNode source, SimulatedNode target, BitSet slots) {
        this.world = world;
        this.source = source;
        this.target = target;
        this.slots = slots;
        sourceId = source.id();
        targetId = target.id();
        sourceLife = source.life();
        targetLife = target.life();
        askedMillis = world.nowMillis();
    }

    /**
     * Begins one of up to some slots, if two nodes agree that one of them has these.
     *
     * @param mayBeLast whether a primary may lose its last slot, with which it becomes a replica
     */
    static void begin(SimulatedWorld world, int max, boolean mayBeLast) {
        SimulatedNode source = world.any();
        SimulatedNode target = world.any();
        if (source == target || !isThere(source) || !isThere(target) || !world.reach(source, target)) {
            return;
        }
        if (world.acks > 0 && !source.replication.isAvailable()) {
            return;
        }
        BitSet slots = new BitSet();
        int first = world.random.nextInt(Topology.SLOTS);
        for (int slot = first; slot < Math.min(Topology.SLOTS, first + max); slot++) {
            ClusterNode owner = target.topology().owner(slot);
            if (source.topology().isPlain(slot) && owner != null && owner.id().equals(source.id())) {
                slots.set(slot);
            }
        }
        KnownNodes known = source.machine().nodes();
        boolean areLast = slots.cardinality() == known.myself().slots.cardinality() - known.given.size();
        if (!slots.isEmpty() && (mayBeLast || !areLast)) {
            new SimulatedMove(world, source, target, slots).give();
        }
    }

    /** Begins a migration, and runs {@code claimed} when the target has taken the slots but has told no other node. */
    static void begin(
            SimulatedWorld world, SimulatedNode source, SimulatedNode target, BitSet slots, Runnable claimed) {
        SimulatedMove move = new SimulatedMove(world, source, target, slots);
        move.claimed = claimed;
        move.give();
    }

    private static boolean isThere(SimulatedNode node) {
        return node.isUp() && !node.isStopped() && !node.isLoading();
    }

    private void give() {
        if (SimulatedWorld.run(source, operator -> operator.beginHandover(slots, targetId)) == null) {
            sent = source.log().stream()
                    .filter(write -> slots.get(write.slot()))
                    .toList();
            given = given();
            if (world.acks > 0) {
                transfer();
            } else {
                source.machine().messenger().whenBound(this::grant);
            }
            world.after(ASKS_MILLIS, this::ask);
        }
    }

    private void grant() {
        isSent = true;
        world.after(world.random.nextInt(20), this::arrive);
    }

    /** With synchronous replication, both shards commit the data before the source grants the takeover. */
    private void transfer() {
        if (!target.replication.isAvailable()) {
            isDecided = true;
            return;
        }
        target.log().addAll(new LinkedHashSet<>(sent));
        int end = target.log().size();
        int sourceEnd = source.log().size();
        await(() -> target.replication.isCommitted(end), () -> {
            askedMillis = world.nowMillis();
            SimulatedWorld.run(source, Operator::grantHandover);
            await(
                    () -> source.replication.isCommitted(sourceEnd)
                            && source.machine().areOpenSlotsReplicated(),
                    this::grant);
        });
    }

    /** Continues once the condition holds, unless the migration fails first. */
    private void await(BooleanSupplier condition, Runnable then) {
        if (source.life() != sourceLife
                || target.life() != targetLife
                || !target.machine().nodes().myself().isPrimary()
                || !isStillGiven()
                || world.nowMillis() - askedMillis > TIMEOUT_MILLIS) {
            isDecided = true;
        } else if (isThere(source) && isThere(target) && condition.getAsBoolean()) {
            then.run();
        } else {
            world.after(10, () -> await(condition, then));
        }
    }

    /** What the source knows of these slots, if it has given them. */
    private KnownNodes.@Nullable Given given() {
        return source.machine().nodes().given.get(slots.nextSetBit(0));
    }

    private void arrive() {
        boolean isAlive = target.isUp() && target.life() == targetLife;
        if (isAlive && target.isStopped()) {
            world.after(SimulatedWorld.TICK_MILLIS, this::arrive); // it waits in the socket
            return;
        }
        if (!isAlive || !world.reach(source, target) || world.random.nextInt(5) == 0) {
            isDecided = true;
        } else if (world.acks == 0) {
            target.arriving.or(slots);
            target.log().addAll(sent);
            takeOver();
        } else {
            prepare();
        }
    }

    /** Waits until the target's intent to claim the slots is replicated, as {@link NodeControl} does. */
    private void prepare() {
        if (SimulatedWorld.run(target, operator -> operator.prepareTakeOver(slots, sourceId)) != null) {
            isDecided = true;
            return;
        }
        target.machine()
                .whenReplicated(() -> target.later(0, () -> {
                    if (!isDecided) {
                        takeOver();
                    }
                }));
        target.later(Operator.TAKEN_WITHIN_MILLIS, () -> {
            if (!isDecided) {
                isDecided = true;
                SimulatedWorld.run(target, operator -> operator.cancelTakeOver(slots));
            }
        });
    }

    private void takeOver() {
        isDecided = true;
        if (SimulatedWorld.run(target, operator -> operator.takeOver(slots, sourceId, askedMillis)) == null) {
            claimed.run();
            target.machine()
                    .whenReplicated(() -> target.later(
                            0,
                            () -> SimulatedWorld.run(target, operator -> {
                                target.arriving.andNot(slots);
                                operator.serve(slots);
                            })));
        } else {
            target.giveUpArriving();
        }
    }

    /** The source may have lost them, or have them for good. */
    private void ask() {
        boolean isThere = isThere(source);
        if (isThere && !isStillGiven() && !source.hasOnDisk("givenSlots")) { // A crash can undo a cancellation.
            return;
        }
        world.after(ASKS_MILLIS, this::ask);
        if (!isThere || !isStillGiven()) {
            return;
        }
        ClusterNode known = source.topology().node(targetId);
        boolean isGone = known == null || (known.is(NodeFlag.FAILED) && isLeftAsOthersSay());
        boolean isAnswered = isThere(target) && world.reach(source, target);
        boolean isRefused = isAnswered
                && (isDecided || (!isSent && source.life() != sourceLife) || target.life() != targetLife)
                && !isTakenFor(target); // it may also have passed them on
        if (isGone || isRefused) {
            SimulatedWorld.run(source, operator -> operator.cancelHandover(slots));
        }
    }

    /** Whether another than the source has the slots, as that node sees it. */
    private boolean isTakenFor(SimulatedNode node) {
        ClusterNode owner = node.topology().owner(slots.nextSetBit(0));
        return owner != null && !owner.id().equals(sourceId);
    }

    /** All that work must answer. */
    private boolean isLeftAsOthersSay() {
        for (SimulatedNode node : world.nodes) {
            ClusterNode known =
                    node == source || node == target ? null : source.topology().node(node.id());
            boolean isWitness = world.acks > 0 && known != null && targetId.equals(known.primaryId());
            if (known != null && (isWitness || !known.is(NodeFlag.FAILED))) {
                boolean isAnswered = isThere(node) && world.reach(source, node);
                if (!isAnswered || isTakenFor(node)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Another move may have given them since. */
    private boolean isStillGiven() {
        KnownNodes.Given now = given();
        return now != null
                && given != null
                && now.epoch() == given.epoch()
                && now.to().id().equals(targetId);
    }
}
