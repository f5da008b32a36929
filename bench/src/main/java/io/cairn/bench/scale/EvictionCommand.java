package io.cairn.bench.scale;

import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench eviction}: measures Cairn as a cache with {@code maxdisk}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "eviction",
        mixinStandardHelpOptions = true,
        description = "Measures a cache with maxdisk: its size, its write rate, and its misses against those of Redis"
                + " 8.6. The values are 1,000 random bytes.")
public final class EvictionCommand extends Benchmark {
    private enum Part {
        SIZE,
        RATE,
        MISSES,
        HITS,
        KEYS
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "size,rate,misses,hits",
            description = {
                "size: live data and files while five times the limit is written, with kill -9 and a failover, and"
                        + " after halving the limit.",
                "rate: SET of new keys at the limit, and without a limit.",
                "misses: against Redis with as many keys, at --small-limit.",
                "hits: against Redis in the same memory.",
                "keys: memory and precision with --keys small keys."
            })
    private List<Part> parts = List.of();

    @Option(names = "--limit", paramLabel = "MIB", description = "maxdisk.")
    private long limitMegabytes = 4096;

    @Option(names = "--small-limit", paramLabel = "MIB", description = "maxdisk of the part misses.")
    private long smallLimitMegabytes = 16;

    @Option(names = "--keys", description = "Keys of the part keys.")
    private long keys = 48_000_000;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Testbed testbed = new Testbed(options, output())) {
            DiskLimit limit = new DiskLimit(testbed, limitMegabytes << 20);
            CacheMisses misses = new CacheMisses(testbed);
            Dataset.Group small = Dataset.Group.strings(keys, Value.SHORT);
            Dataset full = Dataset.of(limit.strings());
            for (Part part : parts) {
                String title = part.name().toLowerCase(Locale.ROOT);
                switch (part) {
                    case SIZE -> testbed.runOnCairn(title, null, limit::size);
                    case RATE -> testbed.runOnCairn(title, full, limit::rate);
                    case MISSES ->
                        testbed.runOnCairn(
                                title, null, product -> misses.withSameKeys(product, smallLimitMegabytes << 20));
                    case HITS -> testbed.runOnCairn(title, full, product -> misses.inSameMemory(product, limit));
                    case KEYS ->
                        testbed.runOnCairn(title, Dataset.of(small), product -> limit.smallKeys(product, small));
                }
            }
            return testbed.status();
        }
    }
}
