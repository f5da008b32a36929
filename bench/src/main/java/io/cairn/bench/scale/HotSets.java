package io.cairn.bench.scale;

import io.cairn.bench.load.KeyScan;
import io.cairn.bench.process.Contender;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;

/**
 * Compares the throughput on a large hot set with that on a small one, for keys and for the fields of large hashes.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param count the number of strings, and also of fields in all hashes together
 * @param small the size of the small hot set
 * @param large the size of the large hot set
 */
record HotSets(Testbed testbed, SlowDisk disk, Node.Clients clients, long count, long small, long large) {
    private static final long MEGABYTES = 1024;
    private static final int HASHES = 16;
    private static final int PASSES = 3;

    /** What a phase of the workload does. */
    enum Phase {
        KEYS,
        FIELDS,
        /** Scans all keys, and then measures the hot set of the previous phase again. */
        SCAN
    }

    /** Runs the phases one after another on the same node. */
    void run(List<Phase> phases) throws IOException, InterruptedException {
        Dataset.Group hashes = Dataset.Group.hashes("hash:", HASHES, Math.max(1, count / HASHES), Value.SHORT);
        Dataset.Group strings = Dataset.Group.strings(count, Value.SHORT);
        LongFunction<byte[][]> keys =
                rank -> Traffic.command("GET", strings.keys().scattered(rank));
        LongFunction<byte[][]> fields = rank -> Traffic.command(
                "HGET", hashes.keys().at(rank % HASHES), hashes.elements().scattered(rank / HASHES));
        Dataset dataset = Dataset.of(hashes, strings);
        testbed.run("hot sets", dataset, product -> {
            try (Node node = testbed.start(product, dataset, testbed.megabytes(MEGABYTES), disk)) {
                LongFunction<byte[][]> reads = keys;
                double reference = Double.NaN;
                for (Phase phase : phases) {
                    String name = phase.name().toLowerCase(Locale.ROOT);
                    if (phase == Phase.SCAN) {
                        KeyScan.count(Contender.of(node.server()), "*none");
                    } else {
                        reads = phase == Phase.KEYS ? keys : fields;
                        for (int pass = 1; pass <= PASSES; pass++) {
                            testbed.print(name + ": pass " + pass, node.complete(clients, large, passes(reads, large)));
                        }
                    }
                    Measurement hot = measure(node, reads, large);
                    if (phase != Phase.SCAN) {
                        // The reference is measured last, so that the JIT compiler does not lower it.
                        node.complete(clients, PASSES * small, passes(reads, small));
                        reference = testbed.print(name + ": small set", measure(node, reads, small))
                                .perSecond();
                    }
                    testbed.print(name + ": large set", "%.2f of the small set; %s", hot.perSecond() / reference, hot);
                }
                testbed.print("condition", "%s", node.condition());
            }
        });
    }

    private Measurement measure(Node node, LongFunction<byte[][]> reads, long size) throws IOException {
        return node.measure(clients, testbed.options().seconds, uniform(reads, size));
    }

    private static Traffic.Generator passes(LongFunction<byte[][]> reads, long size) {
        return (sequence, random) -> reads.apply(sequence % size);
    }

    private static Traffic.Generator uniform(LongFunction<byte[][]> reads, long size) {
        return (sequence, random) -> reads.apply(random.nextLong(size));
    }
}
