package io.cairn.server.cluster.moves;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.platform.threads.TaskThreads;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.SlotMove.Direction;
import io.cairn.server.cluster.moves.SlotMove.State;
import io.cairn.server.command.CommandException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the atomic slot migrations from this node, each on its own thread.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Exports implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Exports.class);

    private final SlotMoves moves;
    private final MovingNode node;
    private final Semaphore snapshots = new Semaphore(1);
    private final Set<Export> running = new HashSet<>(); // guarded by this
    private final TaskThreads threads = new TaskThreads("slots");
    private volatile boolean ends;

    Exports(SlotMoves moves, MovingNode node) {
        this.moves = moves;
        this.node = node;
    }

    /** CLUSTER MIGRATESLOTS: starts a migration to each of these nodes, or rejects all of them. */
    public synchronized void begin(Map<String, BitSet> slotsByTarget) {
        if (ends) {
            throw new CommandException("ERR The server is shutting down");
        }
        Topology now = node.control().topology();
        if (now.myself().is(NodeFlag.REPLICA)) {
            throw new CommandException("ERR Slot migration can only be used on primary nodes.");
        }
        if (!node.engine().wal().isEnabled()) {
            throw new CommandException("ERR Atomic slot migration requires the WAL, which is disabled (wal no)");
        }
        if (node.engine().context().committed().lacksReplicas()) {
            throw new CommandException(CommittedOffset.NOREPLICAS);
        }
        requireNoIndexes(now, node.engine().context());
        BitSet all = moves.slots();
        slotsByTarget.forEach((target, slots) -> {
            require(now, target, slots, all);
            all.or(slots);
        });
        List<SlotMove> begins = new ArrayList<>();
        slotsByTarget.forEach((target, slots) -> begins.add(new SlotMove(
                newName(),
                Direction.EXPORT,
                slots,
                now.myself().id(),
                target,
                State.CONNECTING,
                node.engine().clock().monotonicMillis())));
        for (SlotMove move : begins) {
            Export export = new Export(node, move, snapshots, new Handover(node, move, () -> ends));
            running.add(export);
            begin(move, () -> {
                export.run();
                forget(export);
            });
        }
    }

    /** Refuses to give slots to a second shard, after which the search indexes would have only a part of the keys. */
    public static void requireNoIndexes(Topology now, EngineContext context) {
        if (now.isOnlyShard() && context.indexes().listener() != null) {
            throw new CommandException(
                    "ERR Slots cannot move to a second shard while search indexes exist; drop them with FT.DROPINDEX first");
        }
    }

    private synchronized void forget(Export ended) {
        running.remove(ended);
    }

    /** Resolves the handovers that were pending when this node stopped. Called once the data is loaded. */
    synchronized void start() {
        String myId = node.control().topology().myself().id();
        node.control().given().forEach((target, slots) -> {
            SlotMove move = new SlotMove(
                    newName(),
                    Direction.EXPORT,
                    slots,
                    myId,
                    target,
                    State.FAILOVER_GRANTED,
                    node.engine().clock().monotonicMillis());
            LOG.info("resolving a slot handover that was pending before the restart move={} to={}", move, target);
            begin(move, () -> new Handover(node, move, () -> ends).await(null));
        });
    }

    private void begin(SlotMove move, Runnable work) {
        moves.begin(move);
        threads.execute(() -> {
            try {
                work.run();
            } catch (RuntimeException | Error e) {
                LOG.error("slot migration failed unexpectedly move={}", move, e);
            }
        });
    }

    private static void require(Topology now, String target, BitSet slots, BitSet moving) {
        ClusterNode next = now.node(target);
        if (next == null || next.is(NodeFlag.HANDSHAKE)) {
            throw new CommandException("ERR Unknown node name: " + target);
        }
        if (now.isMyself(next)) {
            throw new CommandException("ERR Target node can not be this node.");
        }
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            ClusterNode owner = now.owner(slot);
            if (owner == null || !now.isMyself(owner)) {
                throw new CommandException("ERR Slots are not served by this node.");
            }
            if (moving.get(slot) || now.migrating().containsKey(slot) || now.isHeld(slot)) {
                throw new CommandException("ERR I am already migrating slot " + slot + ".");
            }
        }
    }

    private static String newName() {
        StringBuilder name = new StringBuilder();
        while (name.length() < 40) {
            name.append(Character.forDigit(ThreadLocalRandom.current().nextInt(16), 16));
        }
        return name.toString();
    }

    /** CLUSTER CANCELSLOTMIGRATIONS: cancels all exports, except those whose target may already own the slots. */
    public synchronized void cancel() {
        if (moves.inProgress(Direction.EXPORT).isEmpty()) {
            throw new CommandException("ERR No migrations ongoing");
        }
        running.forEach(export -> export.cancel(State.CANCELLED, ""));
    }

    /** Cancels all exports at shutdown and waits for their threads. */
    @Override
    public void close() {

        synchronized (this) {
            ends = true;
            running.forEach(export -> export.cancel(State.CANCELLED, "The server is shutting down"));
        }
        threads.awaitAll();
    }
}
