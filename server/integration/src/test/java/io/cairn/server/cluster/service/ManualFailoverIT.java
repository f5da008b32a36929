package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.CapturedLog;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.CommandException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a manual failover under write load loses no acknowledged write. */
class ManualFailoverIT {
    private static final int WRITES = 200;

    /** Writes one number after the other to a node for as long as it takes them. */
    private static void write(RunningServer node, AtomicInteger acknowledged, BooleanSupplier isEnough) {
        try (RespClient client = new RespClient(node.port())) {
            while (!isEnough.getAsBoolean()) {
                int next = acknowledged.get() + 1;
                if (!"OK".equals(client.call("SET", "{trail}" + next, "north"))) {
                    return;
                }
                acknowledged.set(next);
            }
        } catch (IOException e) {
            throw new AssertionError("the connection ended", e);
        }
    }

    @Test
    void losesNoAcknowledgedWrite() throws IOException, InterruptedException {
        try (RunningServer primary = RunningServer.clusterNode();
                RunningServer replica = RunningServer.clusterNode()) {
            ClusterControl old = primary.cluster();
            ClusterControl next = replica.cluster();
            formShard(primary, replica);

            AtomicInteger acknowledged = new AtomicInteger();
            AtomicInteger before = new AtomicInteger();
            Thread writer = new Thread(
                    () -> {
                        write(primary, acknowledged, () -> false);
                        before.set(acknowledged.get());
                        write(replica, acknowledged, () -> acknowledged.get() >= before.get() + WRITES);
                    },
                    "writer");
            writer.start();
            await("the primary takes writes", () -> acknowledged.get() > WRITES);
            await(
                    "the replica has some",
                    () -> replica.context().keyspace().state().keys(0) > 0);
            await("the replica takes over", () -> takesOver(next));
            writer.join();
            assertTrue(acknowledged.get() > before.get(), "the new primary takes writes");
            assertEquals(
                    acknowledged.get(), replica.context().keyspace().state().keys(0));
            await(
                    "the old primary follows",
                    () -> old.topology().myself().is(NodeFlag.REPLICA)
                            && primary.context().keyspace().state().keys(0) == acknowledged.get());
        }
    }

    @Test
    @Tag("full")
    void aReplicaThatCannotApplyInTimeNamesTheCauseAndTakesOverLater() throws IOException {
        AtomicReference<CompletableFuture<Void>> gate = new AtomicReference<>(CompletableFuture.completedFuture(null));
        StepObserver stall = step -> {
            if (step == Step.BEFORE_APPLY) {
                gate.get().join();
            } else if (step == Step.BEFORE_IMMEDIATE_APPLY && !gate.get().isDone()) {
                throw WouldBlockException.INSTANCE;
            }
        };
        try (RunningServer primary = RunningServer.clusterNode();
                RunningServer replica = RunningServer.clusterNode(stall);
                RespClient writer = new RespClient(primary.port());
                RespClient reader = new RespClient(replica.port());
                CapturedLog log = new CapturedLog("io.cairn.server.cluster")) {
            formShard(primary, replica);
            awaitInSync(writer, reader);
            gate.set(new CompletableFuture<>());
            try {
                writer.succeed("SET", "{trail}before", "north");
                await("the failover times out", () -> {
                    assertFalse(takesOver(replica.cluster()));
                    return !log.with("because this replica has not applied all writes")
                            .isEmpty();
                });
                writer.succeed("SET", "{trail}after", "south");
            } finally {
                gate.get().complete(null);
            }
            await("the replica takes over", () -> takesOver(replica.cluster()));
            await("it serves", () -> replica.cluster().topology().state() == Topology.State.OK);
            assertEquals("north", reader.text("GET", "{trail}before"));
            assertEquals("south", reader.text("GET", "{trail}after"));
        }
    }

    private static void formShard(RunningServer primary, RunningServer replica) throws IOException {
        ClusterControl old = primary.cluster();
        ClusterControl next = replica.cluster();
        BitSet all = new BitSet();
        all.set(0, Topology.SLOTS);
        old.addSlots(all);
        await("the primary serves", () -> old.topology().state() == Topology.State.OK);
        next.meet("127.0.0.1", primary.port(), old.topology().myself().busPort());
        await("they know each other", () -> next.topology().owner(0) != null);
        next.replicate(old.topology().myself().id());
    }

    /** On a busy machine a failover may be given up: then it is asked for again. */
    private static boolean takesOver(ClusterControl replica) {
        try {
            replica.failover(Failover.COORDINATED);
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(6);
            while (System.nanoTime() < deadline && replica.topology().myself().is(NodeFlag.REPLICA)) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
        } catch (CommandException e) {
            assertTrue(e.reply().startsWith("ERR Master is down"), e.reply());
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        return !replica.topology().myself().is(NodeFlag.REPLICA);
    }
}
