package io.cairn.engine.keyspace.ack;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.interleaving.ModelCheck;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jetbrains.lincheck.datastructures.BooleanGen;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Test;

/**
 * Checks that the lock-free queries of {@link CommittedOffset} and {@link PendingKeys} never release a reply that
 * depends on an unconfirmed write.
 */
class CommittedOffsetInterleavingTest {
    @Test
    void readWaitsForTheWriteThatItSaw() {
        new ModelCheck(2, 3, 30, 100).assertInvariants(Reads.class);
    }

    @Test
    void abandonedWriteIsNeverAnswered() {
        new ModelCheck(2, 2, 20, 100).assertInvariants(RoleChanges.class);
    }

    /**
     * The table is so small that the hashes collide, and a few writes replace it or fill it. All operations that change
     * the state are in one thread, because the monitor serializes them anyway.
     */
    @Param(name = "key", gen = IntGen.class, conf = "0:2")
    public static final class Reads {
        private static final int SLOTS = 4;

        private final CommittedOffset committed = new CommittedOffset(new PendingKeys(SLOTS, SLOTS));
        private final AtomicLongArray rows = new AtomicLongArray(3); // the ticket of each key's visible write
        private long end;
        private long latest;
        private volatile long confirmed; // the highest ticket that replicas have

        public Reads() {
            committed.require(1);
            write(0);
            confirm();
            write(1);
        }

        @Operation(nonParallelGroup = "commits")
        public void write(@Param(name = "key") int key) {
            latest = committed.written(++end, into -> into.accept(key * SLOTS));
            assertTrue(latest > confirmed, "the write does not wait");
            rows.set(key, latest);
        }

        @Operation(nonParallelGroup = "commits")
        public void confirm() {
            confirmed = latest;
            committed.advance(end);
            assertFalse(committed.hasPending());
        }

        @Operation
        public void read(@Param(name = "key") int key) {
            long seen = rows.get(key);
            long awaited = committed.ticketOf(key * SLOTS);
            assertTrue(awaited >= seen || confirmed >= seen, "the read reveals an unconfirmed write");
        }

        @Operation
        public void readAllKeys() {
            long seen = Math.max(rows.get(0), Math.max(rows.get(1), rows.get(2)));
            long awaited = committed.latest();
            assertTrue(awaited >= seen || confirmed >= seen, "the read reveals an unconfirmed write");
        }
    }

    /** One write is pending, and an acknowledgement races with a demotion. */
    public static final class RoleChanges {
        private static final long END = 10;

        private final CommittedOffset committed = new CommittedOffset(new PendingKeys(2, 2));
        private final long ticket;
        private volatile boolean isAcknowledged;
        private volatile boolean wasAbandoned;

        public RoleChanges() {
            committed.require(1);
            ticket = committed.written(END, into -> into.accept(1));
        }

        @Operation
        public void acknowledge() {
            isAcknowledged = true;
            committed.advance(END);
        }

        @Operation
        public void changeRole(@Param(gen = BooleanGen.class) boolean isPrimary) {
            committed.restart(isPrimary, END, () -> new int[] {1});
        }

        /** Decides as a connection does whose reply is held. */
        @Operation
        public void answer() {
            if (committed.isPending(ticket)) {
                return;
            }
            if (committed.isAbandoned(ticket)) {
                wasAbandoned = true;
            } else {
                assertTrue(isAcknowledged, "an unconfirmed write is answered");
                assertFalse(wasAbandoned, "an abandoned write is answered");
            }
        }
    }
}
