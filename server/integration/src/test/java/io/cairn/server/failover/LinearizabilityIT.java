package io.cairn.server.failover;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Variant;
import io.cairn.testing.history.RegisterHistory;
import io.cairn.testing.history.Request;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Links;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails server processes over with partitions, SIGSTOP, {@code kill -9} and steps of their wall clocks, and checks the
 * history of their clients for linearizability. The full tier then turns {@code linearizable-reads} off, and requires that the
 * same check finds a stale read. {@code -Dcairn.failovers=N} sets the number of failovers.
 */
final class LinearizabilityIT {
    private static final Logger LOG = LoggerFactory.getLogger(LinearizabilityIT.class);
    private static final int FAILOVERS = Integer.getInteger("cairn.failovers", Tier.choose(1, 3));
    private static final int CLIENTS = 5;
    private static final int REPLY_MILLIS = 500;
    private static final int TIMEOUT_MILLIS = 1_000;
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

    /** Who decides a failover. */
    private enum Setup {
        /** One Sentinel of Redis. */
        SENTINEL,
        /** The members of the only shard. */
        ONE_SHARD,
        /** The members of a standalone group, whose clients use the primary ports too. */
        STANDALONE_GROUP,
        /** The primaries of two further shards. */
        THREE_SHARDS
    }

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Random random;
    private Setup setup;
    private NodeGroup members;
    private NodeGroup voters;
    private Links links;
    private RegisterHistory history;
    private final AtomicInteger round = new AtomicInteger();
    private volatile boolean isRunning;

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void sentinelGroup(long seed) throws Exception {
        check(Setup.SENTINEL, seed);
    }

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void clusterOfOneShard(long seed) throws Exception {
        check(Setup.ONE_SHARD, seed);
    }

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void clusterOfThreeShards(long seed) throws Exception {
        check(Setup.THREE_SHARDS, seed);
    }

    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void standaloneGroup(long seed) throws Exception {
        check(Setup.STANDALONE_GROUP, seed);
    }

    private void check(Setup chosen, long seed) throws Exception {
        random = new Random(seed);
        setup = chosen;
        if (setup == Setup.SENTINEL) {
            createSentinelGroup();
        } else if (setup == Setup.STANDALONE_GROUP) {
            createStandaloneGroup();
        } else {
            createCluster();
        }
        assertEquals(List.of(), record(Tier.rotate(3, List.of(Fault.values())), failovers -> failovers == FAILOVERS));
        assertTrue(history.reads() > 0, "reads were answered");
        if (!Tier.isFull()) {
            return;
        }

        for (Node node : members) {
            node.awaitReply("OK", "CONFIG", "SET", "linearizable-reads", "no");
        }
        List<?> violations = record(
                List.of(Fault.PARTITION),
                failovers -> failovers == 10 || !history.violations().isEmpty());
        assertFalse(violations.isEmpty(), "no stale read was found with the directive off");
    }

    private void addMembers() throws IOException {
        members = testbed.add(
                3, Program.main(SteppedServer.class), "--min-replicas-to-ack", "1", "--linearizable-reads", "yes");
        members.forEach(Node::withConfigFile);
    }

    private void createSentinelGroup() throws IOException {
        addMembers();
        links = testbed.closeLater(new Links(members));
        voters = testbed.add(1, Program.sentinel(PeerServer.REDIS_8_6));
        testbed.nodes().start();
        Node primary = members.get(0);
        for (Node replica : members.without(primary)) {
            replica.follow(primary);
            replica.text("CONFIG", "REWRITE");
        }
        primary.awaitInfo("counting_replicas:2");
        Sentinels sentinels = new Sentinels(voters);
        sentinels.shortenPeriods(500);
        sentinels.monitor(primary, "down-after-milliseconds", 1_000, "failover-timeout", 5_000, "parallel-syncs", 2);
    }

    private void createStandaloneGroup() throws IOException {
        addMembers();
        for (Node node : members) {
            // The nodes need different timeouts; see setGroupTimeout.
            node.with(Presets.group(TIMEOUT_MILLIS, "--group-share-settings", "no"))
                    .withGroupPorts();
        }
        links = testbed.closeLater(new Links(members));
        StandaloneGroup.create(members.start());
    }

    private void createCluster() throws IOException {
        addMembers();
        voters = testbed.add(setup == Setup.THREE_SHARDS ? 2 : 0, CAIRN);
        for (Node node : testbed.nodes()) {
            node.with(Presets.cluster(TIMEOUT_MILLIS, "--cluster-allow-replica-migration", "no"));
            // Otherwise the node timeout hides most stale reads, which would leave little to check.
            node.with("--cluster-allow-reads-when-down", "yes");
        }
        links = testbed.closeLater(new Links(testbed.nodes()));
        Node primary = members.get(0);
        // The last primary gets the slot of the keys.
        Cluster.join(testbed.nodes().start(), voters.plus(List.of(primary)).toArray(Node[]::new));
        for (Node replica : members.without(primary)) {
            replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
        }
    }

