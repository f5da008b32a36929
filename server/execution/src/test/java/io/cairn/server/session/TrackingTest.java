package io.cairn.server.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.server.acl.Account;
import io.cairn.server.command.Reply;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TrackingTest {
    private static final int MAX_COUNT = 10_000;

    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final List<Reply> told = new ArrayList<>();

    private Object wire(String method, Object[] args) {
        if (method.equals("warn")) {
            waiting.add((Runnable) args[0]);
        } else if (method.equals("push")) {
            told.add((Reply) args[0]);
        }
        return null;
    }

    private void deliver() {
        for (Runnable message = waiting.poll(); message != null; message = waiting.poll()) {
            message.run();
        }
    }

    private Tracking trackAllKeys() {
        ClientConnection connection = (ClientConnection) Proxy.newProxyInstance(
                TrackingTest.class.getClassLoader(),
                new Class<?>[] {ClientConnection.class},
                (proxy, method, args) -> wire(method.getName(), args));
        Session session = new Session(
                1, connection, "", "", 0, Account.unlimited("default"), new Cursors(new SplittableRandom(1)));
        session.protocol(3);
        Tracking.Mode all = new Tracking.Mode(true, false, false, false, 0, List.of(new byte[0]));
        return new Tracking(session, new Watches(), id -> null, () -> 0, all);
    }

    @Test
    void longNamesInPendingMessagesAreBounded() {
        Tracking tracking = trackAllKeys();
        for (int i = 0; i < 100; i++) {
            tracking.modified(List.of(new byte[1_000_000]));
        }
        deliver();
        assertEquals(4, told.size());
        assertEquals(Reply.NULL, ((Reply.Push) told.get(3)).items().get(1), "everything is out of date");
    }

    /** Others change keys for as long as a command of the client's runs, which may be a script. */
    @Test
    void pendingMessagesAreBounded() {
        Tracking tracking = trackAllKeys();
        for (int round = 0; round < 2; round++) {
            told.clear();
            for (int i = 0; i < 3 * MAX_COUNT; i++) {
                tracking.modified(List.of(("trail:" + i).getBytes(StandardCharsets.US_ASCII)));
            }
            assertEquals(MAX_COUNT, waiting.size());
            deliver();
            assertEquals(MAX_COUNT, told.size());
            Reply.Push last = (Reply.Push) told.get(MAX_COUNT - 1);
            assertEquals(Reply.NULL, last.items().get(1), "everything is out of date");
        }
    }
}
