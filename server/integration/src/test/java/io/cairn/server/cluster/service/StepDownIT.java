package io.cairn.server.cluster.service;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Fault;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks on a shard of three nodes which waits cost a primary its role, and which do not. The nodes share one process, so
 * a stall of the machine pauses all of them. {@code ShardFaultsIT} has the faults of disks and links.
 */
class StepDownIT {
    private static final int TIMEOUT_MILLIS = 2_000;

    /** Long enough for each of the rules, and for the election after it. */
    private static final long WAIT_MILLIS = 3L * TIMEOUT_MILLIS;

    /** A write of this size is committed by a pool thread. */
    private static final int LARGE_MEMBERS = 10_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Cluster cluster;
    private Node primary;
    private NodeGroup replicas;

    @BeforeEach
    void createShard() throws IOException {
        NodeGroup nodes = testbed.add(3, IN_PROCESS, Presets.cluster(TIMEOUT_MILLIS, "--min-replicas-to-ack", "1"));
        nodes.forEach(node -> node.with(Fault.DIRECTIVES.toArray(String[]::new)));
        cluster = Cluster.create(nodes.start(), 1);
        primary = nodes.get(0);
        replicas = nodes.without(primary);
        primary.awaitCounting(2);
    }

    /** Makes the replicas depend on a handshake, which the primary does not answer while it waits. */
    private void waitWithoutLinks() throws IOException, InterruptedException {
        for (Node replica : replicas) {
            replica.text("CLIENT", "KILL", "TYPE", "master");
        }
        Thread.sleep(WAIT_MILLIS);
    }

    private void requireSamePrimary() throws IOException {
        primary.awaitAll(List.of("OK"), "SET", "key", "value");
        primary.awaitCounting(2);
        for (Node node : cluster.nodes()) {
            assertEquals(node == primary, node.isPrimary());
        }
    }

    private String epoch() throws IOException {
        return Await.field(primary.text("CLUSTER", "INFO"), "cluster_current_epoch");
    }

    @Test
    @Tag("full")
    void aScriptThatBlocksAllClientsAndClientPauseCauseNoFailover() throws Exception {
        String epoch = epoch();
        primary.text("CONFIG", "SET", "busy-reply-threshold", WAIT_MILLIS); // This ends an exclusive script.
        try (RespClient client = primary.connect()) {
            client.send("EVAL", "redis.call('FLUSHALL') while true do end", 0);
            client.flush();
            Await.await("the script runs", () -> primary.server().context().exclusiveThread() != null);
            waitWithoutLinks();
            assertTrue(String.valueOf(client.receive()).contains("exclusive script aborted"));
        }
        requireSamePrimary();

        primary.text("CLIENT", "PAUSE", WAIT_MILLIS, "ALL");
        waitWithoutLinks();
        requireSamePrimary();
        assertEquals(epoch, epoch());
    }

