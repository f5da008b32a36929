package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a replica resumes with a partial resync if its primary has all of its bytes, however their replication
 * IDs have changed.
 */
class ResumptionTest {
    private static final int PRIMARY = 9000;
    private static final int REPLICA = 9001;

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    private World world;
    private SimulatedNode primary;
    private SimulatedNode replica;

    private void begin(long seed) throws IOException {
        world = new World(new Random(seed));
        primary = new SimulatedNode(world, PRIMARY, directory.resolve("primary"), false);
        replica = new SimulatedNode(world, REPLICA, directory.resolve("replica"), false);
        replica.follow(PRIMARY);
        write();
        awaitInSync();
    }

    @AfterEach
    void stop() throws IOException {
        for (SimulatedNode node : List.of(replica, primary)) {
            if (node.isUp()) {
                node.stop();
            }
        }
    }

    private void write() {
        write(primary);
    }

    private void write(SimulatedNode to) {
        for (int i = 0; i < 20; i++) {
            to.write("SET", "key" + i, "v".repeat(world.random().nextInt(100)));
        }
    }

    private void awaitInSync() throws IOException {
        awaitInSync(primary, replica);
    }

    private void awaitInSync(SimulatedNode followed, SimulatedNode follower) throws IOException {
        for (int i = 0; i < 10_000 && !follower.isCaughtUpWith(followed); i++) {
            world.run(10);
        }
        assertTrue(follower.isCaughtUpWith(followed), "replica follows its primary");
        assertEquals(List.of(), followed.differences(follower));
    }

    private void restartPrimary(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            if (world.random().nextBoolean()) {
                primary.crash();
            } else {
                primary.stop();
            }
            primary.start();
            write();
        }
    }

    private void requirePartial() throws IOException {
        long before = primary.fullSynchronizations();
        awaitInSync();
        assertEquals(before, primary.fullSynchronizations(), "times that everything was sent");
    }

    @Seeded(runs = 2, longRuns = 100)
    void afterPrimaryRestartsWhileDisconnected(long seed) throws IOException {
        begin(seed);
        replica.stop();
        restartPrimary(4);
        replica.start();
        requirePartial();
    }

    @Seeded(runs = 2, longRuns = 100)
    void afterPowerCutsOfItsMachine(long seed) throws IOException {
        begin(seed);
        for (int i = 0; i < 3; i++) {
            write();
            world.run(world.random().nextInt(50));
            replica.losePower();
            restartPrimary(world.random().nextInt(2));
            replica.start();
            requirePartial();
        }
    }

    /** By mistake, or by a Sentinel that thinks again. */
    @Seeded(runs = 2, longRuns = 100)
    void afterHavingBeenAPrimaryThatWroteNothing(long seed) throws IOException {
        begin(seed);
        for (int i = 0; i < 3; i++) {
            replica.promote();
            if (i > 0) {
                replica.crash();
                replica.start();
            }
            write();
            restartPrimary(i);
            replica.follow(PRIMARY);
            requirePartial();
        }
    }

    /** The node that took its place lacks what the old primary wrote last: that is given up, and nothing is sent anew. */
    @Seeded(runs = 4, longRuns = 100)
    void afterWritesThatItsSuccessorNeverReceived(long seed) throws IOException {
        begin(seed);
        SimulatedNode old = primary;
        SimulatedNode successor = replica;
        for (int i = 0; i < 4; i++) {
            write(old);
            awaitInSync(old, successor);
            world.run(500);
            world.cutAllOf(successor);
            write(old);
            successor.promote();
            if (world.random().nextBoolean()) {
                write(successor);
            }
            if (world.random().nextBoolean()) {
                old.crash();
                old.forgetPrimary();
                old.start();
                write(old);
            }
            long before = successor.fullSynchronizations();
            old.follow(successor.port());
            awaitInSync(successor, old);
            assertEquals(before, successor.fullSynchronizations(), "times that everything was sent");
            SimulatedNode next = successor;
            successor = old;
            old = next;
        }
    }

    /** Each of two replicas was there in other lives of their primary; one takes its place, the other follows it. */
    @Seeded(runs = 2, longRuns = 100)
    void fromAReplicaThatMissedSomeRestartsOfThePrimary(long seed) throws IOException {
        begin(seed);
        SimulatedNode other = new SimulatedNode(world, REPLICA + 1, directory.resolve("other"), false);
        try {
            other.follow(PRIMARY);
            awaitInSync(primary, other);
            replica.stop();
            restartPrimary(2);
            awaitInSync(primary, other);
            other.stop();
            restartPrimary(2);
            replica.start();
            awaitInSync();
            primary.stop();
            replica.promote();
            other.start();
            other.follow(REPLICA);
            awaitInSync(replica, other);
            assertEquals(0, replica.fullSynchronizations());
        } finally {
            if (other.isUp()) {
                other.stop();
            }
        }
    }

    /** A replica may be made of a copy of its primary's directory. */
    @Seeded(runs = 2, longRuns = 100)
    void fromACopyOfThePrimarysDirectory(long seed) throws IOException {
        begin(seed);
        replica.stop();
        replica.becomeCopyOf(primary);
        write();
        restartPrimary(2);
        replica.start();
        requirePartial();
    }

    /** The copy has written what the primary has not, as many bytes as that one or more: it gives that up. */
    @Seeded(runs = 2, longRuns = 100)
    void afterACopyAndThePrimaryHaveDiverged(long seed) throws IOException {
        begin(seed);
        world.run(200); // the primary keeps earlier rows at its next tick, to which the copy can go back
        replica.stop();
        replica.becomeCopyOf(primary);
        replica.forgetPrimary();
        replica.start();
        replica.write("SET", "key", "of the copy");
        primary.write("SET", "key", "of the other");
        restartPrimary(world.random().nextInt(2));
        replica.follow(PRIMARY);
        requirePartial();
    }
}
