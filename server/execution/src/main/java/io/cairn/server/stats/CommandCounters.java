package io.cairn.server.stats;

import io.cairn.engine.keyspace.batch.KeyLookups;
import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Per-thread call counts and costs of each command, updated with plain additions and without contention.
 *
 * <p>Only the owning thread writes. Other threads may read, and {@link #reset} may lose a concurrent update.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandCounters implements KeyLookups.Counter {
    /** What is counted for each command. */
    enum Count {
        CALLS,
        NANOS,
        FAILED,
        REJECTED,
        DISK_READS,
        DISK_NANOS,
        WRITTEN_BYTES
    }

    static final int COUNTS = Count.values().length;
    private static final long IDLE = Long.MIN_VALUE;

    private final AtomicLongArray counts; // those of one command are adjacent
    private final AtomicReferenceArray<LatencyHistogram> latencies;
    private final AtomicLongArray lookups = new AtomicLongArray(2);

    private volatile long busySinceNanos = IDLE;

    CommandCounters(int commands) {
        counts = new AtomicLongArray(commands * COUNTS);
        latencies = new AtomicReferenceArray<>(commands);
    }

    /** Counts a call of the command with index {@code command}. */
    public void called(int command, CommandCost cost, boolean withError) {
        add(command, Count.CALLS, 1);
        add(command, Count.NANOS, cost.nanos());
        add(command, Count.DISK_READS, cost.diskReads());
        add(command, Count.DISK_NANOS, cost.diskNanos());
        add(command, Count.WRITTEN_BYTES, cost.writtenBytes());
        if (withError) {
            add(command, Count.FAILED, 1);
        }
        LatencyHistogram latency = latencies.getPlain(command);
        if (latency == null) {
            latency = new LatencyHistogram();
            latencies.set(command, latency);
        }
        latency.add(cost.nanos());
    }

    @Override
    public void lookedUp(int hits, int misses) {
        add(lookups, 0, hits);
        add(lookups, 1, misses);
    }

    /** Notes that a pool thread begins or ends its work for a client. */
    public void busy(boolean isBusy) {
        busySinceNanos = isBusy ? Stopwatch.nanos() : IDLE;
    }

    long busyNanos() {
        long since = busySinceNanos;
        return since == IDLE ? 0 : Stopwatch.nanos() - since;
    }

    /** Counts a call that was rejected before execution. */
    public void refused(int command) {
        add(command, Count.REJECTED, 1);
    }

    /** Counts the failure of a call that was already counted. */
    public void failedLater(int command) {
        add(command, Count.FAILED, 1);
    }

    private void add(int command, Count count, long more) {
        add(counts, command * COUNTS + count.ordinal(), more);
    }

    private static void add(AtomicLongArray counts, int index, long more) {
        counts.setPlain(index, counts.getPlain(index) + more);
    }

    /** Adds the counts of a command to an array that is indexed by {@link Count}. */
    void addTo(long[] sums, int command) {
        for (int i = 0; i < COUNTS; i++) {
            sums[i] += counts.getOpaque(command * COUNTS + i);
        }
    }

    /** The sum over all commands. */
    long sum(Count count) {
        long sum = 0;
        for (int i = count.ordinal(); i < counts.length(); i += COUNTS) {
            sum += counts.getOpaque(i);
        }
        return sum;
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
        for (int i = 0; i < counts.length(); i++) {
            counts.setOpaque(i, 0);
        }
        for (int i = 0; i < latencies.length(); i++) {
            latencies.set(i, null);
        }
    }
}
