package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.Replay;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.DoubleSummaryStatistics;

/**
 * Measures how fast a replica and crash recovery replay writes to cold data, relative to the primary that wrote them.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param writes the commands to replay
 */
record ColdReplay(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset dataset, Traffic.Generator writes) {
    /** The rate of {@code cairn check-replicas} in MB per second, which is high enough not to limit it. */
    private static final int CHECK_RATE = 1000;

    /** The primary's offset at a time. */
    private record Sample(long nanos, long offset) {}

    /** Writes with a replica attached, then lets a replica that was stopped catch up, and compares the two nodes. */
    void replica(Product product) throws IOException, InterruptedException {
        try (Node primary = testbed.start(product, dataset, testbed.megabytes(), disk);
                // It has the same files as the primary, so it needs only a partial resync.
                Node replica = testbed.start(
                        product.with(product.replicaOf(primary.server())), dataset, testbed.megabytes(), disk)) {
            ReplicationPair pair = new ReplicationPair(primary.server(), replica.server());

            pair.awaitSameOffset();
            primary.measure(clients, testbed.options().warmupSeconds, writes);
            pair.awaitSameOffset();
            follow(primary, replica);
            double seconds = Replay.time(pair, () -> {}).seconds();
            testbed.print("replica caught up", "%.2f s after the last write", seconds);
            backlog(primary, replica, pair);
            testbed.print("replica condition", "%s", replica.condition());
            Program check =
                    product.tool("check-replicas", "-p", primary.server().port(), "--rate", CHECK_RATE);
            testbed.print("check-replicas", "%s", check.orThrow().replaceAll("\\s+", " "));
        }
    }

    /** The lag is the age of the oldest write that the replica has not applied, as seen by sampling both offsets. */
    private void follow(Node primary, Node replica) throws IOException, InterruptedException {
        long first = primary.server().offset();
        Deque<Sample> unapplied = new ArrayDeque<>();
        DoubleSummaryStatistics lags = new DoubleSummaryStatistics();
        double[] lag = {0};
        Measurement measurement = primary.measure(clients, testbed.options().writeSeconds, writes, () -> {
            long offset = primary.server().offset();
            unapplied.add(new Sample(System.nanoTime(), offset));
            long applied = replica.server().applied();
            unapplied.removeIf(sample -> sample.offset() <= applied);
            lag[0] = unapplied.isEmpty()
                    ? 0
                    : (System.nanoTime() - unapplied.element().nanos()) / 1e9;
            lags.accept(lag[0]);
        });
        double share = (double) (replica.server().applied() - first)
                / (primary.server().offset() - first);
        testbed.print("HINCRBY on the primary", measurement);
        testbed.print(
                "replica",
                "applied %,.0f/s, %.2f of the primary's rate; lag %.1f s at the end, at most %.1f s",
                share * measurement.perSecond(),
                share,
                lag[0],
                lags.getMax());
    }

    /** A replica that keeps up applies only as fast as its primary writes; a backlog shows how fast it can apply. */
    private void backlog(Node primary, Node replica, ReplicationPair pair) throws IOException, InterruptedException {
        replica.server().suspend();
        Measurement written = primary.measure(clients, testbed.options().seconds, writes);
        Replay replay = Replay.time(pair, replica.server()::resume);
        compare("replica with a backlog", written.outcome().done(), written, replay.seconds());
    }

    /**
     * Kills a node under writes and restarts it. That replays little, because of the journal and the flushes. The replay
     * rate is therefore measured with the original row store, as after a power failure that no flush preceded.
     */
    void recovery(Product product) throws IOException, InterruptedException {
        try (Node node = testbed.start(product, dataset, testbed.megabytes(), disk)) {
            ServerProcess server = node.server();
            server.kill();
            long idleMillis = server.start();
            Measurement warmUp = node.measure(clients, testbed.options().warmupSeconds, writes);
            Measurement written = node.measure(clients, testbed.options().seconds, writes);
            server.kill();
            testbed.print("HINCRBY", written);
            testbed.print("restart after kill -9", "%,d ms; %,d ms with nothing to replay", server.start(), idleMillis);
            long offset = node.server().offset();
            server.kill();
            restoreRowStore(testbed.directory(product, dataset), server.directory());
            long replayMillis = Math.max(1, server.start() - idleMillis);
            if (node.server().offset() < offset) {
                throw new IOException(
                        "recovery ended at offset " + node.server().offset() + " instead of " + offset);
            }
            long replayed = warmUp.outcome().done() + written.outcome().done();
            compare("replay of the whole WAL", replayed, written, replayMillis / 1e3);
        }
    }

    private static void restoreRowStore(Path original, Path directory) throws IOException, InterruptedException {
        for (Path store : Datasets.inGenerations(original, "store")) {
            Path target = directory.resolve(original.relativize(store));
            Scratch.delete(target);
            Scratch.copy(store, target);
            Datasets.evict(target);
        }
    }

    private void compare(String what, long replayed, Measurement written, double seconds) {
        double perSecond = replayed / seconds;
        testbed.print(what, "%,.0f/s, %.2f of the primary's rate", perSecond, perSecond / written.perSecond());
    }
}
