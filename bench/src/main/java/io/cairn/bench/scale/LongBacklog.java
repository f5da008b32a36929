package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.Replay;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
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
record LongBacklog(
        double perSecond,
        double primaryPerSecond,
        double cpuMicros,
        double primaryCpuMicros,
        double seconds,
        boolean isEstimate)
        implements Rate {

    /** Kills a replica that is in sync, and restarts it after a number of updates. */
    static LongBacklog measure(Node primary, Node replica, MissedUpdates updates, long count, int limitSeconds)
            throws IOException, InterruptedException {
        replica.server().kill();
        long from = primary.server().offset();
        updates.write(count / 3);
        long warmFrom = primary.server().offset();
        Measurement written = updates.write(count - count / 3);
        primary.product().awaitCompactions(primary.server());

        Replay replay = replica.catchUp(primary, limitSeconds);
        Replay.Sample last = replay.last();
        Replay.Sample warm = replay.first(sample -> sample.applied() >= warmFrom);
        Replay.Sample first =
                warm.applied() < last.applied() ? warm : new Replay.Sample(0, false, from, from, Usage.NONE);
        double applied = (double) count * (last.applied() - first.applied()) / (replay.target() - from);
        return new LongBacklog(
                applied / (last.seconds() - first.seconds()),
                written.perSecond(),
                last.usage().since(first.usage()).cpuNanos() / 1e3 / applied,
                written.usage().cpuNanos() / 1e3 / (count - count / 3),
                last.seconds(),
                !replay.isDone());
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
        return text(
                "%,.0f writes/s, %.2f of the primary's %,.0f/s; %.1f µs CPU per write, %.1f on the primary; %s after %.1f s",
                perSecond,
                perSecond / primaryPerSecond,
                primaryPerSecond,
                cpuMicros,
                primaryCpuMicros,
                isEstimate ? "ABANDONED" : "in sync",
                seconds);
    }
}
