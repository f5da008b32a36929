package io.cairn.server.monitoring;

import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyHistogram;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Samples of the command counters for each minute of the last hour. The difference between two samples gives the
 * throughput and latency of that interval.
 *
 * <p><i>Guarded by its monitor.</i>
 */
final class History {
    private static final int MINUTES = 60;

    private final Counters counters;
    private final Deque<Sample> samples = new ArrayDeque<>();

    /** A sample of the counters. */
    private record Sample(long atMillis, long calls, LatencyHistogram latencies) {}

    /**
     * The command statistics of an interval.
     *
     * @param latencies the latencies of the commands that ran in it
     */
    record Span(long fromMillis, long toMillis, long calls, LatencyHistogram latencies) {
        double callsPerSecond() {
            return calls * 1000.0 / Math.max(1, toMillis - fromMillis);
        }

        double millis(double percent) {
            return latencies.percentileNanos(percent) / 1e6;
        }
    }

    History(Counters counters) {
        this.counters = counters;
        note(System.currentTimeMillis());
    }

    private Sample now(long nowMillis) {
        return new Sample(nowMillis, counters.calls(), counters.latencies());
    }

    /** Records a sample. Call it once per minute. */
    synchronized void note(long nowMillis) {
        samples.addLast(now(nowMillis));
        if (samples.size() > MINUTES + 1) {
            samples.removeFirst();
        }
    }

    private static Span between(Sample from, Sample to) {
        boolean wasReset = to.calls() < from.calls(); // CONFIG RESETSTAT
        return new Span(
                from.atMillis(),
                to.atMillis(),
                wasReset ? to.calls() : to.calls() - from.calls(),
                wasReset ? to.latencies() : to.latencies().since(from.latencies()));
    }

    /** One interval per minute, oldest first. The last one is still in progress. */
    synchronized List<Span> minutes(long nowMillis) {
        List<Span> spans = new ArrayList<>();
        Iterator<Sample> later = samples.iterator();
        Sample before = later.next();
        while (later.hasNext()) {
            Sample sample = later.next();
            spans.add(between(before, sample));
            before = sample;
        }
        spans.add(between(before, now(nowMillis)));
        return spans;
    }

    /** The last {@code minutes} minutes, or as many as have been recorded. */
    synchronized Span last(int minutes, long nowMillis) {
        Sample from = samples.getFirst();
        for (Sample sample : samples) {
            if (sample.atMillis() <= nowMillis - minutes * 60_000L) {
                from = sample;
            }
        }
        return between(from, now(nowMillis));
    }
}
