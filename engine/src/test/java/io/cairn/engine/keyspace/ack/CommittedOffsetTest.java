package io.cairn.engine.keyspace.ack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tickets across acknowledgements and role changes, and the table of pending keys. */
final class CommittedOffsetTest {
    private final CommittedOffset committed = new CommittedOffset();

    @BeforeEach
    void requireOneReplica() {
        committed.require(1);
        committed.restart(true, 0, () -> null);
    }

    private long write(long end, int hash) {
        return committed.written(end, into -> into.accept(hash));
    }

    private static int hash(int number) {
        return number * 0x9E3779B9;
    }

    @Test
    void keepsAWritePendingUntilItsLastByteIsConfirmed() {
        AtomicInteger notifications = new AtomicInteger();
        committed.listen(notifications::incrementAndGet);
        long ticket = write(100, 7);
        committed.advance(99);
        assertEquals(ticket, committed.ticketOf(7));
        assertEquals(0, committed.ticketOf(8));
        committed.advance(100);
        assertEquals(0, committed.ticketOf(7));
        assertEquals(2, notifications.get());
        committed.advance(114);
        assertEquals(2, notifications.get(), "nothing was pending");
    }

    @Test
    void doesNotWaitForAWriteThatWasConfirmedBeforeItWasRecorded() {
        committed.advance(100);
        assertEquals(0, write(100, 7));
        assertFalse(committed.hasPending());
    }

    @Test
    void doesNotConfirmAWriteWithTheSameOffsetOfALaterHistory() {
        long confirmed = write(50, 1);
        long lost = write(100, 2);
        committed.advance(50);
        committed.restart(false, 100, () -> null);
        committed.advance(100);
        committed.restart(true, 60, () -> null);
        long next = write(100, 3);
        Dependency client = new Dependency();
        client.add(lost, committed);
        client.add(next, committed);
        committed.advance(100);
        assertFalse(committed.isAbandoned(confirmed));
        assertFalse(committed.isAbandoned(next));
        assertTrue(committed.isAbandoned(client.unconfirmed(committed)));

        write(200, 4);
        committed.restart(false, 200, () -> null);
        assertTrue(committed.isAbandoned(lost));
    }

    @Test
    void confirmsOnlyTheReadsThatPrecedeAProbe() {
        ReadProbes probes = committed.probes();
        assertEquals(0, probes.next());
        probes.enable(true);
        Confirmation early = Confirmation.of(0, probes.next());
        probes.request(early.probe());
        long sent = probes.pending();
        Confirmation late = Confirmation.of(0, probes.next());
        probes.request(late.probe());
        probes.confirm(sent);
        assertTrue(early.isComplete(committed));
        assertFalse(late.isComplete(committed));
    }

    @Test
    void aProbeOfALaterHistoryDoesNotConfirmAnEarlierRead() {
        ReadProbes probes = committed.probes();
        probes.enable(true);
        Dependency client = new Dependency();
        client.addProbe(probes.next(), probes);
        committed.restart(false, 0, () -> null);
        committed.restart(true, 0, () -> null);
        assertEquals(0, probes.pending());
        Confirmation later = Confirmation.of(0, probes.next());
        client.addProbe(later.probe(), probes);
        probes.request(later.probe());
        probes.confirm(probes.pending());
        assertTrue(later.isComplete(committed));
        Confirmation both = Confirmation.of(0, client.takeProbe());
        assertTrue(both.isAbandoned(committed));
        assertFalse(both.isComplete(committed));
    }

    @Test
    void treatsAnUnknownTailAsPending() {
        committed.restart(true, 1000, () -> null);
        committed.advance(999);
        assertNotEquals(0, committed.ticketOf(7));
        committed.advance(1000);
        assertEquals(0, committed.ticketOf(7));
    }

    @Test
    void holdsOnlyTheKeysOfAKnownTail() {
        committed.restart(true, 1000, () -> new int[] {7});
        assertNotEquals(0, committed.ticketOf(7));
        assertEquals(0, committed.ticketOf(8));
        committed.holdAll();
        assertNotEquals(0, committed.ticketOf(8));
        committed.advance(1000);
        assertFalse(committed.hasPending());
    }

    @Test
    void holdsAllReadsUntilTheSameOffsetIsConfirmedAgain() {
        for (long offset : new long[] {0, 0, 100}) {
            committed.advance(offset);
            committed.holdAll();
            assertNotEquals(0, committed.ticketOf(7));
            committed.advance(offset);
            assertEquals(0, committed.ticketOf(7));
        }
        long ticket = write(101, 7);
        assertTrue(committed.isPending(ticket));
        committed.advance(101);
        assertFalse(committed.isPending(ticket));
    }

    @Test
    void recordsAnOffsetOnlyAfterAWriteIsCommitted() {
        write(100, 7);
        assertEquals(-1, committed.takeUnrecorded());
        committed.advance(100);
        assertEquals(100, committed.takeUnrecorded());
        committed.advance(130);
        assertEquals(-1, committed.takeUnrecorded());
    }

    @Test
    void releasesEverythingWhenNoReplicasAreRequired() {
        long ticket = write(100, 7);
        committed.require(0);
        committed.require(1);
        assertFalse(committed.isPending(ticket));
        assertFalse(committed.isAbandoned(ticket));
        assertTrue(committed.isPending(write(101, 7)));
    }

    @Test
    void distinguishesManyPendingKeysFromAllOthers() {
        int keys = 50_000;
        IntStream.rangeClosed(1, keys).forEach(i -> write(i, hash(i)));
        committed.advance(1000);
        for (int i = 1; i <= 2 * keys; i++) {
            assertEquals(i > 1000 && i <= keys, committed.ticketOf(hash(i)) != 0);
        }
    }

    @Test
    void rejectsKeysAtItsLimitUntilTheyAreCommitted() {
        PendingKeys keys = new PendingKeys(4096, 4096);
        int stored = 0;
        while (keys.put(hash(stored + 1), stored + 1, 0)) {
            stored++;
        }
        assertEquals(2048, stored);
        assertEquals(17, keys.get(hash(17)));
        assertEquals(0, keys.get(hash(stored + 1)));
        assertTrue(keys.put(hash(stored + 1), stored + 1, stored));
        assertEquals(0, keys.get(hash(17)));
    }
}
