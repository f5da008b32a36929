package io.cairn.server.monitoring;

import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyHistogram;
import java.util.ArrayList;
import java.util.List;

/**
 * Samples of the last hour: one per minute, and about one per ten seconds while the status page is open. The difference
 * between two samples gives the throughput, latency and cache hit rates of that interval.
 *
 * <p><i>Guarded by its monitor.</i>
 */
final class History {
    /** The INFO sections that a sample needs. */
    static final String[] SECTIONS = {"Replication", "Rows"};

    private static final long HOUR_MILLIS = 3_600_000;
    private static final long MIN_INTERVAL_MILLIS = 9_000; // every second refresh of the page

    private final Counters counters;
    private final List<Sample> samples = new ArrayList<>();

    private record Sample(
            long atMillis,
            long calls,
            LatencyHistogram latencies,
            double lagMillis,
            Lookups rowCache,
            Lookups blockCache) {}

    /** The hits and misses of a cache. */
    record Lookups(long hits, long misses) {
        private static Lookups of(InfoValues info, String... caches) {
            long hits = 0;
            long misses = 0;
            for (String cache : caches) {
                hits += info.number("rows_" + cache + "_cache_hits");
                misses += info.number("rows_" + cache + "_cache_misses");
            }
            return new Lookups(hits, misses);
        }

        private Lookups since(Lookups earlier) {
            boolean wasReplaced = hits < earlier.hits || misses < earlier.misses; // by a full resync, for example
            return wasReplaced ? this : new Lookups(hits - earlier.hits, misses - earlier.misses);
        }

        /** The hit rate in percent; NaN if there were no lookups. */
        double hitPercent() {
            return 100.0 * hits / (hits + misses);
        }
    }

    /**
     * The statistics of an interval.
     *
     * @param latencies the latencies of the commands that ran in it
     * @param lagMillis the replication lag at its end; NaN if there was no replication link
     */
    record Span(
            long fromMillis,
            long toMillis,
            long calls,
            LatencyHistogram latencies,
            double lagMillis,
            Lookups rowCache,
            Lookups blockCache) {
        double callsPerSecond() {
            return calls * 1000.0 / Math.max(1, toMillis - fromMillis);
        }

        /** The latency at a percentile; NaN if no command ran. */
        double millis(double percent) {
            return calls == 0 ? Double.NaN : latencies.percentileNanos(percent) / 1e6;
        }
    }

    History(Counters counters) {
        this.counters = counters;
        samples.add(sample(new InfoValues(), counters.clock.monotonicMillis()));
    }

    private Sample sample(InfoValues info, long nowMillis) {
        return new Sample(
                nowMillis,
                counters.calls(),
                counters.latencies(),
                lagMillis(info),
                Lookups.of(info, "row", "element", "index"),
                Lookups.of(info, "block"));
    }

    /** The apply lag on a replica, and the lag of the slowest replica on a primary. */
    private static double lagMillis(InfoValues info) {
        if (info.has("master_link_status")) {
            return info.isBad("master_link_status")
                    ? Double.NaN
                    : (double) Math.max(0, info.number("apply_lag_millis"));
        }
        return info.groups("slave").values().stream()
                .mapToDouble(replica -> (double) Math.max(0, replica.number("lag_millis")))
                .max()
                .orElse(Double.NaN);
    }

    /** Records a sample, unless the previous one is only a few seconds old. */
    synchronized void note(InfoValues info, long nowMillis) {
        if (samples.isEmpty() || nowMillis - samples.get(samples.size() - 1).atMillis() >= MIN_INTERVAL_MILLIS) {
            samples.add(sample(info, nowMillis));
        }
        while (samples.size() > 1 && samples.get(1).atMillis() <= nowMillis - HOUR_MILLIS) {
            samples.remove(0);
        }
    }

    private static Span between(Sample from, Sample to) {
        boolean wasReset = to.calls() < from.calls(); // CONFIG RESETSTAT
        return new Span(
                from.atMillis(),
                to.atMillis(),
                wasReset ? to.calls() : to.calls() - from.calls(),
                wasReset ? to.latencies() : to.latencies().since(from.latencies()),
                to.lagMillis(),
                to.rowCache().since(from.rowCache()),
                to.blockCache().since(from.blockCache()));
    }

    /** The intervals between the samples, oldest first. Until one is complete, the result is the one in progress. */
    synchronized List<Span> spans(InfoValues info, long nowMillis) {
        List<Span> spans = new ArrayList<>();
        for (int i = 1; i < samples.size(); i++) {
            spans.add(between(samples.get(i - 1), samples.get(i)));
        }
        return spans.isEmpty() ? List.of(last(1, info, nowMillis)) : spans;
    }

    /** The last {@code minutes} minutes, or as many as have been recorded. */
    synchronized Span last(int minutes, InfoValues info, long nowMillis) {
        Sample from = samples.get(0);
        for (Sample sample : samples) {
            if (sample.atMillis() <= nowMillis - minutes * 60_000L) {
                from = sample;
            }
        }
        return between(from, sample(info, nowMillis));
    }
}
