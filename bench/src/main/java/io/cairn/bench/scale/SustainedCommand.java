package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench sustained}: reads and updates for long enough that compactions determine the results.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "sustained",
        mixinStandardHelpOptions = true,
        description = "Measures minutes of reads and updates on compressible text of ten times the memory, beside"
                + " Kvrocks: the rate of each round, write amplification, disk space, and latency at a fixed rate.")
public final class SustainedCommand extends Benchmark {
    private static final Node.Clients PIPELINED = new Node.Clients(50, 16);
    private static final int LATENCY_ROUNDS = 3;
    private static final int LATENCY_ATTEMPTS = 3;

    /** A server sustains a rate if it answers this share of the requests in every round. */
    private static final double SUSTAINED_SHARE = 0.95;

    @Option(names = "--kinds", split = ",", defaultValue = "sessions,hashes", description = "The datasets.")
    private List<TextDataset.Kind> kinds = List.of();

    @Option(names = "--keys", description = "Keys of 1 KB per dataset.")
    private long keys = 5_400_000;

    @Option(names = "--rounds", description = "Rounds of --write-seconds. Those for the latency last --seconds.")
    private int rounds = 10;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** @param fileBytes the size of the SST and blob files afterwards */
    private record Round(Measurement requests, long fileBytes) {}

    /** Measures one dataset after the other. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(
                keys >= 1 && rounds >= 1 && options.seconds >= 1 && options.writeSeconds >= 1,
                "--keys, --rounds, --seconds and --write-seconds must be at least 1");
        require(!options.products().isEmpty(), "no server is selected");
        try (Testbed testbed = new Testbed(options, output())) {
            for (TextDataset.Kind kind : kinds) {
                TextDataset data = new TextDataset(kind, new Names("data:", keys));
                testbed.runTogether(data.name(), () -> compare(testbed, data));
            }
            return testbed.status();
        }
    }

    private void compare(Testbed testbed, TextDataset data) throws IOException, InterruptedException {
        List<Product> products =
                options.products().stream().map(SustainedCommand::withLz4).toList();
        WorkerTrial trial = new WorkerTrial(testbed, SlowDisk.LOCAL, testbed.megabytes(), PIPELINED, data.mix());
        trial.compare(products, data, nodes -> {
            nodes.run(1, node -> {
                node.awaitKeyFilter();
                return node.measure(PIPELINED, options.warmupSeconds(node.product()), data.mix());
            });
            List<List<Round>> results = nodes.run(rounds, node -> {
                Measurement requests = node.measure(PIPELINED, options.writeSeconds, data.mix());
                testbed.print(node.product(), "round", "%s", requests);
                return new Round(requests, Datasets.tableBytes(node.server().directory()));
            });
            List<List<Measurement>> rates = results.stream()
                    .map(own -> own.stream().map(Round::requests).toList())
                    .toList();
            nodes.print("mix", rates);
            for (int i = 0; i < products.size(); i++) {
                summarize(testbed, products.get(i), data, results.get(i));
            }
            nodes.print("fixed rate", atFixedRate(testbed, nodes, data, slowest(rates)));
        });
    }

    /** With different algorithms, one server would trade CPU time for disk space and the other would not. */
    private static Product withLz4(Product product) {
        return product.isCairn()
                ? product.with("--rocksdb-compression", "lz4")
                : product.with("--rocksdb.compression", "lz4", "--rocksdb.compression_start_level", "0");
    }

    private static void summarize(Testbed testbed, Product product, TextDataset data, List<Round> results) {
        long requests = 0;
        long writtenBytes = 0;
        for (int i = 0; i < results.size(); i++) {
            Measurement round = results.get(i).requests();
            requests += round.outcome().done();
            writtenBytes += round.usage().writtenBytes();
            testbed.save(product, "round " + (i + 1), FigureFile.RATE, Spread.of(round.perSecond()));
        }
        double amplification = writtenBytes / data.updatedBytes(requests);
        Spread gigabytes = Spread.of(results, round -> round.fileBytes() / 1e9);
        testbed.print(
                product, "disk", "%.1f %s; files of %s GB", amplification, FigureFile.AMPLIFICATION, gigabytes.text());
        testbed.save(product, "mix", FigureFile.AMPLIFICATION, Spread.of(amplification));
        testbed.save(product, "mix", FigureFile.FILES, gigabytes);
    }

    /** Offers all servers half of the lowest rate with or without pipelines, and less if one does not sustain that. */
    private List<List<Measurement>> atFixedRate(Testbed testbed, Rotation nodes, TextDataset data, double slowestRound)
            throws IOException, InterruptedException {
        double perSecond = Math.min(slowestRound, slowest(withoutPipelines(nodes, data, 1, 0)));
        for (int attempt = 1; ; attempt++) {
            perSecond = Math.max(1, perSecond / 2);
            testbed.print("offered rate", "%,.0f/s", perSecond);
            testbed.save("fixed rate", Map.of(FigureFile.OFFERED, perSecond));
            List<List<Measurement>> results = withoutPipelines(nodes, data, LATENCY_ROUNDS, perSecond);
            if (slowest(results) >= SUSTAINED_SHARE * perSecond || attempt == LATENCY_ATTEMPTS) {
                return results; // the report shows the offered rate beside the answered one
            }
        }
    }

    private List<List<Measurement>> withoutPipelines(Rotation nodes, TextDataset data, int count, double perSecond)
            throws IOException, InterruptedException {
        Node.Clients clients = new Node.Clients(PIPELINED.connections(), 1, perSecond);
        return nodes.run(count, node -> node.measure(clients, options.seconds, data.mix()));
    }

    private static double slowest(List<List<Measurement>> results) {
        return Spread.of(results.stream().flatMap(List::stream).toList(), Measurement::perSecond)
                .min();
    }
}
