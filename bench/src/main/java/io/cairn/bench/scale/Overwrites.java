package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.process.Action;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.SplittableRandom;

/**
 * Measures sustained overwrites in the steady state. The node starts empty and is loaded with SET, so that its levels
 * have the shape that writes give them. Periods are counted in requests, because that shape depends on the bytes written
 * and not on the time.
 *
 * <p><i>Confined to the main thread.</i>
 */
record Overwrites(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings) {
    /** The periods that overwrite the size of the data once, and are not part of the steady state. */
    private static final int WARMUP_PERIODS = 2;

    private static final long MEGABYTES = 768;

    /**
     * Overwrites at full speed, and then mixes reads and writes: without pipelines at the maximum rate and at half of it,
     * and with pipelines for each distribution of the keys.
     *
     * @param isTimed whether one period of {@code --write-seconds} replaces the {@code steadyPeriods}
     */
    void run(int steadyPeriods, boolean isTimed) throws IOException, InterruptedException {
        testbed.run("overwrites", null, product -> {
            try (Node node = testbed.startEmpty(product, testbed.megabytes(MEGABYTES), disk)) {
                testbed.print("load", node.complete(clients, strings.keys().count(), this::insert));
                for (int i = 1; i <= WARMUP_PERIODS; i++) {
                    period("warm-up " + i, node, 0, new LongSummaryStatistics());
                }
                Usage before = node.usage();
                List<Measurement> periods = new ArrayList<>();
                LongSummaryStatistics sizes = new LongSummaryStatistics();
                if (isTimed) {
                    int seconds = testbed.options().writeSeconds;
                    periods.add(period("period of " + seconds + " s", node, seconds, sizes));
                } else {
                    for (int i = 1; i <= steadyPeriods; i++) {
                        periods.add(period("period " + i, node, 0, sizes));
                    }
                }
                summarize(periods, node.usage().since(before), sizes);
                mixed(node);
                testbed.print("condition", "%s", node.condition());
            }
        });
    }

    private byte[][] insert(long sequence, SplittableRandom random) {
        return Traffic.command(
                "SET", strings.keys().scattered(sequence), strings.value().next(random));
    }

    /**
     * Runs one period, and adds the sizes of the row store during it to the given ones.
     *
     * @param seconds its duration, or 0 for half as many SETs as there are keys
     */
    private Measurement period(String what, Node node, int seconds, LongSummaryStatistics allSizes)
            throws IOException, InterruptedException {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        Action sampler = () -> sizes.accept(Datasets.tableBytes(node.server().directory()));
        long requests = Math.max(1, strings.keys().count() / WARMUP_PERIODS);
        Measurement sets = seconds > 0
                ? node.measure(clients, seconds, strings.overwrites(), sampler)
                : node.complete(clients, requests, strings.overwrites(), sampler);
        testbed.print(what, "%s; longest %,.0f ms; row store %s", sets, sets.millis(100), relative(sizes));
        allSizes.combine(sizes);
        return sets;
    }

    private void summarize(List<Measurement> periods, Usage usage, LongSummaryStatistics sizes) {
        long sets = periods.stream().mapToLong(each -> each.outcome().done()).sum();
        double perSecond = sets
                / periods.stream().mapToDouble(each -> each.outcome().seconds()).sum();
        testbed.print(
                "steady state",
                "%,.0f SET/s; per SET: %s µs CPU, %,.0f B written",
                perSecond,
                usage.cpuPer(sets),
                (double) usage.writtenBytes() / sets);
        testbed.print(
                "slowest second",
                "%.2f of the mean; longest request %,.0f ms",
                periods.stream()
                                .mapToLong(each -> each.outcome().slowestSecond())
                                .min()
                                .orElseThrow()
                        / perSecond,
                periods.stream().mapToDouble(each -> each.millis(100)).max().orElseThrow());
        testbed.print("row store", "%s", relative(sizes));
    }

    private String relative(LongSummaryStatistics sizes) {
        return text(
                "%.2f times the live data on average, %.2f at most",
                sizes.getAverage() / strings.bytes(), (double) sizes.getMax() / strings.bytes());
    }

    private void mixed(Node node) throws IOException {
        Traffic.Generator mix = mix(Distribution.UNIFORM);
        int seconds = testbed.options().seconds;
        Measurement max = node.measure(new Node.Clients(clients.connections(), 1), seconds, mix);
        testbed.print("GET and SET, P=1", max);
        Measurement half =
                node.measure(new Node.Clients(clients.connections(), 1, max.perSecond() / 2), 2 * seconds, mix);
        testbed.print(
                "at half that rate",
                "p99 is %.1f times p50 (%.2f ms); %s",
                half.millis(99) / half.millis(50),
                half.millis(50),
                half);
        testbed.print("GET and SET, uniform", node.measure(clients, seconds, mix));
        Traffic.Generator skewed = mix(Distribution.ZIPFIAN);
        testbed.warmUp(node, clients, skewed);
        testbed.print("GET and SET, Zipf", node.measure(clients, seconds, skewed));
    }

    /** Generates half GETs and half SETs. */
    private Traffic.Generator mix(Distribution distribution) {
        return new ClientDataset(DataKind.STRINGS, strings.keys()).mix(distribution);
    }
}
