package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.Background;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Measures what indexes cost the rest of a server. Each result is a ratio of two measurements of the same build.
 *
 * <p><i>Confined to the calling thread.</i>
 */
record IndexCosts(Testbed testbed) {
    private static final int TEXT_BYTES = 10_000;
    private static final int IMPORT_PIPELINE = 10;
    private static final int IMPORTED_KEYS = 50_000;
    private static final int DIMENSIONS = 1536;
    private static final int TENANT_KEYS = 20;
    private static final int SESSION_WRITES_PER_TENANT = 200;
    private static final Node.Clients PROBE = new Node.Clients(1, 1, 500);
    private static final Node.Clients LOADER = new Node.Clients(1, 32);
    private static final Node.Clients EXPIRERS = new Node.Clients(4, 16);

    private record Import(double perSecond, double probeMillis) {}

    /** Compares the latency of an unrelated SET during an import of texts with and without an index. */
    void measureIsolation(Product product) throws IOException, InterruptedException {
        SplittableRandom words = new SplittableRandom(1);
        List<byte[]> texts = Stream.generate(() -> Arrays.copyOf(ascii(Orders.text(TEXT_BYTES / 3, words)), TEXT_BYTES))
                .limit(200)
                .toList();
        Traffic.Generator articles = (sequence, random) -> Traffic.command(
                "HSET",
                ascii("article:" + random.nextInt(IMPORTED_KEYS)),
                ascii("body"),
                texts.get(random.nextInt(texts.size())));
        try (Node node = testbed.startEmpty(product, testbed.megabytes(), SlowDisk.LOCAL);
                SearchClient client = new SearchClient(node.server())) {
            client.call("FT.CREATE articles PREFIX 1 article: SCHEMA body TEXT");
            client.awaitReady("articles", 0);
            importTexts(node, articles, 0, testbed.options().warmupSeconds);
            int seconds = testbed.options().seconds;
            Import indexed = print("with an index", importTexts(node, articles, 0, seconds));
            client.call("FT.DROPINDEX articles");
            Import paced = print("without, same rate", importTexts(node, articles, indexed.perSecond(), seconds));
            Import plain = print("without an index", importTexts(node, articles, 0, seconds));
            testbed.print(
                    "ratio of SET p99",
                    "%.2f; %.2f at the same rate",
                    indexed.probeMillis() / plain.probeMillis(),
                    indexed.probeMillis() / paced.probeMillis());
        }
    }

    private Import print(String what, Import measured) {
        testbed.print(what, "%,.0f texts/s, SET p99 %.2f ms", measured.perSecond(), measured.probeMillis());
        testbed.save(what, Map.of(FigureFile.RATE, measured.perSecond(), FigureFile.P99, measured.probeMillis()));
        return measured;
    }

    private static Import importTexts(Node node, Traffic.Generator articles, double perSecond, int seconds)
            throws IOException, InterruptedException {
        Background<Measurement> imported = new Background<>(
                "import-texts", () -> node.measure(new Node.Clients(1, IMPORT_PIPELINE, perSecond), seconds, articles));
        Measurement probe = node.measure(PROBE, seconds, (sequence, random) -> session(sequence));
        return new Import(imported.result().perSecond(), probe.millis(99));
    }

    private static byte[][] session(long sequence) {
        return Traffic.command("SET", ascii("session:" + sequence % 100), new byte[200]);
    }

