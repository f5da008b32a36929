package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A cluster client that increments and appends to its own keys in slots of all nodes. It tracks the expected value of
 * each key, to check that each acknowledged command took effect once.
 *
 * <p><i>Thread-safe</i>, except for {@link #require}, which is called after the writer has stopped.
 */
final class CountingWriter extends Thread {
    private static final int PATIENCE_MILLIS = 60_000;
    private static final int KEYS = 3_000;
    private static final String PUSH = "return redis.call('RPUSH', KEYS[1], ARGV[1])";

    private final ProcessCluster cluster;
    private final int number;
    private final long[] written = new long[KEYS];
    private final boolean[] unsure = new boolean[KEYS]; // whether the last command took effect, which was not answered
    private final AtomicLong total = new AtomicLong();
    private volatile @Nullable Throwable failure;
    private volatile boolean isOver;
    private volatile long longestNanos;

    CountingWriter(ProcessCluster cluster, int number) {
        super("writer-" + number);
        this.cluster = cluster;
        this.number = number;
    }

    private String key(int index) {
        return "trail:" + number + ":" + index;
    }

    @Override
    public void run() {
        Random random = new Random(number);
        try (SlotClient client = new SlotClient(cluster.ports(), PATIENCE_MILLIS)) {
            while (!isOver) {
                write(client, random.nextInt(KEYS));
            }
        } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
            failure = e;
        }
    }

    private void write(SlotClient client, int index) throws InterruptedException {
        Object reply;
        long begun = System.nanoTime();
        try {
            reply = switch (index % 4) {
                case 0 -> client.call(key(index), "RPUSH", key(index), written[index]);
                case 2 -> client.call(key(index), "EVAL", PUSH, 1, key(index), written[index]);
                default -> client.call(key(index), "INCR", key(index));
            };
        } catch (IOException e) {
            unsure[index] = true; // a node was killed
            return;
        }
        longestNanos = Math.max(longestNanos, System.nanoTime() - begun);
        if (reply instanceof RespClient.Failure refused) {
            assertTrue(refused.message().matches("(CLUSTERDOWN|TRYAGAIN|LOADING) .*"), refused.message());
            TimeUnit.MILLISECONDS.sleep(10);
            return;
        }
        settle(index, reply, 1);
        total.incrementAndGet();
    }

    private void settle(int index, @Nullable Object reply, int more) {
        written[index] += more;
        if (unsure[index] && Long.valueOf(written[index] + 1).equals(reply)) {
            written[index]++;
        }
        unsure[index] = false;
        assertEquals(written[index], reply, () -> key(index) + " has lost or doubled a write");
    }

    /** Waits until it has written some more. */
    void awaitWrites() throws IOException {
        long before = total.get();
        cluster.await(getName() + " writes", () -> total.get() > before + 500 || failure != null);
        assertNull(failure);
    }

    /** How long it has waited for a reply. */
    long longestMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestNanos);
    }

    void end() throws InterruptedException {
        isOver = true;
        join();
    }

    /** Looks at each key; how many there are. */
    long require() throws IOException {
        assertNull(failure);
        long keys = 0;
        try (SlotClient client = new SlotClient(cluster.ports(), PATIENCE_MILLIS)) {
            for (int i = 0; i < KEYS; i++) {
                if (written[i] > 0 || unsure[i]) {
                    Object value =
                            i % 2 == 0 ? client.call(key(i), "LLEN", key(i)) : client.call(key(i), "INCRBY", key(i), 0);
                    settle(i, value, 0);
                    keys += written[i] > 0 || i % 2 == 1 ? 1 : 0;
                }
            }
        }
        return keys;
    }
}
