package io.cairn.bench.scale;

import io.cairn.bench.process.MemoryLimit;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds and queries an index of more orders than fit into memory. The index stays in the kept dataset, so a later run
 * can query it.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LargeIndex {
    private static final Node.Clients ONE_CLIENT = new Node.Clients(1, 1);

    private final Testbed testbed;
    private final Orders orders;
    private @Nullable Rate lucene;

    private record Rate(long documents, long nanos, long cpuNanos) {
        double perSecond() {
            return documents * 1e9 / nanos;
        }

        double cpuMicros() {
            return cpuNanos / 1e3 / documents;
        }
    }

    LargeIndex(Testbed testbed, Orders orders) {
        this.testbed = testbed;
        this.orders = orders;
    }

    /** Indexes the first orders with {@link LuceneAlone}, under the memory limit and with the JVM options of a server. */
    void measureLucene(Product product, long documents) throws IOException, InterruptedException {
        List<Object> command = new ArrayList<>();
        try (Node node = testbed.startEmpty(product, testbed.megabytes(), SlowDisk.LOCAL)) {
            ProcessHandle.Info server =
                    ProcessHandle.of(node.server().pid()).orElseThrow().info();
            command.add(server.command().orElseThrow());
            Stream.of(server.arguments().orElseThrow())
                    .filter(option -> option.matches("-Xm.*|-XX:(?!.*(Archive|AOT)).*"))
                    .forEach(command::add);
        }
        long count = Math.min(documents, orders.count());
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                LuceneAlone.class.getName(),
                testbed.newDirectory(),
                orders.count(),
                count));
        try (MemoryLimit limit =
                testbed.megabytes() == 0 ? null : MemoryLimit.of("cairn-bench-lucene", testbed.megabytes() << 20)) {
            command.addAll(0, limit == null ? List.of() : limit.prefix());
            String output = Program.run(command.toArray()).orThrow();
            String[] times = output.substring(output.lastIndexOf('\n') + 1).split(" ", -1); // Lucene may log before it.
            lucene = print("Lucene alone", new Rate(count, Long.parseLong(times[0]), Long.parseLong(times[1])));
        }
    }

    private Rate print(String what, Rate rate) {
        testbed.print(
                what,
                "%,d documents in %,.1f s, %,.0f/s; per document: %.1f µs CPU",
                rate.documents(),
                rate.nanos() / 1e9,
                rate.perSecond(),
                rate.cpuMicros());
        testbed.save(what, Map.of(FigureFile.SECONDS, rate.nanos() / 1e9));
        return rate;
    }

    /** Indexes the existing keys, after dropping the index of an earlier run. */
    void measureBuild(Product product) throws IOException, InterruptedException {
        try (Node node = testbed.startInPlace(product, orders, testbed.megabytes(), SlowDisk.LOCAL);
                SearchClient client = new SearchClient(node.server())) {
            if (client.has(Orders.INDEX)) {
                client.call("FT.DROPINDEX " + Orders.INDEX);
            }
            build(node, client);
            testbed.print("afterwards", "%s", node.condition());
            node.server().stop();
        }
    }

    private void build(Node node, SearchClient client) throws IOException, InterruptedException {
        Usage before = node.usage();
        long started = System.nanoTime();
        client.call(Orders.definition(true));
        client.awaitReady(Orders.INDEX, orders.count());
        client.awaitMerges(Orders.INDEX);
        Rate rate = print(
                "FT.CREATE",
                new Rate(
                        orders.count(),
                        System.nanoTime() - started,
                        node.usage().since(before).cpuNanos()));
        if (lucene != null) {
            testbed.print(
                    "ratio to Lucene alone",
                    "%.2f by elapsed time, %.2f by CPU time",
                    rate.perSecond() / lucene.perSecond(),
                    lucene.cpuMicros() / rate.cpuMicros());
        }
        testbed.print(
                "size",
                "%,.0f MiB of index, %,d MiB of data",
                Double.valueOf(client.info(Orders.INDEX, "disk_sz_mb")),
                Datasets.tableBytes(node.server().directory()) >> 20);
    }

    /** Measures one client's searches for ten complete orders, starting with an empty page cache. */
    void measureQueries(Product product) throws IOException, InterruptedException {
        try (Node node = testbed.startInPlace(product, orders, testbed.megabytes(), SlowDisk.LOCAL);
                SearchClient client = new SearchClient(node.server())) {
            if (!client.has(Orders.INDEX)) {
                build(node, client);
            }
            client.awaitReady(Orders.INDEX, orders.count());
            client.awaitMerges(Orders.INDEX);
            List<?> reply = (List<?>) client.call(
                    SearchClient.search(Orders.INDEX, orders.byTwoTags(new SplittableRandom()), "NOCONTENT"));
            if (!reply.get(0).equals((long) Orders.MATCHES)) {
                throw new IOException(
                        "a search by two tags has " + reply.get(0) + " matches instead of " + Orders.MATCHES);
            }
            measure(node, "two tags", orders::byTwoTags, "");
            measure(node, "two tags, SORTBY", orders::byTwoTags, "SORTBY created DESC");
            measure(node, "range", orders::byRange, "");
            measure(node, "two words", Orders::byTwoWords, "");
            testbed.print("afterwards", "%s", node.condition());
            node.server().stop();
        }
    }

    private void measure(Node node, String what, Function<SplittableRandom, String> query, String options)
            throws IOException {
        Traffic.Generator searches =
                (sequence, random) -> SearchClient.search(Orders.INDEX, query.apply(random), options);
        testbed.warmUp(node, ONE_CLIENT, searches);
        Measurement measured = node.measure(ONE_CLIENT, testbed.options().seconds, searches);
        testbed.print(what, "p50 %.2f ms, %s", measured.millis(50), measured);
        testbed.save(what, measured.figures());
    }
}
