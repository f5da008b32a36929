package io.cairn.server.stats;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What took {@code latency-monitor-threshold} milliseconds or longer, by kind of event: the longest of each second, 160 of them.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LatencyEvents {
    /** A command that may take long. */
    public static final String COMMAND = "command";

    /** A command that is declared to be fast. */
    public static final String FAST_COMMAND = "fast-command";

    private static final int MOST_SAMPLES = 160;

    private final Map<String, Series> byEvent = new TreeMap<>();
    private volatile long thresholdNanos = Long.MAX_VALUE;

    /** Keeps nothing until there is a threshold. */
    LatencyEvents() {}

    /** The longest in a second. */
    public record Sample(long atSeconds, long millis) {}

    /** What is known of an event: its samples, oldest first, and the longest of all. */
    public record Series(Deque<Sample> samples, long maxMillis) {}

    /** Sets the threshold; 0 keeps nothing any more. */
    public void thresholdMillis(long millis) {
        thresholdNanos = millis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** Whether anything is kept. */
    public boolean isOn() {
        return thresholdNanos < Long.MAX_VALUE;
    }

    /** Keeps it if it took long. */
    public void add(String event, long nanos, long nowMillis) {
        if (nanos >= thresholdNanos) {
            keep(event, new Sample(nowMillis / 1000, nanos / 1_000_000));
        }
    }

    private synchronized void keep(String event, Sample sample) {
        Series known = byEvent.get(event);
        Deque<Sample> samples = known == null ? new ArrayDeque<>() : known.samples();
        Sample last = samples.peekLast();
        if (last == null || last.atSeconds() != sample.atSeconds()) {
            samples.addLast(sample);
        } else if (last.millis() < sample.millis()) {
            samples.removeLast();
            samples.addLast(sample);
        }
        if (samples.size() > MOST_SAMPLES) {
            samples.removeFirst();
        }
        byEvent.put(event, new Series(samples, Math.max(sample.millis(), known == null ? 0 : known.maxMillis())));
    }

    /** Events that there are samples of. */
    public synchronized List<String> events() {
        return List.copyOf(byEvent.keySet());
    }

    /** What is known of an event, or null. */
    public synchronized @Nullable Series series(String event) {
        Series series = byEvent.get(event);
        return series == null ? null : new Series(new ArrayDeque<>(series.samples()), series.maxMillis());
    }

    /** Forgets events, all if none is named; returns how many there were. */
    public synchronized int forget(Collection<String> events) {
        int before = byEvent.size();
        if (events.isEmpty()) {
            byEvent.clear();
        } else {
            byEvent.keySet().removeAll(events);
        }
        return before - byEvent.size();
    }
}
