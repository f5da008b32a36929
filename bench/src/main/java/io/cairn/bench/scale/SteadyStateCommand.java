package io.cairn.bench.scale;

import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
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

    /** Lets the servers take turns, one pass at a time. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(keys >= 1 && passes >= 1, "--keys and --passes must be at least 1");
        require(!options.products().isEmpty(), "no server is selected");
        TextDataset data = new TextDataset(kind, new Names("data:", keys));
        try (Testbed testbed = new Testbed(options, output())) {
            testbed.runTogether(
                    "text-" + kind + "-" + keys,
                    () -> new TextComparison(testbed, data).run(data.updates(), nodes -> {
                        for (int pass = 1; pass <= passes; pass++) {
                            String name = "pass " + pass;
                            nodes.run(1, node -> overwrite(testbed, name, node, data));
                        }
                    }));
            return testbed.status();
        }
    }

    private static Measurement overwrite(Testbed testbed, String pass, Node node, TextDataset data)
            throws IOException, InterruptedException {
        LongAccumulator peakBytes = new LongAccumulator(Math::max, 0);
        Measurement updates = node.complete(
                TextComparison.CLIENTS,
                data.updatesPerPass(),
                data.updates(),
                () -> peakBytes.accumulate(Datasets.tableBytes(node.server().directory())));
        double amplification = updates.usage().writtenBytes()
                / data.updatedBytes(updates.outcome().done());
        double gigabytes = peakBytes.get() / 1e9;
        testbed.print(
                node.product(),
                pass,
                "%.1f %s; files of up to %.2f GB; %s",
                amplification,
                FigureFile.AMPLIFICATION,
                gigabytes,
                updates);
        testbed.save(node.product(), pass, FigureFile.AMPLIFICATION, Spread.of(amplification));
        testbed.save(node.product(), pass, FigureFile.FILES, Spread.of(gigabytes));
        testbed.save(node.product(), pass, FigureFile.RATE, Spread.of(updates.perSecond()));
        return updates;
    }
}
