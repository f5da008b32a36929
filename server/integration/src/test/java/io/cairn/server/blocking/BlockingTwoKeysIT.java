package io.cairn.server.blocking;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Checks that a client blocked on two streams never misses a wakeup. One stream changes constantly without satisfying
 * the client, so batches keep retrying its command. Meanwhile, a batch on another thread adds a matching entry to the
 * other stream.
 */
final class BlockingTwoKeysIT {
    private static final int WAITS = 500;
    private static final int BURST = 50;
    private static final String FAR = "9999999999999-0";

    private final AtomicBoolean over = new AtomicBoolean();

    @Seeded(runs = 1, longRuns = 20)
    void isServedWhileAnotherThreadChecksItsOtherKey(long seed) throws Exception {
        Random random = new Random(seed);
        try (RunningServer server = RunningServer.inMemory();
                RawClient waiting = server.connect();
                RawClient one = server.connect();
                RawClient other = server.connect()) {
            waiting.call("XGROUP", "CREATE", "busy", "group", FAR, "MKSTREAM");
            waiting.call("XGROUP", "CREATE", "calm", "group", "$", "MKSTREAM");
            FutureTask<Boolean> changes = new FutureTask<>(() -> change(server));
            new Thread(changes, "client").start();
            try {
                for (int i = 0; i < WAITS; i++) {
                    waiting.call("XGROUP", "SETID", "calm", "group", "$");
                    waiting.send(random.nextBoolean() ? read() : readGroup());
                    RawClient adding = random.nextBoolean() ? one : other; // they are on different event loops
                    adding.await("clients", "blocked_clients:1");
                    adding.call("XADD", "calm", "*", "wait", Integer.toString(i));
                    String reply = waiting.reply();
                    assertTrue(reply.contains("\r\ncalm\r\n"), reply);
                }
            } finally {
                over.set(true);
            }
            changes.get();
        }
    }

    private static String read() {
        return RawClient.request("XREAD", "BLOCK", "0", "STREAMS", "busy", "calm", FAR, "$");
    }

    private static String readGroup() {
        String[] words = {
            "XREADGROUP", "GROUP", "group", "me", "NOACK", "BLOCK", "0", "STREAMS", "busy", "calm", ">", ">"
        };
        return RawClient.request(words);
    }

    private boolean change(RunningServer server) throws IOException {
        String burst = RawClient.request("XADD", "busy", "MAXLEN", "5", "*", "field", "value")
                .repeat(BURST);
        try (RawClient wire = server.connect()) {
            while (!over.get()) {
                wire.send(burst);
                for (int i = 0; i < BURST; i++) {
                    wire.reply();
                }
            }
        }
        return true;
    }
}
