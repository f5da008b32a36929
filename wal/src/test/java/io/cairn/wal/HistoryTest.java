package io.cairn.wal;

import static io.cairn.wal.Logs.append;
import static io.cairn.wal.Logs.open;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.wal.simulation.SimulatedCrash;
import io.cairn.wal.simulation.SimulatedDirectory;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the replication IDs of a WAL: the current one, and the former ones with their end offsets. */
class HistoryTest {
    private final SimulatedDirectory directory = new SimulatedDirectory(1);

    @Test
    void crashKeepsTheIdEvenIfTheTailIsLost() throws IOException {
        for (String nextBoot : List.of("boot", "next boot")) {
            SimulatedDirectory fresh = new SimulatedDirectory(1);
            Wal wal = open(fresh, "boot", SyncPolicy.EVERYSEC);
            append(wal, "one", "two");
            wal.sync();
            append(wal, "three");
            if (nextBoot.equals("boot")) {
                fresh.kill();
            } else {
                fresh.losePower(0, 512);
            }
            try (Wal reopened = open(fresh, nextBoot, SyncPolicy.EVERYSEC)) {
                assertEquals(WalIdentity.of(Logs.ID), reopened.identity());
                assertEquals(nextBoot.equals("boot") ? 1011 : 1006, reopened.end());
                assertEquals(nextBoot.equals("boot"), reopened.recovery().sameBoot());
                assertFalse(reopened.recovery().closedCleanly());
            }
        }
    }

    @Test
    void cleanCloseProvesTheTail() throws IOException {
        try (Wal wal = open(directory, "boot")) {
            append(wal, "one");
        }
        directory.losePower(0, 512);
        try (Wal wal = open(directory, "next boot")) {
            assertEquals(1003, wal.end());
            assertTrue(wal.recovery().closedCleanly());
        }
    }

    @Test
    void currentSyncPolicyOverridesTheOneAtOpen() throws IOException {
        Wal wal = open(directory, "boot", SyncPolicy.EVERYSEC);
        append(wal, "one");
        assertEquals(1000, wal.durable());
        wal.policy(SyncPolicy.ALWAYS);
        assertEquals(1003, wal.durable());
    }

    /** As many as there are, each up to where it ends, as long as the log holds something of it. */
    @Test
    void formerIdsAreKeptAsFarBackAsTheLogReaches() throws IOException {
        Wal wal = open(directory, "boot");
        String text = "x".repeat(60); // a segment each
        for (String id : List.of("second", "third", "fourth")) {
            append(wal, text);
            wal.identity(wal.identity().continuedAs(id, wal.end()));
        }
        append(wal, text, text);
        WalIdentity all = new WalIdentity(
                "fourth",
                List.of(
                        new WalIdentity.Former("third", 1180),
                        new WalIdentity.Former("second", 1120),
                        new WalIdentity.Former(Logs.ID, 1060)));
        assertEquals(all, wal.identity());
        wal.sync();
        directory.losePower(0, 512);
        Wal reopened = open(directory, "next boot");
        assertEquals(all, reopened.identity());
        reopened.retention(150, 0);
        reopened.floor(reopened.end());
        reopened.retain(0);
        assertEquals(1120, reopened.start());
        assertEquals(all.reachingTo(1120), reopened.identity());
        assertEquals(2, reopened.identity().formers().size());
        reopened.close();
        try (Wal last = open(directory, "next boot")) {
            assertEquals(all.reachingTo(1120), last.identity());
        }
    }

    @Test
    void positionsAreValidUnderEachIdUpToItsEnd() {
        WalIdentity identity =
                WalIdentity.of("a").continuedAs("b", 10).continuedAs("c", 20).continuedAs("d", 20);
        assertEquals(List.of("d", "c", "b", "a"), identity.idsAt(10));
        assertEquals(List.of("d", "c", "b"), identity.idsAt(20));
        assertEquals(List.of("d"), identity.idsAt(21));
        assertTrue(identity.isValid("A", 10));
        assertFalse(identity.isValid("a", 11));
        assertFalse(identity.isValid("e", 0));
        assertEquals("c", identity.previousId());
        assertEquals(20, identity.previousEnd());
    }

    @Test
    void truncatingAHistoryAlsoTruncatesItsFormerIds() {
        WalIdentity cut = WalIdentity.of("a").continuedAs("b", 20).continuedAs("c", 15);
        assertEquals(15, cut.endOf("a"));
        assertEquals(15, cut.endOf("b"));
    }

