package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills or suspends the primary of a shard under write load, so that its replica is elected. No write that a replica
 * acknowledged is lost, and the old primary rejoins as a replica without a full resync.
 *
 * <p>{@code -Dcairn.rounds=N} runs N rounds.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ClusterFailoverIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFailoverIT.class);
    private static final int ROUNDS = Integer.getInteger("cairn.rounds", 2);
    private static final long TIMEOUT_MILLIS = 3_000;
    private static final int WRITERS = 2;
    private static final int PATIENCE_MILLIS = 1_000;
    private static final String REDIS = "redis-server";
    private static final String CAIRN = ProcessCluster.CAIRN;

    @TempDir
    Path path;

    private final List<String> confirmed = Collections.synchronizedList(new ArrayList<>());
    private final AtomicInteger written = new AtomicInteger();
    private volatile boolean isOver;

    @AfterEach
    void directoriesAreSound() throws IOException {
        Soundness.requireAll(path);
    }

    @Test
    void withOnlyCairnNodes() throws Exception {
        run(List.of(CAIRN, CAIRN, CAIRN, CAIRN));
    }

    @Test
    void betweenCairnAndARealRedis() throws Exception {
        run(List.of(CAIRN, REDIS, CAIRN, REDIS));
    }

    @Test
    void withVotesOfRealNodes() throws Exception {
        run(List.of(CAIRN, REDIS, REDIS, CAIRN));
    }

    /** Either side of a move fails over while a slot with many keys moves. */
    @Seeded(runs = 1, longRuns = 10)
    void whileSlotsMove(long seed) throws Exception {
        Random random = new Random(seed);
        run(List.of(CAIRN, CAIRN, CAIRN, CAIRN, CAIRN), (cluster, round) -> {
            int from = cluster.owner(0);
            int to = cluster.primary(from % ProcessCluster.PRIMARIES == 0 ? 1 : 0);
            int killed = round % 2 == 0 ? to : from;
            int next = (killed + ProcessCluster.PRIMARIES) % (2 * ProcessCluster.PRIMARIES);
            int confirmations = confirmed.size();
            cluster.await("writes are confirmed", () -> confirmed.size() > confirmations + 50);
            assertEquals(
                    "OK", cluster.ask(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", cluster.id(to)));
            TimeUnit.MILLISECONDS.sleep(random.nextInt(400));
            cluster.kill(killed);
            cluster.await("the replica takes over", () -> cluster.isPrimary(next));
            cluster.start(killed);
            cluster.awaitInSync();
            LOG.info("slot 0 went from={} to={} killed={} and is at {}", from, to, killed, cluster.owner(0));
        });
    }

    private interface Round {
        void happen(ProcessCluster cluster, int round) throws Exception;
    }

    private void run(List<String> programs) throws Exception {
        run(programs, (cluster, round) -> failOver(cluster, round % 2 == 0));
    }

    private void run(List<String> programs, Round scenario) throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(path, TIMEOUT_MILLIS, programs)) {
            List<Thread> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                String name = "writer-" + i;
                writers.add(new Thread(() -> write(cluster, name), name));
            }
            writers.forEach(Thread::start);
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    scenario.happen(cluster, round);
                }
            } finally {
                isOver = true;
                for (Thread writer : writers) {
                    writer.join();
                }
            }
            requireConfirmed(cluster);
        }
    }

    private void failOver(ProcessCluster cluster, boolean kills) throws Exception {
        int confirmations = confirmed.size();
        cluster.await("writes are confirmed", () -> confirmed.size() > confirmations + 50);
        int old = cluster.isPrimary(0) ? 0 : ProcessCluster.PRIMARIES;
        int next = ProcessCluster.PRIMARIES - old;
        long snapshots = cluster.snapshots();
        long since = System.nanoTime();
        if (kills) {
            cluster.kill(old);
        } else {
            cluster.freeze(old, true);
        }
        cluster.await("the replica takes over", () -> cluster.isPrimary(next));
        LOG.info("kills={} failover_millis={}", kills, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
        int before = written.get();
        cluster.await("it takes writes", () -> written.get() > before + 50);
        if (kills) {
            cluster.start(old);
        } else {
            cluster.freeze(old, false);
        }
        cluster.await(
                "the old primary follows",
                () -> cluster.ask(old, "INFO", "replication").contains("master_link_status:up"));
        cluster.awaitInSync();
        assertEquals(snapshots, cluster.snapshots(), () -> "snapshots" + cluster.logExcerpts());
    }

    /** Writes to the shard that fails over, and remembers what its replica has. */
    private void write(ProcessCluster cluster, String name) {
        try (SlotClient client = new SlotClient(cluster.ports(), PATIENCE_MILLIS)) {
            for (int number = 0; !isOver; number++) {
                String key = "{06S}" + name + ":" + number; // slot 0
                try {
                    if (!"OK".equals(client.call(key, "SET", key, key))) {
                        TimeUnit.MILLISECONDS.sleep(10); // the cluster is down
                        continue;
                    }
                    written.incrementAndGet();
                    if (client.isConfirmed(100)) {
                        confirmed.add(key);
                    }
                } catch (IOException e) {
                    LOG.debug("its node is gone", e);
                }
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void requireConfirmed(ProcessCluster cluster) throws IOException {
        assertTrue(confirmed.size() > 100, "writes are confirmed");
        try (SlotClient client = new SlotClient(cluster.ports(), PATIENCE_MILLIS)) {
            for (String key : confirmed) {
                Object value = client.call(key, "GET", key);
                assertEquals(
                        key,
                        value instanceof byte[] bytes ? new String(bytes, StandardCharsets.US_ASCII) : value,
                        () -> "confirmed and lost" + cluster.logExcerpts());
            }
        }
    }
}
