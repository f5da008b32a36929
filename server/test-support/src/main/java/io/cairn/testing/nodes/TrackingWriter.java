package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Workload} on a thread of its own, and records which writes were acknowledged, which nodes accepted them,
 * and how long the writes paused. It starts at once, and runs until it is closed.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TrackingWriter implements AutoCloseable {
    private static final long PAUSE_AFTER_ERROR_MILLIS = 10;

    /** The longest time between two accepted writes, and the failed attempts, since the previous observation. */
    public record Observation(long longestPauseMillis, int errors, String firstError) {}

    private final Client client;
    private final Workload workload;
    private final long pauseMillis;
    private final Thread thread = new Thread(this::run, "writer");
    private volatile boolean isClosed;
    private volatile @Nullable Throwable failure;

    // These fields are guarded by this.
    private final BitSet acknowledged = new BitSet();
    private final Map<Integer, Long> acceptedByPort = new HashMap<>();
    private long lastNanos = System.nanoTime();
    private long longestPauseNanos;
    private int errors;
    private String firstError = "";

    /** Takes ownership of the client, and pauses for the given time after each write. */
    public TrackingWriter(Client client, Workload workload, long pauseMillis) {
        this.client = client;
        this.workload = workload;
        this.pauseMillis = pauseMillis;
        thread.start();
    }

    private void run() {
        try {
            for (int number = 0; !isClosed; number++) {
                try {
                    boolean isAcknowledged = workload.write(client, number);
                    accepted(number, isAcknowledged, client.port());
                    Thread.sleep(pauseMillis);
                } catch (IOException e) {
                    failed(e);
                    Thread.sleep(Math.max(pauseMillis, PAUSE_AFTER_ERROR_MILLIS));
                }
            }
        } catch (InterruptedException | RuntimeException | AssertionError e) {
            failure = e;
        }
    }

    private synchronized void accepted(int number, boolean isAcknowledged, int port) {
        long now = System.nanoTime();
        longestPauseNanos = Math.max(longestPauseNanos, now - lastNanos);
        lastNanos = now;
        acknowledged.set(number, isAcknowledged);
        acceptedByPort.merge(port, 1L, Long::sum);
    }

    private synchronized void failed(IOException error) {
        if (errors++ == 0) {
            firstError = error.toString();
        }
    }

    /** Returns the number of acknowledged writes. */
    public synchronized int acknowledged() {
        return acknowledged.cardinality();
    }

    private synchronized long acceptedWithout(Node node) {
        return acceptedByPort.values().stream().mapToLong(Long::longValue).sum()
                - acceptedByPort.getOrDefault(node.port(), 0L);
    }

    /** Waits until the given number of further writes are acknowledged. */
    public void awaitWrites(int count) throws IOException {
        awaitWrites(List.of(this), count);
    }

    /** Waits until each writer has the given number of further acknowledgements. */
    public static void awaitWrites(List<TrackingWriter> writers, int count) throws IOException {
        List<Integer> before =
                writers.stream().map(TrackingWriter::acknowledged).toList();
        for (int i = 0; i < writers.size(); i++) {
            TrackingWriter writer = writers.get(i);
            int wanted = before.get(i) + count;
            writer.await("writes are acknowledged", () -> writer.acknowledged() >= wanted);
        }
    }

    /** Waits until other nodes than the given one have accepted further writes, which need not be acknowledged. */
    public void awaitWritesWithout(Node node, int count) throws IOException {
        long wanted = acceptedWithout(node) + count;
        await("other nodes than " + node + " accept writes", () -> acceptedWithout(node) >= wanted);
    }

    private void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + ": " + workload + " " + observe(), () -> failure != null || condition.holds());
        requireNoFailure();
    }

    private void requireNoFailure() {
        if (failure != null) {
            throw new AssertionError("the writer failed: " + failure, failure);
        }
    }

    /** Returns what the writer has experienced since the previous call. */
    public synchronized Observation observe() {
        Observation seen = new Observation(TimeUnit.NANOSECONDS.toMillis(longestPauseNanos), errors, firstError);
        longestPauseNanos = 0;
        errors = 0;
        firstError = "";
        return seen;
    }

    /** Requires that a client finds every write that has been acknowledged so far. */
    public void assertNoneLost(Client reader) throws IOException {
        requireNoFailure();
        BitSet numbers;
        synchronized (this) {
            numbers = (BitSet) acknowledged.clone();
        }
        assertEquals(List.of(), workload.lost(reader, numbers), "acknowledged writes were lost");
    }

    /** Waits for the write in progress, and closes the client. It fails if the workload has failed. */
    @Override
    public void close() throws IOException {
        if (!isClosed) {
            isClosed = true;
            try (client) {
                Await.await("the writer stops", () -> !thread.isAlive());
            }
            requireNoFailure();
        }
    }
}
