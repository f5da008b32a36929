package io.cairn.bench.soak;

import static io.cairn.bench.report.Text.text;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.bench.cluster.LocalGroup;
import io.cairn.bench.process.Action;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.soak.Shard.Failover;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench soak}. A step that fails is recorded, and the run continues. The client's thread
 * reports failures too.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "soak",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = {
            "Runs three nodes with more data than memory, with mixed types, expiry, backups and failovers.",
            "The exit status is 0 if resource usage levels off, the client reaches half of --rate, requests never stall"
                    + " for a minute, no acknowledged write of a string is lost, no search has a wrong result, no node"
                    + " crashes or logs an unexpected error, the replicas and their indexes are equal, and a restore"
                    + " and a copy from the change feed match the primary.",
            "From the second third of the run to the last, memory and disk space may grow by 5 %%, and another resource"
                    + " by 10 %% or by five, whichever is more. Disk space levels off only after enough overwrites, so"
                    + " lower --ratio together with --rate. The archive is judged without the files that compaction"
                    + " replaced between the latest two base backups, which can add up to the size of one.",
            "It needs cc, the permission to create cgroups, and disk space for about seven times the data."
        })
public final class SoakCommand extends Benchmark {
    private static final long DEFAULT_MEGABYTES = 320;
    private static final Pattern LOG_PROBLEM =
            Pattern.compile("\\S+ \\S+ (WARN|ERROR) +.+? ([A-Z]\\w+ .*?)( \\w+=.*)?");

    /** The error that a primary is expected to log when its disk hangs. */
    private static final String STEP_DOWN = "ERROR StepDown unable to commit and answer";

    @Option(names = "--cairn", description = "The command bin/cairn of an unpacked package. Default: this checkout")
    private @Nullable Path cairn;

    @Option(
            names = "--dir",
            description = "A new directory for data and server logs, which is kept. Default: a temporary one, which is"
                    + " kept after a failure")
    private @Nullable Path keptDirectory;

    @Option(names = "--group", description = "Run a standalone group instead of a cluster of one shard")
    private boolean isGroup;

    @Option(names = "--search", description = "Add hashes with a search index, and check the results of searches")
    private boolean hasSearch;

    @Option(names = "--minutes", description = "The duration, without loading and verification")
    private double minutes = 60;

    @Option(
            names = "--memory",
            description = "The memory limit of each node in MiB. With 0, there is none and no cgroup is needed;"
                    + " the caches then keep growing, so resource usage is reported but not judged")
    private long megabytes = DEFAULT_MEGABYTES;

    @Option(names = "--heap", description = "The heap of each node, such as 512m. Default: as the launcher sizes it")
    private @Nullable String heap;

    @Option(names = "--ratio", description = "The size of the data relative to the memory limit, or else to 320 MiB")
    private double ratio = 10;

    @Option(names = "--rate", description = "Requests per second")
    private int rate = 1500;

    @Option(names = "--seed", description = "The seed of the data and the requests")
    private long seed = 1;

    @Option(names = "--out", description = "A file for a report of the resource usage and the failures")
    private @Nullable Path out;

    private Path directory = Path.of("");
    private final Set<String> failures = new ConcurrentSkipListSet<>();
    private final Resources resources = new Resources();
    private int hungDisks;

