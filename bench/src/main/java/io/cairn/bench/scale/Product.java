package io.cairn.bench.scale;

import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server to measure: a checkout of Cairn, or Kvrocks.
 *
 * <p><i>Immutable.</i>
 *
 * @param checkout the checkout of Cairn, or null for Kvrocks
 * @param options additional command line arguments
 */
record Product(String name, @Nullable Path checkout, List<String> options) {
    static final Product KVROCKS = new Product("kvrocks", null, List.of());

    /** The memory that the caches of Kvrocks are sized for if there is no limit. */
    private static final long DEFAULT_MEGABYTES = 1024;

    private static final int CHECK_MILLIS = 100;
    private static final int IDLE_MILLIS = 500;

    /** Cairn begins to recompress its files after two checks, five seconds apart, have found it idle. */
    private static final int RECOMPRESSION_DELAY_MILLIS = 12_000;

    /** Recompressing less than this does not disturb a measurement. */
    private static final long LARGE_BYTES = 64 << 20;

    /** Kvrocks reads on its event loops, so it needs one for each read in flight. */
    private static final int SLOW_DISK_WORKERS = 64;

    static Product baseline(Path checkout) {
        return new Product("baseline", checkout, List.of());
    }

    boolean isCairn() {
        return checkout != null;
    }

    Product with(String... more) {
        return new Product(
                name, checkout, Stream.concat(options.stream(), Stream.of(more)).toList());
    }

    Product forSlowDisk() {
        return isCairn() ? with("--rocksdb-direct-reads", "yes") : withWorkers(SLOW_DISK_WORKERS);
    }

    /** Overrides the number of workers of Kvrocks, which is 8 by default. */
    Product withWorkers(int count) {
        return with("--workers", Integer.toString(count));
    }

    /** Lets Kvrocks retain as much WAL for partial resyncs as Cairn does by default. */
    Product retainingWal() {
        return isCairn() ? this : with("--rocksdb.wal_size_limit_mb", "4096");
    }

    /** Returns the arguments that start a server as a replica. */
    String[] replicaOf(ServerProcess primary) {
        return isCairn()
                ? new String[] {"--replicaof", "127.0.0.1", Integer.toString(primary.port())}
                : new String[] {"--slaveof", "127.0.0.1 " + primary.port()};
    }

    /** Prepares a server for a memory limit in MiB, or 0 for none. Cairn finds the limit by itself. */
    ServerProcess server(Path directory, long megabytes) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>();
        if (checkout != null) {
            Collections.addAll(arguments, "--appendfsync", "everysec");
            arguments.addAll(options);
            return ServerProcess.cairn(
                    name, checkout, directory, ServerProcess.freePort(), arguments.toArray(String[]::new));
        }
        long memory = megabytes == 0 ? DEFAULT_MEGABYTES : megabytes;
        // In 512 MiB, this gives a block cache of 200 MiB and three write buffers of 32 MiB.
        arguments.addAll(List.of("--rocksdb.block_cache_size", Long.toString(memory * 200 / 512)));
        arguments.addAll(List.of("--rocksdb.write_buffer_size", Long.toString(Math.min(64, memory / 16))));
        arguments.addAll(List.of("--rocksdb.max_write_buffer_number", "3"));
        arguments.addAll(List.of("--rocksdb.wal_size_limit_mb", "0", "--rocksdb.wal_ttl_seconds", "0"));

        arguments.addAll(options);
        return ServerProcess.peer(
                name,
                Program.peer("kvrocks-2.14"),
                directory,
                ServerProcess.freePort(),
                arguments.toArray(String[]::new));
    }

    /** Runs a subcommand of {@code cairn}. */
    Program tool(Object... arguments) throws IOException, InterruptedException {
        Path launcher = Objects.requireNonNull(checkout, "only Cairn has tools").resolve("bin/cairn");
        return Program.run(
                Stream.concat(Stream.of(launcher), Stream.of(arguments)).toArray());
    }

    /** Waits until no flush or compaction has been running for a while. */
    void awaitCompactions(ServerProcess server) throws IOException, InterruptedException {
        boolean mayRecompress = isCairn() && Scratch.bytes(server.directory(), ".sst") >= LARGE_BYTES;
        int checks = (mayRecompress ? RECOMPRESSION_DELAY_MILLIS : IDLE_MILLIS) / CHECK_MILLIS;
        String section = isCairn() ? "rows" : "rocksdb";
        String prefix = isCairn() ? "rows" : "num";
        for (int idle = 0; idle < checks; Thread.sleep(CHECK_MILLIS)) {
            long running = ReplicationPair.number(server, section, prefix + "_running_compactions")
                    + ReplicationPair.number(server, section, prefix + "_running_flushes");
            idle = running == 0 ? idle + 1 : 0;
        }
    }
}
