package io.cairn.server.monitoring;

import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyHistogram;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Where the counters stood at each minute of the last hour. What lies between two of them is how the server did meanwhile.
 *
 * <p><i>Guarded by its monitor.</i>
 */
final class History {
    private static final int MINUTES = 60;

    private final Counters counters;
    private final Deque<Moment> moments = new ArrayDeque<>();

    /** Counters at a time. */
    private record Moment(long atMillis, long calls, LatencyHistogram latencies) {}

    /**
     * How commands did between two times.
     *
     * @param latencies how long those took that ran in it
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

    private Moment now(long nowMillis) {
        return new Moment(nowMillis, counters.calls(), counters.latencies());
    }

    /** Keeps where the counters stand; to be called each minute. */
    synchronized void note(long nowMillis) {
        moments.addLast(now(nowMillis));
        if (moments.size() > MINUTES + 1) {
            moments.removeFirst();
        }
    }

    private static Span between(Moment from, Moment to) {
        boolean wasReset = to.calls() < from.calls(); // CONFIG RESETSTAT
        return new Span(
                from.atMillis(),
                to.atMillis(),
                wasReset ? to.calls() : to.calls() - from.calls(),
                wasReset ? to.latencies() : to.latencies().since(from.latencies()));
    }

    /** Minute by minute, oldest first; the last one is still under way. */
    synchronized List<Span> minutes(long nowMillis) {
        List<Span> spans = new ArrayList<>();
        Iterator<Moment> later = moments.iterator();
        Moment before = later.next();
        while (later.hasNext()) {
            Moment moment = later.next();
            spans.add(between(before, moment));
            before = moment;
        }
        spans.add(between(before, now(nowMillis)));
        return spans;
    }

    /** The last so many minutes, or as many as are known. */
    synchronized Span last(int minutes, long nowMillis) {
        Moment from = moments.getFirst();
        for (Moment moment : moments) {
            if (moment.atMillis() <= nowMillis - minutes * 60_000L) {
                from = moment;
            }
        }
        return between(from, now(nowMillis));
    }
}