    /** Loads the data, runs the workload, and verifies the result. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(minutes > 0 && rate >= 1 && ratio > 0, "--minutes, --rate and --ratio must be positive");
        require(keptDirectory == null || !Files.exists(keptDirectory), "--dir " + keptDirectory + " already exists");
        directory = keptDirectory == null ? Scratch.create().path() : keptDirectory.toAbsolutePath();
        Path launcher = cairn == null ? Scratch.root().resolve("bin/cairn") : cairn;
        long dataBytes = (long) (ratio * ((megabytes == 0 ? DEFAULT_MEGABYTES : megabytes) << 20));
        Report report = new Report("Cairn: soak test").fact("minutes", minutes);
        Workload workload = new Workload(dataBytes, interval(60, 12), seed, hasSearch);
        Product product =
                Product.baseline(launcher.toRealPath().resolve("../..").normalize());
        try (Fleet fleet = new Fleet(directory);
                FeedCopy copy = new FeedCopy(fleet, launcher, this::fail)) {
            String memory = megabytes == 0 ? "no memory limit" : megabytes + " MiB per node";
            print("%s, %s, seed %d, in %s", product.tool("--version").orThrow(), memory, seed, directory);
            Shard shard = new Shard(fleet, product, isGroup ? "group" : "cluster", megabytes, heap);
            if (hasSearch) {
                try (Jedis primary = shard.awaitPrimary().client()) {
                    Documents.createIndex(primary);
                }
            }
            print("loading %,d MiB in %,d keys", dataBytes >> 20, workload.keys());
            new Client(shard.endpoints(), this::fail).complete(workload.load());
            shard.restartWithArchive(archive(), interval(300, 12));

            Client client = new Client(shard.endpoints(), this::fail);
            copy.restart(shard.awaitPrimary());
            soak(shard, client, workload, copy);
            attempt("stopping the backups", shard::stopBackups);
            ResultTable usage = resources.judge(megabytes == 0 ? growth -> {} : this::fail);
            print("%s", usage);
            report.table(usage).fact("requests", client.replies.get());
            attempt("reading back", () -> readBack(client, workload));
            attempt("expiry", () -> awaitExpiry(shard, workload.keys()));
            attempt("comparing the change feed", () -> print("%s", copy.compare(shard.awaitPrimary())));
            attempt("comparing the replicas", () -> compareReplicas(shard));
            if (hasSearch) {
                attempt("comparing the indexes", () -> compareIndexes(shard, workload.documents()));
            }
            attempt("comparing a restore", () -> compareRestore(shard));
            attempt("reading the logs", () -> reportIncidents(shard));
        }
        if (out != null) {
            failures.forEach(report::note);
            report.fact("failures", failures.size()).write(out);
        }
        if (keptDirectory == null && failures.isEmpty()) {
            Scratch.delete(directory);
        }
        print("%s", failures.isEmpty() ? "PASSED" : "FAILED\n  " + String.join("\n  ", failures));
        return failures.isEmpty() ? 0 : 1;
    }

    private long seconds() {
        return (long) Math.ceil(minutes * 60);
    }

    /** Returns an interval in seconds, shortened if it would not fit into the run that many times. */
    private long interval(long seconds, int times) {
        return Math.max(1, Math.min(seconds, seconds() / times));
    }

    private Path archive() {
        return directory.resolve("archive");
    }

    private void soak(Shard shard, Client client, Workload workload, FeedCopy copy) throws InterruptedException {
        print("running %,d requests per second for %,d seconds", rate, seconds());
        long started = System.nanoTime();
        long end = started + TimeUnit.SECONDS.toNanos(seconds());
        Thread sender = new Thread(() -> client.run(workload, rate, end), "soak-client");
        sender.setDaemon(true);
        sender.setUncaughtExceptionHandler((thread, e) -> fail("the client stopped: " + e));
        sender.start();
        // In half an hour or an hour, each third has the same failovers and backups.
        long failoverNanos = TimeUnit.SECONDS.toNanos(interval(150, Failover.values().length));
        int failovers = 0;
        long replies = 0;
        long progressed = started;
        while (sender.isAlive()) {
            if (System.nanoTime() - started > failovers * failoverNanos + failoverNanos / 2) {
                Failover kind = Failover.values()[failovers++ % Failover.values().length];
                String name = "failover " + failovers + " (" + kind + ")";
                hungDisks += kind == Failover.HUNG_DISK ? 1 : 0;
                attempt(name, () -> print("%s: %s", name, shard.failOver(kind)));
                attempt("killing the consumer", () -> copy.restart(shard.awaitPrimary()));
            }
            attempt("sampling", () -> sample(shard, client));
            if (client.replies.get() > replies) {
                replies = client.replies.get();
                progressed = System.nanoTime();
            } else if (System.nanoTime() - progressed > TimeUnit.MINUTES.toNanos(1)) {
                fail("no request completed for a minute");
            }
            sender.join(TimeUnit.SECONDS.toMillis(interval(20, 30)));
        }
        long achieved = client.replies.get() / seconds();
        print("%,d requests completed, %,d per second", client.replies.get(), achieved);
        if (achieved < rate / 2) { // With so few overwrites, unbounded growth could stay within the tolerances.
            fail("the client reached less than half of --rate, so the verdict on resource usage is inconclusive");
        }
    }

    private void sample(Shard shard, Client client) throws IOException, InterruptedException {
        shard.startStopped().forEach(name -> fail("node " + name + " was not running, and has been restarted"));
        for (ServerProcess node : shard.nodes()) {
            print(
                    "%s %s%s%s",
                    node.name(),
                    LocalGroup.isPrimary(node) ? "primary" : "replica",
                    resources.sampleProcess(node.name(), node.pid()),
                    resources.sampleDirectory(node.name(), node.directory()));
        }
        print(
                "archive%s; %,d requests, longest gap %,d ms",
                resources.sampleArchive(archive()),
                client.replies.get(),
                TimeUnit.NANOSECONDS.toMillis(client.longestGapNanos.getAndSet(0)));
    }

    private void readBack(Client client, Workload workload) {
        client.complete(workload.readBack());
        print(
                "%,d writes acknowledged, %,d of them in the ledger; %,d lost writes or wrong replies",
                client.writes.get(), workload.ledger().writes(), client.wrongReplies.get());
        if (workload.ledger().writes() == 0) {
            fail("no write was acknowledged");
        }
    }