    /** Compares the rate of EXPIRE on keys with vectors with and without an index. */
    void measureExpire(Product product, long keys) throws IOException, InterruptedException {
        Embeddings embeddings = new Embeddings(keys, DIMENSIONS);
        Traffic.Generator expire =
                (sequence, random) -> Traffic.command("EXPIRE", ascii("text:" + random.nextLong(keys)), ascii("3600"));
        try (Node node = testbed.startEmpty(product, testbed.megabytes(), SlowDisk.LOCAL);
                SearchClient client = new SearchClient(node.server())) {
            node.complete(
                    LOADER,
                    keys,
                    (sequence, random) ->
                            Traffic.command("HSET", ascii("text:" + sequence), ascii("v"), embeddings.next(random)));
            testbed.warmUp(node, EXPIRERS, expire);
            client.call("FT.CREATE texts PREFIX 1 text: SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DISTANCE_METRIC COSINE DIM "
                    + DIMENSIONS);
            client.awaitReady("texts", keys);
            testbed.warmUp(node, EXPIRERS, expire);
            Measurement indexed =
                    testbed.print("with an index", node.measure(EXPIRERS, testbed.options().seconds, expire));
            client.call("FT.DROPINDEX texts");
            Measurement plain =
                    testbed.print("without an index", node.measure(EXPIRERS, testbed.options().seconds, expire));
            testbed.print("ratio of EXPIRE rates", "%.2f", indexed.perSecond() / plain.perSecond());
        }
    }

    /** Compares the time from a start after {@code kill -9} until all indexes answer, for one index and for one per tenant. */
    void measureRecovery(Product product, int tenants, int maxSeconds) throws IOException, InterruptedException {
        double one = recover(product, tenants, List.of("tenant"), maxSeconds);
        double many = recover(
                product,
                tenants,
                IntStream.range(0, tenants).mapToObj(i -> "tenant" + i + ":").toList(),
                maxSeconds);
        testbed.print("ratio of recovery times", "%s%.2f", many < maxSeconds ? "" : "over ", many / one);
    }

    /** Each index is named after its prefix. */
    private double recover(Product product, int tenants, List<String> indexes, int maxSeconds)
            throws IOException, InterruptedException {
        try (Node node = testbed.startEmpty(product, testbed.megabytes(), SlowDisk.LOCAL)) {
            node.complete(LOADER, (long) tenants * TENANT_KEYS, tenantKeys(tenants, "old"));
            try (SearchClient client = new SearchClient(node.server())) {
                indexes.forEach(
                        index -> client.call("FT.CREATE " + index + " PREFIX 1 " + index + " SCHEMA topic TAG"));
                client.awaitDurable();
            }
            node.complete(LOADER, (long) tenants * SESSION_WRITES_PER_TENANT, (sequence, random) -> session(sequence));
            node.complete(LOADER, tenants, tenantKeys(tenants, "new"));
            node.server().kill();
            long started = System.nanoTime();
            long startMillis = node.server().start("--search-timeout", "100");
            int answered = 0;
            try (SearchClient client = new SearchClient(node.server())) {
                while (answered < indexes.size() && System.nanoTime() - started < maxSeconds * 1e9) {
                    answered += answers(client, indexes.get(answered), tenants / indexes.size()) ? 1 : 0;
                }
            }
            double seconds = secondsSince(started);
            testbed.print(
                    "indexes: " + indexes.size(),
                    "%d answer after %.1f s, and PING after %.1f s; %.1f s CPU",
                    answered,
                    seconds,
                    startMillis / 1e3,
                    node.server().cpuNanos() / 1e9);
            testbed.save(
                    indexes.size() == 1 ? "one index" : "an index per tenant",
                    Map.of(answered < indexes.size() ? FigureFile.ABANDONED : FigureFile.SECONDS, seconds));
            return seconds;
        }
    }

    private static Traffic.Generator tenantKeys(int tenants, String topic) {
        return (sequence, random) -> Traffic.command(
                "HSET", ascii("tenant" + sequence % tenants + ":" + sequence / tenants), ascii("topic"), ascii(topic));
    }

    private static boolean answers(SearchClient client, String index, long expected)
            throws IOException, InterruptedException {
        try {
            Object reply = client.call("FT.SEARCH " + index + " @topic:{new} LIMIT 0 0 TIMEOUT 0");
            if (!reply.equals(List.of(expected))) {
                throw new IOException("the index " + index + " finds " + reply + " keys instead of " + expected);
            }
            return true;
        } catch (JedisDataException e) {
            if (!String.valueOf(e.getMessage()).startsWith("INDEXING")) {
                throw e;
            }
            Thread.sleep(20);
            return false;
        }
    }
}