    @Test
    @Tag("full")
    void refusedAndThrottledWritesAndHeavyLoadCauseNoFailover() throws Exception {
        String epoch = epoch();
        byte[] incompressible = new byte[3 << 20];
        new Random(0).nextBytes(incompressible);
        primary.text("SET", "key", incompressible);
        for (String[] limit : List.of(
                new String[] {"min-replicas-to-write", "3", "NOREPLICAS"}, new String[] {"maxdisk", "1mb", "OOM"})) {
            primary.text("CONFIG", "SET", limit[0], limit[1]);
            primary.awaitReply(limit[2], "SET", "other", "value");
            Thread.sleep(WAIT_MILLIS);
            primary.text("CONFIG", "SET", limit[0], 0);
        }

        primary.server().context().keyspace().freeze(true); // as REPAIR does
        primary.awaitReply("MISCONF", "SET", "key", "value");
        waitWithoutLinks();
        primary.server().context().keyspace().freeze(false);

        AtomicBoolean isThrottled = new AtomicBoolean(true);
        primary.server().context().admission().throttleCheck(isThrottled::get);
        List<TrackingWriter> writers = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            writers.add(testbed.closeLater(new TrackingWriter(
                    StickyClient.of(List.of(primary), Await.PATIENCE_MILLIS), new NumberedKeys(i + ":"), 0)));
        }
        Thread.sleep(WAIT_MILLIS);
        isThrottled.set(false);
        Thread.sleep(WAIT_MILLIS);
        TrackingWriter.awaitWrites(writers, 100);
        requireSamePrimary();
        assertEquals(epoch, epoch());
    }

    /** The writer waits for the commit lock, and the reader waits until the row cache has the key. */
    @Test
    void aLongCommitCausesNoFailoverAndClosesNoClient() throws IOException {
        String epoch = epoch();
        primary.text("CONFIG", "SET", "min-replicas-ack-timeout", Presets.NEVER_MILLIS);
        for (Step step :
                Tier.choose(List.of(Step.BEFORE_PUBLISH), List.of(Step.BEFORE_PUBLISH, Step.BEFORE_CACHE_UPDATE))) {
            try (RespClient large = primary.connect();
                    RespClient writer = primary.connect();
                    RespClient reader = primary.connect()) {
                beginLargeWrite(large, step, StepDownIT::compute);
                writer.send("SET", "other", "value");
                writer.flush();
                assertEquals("set", reader.text("TYPE", step));
                assertEquals((long) LARGE_MEMBERS, large.receive());
                // The replicas may have to connect again first.
                assertTrue(String.valueOf(writer.receive()).matches("OK|.*NOREPLICAS.*"));
            }
            requireSamePrimary();
        }
        assertEquals(epoch, epoch());
    }

    @Test
    @Tag("full")
    void aCommitThatHangsCausesAFailoverAlthoughItsReadersPoll() throws IOException {
        CompletableFuture<Boolean> repaired = new CompletableFuture<>();
        try (RespClient large = primary.connect();
                RespClient reader = primary.connect()) {
            beginLargeWrite(large, Step.BEFORE_CACHE_UPDATE, repaired::join);
            reader.send("TYPE", Step.BEFORE_CACHE_UPDATE);
            reader.flush();
            long limitNanos = TimeUnit.SECONDS.toNanos(50); // After a minute, any loop counts as endless.
            long cpuNanos = processCpuNanos();
            replicas.awaitOne("a successor", Node::isPrimary);
            assertTrue(processCpuNanos() - cpuNanos < limitNanos, "the polling reader has counted as work");
        } finally {
            repaired.complete(true);
        }
        primary.awaitInfo("role:slave", "master_link_status:up");
    }

    private static long processCpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    /** Sends a write to the key with the name of a step, and returns when its commit is delayed at that step. */
    private void beginLargeWrite(RespClient client, Step step, Runnable delay) throws IOException {
        AtomicBoolean isReached = new AtomicBoolean();
        primary.observe(reached -> {
            if (reached == step && Thread.currentThread().getName().startsWith("disk-") && !isReached.getAndSet(true)) {
                delay.run();
            }
        });
        client.send(Stream.<Object>concat(
                        Stream.of("SADD", step),
                        IntStream.range(0, LARGE_MEMBERS).boxed())
                .toArray());
        client.flush();
        Await.await("the commit begins", isReached::get);
    }

    private static void compute() {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS);
        while (System.nanoTime() - endNanos < 0) {
            Thread.onSpinWait();
        }
    }

    /** A role change that hangs holds the same lock as the script above, but no client has asked for that. */
    @Test
    void aPrimaryWhoseEventLoopsAreBlockedStepsDown() throws IOException {
        primary.text("SET", "key", "acknowledged");
        primary.server().context().exclusively(() -> {
            try {
                cluster.nodes()
                        .awaitOne("a successor", node -> node.ask("GET", "key").equals("acknowledged"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        primary.awaitInfo("role:slave", "master_link_status:up");
    }

    @Test
    @Tag("full")
    void aReplicaWithAnotherPasswordIsReportedAndIsReplacedAfterItsPromotion() throws IOException {
        Node odd = replicas.get(0);
        NodeGroup others = cluster.nodes().without(odd);
        odd.text("ACL", "SETUSER", "replica", "resetpass", ">other");
        for (Node node : others) {
            node.awaitAll(List.of("code=replica_unfollowable", "WRONGPASS", odd.id()), "INFO", "health", "replication");
        }
        assertFalse(odd.text("INFO", "health").contains("replica_unfollowable"));

        cluster.failOver(odd);
        Await.await("the others follow it", () -> !primary.isPrimary());
        Node successor = others.awaitOne(
                "a successor", node -> node.ask("SET", "key", "value").equals("OK"));
        odd.text("ACL", "SETUSER", "replica", "resetpass", ">secret");
        successor.awaitCounting(2);
        Await.await("the warning ends", () -> !successor.text("INFO", "health").contains("replica_unfollowable"));
        assertTrue(successor.isPrimary());
    }
}
