package io.cairn.server.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.partition.RelayedShard.Node;
import io.cairn.server.partition.RelayedShard.Setup;
import io.cairn.testing.Seeded;
import io.cairn.testing.history.RegisterHistory;
import io.cairn.testing.history.Request;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails server processes over with partitions, SIGSTOP, {@code kill -9} and steps of their wall clocks, and checks the
 * history of their clients for linearizability. It then turns {@code linearizable-reads} off, and requires that the
 * same check finds a stale read. {@code -Dcairn.failovers=N} sets the number of failovers.
 */
final class LinearizabilityIT {
    private static final Logger LOG = LoggerFactory.getLogger(LinearizabilityIT.class);
    private static final int FAILOVERS = Integer.getInteger("cairn.failovers", 3);
    private static final int CLIENTS = 5;
    private static final int REPLY_MILLIS = 500;
    private static final String WRITTEN = "written";

    private enum Fault {
        PARTITION,
        PAUSE,
        KILL
    }

    /** A condition that ends the failovers. */
    private interface Goal {
        boolean isReached(int failovers);
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private Random random;
    private RelayedShard shard;
    private RegisterHistory history;
    private final AtomicInteger round = new AtomicInteger();
    private volatile boolean isRunning;

    @Seeded(runs = 1, longRuns = 10)
    void sentinelGroup(long seed) throws Exception {
        check(Setup.SENTINEL, seed);
    }

    @Seeded(runs = 1, longRuns = 10)
    void clusterOfOneShard(long seed) throws Exception {
        check(Setup.ONE_SHARD, seed);
    }

    @Seeded(runs = 1, longRuns = 10)
    void clusterOfThreeShards(long seed) throws Exception {
        check(Setup.THREE_SHARDS, seed);
    }

    private void check(Setup setup, long seed) throws Exception {
        random = new Random(seed);
        try (RelayedShard created = new RelayedShard(setup, directory)) {
            shard = created;
            shard.create();
            record(List.of(Fault.values()), failovers -> failovers == FAILOVERS);
            assertEquals(List.of(), history.violations());
            assertTrue(history.reads() > 0, "reads were answered");

            for (Node node : shard.members()) {
                node.host.await("OK", "CONFIG", "SET", "linearizable-reads", "no");
            }
            record(
                    List.of(Fault.PARTITION),
                    failovers -> failovers == 10 || !history.violations().isEmpty());
            assertFalse(history.violations().isEmpty(), "no stale read was found with the directive off");
        }
    }

    /** Records a new history, of new keys, while the faults occur in turn. */
    private void record(List<Fault> faults, Goal goal) throws Exception {
        history = new RegisterHistory();
        round.addAndGet(2);
        Node primary = shard.awaitHealthy();
        isRunning = true;
        List<FutureTask<Void>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Random own = new Random(random.nextLong());
            clients.add(new FutureTask<>(() -> runClient(own)));
            new Thread(clients.get(i), "client-" + i).start();
        }
        int failovers = 0;
        try {
            for (; !goal.isReached(failovers); failovers++) {
                primary = failOver(primary, faults.get(failovers % faults.size()));
            }
        } finally {
            isRunning = false;
        }
        for (FutureTask<Void> client : clients) {
            client.get();
        }
        LOG.warn("setup={} failovers={} {} violations={}", shard.setup(), failovers, history, history.violations());
    }

    /** A key lives for two rounds, which bounds the number of its writes with an unknown outcome. */
    private String key(Random chooser) {
        return "{a}" + (round.get() + chooser.nextInt(2));
    }

    /** Stays with a node for as long as it answers, even if it is cut off. A quarter of the connections only read. */
    private Void runClient(Random own) throws InterruptedException {
        String seen = null;
        while (isRunning) {
            int port = shard.members().get(own.nextInt(shard.members().size())).port;
            boolean onlyReads = own.nextInt(4) == 0;
            try (RegisterConnection connection = new RegisterConnection(port, REPLY_MILLIS, history, own)) {
                while (isRunning) {
                    Request request = onlyReads ? Request.read(key(own)) : Request.random(own, key(own), seen);
                    seen = connection.send(request).await();
                    TimeUnit.MILLISECONDS.sleep(own.nextInt(20));
                }
            } catch (IOException e) {
                LOG.debug("trying another node", e);
                TimeUnit.MILLISECONDS.sleep(30);
            }
        }
        return null;
    }

    /** Returns the primary after the failover. */
    private Node failOver(Node old, Fault fault) throws IOException, InterruptedException {
        round.incrementAndGet();
        List<Node> replicas = new ArrayList<>(shard.members());
        replicas.remove(old);
        stepClock(shard.members().get(random.nextInt(shard.members().size())));
        TimeUnit.MILLISECONDS.sleep(random.nextInt(100, 300));
        stepClock(old);
        try (RegisterConnection reader = new RegisterConnection(old.port, Await.PATIENCE_MILLIS, history, random);
                RegisterConnection writer = new RegisterConnection(old.port, Await.PATIENCE_MILLIS, history, random)) {
            switch (fault) {
                case PARTITION -> shard.isolate(old);
                case PAUSE -> old.host.suspend();
                case KILL -> old.host.kill();
            }
            // The old primary holds reads of the other keys anyway, because their last writes are in doubt.
            String key = "{a}quiet" + round.get();
            shard.await("a write on a successor", () -> replicas.stream().anyMatch(node -> writes(node, key)));

            // The old primary lacks that write, so there the read finds nothing and the comparison fails.
            List<RegisterConnection.Pending> stale = fault == Fault.KILL
                    ? List.of()
                    : List.of(
                            reader.send(Request.read(key)), writer.send(Request.compareAndSet(key, WRITTEN, "later")));
            TimeUnit.MILLISECONDS.sleep(random.nextInt(200, 400));
            shard.heal();
            for (RegisterConnection.Pending request : stale) {
                try {
                    request.await();
                } catch (IOException e) {
                    LOG.debug("the old primary did not answer", e);
                }
            }
        }
        return shard.awaitHealthy();
    }

    private void stepClock(Node node) throws IOException {
        long max = random.nextBoolean() ? 1000 : TimeUnit.DAYS.toMillis(1);
        node.host.input(Long.toString(random.nextLong(-max, max)));
    }

    private boolean writes(Node node, String key) {
        try (RegisterConnection connection = new RegisterConnection(node.port, 10 * REPLY_MILLIS, history, random)) {
            connection.send(Request.write(key, WRITTEN)).await();
            return true;
        } catch (IOException e) {
            LOG.debug("the node does not accept writes yet", e);
            return false;
        }
    }
}
