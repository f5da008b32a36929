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
 * The latency monitor: records events that took at least {@code latency-monitor-threshold} milliseconds. For each event
 * type it keeps the maximum per second, up to 160 samples.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LatencyEvents {
    /** A command that is not declared to be fast. */
    public static final String COMMAND = "command";

    /** A command that is declared to be fast. */
    public static final String FAST_COMMAND = "fast-command";

    private static final int MAX_SAMPLES = 160;

    private final Map<String, Series> byEvent = new TreeMap<>();
    private volatile long thresholdNanos = Long.MAX_VALUE;

    /** Creates a monitor that is disabled until a threshold is set. */
    LatencyEvents() {}

    /** The maximum latency within one second. */
    public record Sample(long atSeconds, long millis) {}

    /** The samples of an event, oldest first, and its all-time maximum. */
    public record Series(Deque<Sample> samples, long maxMillis) {}

    /** Sets the threshold; 0 disables the monitor. */
    public void thresholdMillis(long millis) {
        thresholdNanos = millis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** Whether the monitor is enabled. */
    public boolean isOn() {
        return thresholdNanos < Long.MAX_VALUE;
    }

    /** Records an event if it reaches the threshold. */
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
        if (samples.size() > MAX_SAMPLES) {
            samples.removeFirst();
        }
        byEvent.put(event, new Series(samples, Math.max(sample.millis(), known == null ? 0 : known.maxMillis())));
    }

    /** The events that have samples. */
    public synchronized List<String> events() {
        return List.copyOf(byEvent.keySet());
    }

    /** Returns a copy of an event's samples, or null. */
    public synchronized @Nullable Series series(String event) {
        Series series = byEvent.get(event);
        return series == null ? null : new Series(new ArrayDeque<>(series.samples()), series.maxMillis());
    }

    /** Resets the given events, or all if none is given; returns how many were reset. */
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
