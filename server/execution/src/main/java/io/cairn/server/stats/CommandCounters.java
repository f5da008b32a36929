package io.cairn.server.stats;

import io.cairn.engine.keyspace.batch.KeyLookups;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Per-thread call counts and times of each command, updated with plain additions and without contention.
 *
 * <p>Only the owning thread writes. Other threads may read, and {@link #reset} may lose a concurrent update.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandCounters implements KeyLookups.Counter {
    private final AtomicLongArray calls;
    private final AtomicLongArray nanos;
    private final AtomicLongArray failed;
    private final AtomicLongArray rejected;
    private final AtomicReferenceArray<LatencyHistogram> latencies;
    private final AtomicLongArray lookups = new AtomicLongArray(2);

    CommandCounters(int commands) {
        calls = new AtomicLongArray(commands);
        nanos = new AtomicLongArray(commands);
        failed = new AtomicLongArray(commands);
        rejected = new AtomicLongArray(commands);
        latencies = new AtomicReferenceArray<>(commands);
    }

    /** Counts a call of the command with index {@code command}. */
    public void called(int command, long tookNanos, boolean withError) {
        add(calls, command, 1);
        add(nanos, command, tookNanos);
        if (withError) {
            add(failed, command, 1);
        }
        LatencyHistogram latency = latencies.getPlain(command);
        if (latency == null) {
            latency = new LatencyHistogram();
            latencies.set(command, latency);
        }
        latency.add(tookNanos);
    }

    @Override
    public void lookedUp(int hits, int misses) {
        add(lookups, 0, hits);
        add(lookups, 1, misses);
    }

    /** Counts a call that was rejected before execution. */
    public void refused(int command) {
        add(rejected, command, 1);
    }

    /** Counts the failure of a call that was already counted. */
    public void failedLater(int command) {
        add(failed, command, 1);
    }

    private static void add(AtomicLongArray counts, int index, long more) {
        counts.setPlain(index, counts.getPlain(index) + more);
    }

    long calls() {
        long sum = 0;
        for (int i = 0; i < calls.length(); i++) {
            sum += calls.getOpaque(i);
        }
        return sum;
    }

    long nanos() {
        long sum = 0;
        for (int i = 0; i < nanos.length(); i++) {
            sum += nanos.getOpaque(i);
        }
        return sum;
    }

    long calls(int command) {
        return calls.getOpaque(command);
    }

    long nanos(int command) {
        return nanos.getOpaque(command);
    }

    long failed(int command) {
        return failed.getOpaque(command);
    }

    long rejected(int command) {
        return rejected.getOpaque(command);
    }

    long hits() {
        return lookups.getOpaque(0);
    }

    long misses() {
        return lookups.getOpaque(1);
    }

    @Nullable
    LatencyHistogram latency(int command) {
        return latencies.getOpaque(command);
    }

    void addLatencies(LatencyHistogram sum) {
        for (int i = 0; i < latencies.length(); i++) {
            LatencyHistogram latency = latencies.getOpaque(i);
            if (latency != null) {
                sum.add(latency);
            }
        }
    }

    void reset() {
        lookups.setOpaque(0, 0);
        lookups.setOpaque(1, 0);
        for (int i = 0; i < calls.length(); i++) {
            calls.setOpaque(i, 0);
            nanos.setOpaque(i, 0);
            failed.setOpaque(i, 0);
            rejected.setOpaque(i, 0);
            latencies.set(i, null);
        }
    }
}
