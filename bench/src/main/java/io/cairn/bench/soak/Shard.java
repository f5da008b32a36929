package io.cairn.bench.soak;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.MemoryLimit;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Three nodes that elect their primary, as the only shard of a cluster or as a standalone group.
 *
 * <p>The first node writes the archive. No failover restarts it, because a leak shows only in a long-lived process.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Shard implements AutoCloseable {
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(3);
    private static final long CATCH_UP_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long POLL_MILLIS = 500;
    private static final long MAX_APPLY_LAG_MILLIS = 1_000;

    /** The ways to replace a primary. */
    enum Failover {
        SIGKILL,
        SIGTERM,
        MANUAL,
        /** The primary's syncs block until a replica has taken its place. */
        HUNG_DISK
    }

    private final Path cairn;
    private final boolean isGroup;
    private final List<ServerProcess> nodes = new ArrayList<>();
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final List<MemoryLimit> limits = new ArrayList<>();
    private final Map<Long, Long> fullResyncsByPid = new HashMap<>();
    private String[] archiveDirectives = {};

    Shard(Path cairn, boolean isGroup) {
        this.cairn = cairn;
        this.isGroup = isGroup;
    }

    /** The word that begins the mode's directive, its command and its subcommand of {@code cairn}. */
    String mode() {
        return isGroup ? "group" : "cluster";
    }

    /** Starts the nodes in subdirectories, each under a memory limit unless it is 0, and joins them. */
    void create(Path directory, long memoryBytes, @Nullable String heap) throws IOException, InterruptedException {
        List<Object> create = new ArrayList<>(List.of(mode(), "create"));
        for (String name : List.of("a", "b", "c")) {
            String directives = "--" + mode() + "-enabled yes --cluster-node-timeout 5000 --min-replicas-to-ack 1"
                    + " --wal-segment-bytes 16mb --wal-retention-bytes 128mb --replaced-data-retention-seconds 600"
                    + " --cluster-port " + ServerProcess.freePort();
            int port = ServerProcess.freePort();
            int clientPort = isGroup ? ServerProcess.freePort() : port;
            directives += isGroup ? " --primary-port " + clientPort : "";
            endpoints.add(new Endpoint("127.0.0.1", clientPort));
            ServerProcess node = ServerProcess.peer(
                    name,
                    cairn.resolveSibling("cairn-server").toString(),
                    directory.resolve(name),
                    port,
                    directives.split(" "));
            nodes.add(node);
            if (memoryBytes > 0) {
                MemoryLimit limit = MemoryLimit.of("cairn-soak-" + name, memoryBytes);
                limits.add(limit);
                node.within(limit);
            }
            if (heap != null) {
                node.environment("CAIRN_JAVA_OPTS", "-Xmx" + heap);
            }
            if (!node.equals(longLived())) {
                SlowDisk.hangWhileExists(hangFile(node), node, new Scratch(directory));
            }
            node.start();
            create.add("127.0.0.1:" + node.port());
        }
        tool(create.toArray()).orThrow();
        awaitPrimary();
    }

    /** Restarts all nodes, the first one with an archive, which therefore does not get the WAL of the initial load. */
    void restartWithArchive(Path archive, long backupSeconds) throws IOException, InterruptedException {
        stop();
        fullResyncsByPid.clear();
        archiveDirectives = new String[] {
            "--archive-dir", archive.toString(), "--backup-interval", Long.toString(backupSeconds), "--backup-keep", "2"
        };
        startStopped();
        awaitPrimary();
    }

    /** Stops the scheduled base backups, which would displace those that are followed by the WAL of the workload. */
    void stopBackups() {
        try (Jedis jedis = longLived().client()) {
            jedis.configSet("backup-interval", "0");
        }
    }

    List<ServerProcess> nodes() {
        return nodes;
    }

    /** The addresses for clients. In a group they are the primary ports, so the replicas relay. */
    List<Endpoint> endpoints() {
        return endpoints;
    }

    ServerProcess longLived() {
        return nodes.get(0);
    }

    /** Runs a subcommand of {@code cairn}. */
    Program tool(Object... arguments) throws IOException, InterruptedException {
        return Program.run(Stream.concat(Stream.of(cairn), Stream.of(arguments)).toArray());
    }

    /** Replaces the primary and waits until the shard is complete again. Returns the sequence of primaries. */
    String failOver(Failover kind) throws IOException, InterruptedException {
        ServerProcess primary = awaitPrimary();
        String primaries = primary.name();
        if (primary.equals(longLived())) {
            primary = nodes.get(kind == Failover.SIGKILL ? 1 : 2);
            promote(primary);
            primaries += " -> " + primary.name() + " (manual)";
        }
        if (kind == Failover.MANUAL) {
            promote(longLived());
        } else if (kind == Failover.HUNG_DISK) {
            ServerProcess hung = primary;
            Files.createFile(hangFile(hung));
            try {
                await("a new primary", () -> nodes.stream().anyMatch(node -> !node.equals(hung) && isPrimary(node)));
            } finally {
                Files.delete(hangFile(hung));
            }
        } else {
            fullResyncs();
            if (kind == Failover.SIGKILL) {
                primary.kill();
            } else {
                stopCleanly(primary);
            }
            await("a new primary", () -> nodes.stream().filter(Shard::isRunning).anyMatch(Shard::isPrimary));
            primary.start();
        }
        return primaries + " -> " + awaitPrimary().name();
    }

    /** Runs a manual failover unless the node is the primary already. It first gets a minute to reduce its apply lag. */
    void promote(ServerProcess node) throws IOException, InterruptedException {
        if (!awaitPrimary().equals(node)) {
            within(CATCH_UP_NANOS, () -> hasLittleApplyLag(node)); // Under overload, only the pause lets it catch up.
            try (Jedis jedis = node.client()) {
                jedis.sendCommand(() -> ascii(mode()), "FAILOVER");
            }
            await("a manual failover to promote node " + node.name(), () -> isPrimary(node));
        }
    }

    private static boolean hasLittleApplyLag(ServerProcess replica) {
        String millis = replica.info("replication", "apply_lag_millis");
        return millis != null && Long.parseLong(millis) < MAX_APPLY_LAG_MILLIS;
    }

    /** Waits for a primary for which both replicas count. */
    ServerProcess awaitPrimary() throws IOException, InterruptedException {
        List<ServerProcess> found = new ArrayList<>();
        await(
                "a primary with two replicas",
                () -> found.addAll(nodes.stream()
                        .filter(node -> isPrimary(node) && "2".equals(node.info("replication", "counting_replicas")))
                        .toList()));
        return found.get(0);
    }

    /** Starts the nodes that are not running, and returns their names. */
    List<String> startStopped() throws IOException, InterruptedException {
        List<String> names = new ArrayList<>();
        for (ServerProcess node : nodes) {
            if (!isRunning(node)) {
                node.start(node.equals(longLived()) ? archiveDirectives : new String[0]);
                names.add(node.name());
            }
        }
        return names;
    }

    /** Stops the replicas and then the primary, which avoids a failover. */
    void stop() throws IOException, InterruptedException {
        ServerProcess primary = awaitPrimary();
        fullResyncs();
        nodes.stream().filter(node -> !node.equals(primary)).forEach(Shard::stopCleanly);
        stopCleanly(primary);
    }

    private static Path hangFile(ServerProcess node) {
        return node.directory().resolveSibling(node.name() + ".hung");
    }

    private static void stopCleanly(ServerProcess node) {
        node.stop();
        if (node.exitStatus() != 0) {
            throw new IllegalStateException("node " + node.name() + " exited with status " + node.exitStatus());
        }
    }

    /** Returns the full resyncs since the restart with an archive, including those of processes that have exited. */
    long fullResyncs() {
        for (ServerProcess node : nodes) {
            if (isRunning(node)) {
                fullResyncsByPid.put(node.pid(), Long.parseLong(String.valueOf(node.info("all", "sync_full"))));
            }
        }
        return fullResyncsByPid.values().stream().mapToLong(Long::longValue).sum();
    }

    long oomKills() throws IOException {
        long kills = 0;
        for (MemoryLimit limit : limits) {
            kills += limit.kills();
        }
        return kills;
    }

    static boolean isPrimary(ServerProcess node) {
        return "master".equals(node.info("replication", "role"));
    }

    private static boolean isRunning(ServerProcess node) {
        return ProcessHandle.of(node.pid()).filter(ProcessHandle::isAlive).isPresent();
    }

    static void await(String what, BooleanSupplier condition) throws IOException, InterruptedException {
        if (!within(TIMEOUT_NANOS, condition)) {
            throw new IOException("timed out waiting for " + what);
        }
    }

    private static boolean within(long nanos, BooleanSupplier condition) throws InterruptedException {
        for (long started = System.nanoTime(); System.nanoTime() - started < nanos; Thread.sleep(POLL_MILLIS)) {
            if (holds(condition)) {
                return true;
            }
        }
        return false;
    }

    private static boolean holds(BooleanSupplier condition) {
        try {
            return condition.getAsBoolean();
        } catch (JedisException e) {
            return false; // A node is starting or changing its role.
        }
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(ServerProcess::close);
        for (MemoryLimit limit : limits) {
            limit.close();
        }
    }
}