    /** What will come is the primary's; how far ids go that it does not know, nobody does. */
    @Test
    void replicaAdoptsThePrimarysIds() {
        WalIdentity follower = WalIdentity.of("a").continuedAs("b", 20).continuedAs("own", 30);
        WalIdentity primary =
                new WalIdentity("new", List.of(new WalIdentity.Former("c", 50), new WalIdentity.Former("b", 40)));
        assertEquals(
                new WalIdentity(
                        "new",
                        List.of(
                                new WalIdentity.Former("c", 50),
                                new WalIdentity.Former("b", 40),
                                new WalIdentity.Former("own", 35),
                                new WalIdentity.Former("a", 20))),
                follower.followedBy(primary, 35));
    }

    /** It was told that b goes up to 40 by a node that it does not follow any more. */
    @Test
    void replicaDiscardsTheIdsOfAPreviousPrimary() {
        WalIdentity told = new WalIdentity("a", List.of(new WalIdentity.Former("b", 40)));
        assertEquals(35, told.followedBy(WalIdentity.of("other"), 35).endOf("b"));
    }

    @Test
    void reusedIdIsNoLongerAFormerId() {
        WalIdentity back = WalIdentity.of("a").continuedAs("b", 20).continuedAs("a", 20);
        assertEquals(List.of("a", "b"), back.idsAt(20));
        assertEquals(List.of("a"), back.idsAt(21));
    }

    @Test
    void promotionIsDurableWithTheBytesBeforeIt() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "one");
        wal.identity(wal.identity().continuedAs("promoted", wal.end()));
        append(wal, "two");
        directory.losePower(0, 512);
        try (Wal reopened = open(directory, "next boot")) {
            assertEquals(WalIdentity.of(Logs.ID).continuedAs("promoted", 1003), reopened.identity());
            assertEquals(1003, reopened.end());
        }
    }

    @Test
    void crashDuringIdentityChangeLeavesTheOldOrTheNewOne() throws IOException {
        for (int step = 1; step < 20; step++) {
            SimulatedDirectory fresh = new SimulatedDirectory(step);
            Wal wal = open(fresh, "boot");
            WalIdentity next = WalIdentity.of("next");
            fresh.crashAt(step);
            boolean returned = true;
            try {
                wal.identity(next);
            } catch (SimulatedCrash e) {
                returned = false;
            }
            fresh.losePower();
            try (Wal reopened = open(fresh, "boot")) {
                assertTrue(
                        reopened.identity().equals(next)
                                || (!returned && reopened.identity().equals(WalIdentity.of(Logs.ID))),
                        "step " + step + " " + reopened.identity());
            }
        }
    }

    @Test
    void interruptedCreationIsRestarted() throws IOException {
        for (int seed = 0; seed < 40; seed++) {
            boolean died = true;
            for (int step = 1; died; step++) {
                SimulatedDirectory fresh = new SimulatedDirectory(seed);
                fresh.crashAt(step);
                died = dies(fresh);
                if (seed % 4 == 0) {
                    fresh.kill();
                } else {
                    fresh.losePower(0.5, 64);
                }
                try (Wal wal = open(fresh, seed % 4 == 0 ? "boot" : "next boot")) {
                    assertEquals(1000, wal.start());
                    assertEquals(1000, wal.end());
                    append(wal, "one");
                }
            }
        }
    }

    private static boolean dies(SimulatedDirectory directory) throws IOException {
        try {
            open(directory, "boot");
            return false;
        } catch (SimulatedCrash e) {
            return true;
        }
    }

    @Test
    void secondOwnerIsRefused() throws IOException {
        try (Wal wal = open(directory, "boot")) {
            assertThrows(IOException.class, () -> open(directory, "boot"));
            append(wal, "one");
        }
        open(directory, "boot").close();
    }

    @Test
    void baseStreamDbAppliesUntilARecordChangesIt() throws IOException {
        try (Wal wal = Wal.open(
                directory,
                Logs.options(64, SyncPolicy.NO, "boot"),
                () -> 77,
                500,
                9,
                () -> Logs.ID,
                TornBytes.DISCARD)) {
            assertEquals(9, wal.streamDbAt(500));
            assertEquals(77, wal.millisAt(500));
            wal.append(Logs.bytes("x"), 2, 78);
            assertEquals(9, wal.streamDbAt(500));
            assertEquals(2, wal.streamDbAt(501));
        }
    }

    @Test
    void identityRefusesInvalidIdsAndOffsets() {
        assertThrows(IllegalArgumentException.class, () -> WalIdentity.of(""));
        assertThrows(IllegalArgumentException.class, () -> WalIdentity.of("with space"));
        assertThrows(IllegalArgumentException.class, () -> WalIdentity.of("x".repeat(65)));
        assertThrows(IllegalArgumentException.class, () -> new WalIdentity.Former("b", -1));
        List<WalIdentity.Former> rising = List.of(new WalIdentity.Former("b", 1), new WalIdentity.Former("c", 2));
        assertThrows(IllegalArgumentException.class, () -> new WalIdentity("a", rising));
    }
}