    /** Waits until one primary has both replicas as members and all nodes agree, and returns that primary. */
    private Node awaitHealthy() throws IOException {
        return members.awaitOne(
                "a healthy shard",
                node -> leadsAll(node)
                        && members.without(node).stream().noneMatch(LinearizabilityIT::leadsAll)
                        && isAgreed(node));
    }

    private static boolean leadsAll(Node node) {
        String info = node.ask("INFO", "replication");
        return info.contains("counting_replicas:2") && info.contains("quorum_changing:0");
    }

    private boolean isAgreed(Node primary) {
        if (setup == Setup.SENTINEL) {
            String replicas = voters.get(0).ask("SENTINEL", "REPLICAS", Sentinels.NAME);
            return new Sentinels(voters).agreeOn(primary)
                    && replicas.split(" flags, slave,", -1).length == members.size();
        }
        String rule = "cluster_failover_voters:" + (setup == Setup.THREE_SHARDS ? "primaries" : "members");
        return testbed.nodes().stream().allMatch(node -> {
            String view = node.ask(node.busCommand(), "NODES");
            return !view.contains("fail")
                    && view.lines().filter(line -> line.contains("slave")).count() == members.size() - 1
                    && node.ask(node.busCommand(), "INFO").contains(rule);
        });
    }

    /** Records a new history, of new keys, while the faults occur in turn, and returns its violations. */
    private List<?> record(List<Fault> faults, Goal goal) throws Exception {
        history = new RegisterHistory();
        round.addAndGet(2);
        Node primary = awaitHealthy();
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
        List<?> violations = history.violations();
        LOG.warn("setup={} failovers={} {} violations={}", setup, failovers, history, violations);
        return violations;
    }

    /** A key lives for two rounds, which bounds the number of its writes with an unknown outcome. */
    private String key(Random chooser) {
        return "{a}" + (round.get() + chooser.nextInt(2));
    }

    /** Stays with a node for as long as it answers, even if it is cut off. A quarter of the connections only read. */
    private Void runClient(Random own) throws InterruptedException {
        String seen = null;
        while (isRunning) {
            Node node = members.get(own.nextInt(members.size()));
            int port = setup == Setup.STANDALONE_GROUP && own.nextBoolean() ? node.primaryPort() : node.port();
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
        List<Node> replicas = new ArrayList<>(members);
        replicas.remove(old);
        stepClock(members.get(random.nextInt(members.size())));
        TimeUnit.MILLISECONDS.sleep(random.nextInt(100, 300));
        stepClock(old);
        try (RegisterConnection reader = new RegisterConnection(old.port(), Await.PATIENCE_MILLIS, history, random);
                RegisterConnection writer =
                        new RegisterConnection(old.port(), Await.PATIENCE_MILLIS, history, random)) {
            switch (fault) {
                case PARTITION -> {
                    setGroupTimeout(old, Presets.NEVER_MILLIS);
                    links.isolate(old);
                }
                case PAUSE -> old.suspend();
                case KILL -> old.kill();
            }
            // The old primary holds reads of the other keys anyway, because their last writes are in doubt.
            String key = "{a}quiet" + round.get();
            Await.await("a write on a successor", () -> replicas.stream().anyMatch(node -> writes(node, key)));

            // The old primary lacks that write, so there the read finds nothing and the comparison fails.
            List<RegisterConnection.Pending> stale = fault == Fault.KILL
                    ? List.of()
                    : List.of(
                            reader.send(Request.read(key)), writer.send(Request.compareAndSet(key, WRITTEN, "later")));
            TimeUnit.MILLISECONDS.sleep(random.nextInt(200, 400));
            if (fault == Fault.PARTITION) {
                setGroupTimeout(old, TIMEOUT_MILLIS);
            }
            links.heal();
            members.revive();
            for (RegisterConnection.Pending request : stale) {
                try {
                    request.await();
                } catch (IOException e) {
                    LOG.debug("the old primary did not answer", e);
                }
            }
        }
        return awaitHealthy();
    }

    /** A primary of a group closes its connections once it notices a partition, which would hide most stale reads. */
    private void setGroupTimeout(Node node, long millis) throws IOException {
        if (setup == Setup.STANDALONE_GROUP) {
            node.awaitReply("OK", "CONFIG", "SET", "cluster-node-timeout", Long.toString(millis));
        }
    }

    private void stepClock(Node node) throws IOException {
        long max = random.nextBoolean() ? 1000 : TimeUnit.DAYS.toMillis(1);
        node.input(Long.toString(random.nextLong(-max, max)));
    }

    private boolean writes(Node node, String key) {
        try (RegisterConnection connection = new RegisterConnection(node.port(), 10 * REPLY_MILLIS, history, random)) {
            connection.send(Request.write(key, WRITTEN)).await();
            return true;
        } catch (IOException e) {
            LOG.debug("the node does not accept writes yet", e);
            return false;
        }
    }
}
