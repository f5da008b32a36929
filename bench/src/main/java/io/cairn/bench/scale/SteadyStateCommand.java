package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAccumulator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench steady-state}: overwrites a dataset several times. A pass is counted in updates, because the shape
 * of the levels depends on the bytes written and not on the time.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "steady-state",
        mixinStandardHelpOptions = true,
        description = "Overwrites compressible text several times, beside Kvrocks, and measures the write"
                + " amplification and the disk space of each pass.")
public final class SteadyStateCommand extends Benchmark {
    @Option(names = "--kind", description = "The dataset: ${COMPLETION-CANDIDATES}.")
    private TextDataset.Kind kind = TextDataset.Kind.SESSIONS;

    @Option(names = "--keys", description = "Keys of 1 KB.")
    private long keys = 1_100_000;

    @Option(names = "--passes", description = "Passes, each with as many updates as there are sessions or hash fields.")
    private int passes = 6;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    private record Pass(Measurement updates, double amplification, double peakGigabytes) {}

    /** Lets the servers take turns, one pass at a time. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(keys >= 1 && passes >= 1, "--keys and --passes must be at least 1");
        require(!options.products().isEmpty(), "no server is selected");
        try (Testbed testbed = new Testbed(options, output())) {
            TextDataset data = new TextDataset(kind, new Names("data:", keys));
            testbed.runTogether("text-" + kind + "-" + keys, () -> compare(testbed, data));
            return testbed.status();
        }
    }

    private void compare(Testbed testbed, TextDataset data) throws IOException, InterruptedException {
        TextComparison comparison = new TextComparison(testbed, data);
        comparison.run(data.updates(), nodes -> {
            List<List<Pass>> results = nodes.run(passes, node -> overwrite(testbed, node, data));
            for (int i = 0; i < results.size(); i++) {
                save(testbed, comparison.products().get(i), results.get(i));
            }
            nodes.print(
                    "updates",
                    results.stream()
                            .map(own -> own.stream().map(Pass::updates).toList())
                            .toList());
        });
    }

    private static Pass overwrite(Testbed testbed, Node node, TextDataset data)
            throws IOException, InterruptedException {
        LongAccumulator peakBytes = new LongAccumulator(Math::max, 0);
        Measurement updates = node.complete(
                TextComparison.CLIENTS,
                data.updatesPerPass(),
                data.updates(),
                () -> peakBytes.accumulate(Datasets.tableBytes(node.server().directory())));
        double updatedBytes = data.updatedBytes(updates.outcome().done());
        Pass pass = new Pass(updates, updates.usage().writtenBytes() / updatedBytes, peakBytes.get() / 1e9);
        testbed.print(
                node.product(),
                "pass",
                "%.1f %s; files of up to %.2f GB; %s",
                pass.amplification(),
                FigureFile.AMPLIFICATION,
                pass.peakGigabytes(),
                updates);
        return pass;
    }

    private static void save(Testbed testbed, Product product, List<Pass> results) {
        for (int i = 0; i < results.size(); i++) {
            Pass pass = results.get(i);
            String name = "pass " + (i + 1);
            testbed.save(product, name, FigureFile.AMPLIFICATION, Spread.of(pass.amplification()));
            testbed.save(product, name, FigureFile.FILES, Spread.of(pass.peakGigabytes()));
            testbed.save(
                    product, name, FigureFile.RATE, Spread.of(pass.updates().perSecond()));
        }
    }
}
