package io.cairn.server.history;

import io.cairn.platform.time.Clock;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.history.Workload.Feature;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Variant;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that clients see only histories which a server that runs one command at a time could produce, and that their
 * caches are invalidated. Meanwhile threads are delayed, WAL appends fail, rows are on disk, and the replica resyncs.
 *
 * <p>The test searches for an order of the concurrent calls in which a small {@link Model} gives the same replies. The same
 * rounds run against Redis, which checks the model. A failure prints the longest order that was found, and then the calls
 * that cannot follow it.
 */
@Tag("production")
final class HistoryIT {
    private static final long NANOS =
            TimeUnit.SECONDS.toNanos(Long.getLong("cairn.history.seconds", Tier.choose(5, 13)));
    private static final int MIN_ROUNDS = 100;
    private static final int ROUNDS_PER_RESYNC = 50;
    private static final int[] DELAY_PERCENTS = {0, 10, 25, 40, 60};

    @Seeded(runs = 2, longRuns = 30)
    @Variant
    void onDiskWithTwoLoops(long seed) throws Exception {
        check(seed, "rocksdb", 2);
    }

    @Seeded(runs = 2, longRuns = 30)
    void onDiskWithSixteenLoops(long seed) throws Exception {
        check(seed, "rocksdb", 16);
    }

    @Seeded(runs = 2, longRuns = 30)
    @Variant
    void inMemoryWithTwoLoops(long seed) throws Exception {
        check(seed, "memory", 2);
    }

    @Seeded(runs = 2, longRuns = 30)
    @Variant
    void inMemoryWithSixteenLoops(long seed) throws Exception {
        check(seed, "memory", 16);
    }

    /** Shows that the model is right. Redis does not invalidate at SWAPDB, and lets some commands see expired fields. */
    @Seeded(runs = 1, longRuns = 5)
    @Tag("full")
    void theModelAcceptsRedis(long seed, @TempDir Path directory) throws Exception {
        Set<Feature> possible = EnumSet.complementOf(
                EnumSet.of(Feature.FIELD_TTL, Feature.CACHING, Feature.FAILED_APPENDS, Feature.REPLICA));
        Random random = new Random(seed);
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory, "--hz", "500");
                Rounds rounds = new Rounds(redis.port(), Clock.SYSTEM)) {
            for (int round = 0; round < 5 * MIN_ROUNDS; round++) {
                rounds.run(random, new Workload(random, possible, Set.of(), 1), Rounds.Disturbance.NONE);
            }
        }
    }

    @SuppressWarnings("try") // SlowReads acts on all stores while it is open
    private static void check(long seed, String engine, int loops) throws Exception {
        Random random = new Random(seed);
        List<String> directives = new ArrayList<>(SlowReads.TINY_CACHES);
        directives.addAll(List.of("--engine", engine, "--io-threads", "" + loops));
        // No row cache, one that the store exceeds and that takes only heads of written values, or one in which it
        // fits, which is also large enough for the key filter.
        List<String> rowCaches = List.of("1", "1kb", "1kb", "16mb");
        directives.addAll(List.of("--rocksdb-row-cache-bytes", rowCaches.get(random.nextInt(rowCaches.size()))));
        Faults faults = new Faults();
        try (SlowReads slow = new SlowReads(seed);
                RunningServer primary = RunningServer.start(faults.clock(), faults, directives.toArray(String[]::new));
                RunningServer replica = RunningServer.start(faults.clock(), faults, directives.toArray(String[]::new));
                RemoteSubject toPrimary = new RemoteSubject(primary.port());
                RemoteSubject toReplica = new RemoteSubject(replica.port());
                Rounds rounds = new Rounds(primary.port(), faults.clock())) {
            toReplica.call("REPLICAOF", "127.0.0.1", "" + primary.port());
            rounds.addReplica(replica.port());
            Nodes nodes = new Nodes(primary, replica, toPrimary, toReplica, faults);
            nodes.awaitReplica();
            long startNanos = System.nanoTime();
            int round = 0;
            while (++round <= MIN_ROUNDS || System.nanoTime() - startNanos < NANOS) {
                boolean resyncs = round % ROUNDS_PER_RESYNC == 0;
                Set<Feature> required =
                        resyncs ? EnumSet.of(Feature.REPLICA, Feature.LARGE_VALUES, Feature.DATABASES) : Set.of();
                Workload workload = new Workload(random, EnumSet.allOf(Feature.class), required, Faults.TICK_MILLIS);
                int delayPercent = workload.churns() ? 0 : DELAY_PERCENTS[random.nextInt(DELAY_PERCENTS.length)];
                boolean flushes = engine.equals("rocksdb") && random.nextInt(5) == 0;
                rounds.run(random, workload, new Trouble(nodes, workload, delayPercent, flushes, resyncs));
            }
            System.out.println("checked rounds=" + (round - 1) + " calls=" + rounds.calls());
        }
    }

    private record Nodes(
            RunningServer primary,
            RunningServer replica,
            RemoteSubject toPrimary,
            RemoteSubject toReplica,
            Faults faults) {
        /** Waits until the replica has applied all that the primary has written. */
        void awaitReplica() throws IOException {
            long offset = primary.context().keyspace().state().offset();
            Await.await(
                    "the replica has caught up",
                    () -> toReplica.info("replication").contains("master_link_status:up")
                            && replica.context().keyspace().applied() >= offset);
        }

        /** Moves the rows from the memtables to SST files. */
        void flush() {
            primary.context().keyspace().store().flush();
            replica.context().keyspace().store().flush();
        }

        /** Forces a full resync, and waits until the replica has replaced its data. */
        void resync() throws IOException {
            Object before = replica.context().keyspace().store();
            toPrimary.call("DEBUG", "CHANGE-REPL-ID");
            toPrimary.call("CLIENT", "KILL", "TYPE", "replica");
            Await.await(
                    "a full resync", () -> !replica.context().keyspace().store().equals(before));
            awaitReplica();
        }
    }

    private record Trouble(Nodes nodes, Workload workload, int delayPercent, boolean flushes, boolean resyncs)
            implements Rounds.Disturbance {
        @Override
        public void begin() throws IOException {
            if (workload.has(Feature.REPLICA)) {
                nodes.awaitReplica();
            }
            if (flushes) {
                nodes.flush();
            }
            nodes.faults()
                    .set(
                            delayPercent,
                            workload.has(Feature.FAILED_APPENDS) ? 25 : 0,
                            workload.has(Feature.TTL) ? 30 : 0);
        }

        @Override
        public void during() throws IOException {
            if (resyncs) {
                nodes.resync();
            } else if (flushes) {
                nodes.flush();
            }
        }

        @Override
        public void end() throws IOException {
            nodes.faults().set(0, 0, 0);
            if (workload.has(Feature.REPLICA)) {
                nodes.awaitReplica();
            }
        }
    }
}
