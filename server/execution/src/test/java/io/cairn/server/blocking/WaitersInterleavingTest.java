package io.cairn.server.blocking;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.server.acl.Account;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Cursors;
import io.cairn.server.session.Session;
import io.cairn.testing.interleaving.ModelCheck;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.datastructures.BooleanGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a client is in the table exactly while it is blocked, and is answered once. */
class WaitersInterleavingTest {
    private static final byte[] A = {'a'};
    private static final byte[] B = {'b'};
    private static final Command COMMAND =
            Command.of("x", 1, call -> Reply.OK).group("list").build();
    private static final BlockRequest BOTH_KEYS =
            new BlockRequest(ValueType.LIST, List.of(A, B), 0, true, new byte[][] {{'x'}});

    @Test
    @Tag("full")
    void arrivingClientIsFoundByWriters() {
        new ModelCheck(2, 1, 1, 150).assertInvariants(Arrivals.class);
    }

    @Test
    @Tag("full")
    void clientThatIsRefusedOnArrivalLeavesNothingBehind() {
        new ModelCheck(2, 1, 1, 200).assertInvariants(Refusals.class);
    }

    @Test
    void blockedClientIsAnsweredOnce() {
        new ModelCheck(2, 2, 8, 60).assertInvariants(Endings.class);
    }

    /** Clients block and are served, while others do the same on the same keys. */
    public static final class Arrivals {
        private final Table table = new Table();

        @Operation
        public void blockAndWrite() {
            table.blockAndWrite();
        }

        @Validate
        public void tableIsEmpty() {
            table.assertEmpty();
        }
    }

    /** A client blocks while a change of the cluster's topology refuses all clients that it finds. */
    public static final class Refusals {
        private final Table table = new Table();

        @Operation(nonParallelGroup = "event loop")
        public void blockAndWrite() {
            table.blockAndWrite();
        }

        @Operation(nonParallelGroup = "bus")
        public void recheck() {
            table.waiters.recheck();
        }

        @Validate
        public void tableIsEmpty() {
            table.assertEmpty();
        }
    }

    private static final class Table {
        private final Waiters waiters = new Waiters();

        // Lincheck cannot follow the creation of a proxy, so there is a client for each operation of a scenario.
        private final Client[] clients = {new Client(), new Client(), new Client(), new Client()};
        private final AtomicInteger arrived = new AtomicInteger();

        Table() {
            waiters.refusal((session, key, isGone) -> "CLUSTERDOWN");
        }

        void blockAndWrite() {
            Waiter waiter = waiters.register(clients[arrived.getAndIncrement()].session, COMMAND, BOTH_KEYS);
            boolean isFound = !waiters.none() && waiters.anyNoticesLoss() && waiters.any(0, ValueType.LIST, B);
            if (waiter.claim(B)) {
                assertTrue(isFound, "a writer misses the blocked client");
                serve(waiter);
            }
        }

        void assertEmpty() {
            assertTrue(waiters.none());
            assertFalse(waiters.anyNoticesLoss());
            assertFalse(waiters.any(0, ValueType.LIST, A) || waiters.any(0, ValueType.LIST, B), "a key is left");
        }
    }

    /** Writers of both keys and CLIENT UNBLOCK race for one blocked client. */
    public static final class Endings {
        private final Waiters waiters = new Waiters();
        private final Client client = new Client();
        private volatile boolean mustEnd;

        public Endings() {
            waiters.register(client.session, COMMAND, BOTH_KEYS);
        }

        /** A key becomes ready. The command then succeeds, or blocks again. */
        @Operation
        public void offer(
                @Param(gen = BooleanGen.class) boolean isFirstKey, @Param(gen = BooleanGen.class) boolean succeeds) {
            byte[] key = isFirstKey ? A : B;
            Waiter waiter = waiters.next(0, ValueType.LIST, key, 0);
            if (succeeds) {
                mustEnd = true;
            }
            if (waiter == null || !waiter.claim(key)) {
                return;
            }
            if (succeeds) {
                serve(waiter);
            } else {
                waiter.release().forEach(missed -> offer(missed.get(0) == A[0], mustEnd));
            }
        }

        @Operation
        public void unblock() {
            client.session.unblock(false);
            mustEnd = true;
        }

        @Validate
        public void isAnsweredOrStillBlocked() {
            assertEquals(mustEnd ? 1 : 0, client.answers.get(), "answers");
            assertEquals(mustEnd, waiters.none());
            assertEquals(!mustEnd, waiters.any(0, ValueType.LIST, A));
            assertEquals(!mustEnd, waiters.any(0, ValueType.LIST, B));
        }
    }

    private static void serve(Waiter waiter) {
        waiter.serve(Reply.OK);
        waiter.served();
        waiter.committed(0);
    }

    /** A client whose answers are counted. Without a timeout, nothing else of its connection is used. */
    private static final class Client {
        private final AtomicInteger answers = new AtomicInteger();
        private final Session session;

        Client() {
            ClientConnection wire = (ClientConnection) Proxy.newProxyInstance(
                    Client.class.getClassLoader(), new Class<?>[] {ClientConnection.class}, (proxy, method, args) -> {
                        if (method.getName().equals("equals")) {
                            return proxy == args[0]; // called by Lincheck
                        }
                        assertEquals("complete", method.getName());
                        answers.incrementAndGet();
                        return null;
                    });
            session =
                    new Session(1, wire, "", "", 0, Account.unlimited("default"), new Cursors(new SplittableRandom(1)));
        }
    }
}
