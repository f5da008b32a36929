package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench slow-disk}: measures access to cold data on a modelled network volume.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "slow-disk",
        mixinStandardHelpOptions = true,
        description = "Measures clients, replicas and recovery on cold data with the latency and the caps of a network"
                + " volume. Cairn uses direct reads. Kvrocks has none, and is delayed when it misses the page cache.")
public final class SlowDiskCommand extends Benchmark {
    /** With their names, the fields of a small hash take 1 KB. */
    private static final int SMALL_HASH_FIELDS = 12;

    /** At the cap, these writes add about 5 MB per second. */
    private static final int REQUESTS_PER_WRITE = 10;

    private static final int WRITTEN_BYTES = 15 << 10;

    private static final byte[] ONE = ascii("1");
    private static final byte[] COUNTER = ascii("counter");

    private enum Part {
        HASHES,
        COLLECTIONS,
        REPLICA,
        RECOVERY,
        CAP
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "hashes,collections,replica,recovery,cap",
            description = {
                "hashes: one round of applications --kinds hashes --parts reads,commands.",
                "collections: one large hash and one large sorted set.",
                "replica: apply rate and lag under HINCRBYs on hashes of 1 KB; Cairn only.",
                "recovery: their replay after kill -9; Cairn only.",
                "cap: GET of small keys on the disk 'capped', also beside a scrub and compactions."
            })
    private List<Part> parts = List.of();

    @Option(names = "--disk", split = ",", defaultValue = "local,slow", description = "The disks: " + SlowDisk.FORMS)
    private List<SlowDisk> disks = List.of();

    @Option(names = "--hashes", description = "Hashes of 1 KB.")
    private long hashCount = 1_500_000;

    @Option(names = "--elements", description = "Elements of each large collection.")
    private long elements = 5_000_000;

    @Option(names = "--keys", description = "Keys of the part cap.")
    private long keys = 16_000_000;

    @Option(names = "--clients", description = "Connections.")
    private int connections = 200;

    @Option(names = "--pipeline", description = "Pipeline depth.")
    private int pipeline = 1;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts on each disk. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Testbed testbed = new Testbed(options, output())) {
            for (Part part : parts) {
                for (SlowDisk disk : part == Part.CAP ? List.of(SlowDisk.CAPPED) : disks) {
                    run(part, testbed, disk);
                }
            }
            return testbed.status();
        }
    }

    private void run(Part part, Testbed testbed, SlowDisk disk) throws IOException, InterruptedException {
        String title = part.name().toLowerCase(Locale.ROOT) + ", " + disk + " disk";
        Dataset.Group hashes = Dataset.Group.hashes("hash:", hashCount, SMALL_HASH_FIELDS, Value.SHORT);
        Traffic.Generator increments =
                (sequence, random) -> Traffic.command("HINCRBY", hashes.keys().any(random), COUNTER, ONE);
        ColdReplay replay = new ColdReplay(testbed, disk, clients(), Dataset.of(hashes), increments);
        switch (part) {
            case HASHES ->
                new Applications(testbed, disk, testbed.megabytes(), clients(), 1)
                        .compareCommands(new ClientDataset(DataKind.HASHES, hashCount));
            case COLLECTIONS -> collections(testbed, title, disk);
            case REPLICA ->
                testbed.runOnCairn(title, replay.dataset(), product -> replay.replica(product.forSlowDisk()));
            case RECOVERY ->
                testbed.runOnCairn(title, replay.dataset(), product -> replay.recovery(product.forSlowDisk()));
            case CAP -> cap(testbed, title, disk);
        }
    }

    /** Measures GET alone, during a scrub, and beside enough writes to cause flushes and compactions. */
    private void cap(Testbed testbed, String title, SlowDisk disk) throws IOException, InterruptedException {
        Dataset.Group strings = Dataset.Group.strings(keys, Value.SHORT);
        Traffic.Generator gets = strings.gets();
        Traffic.Generator mixed = (sequence, random) -> {
            if (sequence % REQUESTS_PER_WRITE != 0) {
                return gets.command(sequence, random);
            }
            byte[] value = new byte[WRITTEN_BYTES];
            random.nextBytes(value);
            return Traffic.command("SET", strings.keys().absent(random), value);
        };
        testbed.run(title, Dataset.of(strings), product -> {
            try (Node node = testbed.start(product.forSlowDisk(), Dataset.of(strings), testbed.megabytes(), disk)) {
                testbed.warmUp(node, clients(), gets);
                printShare(testbed, "GET", disk, node.measure(clients(), options.seconds, gets));
                if (product.isCairn()) {
                    node.server().call("SCRUB");
                    printShare(testbed, "GET during a scrub", disk, node.measure(clients(), options.seconds, gets));
                }
                printShare(testbed, "GET with 10 % SET", disk, node.measure(clients(), options.writeSeconds, mixed));
            }
        });
    }

    private static void printShare(Testbed testbed, String what, SlowDisk disk, Measurement result) {
        testbed.print(what, "%.2f of the cap; %s", result.perSecond() / disk.iops(), result);
    }

    private record Workload(String name, Traffic.Generator generator) {}

    private void collections(Testbed testbed, String title, SlowDisk disk) throws IOException, InterruptedException {
        Dataset.Group hash = Dataset.Group.hashes("hash:", 1, elements, Value.NUMBER);
        Dataset.Group set = Dataset.Group.sortedSet(elements);
        Workload hashIncrements = new Workload(
                "HINCRBY",
                (sequence, random) -> Traffic.command(
                        "HINCRBY", hash.keys().at(0), hash.elements().any(random), ONE));
        Workload setIncrements = new Workload(
                "ZINCRBY",
                (sequence, random) -> Traffic.command(
                        "ZINCRBY", set.keys().at(0), ONE, set.elements().any(random)));
        // The two collections get separate nodes, so that each starts with nothing cached. ZRANK is last, because
        // Kvrocks scans the set for it, and the requests still in flight would delay the next workload.
        Dataset dataset = Dataset.of(hash, set);
        measure(testbed, title, disk, dataset, List.of(onElement("HGET", hash), hashIncrements));
        measure(
                testbed,
                title,
                disk,
                dataset,
                List.of(onElement("ZSCORE", set), setIncrements, onElement("ZRANK", set)));
    }

    private static Workload onElement(String name, Dataset.Group group) {
        return new Workload(
                name,
                (sequence, random) -> Traffic.command(
                        name, group.keys().any(random), group.elements().any(random)));
    }

    /** Runs workloads one after another on the same node. The first also serves as the warm-up. */
    private void measure(Testbed testbed, String title, SlowDisk disk, Dataset dataset, List<Workload> workloads)
            throws IOException, InterruptedException {
        testbed.run(title, dataset, product -> {
            try (Node node = testbed.start(product.forSlowDisk(), dataset, testbed.megabytes(), disk)) {
                testbed.warmUp(node, clients(), workloads.get(0).generator());
                for (Workload workload : workloads) {
                    testbed.print(workload.name(), node.measure(clients(), options.seconds, workload.generator()));
                }
            }
        });
    }

    private Node.Clients clients() {
        return new Node.Clients(connections, pipeline);
    }
}
