package io.cairn.server.blocking;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Account;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Cursors;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import io.cairn.testing.Seeded;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Checks that a blocked client that several threads race to claim or unblock is answered once, by the first of them.
 */
final class WaitersTest {
    private static final int CLIENTS = 200;
    private static final byte[][] KEYS = {{'a'}, {'b'}, {'c'}};

    private final Waiters waiters = new Waiters();
    private final CommittableBatch batch = new CommittableBatch(new EngineContext(Clock.SYSTEM), true);

    /** A client whose answers are counted. */
    private final class Client {
        private final AtomicInteger answers = new AtomicInteger();
        private final AtomicInteger taken = new AtomicInteger();
        private final Session session;
        private Runnable onTimerStart = () -> {};

        Client(long id) {
            ClientConnection wire = (ClientConnection) Proxy.newProxyInstance(
                    WaitersTest.class.getClassLoader(),
                    new Class<?>[] {ClientConnection.class},
                    (proxy, method, args) -> {
                        if (method.getName().equals("complete")) {
                            answers.incrementAndGet();
                            assertTrue(args[0] instanceof Deferral);
                        }
                        if (method.getName().equals("after")) {
                            onTimerStart.run();
                        }
                        return method.getName().equals("after") ? (Runnable) () -> {} : null;
                    });
            session = new Session(
                    id, wire, "", "", 0, Account.unlimited("default"), new Cursors(new SplittableRandom(1)));
        }

        void await(int... keys) {
            List<byte[]> awaited = new ArrayList<>();
            for (int key : keys) {
                awaited.add(KEYS[key]);
            }
            BlockRequest waiting = new BlockRequest(ValueType.LIST, awaited, 0, false, new byte[][] {{'x'}});
            waiters.add(
                    batch,
                    session,
                    Command.of("x", 1, call -> Reply.OK).group("list").build(),
                    waiting);
        }
    }

    /** The timer starts when other clients already see this one as blocked, but its own batch still has the claim. */
    @Test
    void unblockReportsAClientThatHasJustBlocked() {
        Client client = new Client(1);
        List<Boolean> results = new ArrayList<>();
        client.onTimerStart = () -> {
            results.add(client.session.unblock(false));
            results.add(client.session.unblock(false));
        };
        waiters.register(
                client.session,
                Command.of("x", 1, call -> Reply.OK).group("list").build(),
                new BlockRequest(ValueType.LIST, List.of(KEYS[0]), 1000, false, new byte[][] {{'x'}}));
        assertEquals(List.of(true, false), results);
        assertEquals(1, client.answers.get());
    }

    @Test
    void servesInOrderOfArrival() {
        Client first = new Client(1);
        Client second = new Client(2);
        first.await(0, 1);
        second.await(1);
        Waiter next = next(1, 0);
        assertEquals(first.session, next.session());
        assertEquals(second.session, next(1, next.number()).session());
        assertNull(waiters.next(0, ValueType.LIST, KEYS[0], next.number()));
        assertNull(waiters.next(1, ValueType.LIST, KEYS[0], 0), "of another database");
        assertNull(waiters.next(0, ValueType.ZSET, KEYS[0], 0), "of another type");
    }

    private Waiter next(int key, long after) {
        Waiter next = waiters.next(0, ValueType.LIST, KEYS[key], after);
        if (next == null) {
            throw new AssertionError("nobody waits");
        }
        return next;
    }

    @Test
    void unblockOfAClaimedClientIsDeferredUntilRelease() {
        Client client = new Client(1);
        client.await(0);
        Waiter waiter = next(0, 0);
        assertTrue(waiter.claim(KEYS[0]));
        assertTrue(!client.session.unblock(false) && client.answers.get() == 0);
        waiter.release();
        assertEquals(1, client.answers.get());
        assertTrue(waiters.none());
    }

    @Test
    void keyThatBecomesReadyWhileTheClientIsClaimedIsOfferedAgain() {
        Client client = new Client(1);
        client.await(0, 1, 2);
        Waiter waiter = next(0, 0);
        assertTrue(waiter.claim(KEYS[0]));
        assertFalse(waiter.claim(KEYS[1]));
        assertFalse(waiter.claim(KEYS[1]));
        assertEquals(Set.of(ByteBuffer.wrap(KEYS[1])), waiter.release());
        assertTrue(waiter.claim(KEYS[2]));
        assertEquals(Set.of(), waiter.release(), "told once");
    }

    @Seeded(runs = 5, longRuns = 200)
    void eachClientIsAnsweredOnce(long seed) throws Exception {
        Random random = new Random(seed);
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Client client = new Client(i);
            clients.add(client);
            client.await(random.nextInt(3), random.nextInt(3));
        }
        List<FutureTask<Boolean>> threads = new ArrayList<>();
        AtomicInteger unblocked = new AtomicInteger();
        for (int i = 0; i < 3; i++) {
            int key = i;
            Random own = new Random(random.nextLong());
            threads.add(start(() -> serve(clients, key, own)));
        }
        Random ending = new Random(random.nextLong());
        threads.add(start(() -> {
            for (int i = 0; i < CLIENTS / 4; i++) {
                if (clients.get(ending.nextInt(CLIENTS)).session.unblock(ending.nextBoolean())) {
                    unblocked.incrementAndGet();
                }
            }
            return true;
        }));
        for (FutureTask<Boolean> thread : threads) {
            thread.get();
        }
        assertTrue(waiters.none());
        int taken = 0;
        for (Client client : clients) {
            assertEquals(1, client.answers.get());
            assertTrue(client.taken.get() <= 1);
            taken += client.taken.get();
        }
        assertTrue(taken + unblocked.get() <= CLIENTS);
    }

    private static FutureTask<Boolean> start(Callable<Boolean> work) {
        FutureTask<Boolean> task = new FutureTask<>(work);
        new Thread(task, "turn").start();
        return task;
    }

    /** Serves a client that waits for a key, now and then giving a claim back. */
    private boolean serve(List<Client> clients, int key, Random random) {
        Waiter waiter = waiters.next(0, ValueType.LIST, KEYS[key], 0);
        while (waiter != null) {
            if (waiter.claim(KEYS[key])) {
                if (random.nextInt(3) == 0) {
                    waiter.release();
                } else {
                    clients.get((int) waiter.session().id()).taken.incrementAndGet();
                    waiter.serve(Reply.OK);
                    waiter.served();
                    waiter.committed(0);
                }
            }
            waiter = waiters.next(0, ValueType.LIST, KEYS[key], 0);
        }
        return true;
    }
}
