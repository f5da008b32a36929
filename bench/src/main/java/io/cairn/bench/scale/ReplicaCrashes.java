package io.cairn.bench.scale;

import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.Replay;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * Kills replicas that are in sync, and restarts them after their primaries have been updated. Each replica begins on a copy
 * of its primary's dataset, so its files are as aged as the primary's. Closing deletes the replicas.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class ReplicaCrashes implements AutoCloseable {
    private static final int LIMIT_SECONDS = 300;
    private static final Poll LINK = new Poll(60, 50);

    private record Replica(Node node, MissedUpdates updates) {}

    private final Testbed testbed;
    private final Node.Clients clients;
    private final ClientDataset data;
    private final Rotation primaries;
    private final Map<Node, Replica> replicas = new HashMap<>();

    ReplicaCrashes(Testbed testbed, Node.Clients clients, ClientDataset data, Rotation primaries) {
        this.testbed = testbed;
        this.clients = clients;
        this.data = data;
        this.primaries = primaries;
    }

    /** @param directories the datasets, by the names of the servers */
    void addReplicas(Map<String, Path> directories) throws IOException, InterruptedException {
        primaries.run(1, primary -> {
            Product product = primary.product().with(primary.product().replicaOf(primary.server()));
            Path directory = Objects.requireNonNull(directories.get(product.name()));
            Node replica = testbed.startOnCopy(product, directory, testbed.megabytes(), SlowDisk.LOCAL);
            replicas.put(primary, new Replica(replica, new MissedUpdates(primary, clients, data)));
            LINK.await("the link of the replica", replica.server()::isLinkUp);
            replica.awaitKeyFilter();
            replica.server().kill();
            return replica;
        });
    }

    void shortBacklogs(long writes, int rounds) throws IOException, InterruptedException {
        primaries.printEach(List.of("first read", "partial resync"), primaries.run(rounds, primary -> {
            Replica replica = replicaOf(primary);
            long first = replica.updates.position();
            replica.updates.write(writes);
            byte[][] read = data.kind().read(data.keys().any(new SplittableRandom()));
            Replay replay = Replay.time(
                    new ReplicationPair(primary.server(), replica.node.server()),
                    LIMIT_SECONDS,
                    () -> replica.node.startAndRead(read));
            testbed.print(
                    primary.product(),
                    "round",
                    "first read after %.2f s, in sync after %.2f s and %.1f s of CPU time",
                    replay.startSeconds(),
                    replay.seconds(),
                    replay.last().usage().cpuNanos() / 1e9);
            verifyAndKill(primary, replay.isDone(), first, writes);
            return List.of(new Elapsed(replay.startSeconds()), new Elapsed(replay.seconds()));
        }));
    }

    void longBacklogs(long writes, int rounds) throws IOException, InterruptedException {
        primaries.print("long backlog", primaries.run(rounds, primary -> {
            Replica replica = replicaOf(primary);
            long first = replica.updates.position();
            LongBacklog result = LongBacklog.measure(primary, replica.node, replica.updates, writes, LIMIT_SECONDS);
            testbed.print(primary.product(), "round", "%s", result);
            verifyAndKill(primary, !result.isEstimate(), first, writes);
            return result;
        }));
    }

    private Replica replicaOf(Node primary) {
        return Objects.requireNonNull(replicas.get(primary));
    }

    private void verifyAndKill(Node primary, boolean isInSync, long first, long writes) throws IOException {
        if (!isInSync) {
            throw new IOException("the replica has not caught up within " + LIMIT_SECONDS + " s");
        }
        if (primary.server().number("stats", "sync_full") > 0) {
            throw new IOException("the replica got a full resync");
        }
        Node replica = replicaOf(primary).node;
        data.verifyCopy(primary, replica, first, writes);
        replica.server().kill();
    }

    @Override
    public void close() throws IOException {
        for (Replica replica : replicas.values()) {
            replica.node.close();
        }
    }
}
