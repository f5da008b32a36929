package io.cairn.server.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.peers.PeerConnection;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails a shard over repeatedly while clients append to lists and read them, and checks that nothing they were told is
 * lost. {@code -Dcairn.failovers=N} sets the number of failovers, and adds the comparison with asynchronous replication.
 */
final class PartitionIT {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionIT.class);
    private static final String FAILOVERS = "cairn.failovers";
    private static final String ON_REQUEST = "a comparison that runs only with -D" + FAILOVERS;
    private static final int WRITERS = 3;
    private static final int READERS = 2;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Seeded(runs = 1, longRuns = 10)
    void clusterLosesNothing(long seed) throws Exception {
        assertNothingLost(run(new Shard.Setup(true, true, 1), 6, seed));
    }

    @Seeded(runs = 1, longRuns = 10)
    void sentinelLosesNothing(long seed) throws Exception {
        assertNothingLost(run(new Shard.Setup(false, true, 2), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void redisClusterLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Shard.Setup(true, false, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void redisSentinelLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Shard.Setup(false, false, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void asynchronousClusterLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Shard.Setup(true, true, 0), 3, seed));
    }

    @Seeded(runs = 1, longRuns = 1)
    @EnabledIfSystemProperty(named = FAILOVERS, matches = ".+", disabledReason = ON_REQUEST)
    void asynchronousSentinelLosesWrites(long seed) throws Exception {
        assertWritesLost(run(new Shard.Setup(false, true, 0), 3, seed));
    }

    private static void assertNothingLost(History.Verdict verdict) {
        assertEquals(List.of(), verdict.lostWrites(), "acknowledged writes were lost");
        assertEquals(List.of(), verdict.lostReads(), "values that clients had read were lost");
        assertEquals(List.of(), verdict.phantoms(), "refused or repeated writes took effect");
        assertTrue(verdict.writes() > 0 && verdict.reads() > 0, "the clients were never served");
    }

    private static void assertWritesLost(History.Verdict verdict) {
        assertFalse(verdict.lostWrites().isEmpty(), "asynchronous replication lost nothing");
    }

    private History.Verdict run(Shard.Setup setup, int defaultFailovers, long seed) throws Exception {
        int failovers = Integer.getInteger(FAILOVERS, defaultFailovers);
        Random random = new Random(seed);
        History history = new History();
        try (Network network = new Network(setup.hosts());
                Shard shard = new Shard(setup, network, directory)) {
            shard.create();
            AtomicBoolean isRunning = new AtomicBoolean(true);
            List<FutureTask<Void>> clients = startClients(shard, history, random, isRunning);
            try {
                failOver(shard, new Faults(shard, network, random), history, failovers);
            } finally {
                isRunning.set(false);
            }
            for (FutureTask<Void> client : clients) {
                client.get();
            }
            History.Verdict verdict = check(shard, history);
            LOG.info(
                    "{} failovers={} writes={} lost={} reads={} lost={}",
                    setup,
                    failovers,
                    verdict.writes(),
                    verdict.lostWrites().size(),
                    verdict.reads(),
                    verdict.lostReads().size());
            return verdict;
        }
    }

    private static List<FutureTask<Void>> startClients(
            Shard shard, History history, Random random, AtomicBoolean isRunning) {
        List<Host> nodes = List.of(shard.host(0), shard.host(1), shard.host(2));
        List<FutureTask<Void>> clients = new ArrayList<>();
        for (int i = 0; i < WRITERS + READERS; i++) {
            FutureTask<Void> client = new FutureTask<>(
                    new ListClient(nodes, history, i < WRITERS, new Random(random.nextLong()), isRunning::get));
            new Thread(client, "client-" + i).start();
            clients.add(client);
        }
        return clients;
    }

    private static void failOver(Shard shard, Faults faults, History history, int failovers) throws Exception {
        int primary = shard.awaitHealthy();
        for (int done = 0, rounds = 1; done < failovers; rounds++) {
            assertTrue(rounds <= 2 * failovers + 6, "most faults caused no failover");
            int writes = history.writes();
            shard.await("the clients to write", () -> history.writes() > writes + 5 * WRITERS);
            faults.inject(primary);
            int successor = shard.awaitHealthy();
            done += successor == primary ? 0 : 1;
            primary = successor;
            LOG.info("rounds={} failovers={} writes={}", rounds, done, history.writes());
        }
    }

    /** Reads the final lists, and starts again if a stall of the machine causes another failover meanwhile. */
    private static History.Verdict check(Shard shard, History history) throws IOException {
        List<History.Verdict> verdicts = new ArrayList<>();
        shard.await("the final lists", () -> {
            try (PeerConnection primary = shard.host(shard.awaitHealthy()).connect()) {
                primary.timeout(Await.PATIENCE_MILLIS);
                return verdicts.add(history.check(key -> {
                    primary.send("LRANGE", key, "0", "-1");
                    return ListClient.list(primary.reply(IOException::new));
                }));
            } catch (IOException e) {
                LOG.info("reading the final lists failed", e);
                return false;
            }
        });
        return verdicts.get(0);
    }
}
