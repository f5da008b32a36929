package io.cairn.bench.soak;

import static io.cairn.bench.cluster.LocalGroup.isPrimary;

import io.cairn.bench.cluster.LocalGroup;
import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The failovers and restarts of the nodes of a soak test.
 *
 * <p>The first node writes the archive. No failover restarts it, because a leak shows only in a long-lived process.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Shard {
    private static final Poll POLL = new Poll(180, 500);
    private static final Poll CATCH_UP = new Poll(60, 500);
    private static final long MAX_APPLY_LAG_MILLIS = 1_000;

    /** The ways to replace a primary. */
    enum Failover {
        SIGKILL,
        SIGTERM,
        MANUAL,
        /** The primary's syncs block until a replica has taken its place. */
        HUNG_DISK
    }

    private final Product cairn;
    private final String mode;
    private final LocalGroup group;
    private final List<ServerProcess> nodes;
    private final Map<Long, Long> fullResyncsByPid = new HashMap<>();
    private String[] archiveDirectives = {};

    /** Starts the nodes, each under a memory limit in MiB unless it is 0, and joins them. */
    Shard(Fleet fleet, Product cairn, String mode, long megabytes, @Nullable String heap)
            throws IOException, InterruptedException {
        String directives = "--cluster-node-timeout 5000 --min-replicas-to-ack 1 --wal-segment-bytes 16mb"
                + " --wal-retention-bytes 128mb --replaced-data-retention-seconds 600";
        this.cairn = cairn;
        this.mode = mode;
        this.group = new LocalGroup(fleet, cairn.with(directives.split(" ")), mode, megabytes);
        this.nodes = group.nodes();
        if (heap != null) {
            nodes.forEach(node -> node.environment("CAIRN_JAVA_OPTS", "-Xmx" + heap));
        }
        for (ServerProcess node : group.others(longLived())) {
            SlowDisk.hangWhileExists(hangFile(node), node, fleet.scratch());
        }
        group.create();
        awaitPrimary();
    }

    /** The word that begins the mode's directive, its command and its subcommand of {@code cairn}. */
    String mode() {
        return mode;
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
        longLived().call("CONFIG", "SET", "backup-interval", "0");
    }

    List<ServerProcess> nodes() {
        return nodes;
    }

    /** The addresses for clients. In a group they are the primary ports, so the replicas relay. */
    List<Endpoint> endpoints() {
        return nodes.stream().map(group::endpoint).toList();
    }

    ServerProcess longLived() {
        return nodes.get(0);
    }

    /** Runs a subcommand of {@code cairn}. */
    Program tool(Object... arguments) throws IOException, InterruptedException {
        return cairn.tool(arguments);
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
            await(
                    "a new primary",
                    () -> nodes.stream().filter(ServerProcess::isRunning).anyMatch(LocalGroup::isPrimary));
            primary.start();
        }
        return primaries + " -> " + awaitPrimary().name();
    }

    /** Runs a manual failover unless the node is the primary already. It first gets a minute to reduce its apply lag. */
    void promote(ServerProcess node) throws IOException, InterruptedException {
        if (!awaitPrimary().equals(node)) {
            // Under overload, only the pause lets it catch up.
            CATCH_UP.reaches(Poll.whenAnswered(() -> hasLittleApplyLag(node)));
            node.call(mode(), "FAILOVER");
            await("a manual failover to promote node " + node.name(), () -> isPrimary(node));
        }
    }

    private static boolean hasLittleApplyLag(ServerProcess replica) {
        String millis = replica.info("replication", "apply_lag_millis");
        return millis != null && Long.parseLong(millis) < MAX_APPLY_LAG_MILLIS;
    }

    /** Waits for a primary for which both replicas count. */
    ServerProcess awaitPrimary() throws IOException, InterruptedException {
        return group.awaitPrimary();
    }

    /** Starts the nodes that are not running, and returns their names. */
    List<String> startStopped() throws IOException, InterruptedException {
        List<String> names = new ArrayList<>();
        for (ServerProcess node : nodes) {
            if (!node.isRunning()) {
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
        group.others(primary).forEach(Shard::stopCleanly);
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
            if (node.isRunning()) {
                fullResyncsByPid.put(node.pid(), node.number("all", "sync_full"));
            }
        }
        return fullResyncsByPid.values().stream().mapToLong(Long::longValue).sum();
    }

    long oomKills() throws IOException {
        long kills = 0;
        for (ServerProcess node : nodes) {
            kills += node.oomKills();
        }
        return kills;
    }

    static void await(String what, BooleanSupplier condition) throws IOException, InterruptedException {
        POLL.await(what, Poll.whenAnswered(condition));
    }
}
