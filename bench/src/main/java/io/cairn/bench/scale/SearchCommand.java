package io.cairn.bench.scale;

import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench search}: measures search indexes.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "search",
        mixinStandardHelpOptions = true,
        description =
                "Measures the building and the queries of search indexes, on hashes of 1 KB and on vectors. With --data, the large index and the vector indexes are kept for later runs.")
public final class SearchCommand extends Benchmark {
    private enum Part {
        LUCENE,
        BUILD,
        QUERIES,
        WRITES,
        COMPARE,
        VECTORS,
        ISOLATION,
        EXPIRE,
        RECOVERY,
        TAGS
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "lucene,build,queries,writes,compare,vectors,isolation,expire,recovery,tags",
            description = {
                "lucene: Lucene alone indexes the documents, as the reference for build.",
                "build: FT.CREATE on --documents existing keys; it drops a kept index.",
                "queries: the latency of one client on that index.",
                "writes: a write, and a search that must find it.",
                "compare: queries by tag and by range, beside Kvrocks.",
                "vectors: recall and rate of HNSW against an exact scan, in 1024 MiB.",
                "isolation: the latency of an unrelated SET during an import of texts.",
                "expire: the rate of EXPIRE on keys with vectors.",
                "recovery: the time until many indexes answer after kill -9.",
                "tags: the latency of a search by two tags on a cached index, in 2048 MiB."
            })
    private List<Part> parts = List.of();

    @Option(
            names = "--documents",
            description = "Documents of the parts build and queries, rounded up to a multiple of 5000.")
    private long documents = 5_000_000;

    @Option(names = "--lucene-documents", description = "How many of them Lucene alone indexes. Default: all")
    private @Nullable Long luceneDocuments;

    @Option(names = "--small-documents", description = "Documents of the parts writes, compare and tags.")
    private long smallDocuments = 200_000;

    @Option(names = "--clients", split = ",", defaultValue = "1,16", description = "Connections of the part compare.")
    private List<Integer> clients = List.of();

    @Option(names = "--vectors", description = "The number of vectors.")
    private long vectors = 100_000;

    @Option(names = "--dimensions", description = "Their dimensions, up to 4000.")
    private int dimensions = 384;

    @Option(names = "--ef-construction", description = "EF_CONSTRUCTION of the graph.")
    private int efConstruction = 200;

    @Option(
            names = "--ef-runtime",
            split = ",",
            defaultValue = "10,40,100",
            description = "The values of EF_RUNTIME to measure.")
    private List<Integer> efRuntimes = List.of();

    @Option(names = "--expiring-keys", description = "Keys of the part expire.")
    private long expiringKeys = 10_000;

    @Option(names = "--indexes", description = "Indexes of the part recovery.")
    private int indexes = 500;

    @Option(names = "--recovery-seconds", description = "The longest time that it waits for them.")
    private int recoverySeconds = 60;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Testbed testbed = new Testbed(options, output())) {
            Orders many = new Orders(documents);
            Orders few = new Orders(smallDocuments);
            Embeddings embeddings = new Embeddings(vectors, dimensions);
            LargeIndex large = new LargeIndex(testbed, many);
            SmallIndex small = new SmallIndex(testbed, few);
            IndexCosts costs = new IndexCosts(testbed);
            for (Part part : parts) {
                String title = part.name().toLowerCase(Locale.ROOT);
                switch (part) {
                    case LUCENE ->
                        testbed.runOnCairn(
                                title,
                                null,
                                product -> large.measureLucene(
                                        product, Objects.requireNonNullElse(luceneDocuments, many.count())));
                    case BUILD -> testbed.runOnCairn(title, many, large::measureBuild);
                    case QUERIES -> testbed.runOnCairn(title, many, large::measureQueries);
                    case WRITES -> testbed.runOnCairn(title, few, small::measureWriteAndSearch);
                    case COMPARE -> testbed.run(title, few, product -> small.compare(product, clients));
                    case VECTORS ->
                        testbed.runOnCairn(
                                title,
                                embeddings,
                                new NearestVectors(testbed, embeddings, efConstruction, efRuntimes)::run);
                    case ISOLATION -> testbed.runOnCairn(title, null, costs::measureIsolation);
                    case EXPIRE ->
                        testbed.runOnCairn(title, null, product -> costs.measureExpire(product, expiringKeys));
                    case RECOVERY ->
                        testbed.runOnCairn(
                                title, null, product -> costs.measureRecovery(product, indexes, recoverySeconds));
                    case TAGS -> {
                        List<Double> medians = new ArrayList<>();
                        testbed.runOnCairn(title, few, product -> medians.add(small.measureTwoTags(product)));
                        if (medians.size() == 2) {
                            testbed.print(
                                    options.products().get(0),
                                    "ratio to the baseline",
                                    "%.2f",
                                    medians.get(0) / medians.get(1));
                        }
                    }
                }
            }
            return testbed.status();
        }
    }
}
