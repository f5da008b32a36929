package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.heap.HeapBudget;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ClientBudgetTest {
    private static final long MAX_COUNT = 100;

    private long unflushed;
    private long staying;
    private long nowMillis = 50_000;
    private final ClientBudget heapBudget =
            new ClientBudget(new HeapBudget(1 << 30), MAX_COUNT, new ClientBudget.Rows() {
                @Override
                public long unflushedLargeRowBytes() {
                    return unflushed;
                }

                @Override
                public long datasetExcessBytes() {
                    return staying;
                }
            });
    private final List<String> grant = new ArrayList<>();

    private HeapShare take(String name, long bytes) {
        HeapShare share = new HeapShare(heapBudget, () -> {});
        take(share, name, bytes);
        return share;
    }

    private void take(HeapShare share, String name, long bytes) {
        if (share.take(bytes, () -> grant.add(name))) {
            grant.add(name);
        }
    }

    @Test
    void serversInOneProcessWaitForEachOther() {
        HeapBudget process = new HeapBudget(816 << 20);
        ClientBudget one = new ClientBudget(process, 400 << 20, new ClientBudget.Rows() {});
        ClientBudget other = new ClientBudget(process, 400 << 20, new ClientBudget.Rows() {});
        HeapShare second = new HeapShare(other, () -> {});
        take(new HeapShare(one, () -> {}), "first", 400 << 20);
        take(second, "second", 400 << 20);
        assertEquals(List.of("first"), grant);
        assertTrue(one.isContended());
        one.close();
        other.grant();
        assertEquals(List.of("first", "second"), grant);
        second.keep(0);
        assertEquals(0, process.reservedBytes());
        assertFalse(other.isContended());
    }

    @Test
    void grantsRequestsInArrivalOrder() {
        HeapShare first = take("first", 60);
        take("large", 80);
        take("small", 10);
        assertEquals(List.of("first"), grant); // the small one does not overtake
        assertEquals(2, heapBudget.waiting());
        first.keep(20);
        assertEquals(List.of("first", "large"), grant);
        first.keep(0);
        assertEquals(List.of("first", "large", "small"), grant);
        assertEquals(90, heapBudget.takenBytes());
    }

    @Test
    void clientsWithAShareHavePriority() {
        HeapShare first = take("first", 50);
        HeapShare other = take("other", 40);
        take("none yet", 30);
        take(first, "first again", 20);
        assertEquals(List.of("first", "other"), grant);
        other.keep(0);
        assertEquals(List.of("first", "other", "first again", "none yet"), grant);
    }

    @Test
    void overcommitsOneClientToAvoidDeadlock() {
        HeapShare first = take("first", 50);
        HeapShare second = take("second", 50);
        take(first, "first again", 50);
        assertEquals(1, heapBudget.waiting());
        take(second, "second again", 50);
        assertEquals(List.of("first", "second", "second again"), grant);
        assertEquals(150, heapBudget.takenBytes());
        second.keep(0);
        assertEquals(List.of("first", "second", "second again", "first again"), grant);
    }

    @Test
    void disconnectReleasesMemoryToWaitingClients() {
        HeapShare first = take("first", 50);
        HeapShare waits = take("waits", 60);
        take("next", 40);
        assertTrue(waits.withdraw());
        assertFalse(waits.withdraw());
        assertEquals(List.of("first", "next"), grant);
        take("last", 60);
        first.keep(0);
        assertEquals(List.of("first", "next", "last"), grant);
    }

    @Test
    void rowsCountAsLongAsTheyAreInTheHeap() {
        unflushed = 50;
        take("first", 60);
        assertEquals(List.of(), grant);
        unflushed = 30;
        heapBudget.grant();
        assertEquals(List.of("first"), grant);
    }

    @Test
    void batchesReserveAvailableMemoryWithoutWaiting() {
        HeapShare first = take("first", 50);
        assertTrue(heapBudget.take(40, false));
        assertFalse(heapBudget.take(20, false));
        take("second", 20);
        assertFalse(heapBudget.take(5, false)); // or a client that waits would wait for ever
        heapBudget.releaseBytes(40);
        assertEquals(List.of("first", "second"), grant);
        assertTrue(heapBudget.take(40, true)); // what a primary has done must be done
        first.keep(0);
        assertFalse(heapBudget.take(50, false));
        heapBudget.releaseBytes(40);
        assertTrue(heapBudget.take(50, false));
    }

    @Test
    void oversizedRequestGetsTheEntireBudget() {
        HeapShare first = take("first", 10);
        take("large", 2 * MAX_COUNT);
        first.keep(0);
        assertEquals(List.of("first", "large"), grant);
    }

    @Test
    void residentRowsDoNotBlockASingleClient() {
        staying = 90;
        HeapShare first = take("first", 100);
        take("second", 20);
        assertEquals(List.of("first"), grant);
        first.keep(0);
        assertEquals(List.of("first", "second"), grant);
    }

    /** Asks once a second for so long; the last answer. */
    private boolean isStalledAfter(int seconds, HeapShare share) {
        boolean isStalled = false;
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1000;
            isStalled = share.isStalled(nowMillis, false, false);
        }
        return isStalled;
    }

    @Test
    void idleClientIsStuckWhileOthersWait() {
        HeapShare idle = take("idle", 100);
        HeapShare waits = take("waits", 1);
        assertFalse(isStalledAfter(11, idle)); // since when is not known at first
        assertTrue(isStalledAfter(1, idle));
        assertFalse(waits.isStalled(nowMillis, true, false));
        assertFalse(idle.isStalled(nowMillis, true, false)); // it waits for the server
        assertFalse(isStalledAfter(10, idle));
        idle.moved(1 << 20);
        assertFalse(isStalledAfter(1, idle));
        idle.moved(1000);
        assertTrue(isStalledAfter(11, idle));
        waits.withdraw();
        assertFalse(isStalledAfter(1, idle)); // nobody waits
    }

    @Test
    void serverStallDoesNotCountTowardsBeingStuck() {
        HeapShare idle = take("idle", 100);
        take("waits", 1);
        assertFalse(isStalledAfter(5, idle));
        nowMillis += 60_000;
        assertFalse(isStalledAfter(5, idle));
        assertTrue(isStalledAfter(2, idle));
    }

    /** Then everybody's messages are slowed down. */
    @Test
    void idleClientWithMuchMemoryIsStuckUnderMemoryPressure() {
        HeapShare idle = new HeapShare(heapBudget, () -> {});
        heapBudget.hold(idle, 15 << 20);
        assertFalse(isStalledAfter(20, idle)); // there is enough for all
        HeapShare other = new HeapShare(heapBudget, () -> {});
        heapBudget.hold(other, 2 << 20);
        assertTrue(heapBudget.isTight());
        assertFalse(isStalledAfter(10, idle));
        assertTrue(isStalledAfter(1, idle));
        heapBudget.hold(other, -2 << 20);
        assertFalse(isStalledAfter(1, idle));
    }

    /** Clients take one to three times, in any order, and leave at any time: everybody is let in, none waits for ever. */
    @Seeded
    void everyRequestIsEventuallyGranted(long seed) {
        Random random = new Random(seed);
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            clients.add(new Client(1 + random.nextInt(3)));
        }
        while (!clients.isEmpty()) {
            Client client = clients.get(random.nextInt(clients.size()));
            if (random.nextInt(50) == 0) {
                client.share.withdraw();
                client.share.keep(0);
                clients.remove(client);
            } else if (client.waits) {
                assertTrue(clients.stream().anyMatch(each -> !each.waits), "all wait");
            } else if (client.more-- == 0) {
                client.share.keep(0);
                clients.remove(client);
            } else {
                client.waits = !client.share.take(1 + random.nextInt((int) MAX_COUNT / 3), () -> client.isLetIn = true);
                clients.forEach(Client::hear);
            }
            clients.forEach(Client::hear);
            assertTrue(heapBudget.takenBytes() <= 2 * MAX_COUNT, "taken " + heapBudget.takenBytes());
        }
        assertEquals(0, heapBudget.takenBytes());
        assertEquals(0, heapBudget.waiting());
    }

    private static HeapShare.Owner exempt(Runnable dismissal) {
        return new HeapShare.Owner() {
            @Override
            public boolean isExempt() {
                return true;
            }

            @Override
            public void dismiss() {
                dismissal.run();
            }
        };
    }

    private HeapShare unauthenticated(Runnable dismissal) {
        return new HeapShare(heapBudget, new HeapShare.Owner() {
            @Override
            public boolean isUnauthenticated() {
                return true;
            }

            @Override
            public void dismiss() {
                dismissal.run();
            }
        });
    }

    /** Many of them, each of which holds little: no other client notices. */
    @Test
    void unauthenticatedClientsDoNotAffectOthers() {
        List<String> gone = new ArrayList<>();
        heapBudget.hold(new HeapShare(heapBudget, () -> gone.add("client")), 14 << 20);
        for (int i = 0; i < 10_000; i++) {
            unauthenticated(() -> gone.add("unauthenticated")).holds(16 << 10);
        }
        assertTrue(heapBudget.heldBytes() <= (14 << 20) + (4 << 20), "held " + heapBudget.heldBytes());
        assertFalse(gone.contains("client"));
        assertFalse(heapBudget.isTight());
    }

    /** No client waits for anything; but none takes so long to log in. */
    @Test
    void unauthenticatedClientHasTenSecondsForARequest() {
        HeapShare unauthenticated = unauthenticated(() -> {});
        assertFalse(isStalledAfter(20, unauthenticated));
        unauthenticated.isStalled(nowMillis, false, true);
        boolean isStalled = false;
        for (int i = 0; i < 11; i++) {
            nowMillis += 1000;
            assertFalse(isStalled);
            isStalled = unauthenticated.isStalled(nowMillis, false, true);
        }
        assertTrue(isStalled);
    }

    @Test
    void exemptClientIsEvictedOnlyIfNoOtherHoldsMuchMemory() {
        List<String> gone = new ArrayList<>();
        heapBudget.hold(new HeapShare(heapBudget, exempt(() -> gone.add("exempt"))), 24 << 20);
        heapBudget.hold(new HeapShare(heapBudget, () -> gone.add("small")), 1 << 10);
        heapBudget.hold(new HeapShare(heapBudget, () -> gone.add("large")), 10 << 20);
        assertEquals(List.of("large"), gone);
        heapBudget.hold(new HeapShare(heapBudget, exempt(() -> gone.add("exempt, too"))), 20 << 20);
        assertEquals(List.of("large", "exempt"), gone);
    }

    @Test
    void largestClientIsEvictedWhenTheLimitIsExceeded() {
        List<String> gone = new ArrayList<>();
        HeapShare large = new HeapShare(heapBudget, () -> gone.add("large"));
        HeapShare small = new HeapShare(heapBudget, () -> gone.add("small"));
        HeapShare asked = new HeapShare(heapBudget, () -> gone.add("asked"));
        asked.take(MAX_COUNT, () -> {});
        heapBudget.hold(asked, MAX_COUNT); // what it was given
        assertEquals(0, heapBudget.heldBytes());
        heapBudget.hold(large, 20 << 20);
        assertTrue(heapBudget.isTight());
        heapBudget.hold(small, 12 << 20);
        assertEquals(List.of(), gone);
        heapBudget.hold(small, 1);
        assertEquals(List.of("large"), gone);
        assertEquals((12 << 20) + 1, heapBudget.heldBytes());
        assertFalse(heapBudget.isTight());
        heapBudget.hold(large, -20 << 20); // it closes
        heapBudget.hold(small, -(12 << 20) - 1);
        assertEquals(0, heapBudget.heldBytes());
    }

    private final class Client {
        private final HeapShare share = new HeapShare(heapBudget, () -> {});
        private int more;
        private boolean waits;
        private boolean isLetIn;

        Client(int more) {
            this.more = more;
        }

        /** The news may come before {@code take} returns. */
        void hear() {
            waits &= !isLetIn;
            isLetIn = false;
        }
    }
}
