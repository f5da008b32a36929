package io.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A kind of server with its options: a checkout of Cairn, Redis, Valkey or Kvrocks. It prepares the servers of benchmarks.
 *
 * <p><i>Immutable.</i>
 *
 * @param checkout the checkout of Cairn, or null
 * @param program the executable of Redis or Valkey, or null
 * @param options additional command line arguments
 * @param environment additional environment variables
 */
public record Product(
        String name,
        @Nullable Path checkout,
        @Nullable String program,
        List<String> options,
        Map<String, String> environment) {
    public static final Product KVROCKS = new Product("kvrocks", null, null, List.of());

    private static final String JAVA_OPTIONS = "CAIRN_JAVA_OPTS";

    /** The memory that the caches of Kvrocks are sized for if there is no limit. */
    private static final long DEFAULT_MEGABYTES = 1024;

    /** The cluster bus listens 10,000 ports higher. */
    private static final int MAX_CLUSTER_PORT = 55_535;

    private static final int CHECK_MILLIS = 100;
    private static final int IDLE_MILLIS = 500;

    /** Cairn begins to recompress its files after two checks, five seconds apart, have found it idle. */
    private static final int RECOMPRESSION_DELAY_MILLIS = 12_000;

    /** Recompressing less than this does not disturb a measurement. */
    private static final long LARGE_BYTES = 64 << 20;

    /** Kvrocks reads on its event loops, so it needs one for each read in flight. */
    private static final int SLOW_DISK_WORKERS = 64;

    public Product(String name, @Nullable Path checkout, @Nullable String program, List<String> options) {
        this(name, checkout, program, options, Map.of());
    }

    /** Returns this checkout. */
    public static Product cairn(String name) {
        return baseline(Scratch.root()).named(name);
    }

    /** Returns another checkout, or an unpacked package. */
    public static Product baseline(Path checkout) {
        return new Product("baseline", checkout, null, List.of());
    }

    /** Returns Redis or Valkey, without RDB files and without the delay of five seconds before a diskless sync. */
    public static Product redis(String program) {
        return new Product("redis", null, program, List.of("--save", "", "--repl-diskless-sync-delay", "0"));
    }

    /** Returns one that {@code bin/cairn-peers} pins, or for null the one on the PATH. */
    public static Product peer(@Nullable String pinned) throws IOException, InterruptedException {
        return redis(pinned == null ? "redis-server" : Program.peer(pinned));
    }

    public Product named(String other) {
        return new Product(other, checkout, program, options, environment);
    }

    /** Lets Redis log its writes as Cairn does, in an AOF that is synced every second and never rewritten. */
    public Product withAof() {
        return with("--appendonly", "yes", "--appendfsync", "everysec", "--auto-aof-rewrite-percentage", "0");
    }

    public boolean isCairn() {
        return checkout != null;
    }

    public Product with(String... more) {
        return new Product(
                name,
                checkout,
                program,
                Stream.concat(options.stream(), Stream.of(more)).toList(),
                environment);
    }

    public Product withVariable(String variable, String value) {
        Map<String, String> variables = new HashMap<>(environment);
        variables.put(variable, value);
        return new Product(name, checkout, program, options, Map.copyOf(variables));
    }

    /** Adds an option for Cairn's JVM to those that it inherits from this process. */
    public Product withJavaOption(String option) {
        String others = environment.getOrDefault(JAVA_OPTIONS, System.getenv().getOrDefault(JAVA_OPTIONS, ""));
        return withVariable(JAVA_OPTIONS, (others + " " + option).strip());
    }

    public Product forSlowDisk() {
        return isCairn() ? with("--rocksdb-direct-reads", "yes") : withWorkers(SLOW_DISK_WORKERS);
    }

    /** Overrides the number of workers of Kvrocks, which is 8 by default. */
    public Product withWorkers(int count) {
        return with("--workers", Integer.toString(count));
    }

    /** Lets Kvrocks retain as much WAL for partial resyncs as Cairn does by default. */
    public Product retainingWal() {
        return isCairn() ? this : with("--rocksdb.wal_size_limit_mb", "4096");
    }

    /** Returns the arguments that start a server as a replica. */
    public String[] replicaOf(ServerProcess primary) {
        return isCairn() || program != null
                ? new String[] {"--replicaof", "127.0.0.1", Integer.toString(primary.port())}
                : new String[] {"--slaveof", "127.0.0.1 " + primary.port()};
    }

    /** Prepares a server with a memory limit in MiB, or 0 for none. Cairn finds the limit by itself. */
    public ServerProcess server(Path directory, long megabytes) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>();
        String executable = checkout == null
                ? program
                : checkout.resolve("bin/cairn-server").toString();
        if (executable == null) {
            executable = Program.peer("kvrocks-2.14");
            long memory = megabytes == 0 ? DEFAULT_MEGABYTES : megabytes;
            // In 512 MiB, this gives a block cache of 200 MiB and three write buffers of 32 MiB.
            arguments.addAll(List.of("--rocksdb.block_cache_size", Long.toString(memory * 200 / 512)));
            arguments.addAll(List.of("--rocksdb.write_buffer_size", Long.toString(Math.min(64, memory / 16))));
            arguments.addAll(List.of("--rocksdb.max_write_buffer_number", "3"));
            arguments.addAll(List.of("--rocksdb.wal_size_limit_mb", "0", "--rocksdb.wal_ttl_seconds", "0"));
        }
        arguments.addAll(options);
        int port = ServerProcess.freePort();
        while (port > MAX_CLUSTER_PORT && options.contains("--cluster-enabled")) {
            port = ServerProcess.freePort();
        }
        ServerProcess server = ServerProcess.peer(name, executable, directory, port, arguments.toArray(String[]::new));
        environment.forEach(server::environment);
        return megabytes == 0 ? server : server.within(MemoryLimit.of("cairn-bench-" + port, megabytes << 20));
    }

    /** Runs a subcommand of {@code cairn}. */
    public Program tool(Object... arguments) throws IOException, InterruptedException {
        Path launcher = Objects.requireNonNull(checkout, "only Cairn has tools").resolve("bin/cairn");
        return Program.run(
                Stream.concat(Stream.of(launcher), Stream.of(arguments)).toArray());
    }

    /** Waits until no flush or compaction has been running for a while. */
    public void awaitCompactions(ServerProcess server) throws IOException, InterruptedException {
        boolean mayRecompress = isCairn() && Scratch.bytes(server.directory(), ".sst") >= LARGE_BYTES;
        int checks = (mayRecompress ? RECOMPRESSION_DELAY_MILLIS : IDLE_MILLIS) / CHECK_MILLIS;
        String section = isCairn() ? "rows" : "rocksdb";
        String prefix = isCairn() ? "rows" : "num";
        for (int idle = 0; idle < checks; Thread.sleep(CHECK_MILLIS)) {
            long running = server.number(section, prefix + "_running_compactions")
                    + server.number(section, prefix + "_running_flushes");
            idle = running == 0 ? idle + 1 : 0;
        }
    }
}
