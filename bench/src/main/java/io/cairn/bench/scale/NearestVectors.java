package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Compares the ten nearest vectors of an HNSW index with those of a FLAT index on the same keys, for one client. Both
 * indexes stay in the kept dataset, so a later run builds neither.
 *
 * <p><i>Confined to the calling thread.</i>
 */
record NearestVectors(Testbed testbed, Embeddings embeddings, int efConstruction, List<Integer> efRuntimes) {
    private static final long MEGABYTES = 1024;
    private static final int TARGETS = 2000;
    private static final int RECALL_TARGETS = 200;
    private static final String FLAT = "flat";
    private static final Node.Clients ONE_CLIENT = new Node.Clients(1, 1);

    void run(Product product) throws IOException, InterruptedException {
        SplittableRandom random = new SplittableRandom(3);
        List<byte[]> targets =
                Stream.generate(() -> embeddings.next(random)).limit(TARGETS).toList();
        String graph = "hnsw" + efConstruction;
        try (Node node = testbed.startInPlace(product, embeddings, testbed.megabytes(MEGABYTES), SlowDisk.LOCAL);
                SearchClient client = new SearchClient(node.server())) {
            provide(node, client, graph, "HNSW 8 EF_CONSTRUCTION " + efConstruction);
            provide(node, client, FLAT, "FLAT 6");
            testbed.print(
                    "setup",
                    "Vector API %s, %s vectors outside graphs",
                    Files.readString(node.server().log()).contains("vector_api=yes") ? "used" : "not used",
                    client.info(graph, "num_docs_without_graph"));
            List<List<String>> nearest = targets.stream()
                    .limit(RECALL_TARGETS)
                    .map(target -> client.keys(search(FLAT, "", target)))
                    .toList();
            Measurement exact = testbed.print("exact scan", measure(node, FLAT, "", targets));
            for (int efRuntime : efRuntimes) {
                String option = " EF_RUNTIME " + efRuntime;
                long found = 0;
                for (int i = 0; i < nearest.size(); i++) {
                    found += client.keys(search(graph, option, targets.get(i))).stream()
                            .filter(nearest.get(i)::contains)
                            .count();
                }
                double recall =
                        (double) found / nearest.stream().mapToInt(List::size).sum();
                Measurement measured = measure(node, graph, option, targets);
                testbed.save(option.strip(), measured.figures());
                testbed.save(option.strip(), Map.of("recall", recall));
                testbed.print(
                        option.strip(),
                        "recall %.3f, %.1f times the exact scan, %s",
                        recall,
                        measured.perSecond() / exact.perSecond(),
                        measured);
            }
            testbed.print("afterwards", "%s", node.condition());
            node.server().stop();
        }
    }

    private void provide(Node node, SearchClient client, String index, String algorithm)
            throws IOException, InterruptedException {
        boolean isNew = !client.has(index);
        Usage before = node.usage();
        long started = System.nanoTime();
        if (isNew) {
            client.call("FT.CREATE " + index + " PREFIX 1 " + Embeddings.PREFIX + " SCHEMA " + Embeddings.FIELD
                    + " VECTOR " + algorithm + " TYPE FLOAT32 DISTANCE_METRIC COSINE DIM " + embeddings.dimensions());
        }
        client.awaitReady(index, embeddings.count());
        client.awaitMerges(index);
        if (isNew) {
            double seconds = secondsSince(started);
            testbed.save("FT.CREATE " + index, Map.of(FigureFile.SECONDS, seconds));
            testbed.print(
                    "FT.CREATE " + index,
                    "%,.1f s, %,.0f/s; per vector: %s µs CPU",
                    seconds,
                    embeddings.count() / seconds,
                    node.usage().since(before).cpuPer(embeddings.count()));
        }
    }

    private Measurement measure(Node node, String index, String option, List<byte[]> targets) throws IOException {
        Traffic.Generator searches =
                (sequence, random) -> search(index, option, targets.get(random.nextInt(targets.size())));
        testbed.warmUp(node, ONE_CLIENT, searches);
        return node.measure(ONE_CLIENT, testbed.options().seconds, searches);
    }

    private static byte[][] search(String index, String option, byte[] target) {
        byte[][] start = SearchClient.search(
                index,
                "*=>[KNN 10 @" + Embeddings.FIELD + " $target" + option + " AS distance]",
                "RETURN 1 distance DIALECT 2 PARAMS 2 target");
        byte[][] command = Arrays.copyOf(start, start.length + 1);
        command[start.length] = target;
        return command;
    }
}
