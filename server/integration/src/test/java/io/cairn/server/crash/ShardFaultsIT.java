package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.crash.FaultyDisk.State;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inflicts one fault after another on a shard of three processes while a client writes. A fault strikes as soon as the
 * primary reports no problem, and lasts until the other two nodes accept writes. No acknowledged write may be lost.
 *
 * <p>A round has every fault once on the primary and once on a replica, in random order. {@code -Dcairn.faults.minutes=N}
 * repeats the rounds for that long. The pauses of the client are logged.
 */
class ShardFaultsIT {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFaultsIT.class);
    private static final long MINUTES = Long.getLong("cairn.faults.minutes", 0);

    /** At a hundred writes per second, a fault on a replica lasts longer than the node timeout. */
    private static final int WRITES_PER_FAULT = 250;

    private static final int WRITES_PER_REPAIR = 20;

    /** These take longer than a manual failover needs to pause the writes. */
    private static final int WRITES_PER_PROMOTION = 50;

    private static final int SYNCS_PER_PROMOTION = 20;

    private enum Fault {
        HUNG,
        SYNCS_HUNG,
        FAILING,
        FULL,
        NEARLY_FULL,
        CRASH,
        REBOOT,
        /** The node crashes and is forgotten. It returns, and only later is it met again. */
        FORGOTTEN
    }

    private record Event(Fault fault, boolean isOnPrimary) {
        @Override
        public String toString() {
            return "fault=" + fault + " node=" + (isOnPrimary ? "primary" : "replica");
        }
    }

    @TempDir
    Path directory;

    private final List<FaultyNode> nodes = new ArrayList<>();
    private final Map<String, List<Long>> pauses = new TreeMap<>();
    private ShardWriter writer;
    private String step = "setup";

    @AfterEach
    void stop() {
        if (writer != null) {
            writer.close();
        }
        nodes.forEach(FaultyNode::close);
        pauses.forEach((event, millis) -> {
            Collections.sort(millis);
            LOG.warn(
                    "pause of writes {} count={} median_ms={} max_ms={}",
                    event,
                    millis.size(),
                    millis.get(millis.size() / 2),
                    millis.get(millis.size() - 1));
        });
    }

    @Seeded(runs = 1, longRuns = 3)
    @Timeout(value = 2, unit = TimeUnit.HOURS) // for long runs; every wait has its own limit
    void twoSoundNodesAcceptWritesAndLoseNone(long seed) throws Exception {
        Random random = new Random(seed);
        createShard();
        writer = new ShardWriter(nodes.stream().map(node -> node.port).toList());
        awaitWritesWithout(nodes.get(1), WRITES_PER_REPAIR);
        List<Event> round = new ArrayList<>();
        for (Fault fault : Fault.values()) {
            round.addAll(List.of(new Event(fault, true), new Event(fault, false)));
        }
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(MINUTES);
        do {
            Collections.shuffle(round, random);
            for (Event event : round) {
                survive(event, random);
            }
        } while (System.nanoTime() - endNanos < 0);
        step = "the end";
        awaitHealthyPrimary();
        writer.close();
        requireAllWrites();
    }

    /** A promotion stores several files, and the node appends nothing to its WAL meanwhile. */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void twoSoundNodesAcceptWritesWhereverAPromotionHangs() throws Exception {
        createShard();
        writer = new ShardWriter(nodes.stream().map(node -> node.port).toList());
        for (int syncs = 0; syncs <= SYNCS_PER_PROMOTION; syncs++) {
            FaultyNode victim = others(awaitHealthyPrimary()).get(syncs % 2);
            step = "a hang after " + syncs + " syncs port=" + victim.port;
            LOG.info("inflicting {}", step);
            victim.disk.hangAfterSyncs(syncs);
            victim.call("CLUSTER", "FAILOVER");
            awaitWritesWithout(victim, WRITES_PER_PROMOTION);
            recordPause("fault=hung_promotion");
            victim.disk.set(State.GOOD);
        }
        awaitHealthyPrimary();
        writer.close();
        requireAllWrites();
    }

    private void createShard() throws IOException, InterruptedException {
        for (int i = 0; i < 3; i++) {
            nodes.add(new FaultyNode(directory));
        }
        FaultyNode first = nodes.get(0);
        await("the first node starts", () -> first.call("PING").equals("PONG"));
        await("it takes the slots", () -> {
            first.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            return first.call("CLUSTER", "NODES").contains("0-16383");
        });
        String id = id(first);
        for (FaultyNode replica : others(first)) {
            meet(replica, List.of(first));
            await(
                    "a replica follows",
                    () -> replica.call("CLUSTER", "REPLICATE", id).equals("OK"));
        }
    }

    private void survive(Event event, Random random) throws IOException {
        FaultyNode primary = awaitHealthyPrimary();
        FaultyNode victim = event.isOnPrimary() ? primary : others(primary).get(random.nextInt(2));
        String id = id(victim);
        step = event + " port=" + victim.port;
        LOG.info("inflicting {}", step);
        writer.takeLongestPauseMillis();
        switch (event.fault()) {
            case CRASH, REBOOT, FORGOTTEN -> victim.kill();
            default -> victim.disk.set(State.valueOf(event.fault().name()));
        }
        awaitWritesWithout(victim, event.isOnPrimary() ? WRITES_PER_REPAIR : WRITES_PER_FAULT);
        recordPause(event.toString());

        if (event.fault() == Fault.REBOOT) {
            victim.disk.reboot();
        } else if (event.fault() == Fault.FORGOTTEN) {
            returnAfterForget(victim, id);
        }
        victim.disk.set(State.GOOD);
        if (!victim.isRunning()) {
            victim.start();
        }
        awaitHealthyPrimary();
        recordPause("fault=repaired");
    }

    private void returnAfterForget(FaultyNode victim, String id) throws IOException {
        for (FaultyNode other : others(victim)) {
            await("a node forgets it", () -> {
                String reply = other.call("CLUSTER", "FORGET", id);
                return reply.equals("OK") || reply.contains("Unknown node");
            });
        }
        await(
                "two members remain",
                () -> others(victim).stream()
                        .allMatch(node -> node.field("quorum_members").equals("2")));
        victim.start();
        await(
                "it replicates without counting",
                () -> others(victim).stream()
                        .anyMatch(node -> node.call("INFO", "replication").contains("reason=not_in_shard")));
        awaitWritesWithout(victim, WRITES_PER_REPAIR);
        for (FaultyNode other : others(victim)) {
            assertFalse(other.field("quorum_members").equals("3") || other.isHealthyPrimary(), this::describe);
        }
        meet(victim, others(victim));
    }

    /** For a minute after CLUSTER FORGET, a node that has yet to meet it makes the others forget it again. */
    private void meet(FaultyNode newcomer, List<FaultyNode> known) throws IOException {
        String id = id(newcomer);
        await("the nodes meet", () -> {
            known.forEach(node -> node.call("CLUSTER", "MEET", "127.0.0.1", newcomer.port, newcomer.busPort));
            TimeUnit.MILLISECONDS.sleep(500);
            return known.stream().allMatch(node -> node.call("CLUSTER", "NODES").contains(id));
        });
    }

    private String id(FaultyNode node) throws IOException {
        String[] id = {""};
        await("a node tells its ID", () -> (id[0] = node.call("CLUSTER", "MYID")).matches("[0-9a-f]{40}"));
        return id[0];
    }

    private List<FaultyNode> others(FaultyNode node) {
        return nodes.stream().filter(other -> other != node).toList();
    }

    private FaultyNode awaitHealthyPrimary() throws IOException {
        List<FaultyNode> found = new ArrayList<>();
        await("a primary reports no problem", () -> {
            for (FaultyNode node : nodes) {
                if (node.isHealthyPrimary()) {
                    return found.add(node);
                }
            }
            TimeUnit.MILLISECONDS.sleep(100);
            return false;
        });
        return found.get(0);
    }

    private void awaitWritesWithout(FaultyNode victim, int count) throws IOException {
        long wanted = writer.acknowledgedWithout(victim.port) + count;
        await("the other nodes accept writes", () -> writer.acknowledgedWithout(victim.port) >= wanted);
    }

    private void recordPause(String event) {
        pauses.computeIfAbsent(event, key -> new ArrayList<>()).add(writer.takeLongestPauseMillis());
    }

    private void requireAllWrites() throws IOException {
        BitSet[] missing = {null};
        await("a primary returns the keys", () -> {
            try (RespClient client = new RespClient(awaitHealthyPrimary().port)) {
                missing[0] = writer.missingOn(client);
            }
            return missing[0] != null;
        });
        assertEquals(new BitSet(), missing[0], "lost writes");
        LOG.warn("no write was lost acknowledged={}", writer.acknowledgedWithout(0));
    }

    private void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + ", " + describe(), condition);
    }

    private String describe() {
        return "at " + step + nodes.stream().map(FaultyNode::describe).collect(Collectors.joining());
    }
}
