package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs real engines, links and feeds in simulated time, with a replica that applies an eighth of what a client offers.
 * The limit of five seconds is therefore 5,000 bytes.
 *
 * <p>The applied offset advances by one command at a time, and the error of an estimate grows with the size of these
 * steps. The commands are therefore so short that each takes at most 52 ms, about the interval at which a real applier
 * commits.
 */
class SlowReplicaTest {
    private static final int SLOW_BYTES_PER_SECOND = 1_000;
    private static final int WRITE_MILLIS = 5;

    private final List<SimulatedNode> nodes = new ArrayList<>();
    private World world;
    private SimulatedNode primary;
    private SimulatedNode slow;
    private long maxLagBytes;
    private int maxWaitMillis;

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    @AfterEach
    void stop() throws IOException {
        for (SimulatedNode node : nodes) {
            if (node.isUp()) {
                node.stop();
            }
        }
    }

    private void start(long seed) throws IOException {
        world = new World(new Random(seed));
        primary = add();
        slow = addReplica(SLOW_BYTES_PER_SECOND);
    }

    private SimulatedNode add() throws IOException {
        nodes.add(new SimulatedNode(world, 9000 + nodes.size(), directory.resolve("node-" + nodes.size()), true, 1));
        return nodes.get(nodes.size() - 1);
    }

    private SimulatedNode addReplica(int bytesPerSecond) throws IOException {
        SimulatedNode replica = add();
        replica.applyAt(bytesPerSecond);
        replica.follow(primary.port());
        for (int i = 0; primary.countingReplicas() < nodes.size() - 1; i++) {
            assertTrue(i < 5_000, "the replica counts");
            world.run(50);
        }
        world.run(1_000);
        return replica;
    }

    /** Writes whenever the primary admits it, and returns the bytes written per second. */
    private long write(int seconds) {
        long before = primary.engine().offset();
        maxLagBytes = 0;
        maxWaitMillis = 0;
        for (int millis = 0, waited = 0; millis < seconds * 1000; millis += WRITE_MILLIS) {
            // This writer waits only for the replicas, so that the speed of the real disk has no effect.
            waited = primary.engine().context().admission().mayWrite(Writer.OVERDUE_MAINTENANCE)
                    ? 0
                    : waited + WRITE_MILLIS;
            if (waited == 0) {
                primary.write("SET", "key", "v");
            }
            world.run(WRITE_MILLIS);
            maxLagBytes = Math.max(maxLagBytes, slow.lagBytes());
            maxWaitMillis = Math.max(maxWaitMillis, waited);
        }
        return (primary.engine().offset() - before) / seconds;
    }

    @Seeded(runs = 1, longRuns = 20)
    void writersSettleAtTheApplyRateBelowTheLimit(long seed) throws IOException {
        start(seed);
        write(5);
        assertTrue(maxLagBytes <= 5_000, () -> maxLagBytes + " bytes after the first burst");
        assertEquals(SLOW_BYTES_PER_SECOND, (double) write(10), 100.0);
        assertTrue(maxLagBytes <= 5_000, () -> maxLagBytes + " bytes");
        assertTrue(maxWaitMillis <= 200, () -> "a writer waited for " + maxWaitMillis + " ms");

        double expectedMillis = slow.lagBytes() * 1000.0 / SLOW_BYTES_PER_SECOND;
        assertEquals(expectedMillis, (double) slow.replication().promotionMillis(), expectedMillis / 4);
        assertEquals(
                expectedMillis,
                (double) primary.replication().feeds().all().get(0).applyLag().millis(),
                expectedMillis / 4);

        slow.stop();
        world.run(200);
        assertFalse(primary.replication().throttle().isOn(), "writes are refused instead of waiting");
    }

    @Seeded(runs = 1, longRuns = 20)
    void onlyTheBestReplicaLimitsWrites(long seed) throws IOException {
        start(seed);
        SimulatedNode fast = addReplica(100 * SLOW_BYTES_PER_SECOND);
        write(2);
        assertEquals(0, maxWaitMillis);
        assertTrue(slow.replication().isLastResort());
        assertFalse(fast.replication().isLastResort());

        fast.stop();
        world.run(200);
        assertEquals(SLOW_BYTES_PER_SECOND / 4.0, (double) write(5), 80.0, "writes continue while the backlog shrinks");
        write(15);
        assertTrue(slow.lagBytes() <= 5_000, () -> slow.lagBytes() + " bytes");
    }
}
