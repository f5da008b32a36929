package io.cairn.bench.large;

import io.cairn.bench.load.CollectionFiller;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench large}: the latency of commands on one large collection, with one client and no pipelining.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "large",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Measures rank queries on a large sorted set (also after a restart and on a replica), deleting a"
                + " large set, and opening a large stream.")
public final class LargeCommand implements Callable<Integer> {
    private static final int SMALL = 1000;
    private static final int VALUE_BYTES = 100;
    private static final long WAIT_SECONDS = 120;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--members",
            defaultValue = "5000000",
            description = "Members of the sorted set. Default: ${DEFAULT-VALUE}")
    private long members;

    @Option(
            names = "--deleted",
            defaultValue = "10000000",
            description = "Members of the set that is deleted. Default: ${DEFAULT-VALUE}")
    private long deleted;

    @Option(names = "--rounds", defaultValue = "5", description = "Number of sets to delete. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(
            names = "--entries",
            defaultValue = "10000000",
            description = "Entries of the stream. Default: ${DEFAULT-VALUE}")
    private int entries;

    @Option(names = "--requests", defaultValue = "2000", description = "Requests per type. Default: ${DEFAULT-VALUE}")
    private int requests;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();
    private final Random random = new Random(1);

    /** Runs the parts in sequence. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        ResultTable ranks =
                new ResultTable("Latency in microseconds, p50 (p99)", "request", "primary", "restarted", "replica");
        ResultTable deletion = new ResultTable(
                "Deleting a set after three idle seconds",
                "DEL",
                String.format(Locale.ROOT, "%,d members", deleted),
                String.format(Locale.ROOT, "%,d members", SMALL),
                "space reclaimed");
        ResultTable opening = new ResultTable(
                "Stream latency after a restart in microseconds: first request, p50",
                "request",
                "1,000 entries",
                String.format(Locale.ROOT, "%,d entries", entries));
        try (Scratch scratch = Scratch.create();
                ServerProcess primary = server("primary", scratch);
                ServerProcess replica = server("replica", scratch);
                ServerProcess other = server("other", scratch);
                ServerProcess streams = server("streams", scratch)) {
            if (members > 0) {
                primary.start();
                ask(primary, replica, ranks);
                primary.stop();
            }
            if (deleted > 0) {
                other.start();
                delete(other, deletion);
                other.stop();
            }
            if (entries > 0) {
                streams.start();
                new LargeStream(streams, entries, requests, progress).ask(opening);
            }
        }
        new Report("Cairn: one large collection")
                .fact("requests", requests + " per type, random arguments, one client, no pipelining")
                .fact("sorted set", String.format(Locale.ROOT, "%,d members, integer scores", members))
                .table(ranks)
                .table(deletion)
                .table(opening)
                .publish(out, spec.commandLine().getOut());
        return 0;
    }

    private static ServerProcess server(String name, Scratch scratch) throws IOException {
        return ServerProcess.cairn(
                name, Scratch.root(), scratch.directory(name), ServerProcess.freePort(), "--appendfsync", "everysec");
    }

    // ---- ranks

    private enum Request {
        ZSCORE,
        ZRANK,
        ZCOUNT,
        ZRANGE_BY_RANK,
        ZREMRANGEBYRANK
    }

    private void ask(ServerProcess primary, ServerProcess replica, ResultTable table)
            throws IOException, InterruptedException {
        progress.status("loading a sorted set");
        try (CollectionFiller loader = new CollectionFiller(primary.client(), VALUE_BYTES)) {
            loader.scores("zset", members);
        }
        String[][] cells = new String[Request.values().length][];
        Arrays.setAll(cells, i -> new String[] {Request.values()[i].name(), "-", "-", "-"});
        askAll(primary, cells, 1, true);
        primary.kill();
        primary.start();
        askAll(primary, cells, 2, true);
        replica.start("--replicaof", "127.0.0.1 " + primary.port());
        progress.status("waiting for the replica");
        for (long i = 0; !"up".equals(replica.info("replication", "master_link_status")); i++) {
            if (i > WAIT_SECONDS * 10) {
                throw new IOException("the replica did not synchronize, see " + replica.log());
            }
            Thread.sleep(100);
        }
        askAll(replica, cells, 3, false);
        replica.stop();
        for (String[] row : cells) {
            table.row(row);
        }
    }

    private void askAll(ServerProcess server, String[][] cells, int column, boolean writes) {
        try (Jedis client = server.client()) {
            for (Request request : Request.values()) {
                if (!writes && request == Request.ZREMRANGEBYRANK) {
                    continue;
                }
                progress.status(server.name() + ": " + request);
                long size = client.zcard("zset");
                long[] nanos = new long[requests];
                for (int i = -requests / 2; i < requests; i++) { // Negative indexes are the warm-up.
                    long number = (long) (random.nextDouble() * (size - 100));
                    long started = System.nanoTime();
                    ask(client, request, number);
                    if (i >= 0) {
                        nanos[i] = System.nanoTime() - started;
                    }
                }
                cells[request.ordinal()][column] = spread(nanos);
            }
        }
    }

    private static void ask(Jedis client, Request request, long number) {
        switch (request) {
            case ZSCORE -> client.zscore("zset", KeyLoader.name("member:", number));
            case ZRANK -> client.zrank("zset", KeyLoader.name("member:", number));
            case ZCOUNT -> client.zcount("zset", (double) number, Double.POSITIVE_INFINITY);
            case ZRANGE_BY_RANK -> client.zrange("zset", number, number + 9);
            case ZREMRANGEBYRANK -> client.zremrangeByRank("zset", number, number);
        }
    }

    private static String spread(long[] nanos) {
        Arrays.sort(nanos);
        return String.format(
                Locale.ROOT, "%.0f (%.0f)", nanos[nanos.length / 2] / 1e3, nanos[nanos.length * 99 / 100] / 1e3);
    }

    // ---- deletion

    private void delete(ServerProcess server, ResultTable table) throws IOException, InterruptedException {
        String small;
        try (Jedis client = server.client()) {
            small = smallDeletions(client); // This also warms up the JIT.
        }
        table.row("without idle time, p50 (p99)", "-", small + " us", "-");
        for (int round = 1; round <= rounds; round++) {
            deleteLarge(server, round, table);
        }
    }

    private void deleteLarge(ServerProcess server, int round, ResultTable table)
            throws IOException, InterruptedException {
        long before = rowBytes(server);
        progress.status(server.name() + ": loading a set");
        try (CollectionFiller loader = new CollectionFiller(server.client(), VALUE_BYTES)) {
            loader.set("set", deleted, 1);
        }
        try (Jedis client = server.client()) {
            client.sadd("small", smallMembers());
            String millis = deletedAfterRest(client, "set");
            long full = rowBytes(server);
            long started = System.nanoTime();
            long freed = 0;
            while (freed < (full - before) * 9 / 10 && System.nanoTime() - started < WAIT_SECONDS * 1_000_000_000) {
                Thread.sleep(100);
                freed = full - rowBytes(server);
            }
            double seconds = (System.nanoTime() - started) / 1e9;
            table.row(
                    "round " + round,
                    millis,
                    deletedAfterRest(client, "small"),
                    String.format(Locale.ROOT, "%s of %s after %.1f s", mib(freed), mib(full - before), seconds));
        }
    }

    /** Measures the deletion of a key after the server has had time to flush everything to disk. */
    private static String deletedAfterRest(Jedis client, String key) throws InterruptedException {
        Thread.sleep(3000);
        long started = System.nanoTime();
        client.del(key);
        return String.format(Locale.ROOT, "%.2f ms", (System.nanoTime() - started) / 1e6);
    }

    private static String[] smallMembers() {
        String[] members = new String[SMALL];
        Arrays.setAll(members, member -> KeyLoader.name("member:", member));
        return members;
    }

    private String smallDeletions(Jedis client) {
        String[] some = smallMembers();
        long[] nanos = new long[requests];
        for (int i = 0; i < nanos.length; i++) {
            client.sadd("small", some);
            long started = System.nanoTime();
            client.del("small");
            nanos[i] = System.nanoTime() - started;
        }
        return spread(nanos);
    }

    private static String mib(long bytes) {
        return String.format(Locale.ROOT, "%,d MiB", bytes >> 20);
    }

    /** Returns the total size of the server's SST files. */
    private static long rowBytes(ServerProcess server) throws IOException {
        return Scratch.bytes(server.directory(), ".sst");
    }
}
