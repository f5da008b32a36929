package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.JsonValues;
import java.io.IOException;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the size of the row store relative to the data, for JSON.
 *
 * <p><i>Confined to the main thread.</i>
 */
record DiskSpace(Testbed testbed, SlowDisk disk, Node.Clients clients) {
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
}