    /** Afterwards the data no longer changes. */
    private void awaitExpiry(Shard shard, long keys) throws IOException, InterruptedException {
        shard.promote(shard.longLived());
        Shard.await(
                "exactly the " + keys + " keys that were loaded",
                () -> shard.longLived().keys() == keys);
        print("all keys with a short TTL have expired, and %,d remain", keys);
    }

    private void compareReplicas(Shard shard) throws IOException, InterruptedException {
        int port = shard.awaitPrimary().port();
        print("%s", shard.tool("check-replicas", "-p", port, "--rate", 1000).orThrow());
    }

    private void compareIndexes(Shard shard, int documents) {
        Set<String> digests = new TreeSet<>();
        for (ServerProcess node : shard.nodes()) {
            try (Jedis jedis = node.client()) {
                digests.add(Documents.digest(jedis));
            }
        }
        print("indexes: %s", digests);
        if (digests.size() > 1 || !digests.iterator().next().startsWith("[documents, " + documents + ",")) {
            fail("the indexes of the nodes differ, or do not have " + documents + " documents");
        }
    }

    private void compareRestore(Shard shard) throws IOException, InterruptedException {
        ServerProcess primary = shard.longLived();
        shard.promote(primary);
        shard.tool("backup", "flush", "-p", primary.port()).orThrow();
        String gaps = primary.info("all", "archive_gaps");
        if (!"0".equals(gaps)) {
            fail("the archive has gaps: " + gaps);
        }
        shard.stop();
        if (failures.isEmpty()) { // Otherwise the replicas may be evidence, which matters more than their space.
            for (ServerProcess replica : shard.nodes().subList(1, 3)) {
                Scratch.delete(replica.directory());
            }
        }
        Path config =
                Files.writeString(directory.resolve("tools.conf"), shard.mode() + "-enabled yes\nmemory-budget 1gb\n");
        Path restored = directory.resolve("restored");
        // The oldest base backup has the most WAL to replay. The latest one may have none.
        String backups = shard.tool("backup", "list", archive()).orThrow();
        print("%s", backups);
        String oldest = backups.lines().skip(1).findFirst().orElseThrow().split(" ", 2)[0];
        print(
                "%s",
                shard.tool("backup", "restore", archive(), restored, "--base", oldest, "--config", config)
                        .orThrow());
        if (!digest(shard, primary.directory(), config).equals(digest(shard, restored, config))) {
            fail("the restored data differs from that of the primary");
        }
    }

    private JsonObject digest(Shard shard, Path data, Path config) throws IOException, InterruptedException {
        Path dump = directory.resolve("export.rdb");
        shard.tool("backup", "export", data, "--dump", dump, "--config", config).orThrow();
        String output = shard.tool("rdb", "digest", "--json", dump).orThrow();
        Files.delete(dump);
        JsonObject digest = JsonParser.parseString(output.substring(output.indexOf('{'), output.lastIndexOf('}') + 1))
                .getAsJsonObject();
        digest.remove("file");
        print("%s: %s", data.getFileName(), digest);
        return digest;
    }

    private void reportIncidents(Shard shard) throws IOException {
        Map<String, Integer> messages = new TreeMap<>();
        for (ServerProcess node : shard.nodes()) {
            for (String line : Files.readAllLines(node.log(), StandardCharsets.ISO_8859_1)) {
                Matcher problem = LOG_PROBLEM.matcher(line);
                if (problem.matches()) {
                    messages.merge(problem.group(1) + " " + problem.group(2), 1, Integer::sum);
                }
            }
        }
        messages.forEach((message, count) -> print("%d times %s", count, message));
        List<String> errors = new ArrayList<>();
        messages.forEach((message, count) -> errors.addAll(Collections.nCopies(count, message)));
        errors.removeIf(message -> !message.startsWith("ERROR"));
        if (errors.stream().filter(message -> message.startsWith(STEP_DOWN)).count() <= hungDisks) {
            errors.removeIf(message -> message.startsWith(STEP_DOWN));
        }
        errors.forEach(this::fail);
        print("%d full resyncs, %d OOM kills", shard.fullResyncs(), shard.oomKills());
        if (shard.oomKills() > 0) {
            fail("the kernel killed a node at its memory limit");
        }
    }

    private void attempt(String name, Action step) throws InterruptedException {
        try {
            step.run();
        } catch (IOException | RuntimeException e) {
            fail(name + ": " + e);
        }
    }

    private void fail(String message) {
        if (failures.add(message)) {
            print("failure: %s", message);
        }
    }

    private void print(String format, Object... arguments) {
        PrintWriter out = output();
        String text = text(format, arguments);
        out.printf(Locale.ROOT, "%tT %s%n", LocalTime.now(ZoneId.systemDefault()), text);
        out.flush();
    }
}
