package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.JsonValues;
import java.io.IOException;
import java.util.LongSummaryStatistics;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the size of the row store relative to the data: for JSON, and under sustained overwrites.
 *
 * <p><i>Confined to the main thread.</i>
 */
record DiskSpace(Testbed testbed, SlowDisk disk, Node.Clients clients) {
    private static final long OVERWRITE_MEGABYTES = 768;
    private static final int RECORDS_PER_VALUE = 5;

    /** Writes JSON values of about 750 bytes to an empty node. */
    void compression(long count) throws IOException, InterruptedException {
        Names keys = new Names("json:", count);
        testbed.run("JSON", null, product -> {
            // Kvrocks does not compress unless it is configured to.
            Product compressing = product.isCairn()
                    ? product
                    : product.with("--rocksdb.compression", "zstd", "--rocksdb.compression_start_level", "0");
            try (Node node = testbed.startEmpty(compressing, testbed.megabytes(), disk)) {
                LongAdder bytes = new LongAdder();
                testbed.print("SET", node.complete(clients, count, (sequence, random) -> {
                    StringJoiner records = new StringJoiner(",", "[", "]");
                    for (int i = 0; i < RECORDS_PER_VALUE; i++) {
                        records.add(JsonValues.document(sequence * RECORDS_PER_VALUE + i, random));
                    }
                    bytes.add(Names.BYTES + records.length());
                    return Traffic.command("SET", keys.scattered(sequence), ascii(records.toString()));
                }));
                Thread.sleep(TimeUnit.SECONDS.toMillis(testbed.options().seconds)); // An idle server may compact.
                node.server().stop();
                node.server().start(); // All rows are now in files.
                product.awaitCompactions(node.server());
                long stored = Datasets.tableBytes(node.server().directory());
                testbed.print(
                        "compression",
                        "%.2f: %,d MiB of data take %,d MiB",
                        (double) stored / bytes.sum(),
                        bytes.sum() >> 20,
                        stored >> 20);
            }
        });
    }

    /** Overwrites values of 1 KB at full speed, and then mixes reads and writes at half the maximum rate. */
    void overwrites(long count) throws IOException, InterruptedException {
        Dataset.Group strings = Dataset.Group.strings(count, Value.LONG);
        Dataset dataset = Dataset.of(strings);
        testbed.run("overwrites", dataset, product -> {
            try (Node node = testbed.start(product, dataset, testbed.megabytes(OVERWRITE_MEGABYTES), disk)) {
                node.measure(clients, testbed.options().warmupSeconds, strings.overwrites());
                sustained(node, strings);
                mixed(node, strings);
                testbed.print("condition", "%s", node.condition());
            }
        });
    }

    private void sustained(Node node, Dataset.Group strings) throws IOException, InterruptedException {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        Measurement sets = node.measure(
                clients,
                testbed.options().writeSeconds,
                strings.overwrites(),
                () -> sizes.accept(Datasets.tableBytes(node.server().directory())));
        testbed.print("SET", sets);
        testbed.print(
                "slowest second",
                "%.2f of the mean; longest request %,.0f ms",
                sets.outcome().slowestSecond() / sets.perSecond(),
                sets.millis(100));
        testbed.print(
                "row store",
                "at most %.2f times the live data, %.2f on average",
                (double) sizes.getMax() / strings.bytes(),
                sizes.getAverage() / strings.bytes());
    }

    private void mixed(Node node, Dataset.Group strings) throws IOException {
        Traffic.Generator gets = strings.gets();
        Traffic.Generator sets = strings.overwrites();
        Traffic.Generator mix = (sequence, random) -> (random.nextBoolean() ? gets : sets).command(sequence, random);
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
    }
}
