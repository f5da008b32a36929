package io.cairn.server.crash;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs failovers of a {@link Trio} under write load. The writers ask the Sentinels for the primary and record the
 * writes that both replicas have acknowledged. They pause between failovers, so that other setups can be measured
 * alongside this one.
 *
 * <p>Life cycle: any number of calls to {@link #failOver}, then {@link #finish}, which verifies the data, then
 * {@link #close}.
 *
 * <p><i>Confined to the thread of the test</i>, except for what the writers record.
 */
final class Drill implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Drill.class);
    private static final int WRITERS = 4;
    private static final int PATIENCE_MILLIS = 500;

    /** The time from a primary's end to the first write that another one takes. */
    private static final class Outage {
        private final int port;
        private final long sinceNanos = System.nanoTime();
        private final AtomicLong millis = new AtomicLong(-1);

        Outage(int port) {
            this.port = port;
        }

        void writeTaken(int by) {
            if (by != port) {
                millis.compareAndSet(-1, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos));
            }
        }

        boolean isOver() {
            return millis.get() >= 0;
        }
    }

    private final Trio trio;
    private final List<CompletableFuture<Void>> writers = new ArrayList<>();
    private final List<String> confirmed = Collections.synchronizedList(new ArrayList<>());
    private final List<String> givenUp = new ArrayList<>();
    private final List<Long> killedMillis = new ArrayList<>();
    private final List<Long> frozenMillis = new ArrayList<>();
    private volatile boolean isOver;
    private volatile boolean isActive; // writers write
    private volatile Outage outage = new Outage(-1);

    /** @param redis for each node whether it is a real Redis; the first one is the primary */
    Drill(Path path, List<Boolean> redis) throws IOException, InterruptedException {
        trio = new Trio(path, redis);
        for (int i = 0; i < WRITERS; i++) {
            String prefix = "key:" + i + ":";
            writers.add(CompletableFuture.runAsync(
                    () -> write(prefix), task -> new Thread(task, "writer-" + prefix).start()));
        }
    }

    /** Kills the primary, or has it stand still, until another one takes writes; then it comes back. */
    void failOver(boolean kills) throws IOException, InterruptedException {
        isActive = true;
        int before = confirmed.size();
        await("writes are confirmed", () -> confirmed.size() > before + 20);
        int[] told = {-1};
        await("Sentinels agree", () -> (told[0] = trio.primary()) > 0);
        int old = told[0];
        long snapshots = trio.snapshots(false);
        long refusals = trio.unknownIdRefusals();
        String replicationId = Trio.replicationId(old);
        Outage current = new Outage(old);
        outage = current;
        if (kills) {
            trio.kill(old);
        } else {
            trio.freeze(old, true);
        }
        await("another primary takes writes", current::isOver);
        if (kills) {
            trio.restart(old);
        } else {
            trio.freeze(old, false);
        }
        writeAlone(old);
        isActive = false;
        trio.awaitInSync();
        long gapMillis = current.millis.get();
        (kills ? killedMillis : frozenMillis).add(gapMillis);
        LOG.info("trio={} killed={} gap_millis={} confirmed={}", trio, kills, gapMillis, confirmed.size());
        // If the Sentinels fail over twice and end at a Redis, it cannot resume the history of the first primary.
        long unavoidable = trio.isForgottenByRedis(replicationId) ? trio.unknownIdRefusals() - refusals : 0;
        assertEquals(
                snapshots + unavoidable,
                trio.snapshots(false),
                () -> "full resyncs of Cairn in " + trio + trio.logExcerpts());
    }

    /** The old primary takes writes until a Sentinel tells it that it is none any more. */
    private void writeAlone(int port) throws InterruptedException {
        for (int i = 0; i < 50; i++) {
            try (RespClient client = new RespClient(port, PATIENCE_MILLIS)) {
                String key = "alone:" + port + ":" + givenUp.size();
                if ("OK".equals(client.call("SET", key, "x"))) {
                    givenUp.add(key);
                }
            } catch (IOException e) {
                TimeUnit.MILLISECONDS.sleep(10); // it starts, or changes its role
            }
        }
    }

    private void write(String prefix) {
        int number = 0;
        while (!isOver) {
            awaitActivity();
            int port = trio.primary();
            try (RespClient client = new RespClient(port, PATIENCE_MILLIS)) {
                while (isActive && !isOver) {
                    String key = prefix + number++;
                    if (!"OK".equals(client.call("SET", key, key))) {
                        break;
                    }
                    outage.writeTaken(port);
                    if (Long.valueOf(2).equals(client.call("WAIT", 2, 100))) {
                        confirmed.add(key);
                    }
                }
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("a Sentinel will know another", e);
            }
        }
    }

    private void awaitActivity() {
        while (!isActive && !isOver) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    /** Ends the writers, and requires that all nodes have the same data, with everything that was confirmed. */
    void finish() throws IOException, InterruptedException {
        endWriters();
        trio.awaitInSync();
        assertTrue(confirmed.size() > killedMillis.size(), "writes are confirmed");
        @Nullable Object keys = null;
        for (int port : trio.ports()) {
            try (RespClient client = new RespClient(port)) {
                for (String key : confirmed) {
                    assertEquals(key, client.text("GET", key), "confirmed and lost on " + port);
                }
                for (String key : givenUp) {
                    assertNull(client.call("GET", key), "the new primary never had it");
                }
                keys = keys == null ? client.call("DBSIZE") : keys;
                assertEquals(keys, client.call("DBSIZE"));
            }
        }
    }

    private void endWriters() {
        isOver = true;
        writers.forEach(CompletableFuture::join);
    }

    @Override
    public void close() {
        endWriters();
        trio.close();
    }

    /** The figures. */
    String result() throws IOException {
        return "trio=" + trio + " confirmed=" + confirmed.size() + " gap_millis killed=" + killedMillis + " frozen="
                + frozenMillis + " snapshots_of_redis=" + trio.snapshots(true);
    }
}
