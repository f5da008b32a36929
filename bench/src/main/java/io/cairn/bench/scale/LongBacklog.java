package io.cairn.bench.scale;

import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;

/**
 * The rate at which a restarted replica applies a long backlog, and the rate at which its primary wrote it. Each node has
 * the machine to itself, and both rates omit the first third as a warm-up.
 *
 * <p><i>Immutable.</i>
 *
 * @param seconds the time from the start of the process until the whole backlog is applied
 * @param cpuMicros the replica's CPU time per update
 */
record LongBacklog(double perSecond, double primaryPerSecond, double cpuMicros, double seconds, boolean isEstimate)
        implements Rate {
    private static final long POLL_MILLIS = 100;

    private record Sample(long offset, long nanos, long cpuNanos) {}

    /** Kills a replica that is in sync, and restarts it after a number of updates. */
    static LongBacklog measure(Node primary, Node replica, MissedUpdates updates, long count, int limitSeconds)
            throws IOException, InterruptedException {
        replica.server().kill();
        long from = primary.replication("master_repl_offset");
        updates.write(count / 3);
        long warmFrom = primary.replication("master_repl_offset");
        Measurement written = updates.write(count - count / 3);
        long to = primary.replication("master_repl_offset");
        primary.product().awaitCompactions(primary.server());

        long started = System.nanoTime();
        replica.startAsReplicaOf(primary);
        Sample first = new Sample(from, started, 0);
        Sample last = first;
        while (last.offset() < to && (last.nanos() - started) / 1e9 < limitSeconds) {
            if (first.offset() < warmFrom && last.offset() >= warmFrom) {
                first = last;
            }
            Thread.sleep(POLL_MILLIS);
            last = new Sample(
                    Math.min(to, replica.replication("slave_repl_offset")),
                    System.nanoTime(),
                    replica.usage().cpuNanos());
        }
        double applied = (double) count * (last.offset() - first.offset()) / (to - from);
        return new LongBacklog(
                applied * 1e9 / (last.nanos() - first.nanos()),
                written.perSecond(),
                (last.cpuNanos() - first.cpuNanos()) / 1e3 / applied,
                (last.nanos() - started) / 1e9,
                last.offset() < to);
    }

    @Override
    public Map<String, Double> figures() {
        return Map.of(
                FigureFile.RATE,
                perSecond,
                FigureFile.RATIO_TO_PRIMARY,
                perSecond / primaryPerSecond,
                FigureFile.CPU,
                cpuMicros);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,.0f writes/s, %.2f of the primary's %,.0f/s; %.1f µs CPU per write; %s after %.1f s",
                perSecond,
                perSecond / primaryPerSecond,
                primaryPerSecond,
                cpuMicros,
                isEstimate ? "ABANDONED" : "in sync",
                seconds);
    }
}
