package io.cairn.replication.simulation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.Confirmation;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.types.string.Strings;
import io.cairn.testing.history.RegisterHistory;
import io.cairn.testing.history.Request;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client of registers, and the part of a server that executes its requests and holds the replies. It reaches every
 * node despite partitions, and mostly stays with one for as long as that one answers.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
final class SimulatedClient {
    private static final int POLL_MILLIS = 3;

    private final World world;
    private final Random random;
    private final List<SimulatedNode> nodes;
    private final RegisterHistory history;
    private final Supplier<String> keys;
    private final Consumer<SimulatedNode> acknowledged;
    private final SimpleCommands commands = new SimpleCommands();
    private SimulatedNode node;
    private @Nullable String seen;
    private long deadlineMillis;

    /** @param acknowledged receives the node that has acknowledged a write */
    SimulatedClient(
            World world,
            List<SimulatedNode> nodes,
            RegisterHistory history,
            Supplier<String> keys,
            Consumer<SimulatedNode> acknowledged) {
        this.world = world;
        this.random = world.random();
        this.nodes = nodes;
        this.history = history;
        this.keys = keys;
        this.acknowledged = acknowledged;
        this.node = nodes.get(0);
    }

    /** Sends requests for as long as the simulation runs. */
    void start() {
        next(false);
    }

    private void next(boolean hasFailed) {
        if (hasFailed || random.nextInt(20) == 0) {
            node = nodes.get(random.nextInt(nodes.size()));
        }
        world.after(1 + random.nextInt(40), () -> {
            Request request = Request.random(random, keys.get(), seen);
            RegisterHistory.Call call = history.begin(request);
            deadlineMillis = world.millis() + (random.nextInt(4) == 0 ? 5000 : 200);
            world.after(random.nextInt(3), () -> arrive(request, call));
        });
    }

    private void arrive(Request request, RegisterHistory.Call call) {
        if (node.isUp() && world.isPaused(node) && world.millis() < deadlineMillis) {
            world.after(POLL_MILLIS, () -> arrive(request, call));
        } else if (!node.isUp() || world.isPaused(node) || !execute(request, call)) {
            call.refused();
            next(true);
        }
    }

    /** Returns false if the server refuses the request. */
    private boolean execute(Request request, RegisterHistory.Call call) {
        Engine engine = node.engine();
        CommittableBatch batch = node.batch();
        boolean writes = request.kind() != Request.Kind.READ;
        byte[] key = request.key().getBytes(US_ASCII);
        batch.begin();
        if (!engine.context().primary() || (writes && batch.mode().lacksReplicas()) || !batch.tryLock(0, key)) {
            batch.abandon();
            return false;
        }
        Dependency dependency = new Dependency();
        batch.dependencies().switchTo(dependency);
        batch.beginUnit(writes);
        byte[] row = batch.read(0, key);
        String current = row == null ? null : new String(Strings.value(batch, row), US_ASCII);
        boolean changes = request.stores(current) && (current != null || request.value() != null);
        if (changes) {
            byte[][] args = request.value() == null
                    ? new byte[][] {"DEL".getBytes(US_ASCII), key}
                    : new byte[][] {
                        "SET".getBytes(US_ASCII), key, request.value().getBytes(US_ASCII)
                    };
            commands.execute(batch, 0, args);
            batch.effect(0, args);
        }
        batch.endUnit();
        batch.dependencies().switchTo(null);
        batch.commit();
        long ticket = dependency.unconfirmed(engine.context().committed());
        hold(engine, Confirmation.of(ticket, dependency.takeProbe()), () -> {
            seen = changes ? request.value() : current;
            if (writes) {
                call.stored(request.stores(current));
            } else {
                call.read(current);
            }
            if (changes) {
                acknowledged.accept(node);
            }
        });
        return true;
    }

    private void hold(Engine engine, Confirmation confirmation, Runnable reply) {
        CommittedOffset committed = engine.context().committed();
        if (!node.isUp()
                || node.engine() != engine
                || confirmation.isAbandoned(committed)
                || world.millis() > deadlineMillis) {
            next(true);
        } else if (!world.isPaused(node) && confirmation.isComplete(committed)) {
            reply.run();
            next(false);
        } else {
            world.after(POLL_MILLIS, () -> hold(engine, confirmation, reply));
        }
    }
}
