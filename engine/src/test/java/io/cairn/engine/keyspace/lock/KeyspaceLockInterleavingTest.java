package io.cairn.engine.keyspace.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.interleaving.ModelCheck;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.datastructures.BooleanGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.ThreadIdGen;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@link KeyspaceLock} and {@link Stripes} exclude each other's holders and never deadlock, in each way in
 * which batches combine them. Time does not pass here, so {@link KeyspaceLockTest} has the timeouts of the gate.
 */
class KeyspaceLockInterleavingTest {
    private static final int MAX_THREADS = 3;

    @Test
    @Tag("full")
    void batchNeverSlipsThroughTheClosingGate() {
        new ModelCheck(2, 1, 1, 1500).assertInvariants(Gate.class);
    }

    @Test
    @Tag("full")
    void stripeGoesToOneBatch() {
        new ModelCheck(2, 2, 10, 20).assertLinearizable(OneStripe.class);
    }

    @Test
    @Tag("full")
    void readersShareAStripeThatNoWriterOwns() {
        new ModelCheck(2, 2, 20, 60).assertInvariants(SharedStripe.class);
        new ModelCheck(MAX_THREADS, 1, 12, 60).assertInvariants(SharedStripe.class);
    }

    @Test
    void twoThreadsExcludeEachOther() {
        new ModelCheck(2, 2, 6, 100).assertInvariants(Batches.class);
    }

    @Test
    @Tag("full")
    void threeThreadsExcludeEachOther() {
        new ModelCheck(MAX_THREADS, 1, 8, 100).assertInvariants(Batches.class);
    }

    /** A fault of the gate takes two thread switches to show, so this has only the one scenario, at greater depth. */
    public static final class Gate {
        private final KeyspaceLock lock = new KeyspaceLock();
        private final int owner = lock.newOwner();
        private volatile boolean isExclusive;

        @Operation(nonParallelGroup = "event loop")
        public void runBatch() {
            lock.enter(owner);
            boolean overlaps = isExclusive;
            lock.leave(owner);
            assertFalse(overlaps, "a batch runs during exclusive work");
        }

        @Operation(nonParallelGroup = "operator")
        public void runExclusively() {
            lock.lockExclusively();
            isExclusive = true;
            isExclusive = false;
            lock.unlockExclusively();
        }
    }

    /** Batches compete for a stripe. */
    public static final class OneStripe {
        private final Stripes stripes = new Stripes();

        @Operation
        public boolean take(@Param(gen = ThreadIdGen.class) int thread) {
            return stripes.tryTake(0, thread + 1);
        }

        @Operation
        public boolean share() {
            return stripes.tryShare(0, false);
        }

        @Operation
        public void reserve() {
            stripes.reserve(0);
        }

        @Operation
        public int owner() {
            return stripes.owner(0);
        }
    }

    /** Readers, writers and upgrades compete for a stripe, while reservations come and go. */
    @Param(name = "thread", gen = ThreadIdGen.class)
    public static final class SharedStripe {
        private final Stripes stripes = new Stripes();
        private final AtomicInteger readers = new AtomicInteger();
        private final AtomicInteger writers = new AtomicInteger();

        @Operation
        public void read(@Param(name = "thread") int thread, @Param(gen = BooleanGen.class) boolean upgrades) {
            if (!stripes.tryShare(0, upgrades)) {
                stripes.cancelReservation(0);
                return;
            }
            readers.incrementAndGet();
            assertEquals(0, writers.get(), "writers beside a reader");
            assertEquals(0, stripes.owner(0), "owner of a shared stripe");
            readers.decrementAndGet();
            if (upgrades && stripes.tryUpgrade(0, thread + 1)) {
                assertAlone(thread + 1);
            }
            stripes.release(0);
        }

        @Operation
        public void write(@Param(name = "thread") int thread) {
            if (stripes.tryTake(0, thread + 1)) {
                assertAlone(thread + 1);
                stripes.release(0);
            } else {
                stripes.reserve(0);
            }
        }

        @Validate
        public void nothingButAReservationRemains() {
            assertTrue(stripes.isAvailable(0, LockMode.EXCLUSIVE));
            assertTrue(!stripes.hasSlowReader(0) || stripes.awaitsWriter(0));
            assertTrue(stripes.isAvailable(0, LockMode.SHARED) != stripes.awaitsWriter(0));
        }

        private void assertAlone(int owner) {
            assertEquals(1, writers.incrementAndGet(), "writers");
            assertEquals(0, readers.get(), "readers beside a writer");
            assertEquals(owner, stripes.owner(0));
            writers.decrementAndGet();
        }
    }

    /** Each thread has a batch. Lincheck numbers the threads from 1, and gives 0 and one more to the other phases. */
    @Param(name = "thread", gen = ThreadIdGen.class)
    public static final class Batches {
        private static final int STRIPE = 7;

        private final KeyspaceLock lock = new KeyspaceLock();
        private final Stripes stripes = new Stripes();
        private final AtomicInteger inside = new AtomicInteger();
        private final AtomicInteger writers = new AtomicInteger();
        private volatile boolean isExclusive;

        public Batches() {
            for (int i = 0; i < MAX_THREADS; i++) {
                lock.newOwner();
            }
        }

        @Operation
        public void writeKey(@Param(name = "thread") int thread) {
            int owner = owner(thread);
            lock.enter(owner);
            if (stripes.tryTake(STRIPE, owner)) {
                write(owner);
                stripes.release(STRIPE);
            } else {
                read();
            }
            lock.leave(owner);
        }

        @Operation
        public void readKey(@Param(name = "thread") int thread) {
            int owner = owner(thread);
            lock.enter(owner);
            if (stripes.tryShare(STRIPE, false)) {
                assertEquals(0, writers.get(), "writers beside a reader");
                read();
                stripes.release(STRIPE);
            }
            lock.leave(owner);
        }

        @Operation
        public void writeAllKeys(@Param(name = "thread") int thread) {
            int owner = owner(thread);
            lock.lockExclusively();
            lock.enter(owner);
            stripes.ownerOfAll(owner);
            lock.unlockExclusively();
            write(owner);
            stripes.ownerOfAll(0);
            lock.leave(owner);
        }

        @Operation
        public void readWithoutBatch() {
            lock.enter();
            read();
            lock.leave();
        }

        @Operation
        public void runExclusively() {
            lock.lockExclusively();
            assertFalse(isExclusive, "two threads are exclusive");
            isExclusive = true;
            assertEquals(0, inside.get(), "batches inside");
            assertEquals(0, stripes.owner(STRIPE), "owner of the stripe");
            isExclusive = false;
            lock.unlockExclusively();
        }

        @Validate
        public void everythingIsReleased() {
            assertTrue(stripes.isAvailable(STRIPE, LockMode.EXCLUSIVE));
            assertFalse(lock.hasWaiting());
        }

        private static int owner(int thread) {
            return thread % MAX_THREADS + 1;
        }

        private void write(int owner) {
            assertEquals(1, writers.incrementAndGet(), "writers of the key");
            assertTrue(stripes.owner(STRIPE) == owner, "the stripe has another owner");
            read();
            writers.decrementAndGet();
        }

        private void read() {
            inside.incrementAndGet();
            assertFalse(isExclusive, "a batch runs during exclusive work");
            inside.decrementAndGet();
        }
    }
}
