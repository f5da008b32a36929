package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench repair}: the time of a REPAIR whose corrupt block spans nearly all keys, beside that of a full resync
 * of the same data. The block is the only one of a small flush that overwrites a few scattered keys.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "repair",
        mixinStandardHelpOptions = true,
        description = "Times a REPAIR whose corrupt block spans nearly all keys, and a full resync of the same data.")
public final class RepairCommand extends Benchmark {
    private static final int SCATTERED_KEYS = 20;
    private static final String MARKER = "in the corrupt block";
    private static final long SMALL_FILE_BYTES = 64 << 10;

    @Option(names = "--keys", description = "Keys.")
    private long keys = 5_000_000;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 100;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    private final ResultTable results =
            new ResultTable("Copy of all keys", "operation", "seconds", "CPU s", "lost keys");

    /** Runs both measurements, each with a newly started primary. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Fleet fleet = new Fleet()) {
            ServerProcess primary = fleet.add(Product.cairn("primary"), 0);
            ServerProcess replica = fleet.add(Product.cairn("replica"), 0);
            load(primary);
            ReplicationPair pair = new ReplicationPair(primary, replica);
            primary.start();
            replica.start();
            resync(pair);
            replica.kill();
            overwriteScatteredKeys(primary);
            primary.stop();
            corrupt(primary.directory());
            primary.start();
            repair(pair);
        }
        new Report("Cairn: repair")
                .fact("keys", text("%,d with %d random letters each", keys, size))
                .note("The CPU time of the full resync is that of both servers.")
                .table(results)
                .publish(out, output());
        return 0;
    }

    private void load(ServerProcess primary) throws IOException, InterruptedException {
        progress.status("loading " + keys + " keys");
        primary.start();
        new KeyLoader(size, 1).load("127.0.0.1", primary.port(), 0, keys);
        primary.stop(); // flushes, so that the scattered keys get a file of their own
    }

    private void resync(ReplicationPair pair) throws IOException, InterruptedException {
        progress.status("synchronizing");
        long cpuNanos = pair.cpuNanos();
        long started = System.nanoTime();
        pair.attach();
        pair.awaitSameKeys();
        record("full resync", started, pair.cpuNanos() - cpuNanos, 0);
    }

    private void overwriteScatteredKeys(ServerProcess primary) {
        try (Jedis client = primary.client()) {
            for (int i = 0; i < SCATTERED_KEYS; i++) {
                client.set(KeyLoader.name("key:", (keys - 1) * i / (SCATTERED_KEYS - 1)), MARKER);
            }
        }
    }

    private static void corrupt(Path directory) throws IOException {
        boolean isFound = false;
        for (Path file : Scratch.sizes(directory).keySet()) {
            int at = file.toString().endsWith(".sst") && Files.size(file) < SMALL_FILE_BYTES
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(MARKER)
                    : -1;
            if (at >= 0) {
                try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                    bytes.seek(at);
                    bytes.write(MARKER.charAt(0) ^ 1);
                }
                isFound = true;
            }
        }
        if (!isFound) {
            throw new IOException("a compaction has merged the scattered keys into a large file: run this again");
        }
    }

    private void repair(ReplicationPair pair) throws IOException, InterruptedException {
        ServerProcess primary = pair.primary();
        progress.status("scrubbing");
        primary.call("CONFIG", "SET", "scrub-bytes-per-second", "10gb");
        primary.call("SCRUB");
        pair.await("end of the scrub", () -> primary.number("persistence", "scrub_in_progress") == 0);
        progress.status("repairing");
        long cpuNanos = primary.cpuNanos();
        long started = System.nanoTime();
        primary.call("REPAIR", "FORCE");
        pair.await("end of the repair", () -> primary.number("persistence", "repair_in_progress") == 0);
        if (!Objects.equals(primary.info("persistence", "repair_last_status"), "ok")) {
            throw new IOException("the repair has failed: " + primary.info("persistence", "repair_detail"));
        }
        record("repair", started, primary.cpuNanos() - cpuNanos, primary.number("persistence", "repair_lost_keys"));
    }

    private void record(String operation, long startedNanos, long cpuNanos, long lostKeys) {
        results.row(
                operation,
                text("%.1f", secondsSince(startedNanos)),
                text("%.1f", cpuNanos / 1e9),
                text("%,d", lostKeys));
    }
}
