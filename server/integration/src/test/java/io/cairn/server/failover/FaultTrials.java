package io.cairn.server.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.cairn.server.failover.FaultDraw.Moment;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Fault;
import io.cairn.testing.nodes.Links;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.nodes.Workload;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inflicts one {@link FaultDraw} after another on the running members of a shard, while a client reads from their disks and
 * writes. A fault begins when all members are healthy. It lasts for three node timeouts, and with N above 0 until writes
 * are acknowledged after that. Whether it causes a failover is reported, but not asserted.
 *
 * <p>In the full tier and in timed runs, {@link HeavyWork} is drawn between the faults. It must change no role.
 *
 * <p>This class does not know how the members were joined. They need {@link #DIRECTIVES}, a faulty disk and {@link Links}.
 *
 * <p>These system properties change a run:
 *
 * <ul>
 *   <li>{@code cairn.faults.minutes} draws faults for that time, instead of a fixed number. With a quorum, it also draws
 *       heavy work, and logs the table of pauses.
 *   <li>{@code cairn.faults.members} sets the size of that work. The default of 2,000,000 needs two idle cores, so these
 *       tests are tagged {@code alone} and run after the others.
 *   <li>{@code cairn.faults} lists regular expressions, separated by commas. Each selects one fault by a description
 *       such as {@code reads hangs primary steady all}.
 *   <li>{@code cairn.faults.jar} runs the faults against another build.
 *   <li>{@code cairn.faults.limit} fails a run if writes or health have not returned after that many seconds.
 * </ul>
 */
final class FaultTrials implements AutoCloseable {
    static final int TIMEOUT_MILLIS = 2_000;

    /** The hash tag of all keys. Its slot belongs to the first of three shards. */
    private static final String TAG = "{b}";

    /** The caches are so small that most reads reach the disk. */
    static final List<String> DIRECTIVES = Stream.concat(
                    Fault.DIRECTIVES.stream(),
                    Stream.of(("--min-free-disk-bytes 64mb --rocksdb-row-cache-bytes 1 --rocksdb-block-cache-bytes 1mb"
                                    + " --rocksdb-write-buffer-bytes 1mb")
                            .split(" ")))
            .toList();

    private static final Logger LOG = LoggerFactory.getLogger(FaultTrials.class);
    private static final long MINUTES = Long.getLong("cairn.faults.minutes", 0);
    private static final long LIMIT_SECONDS = Long.getLong("cairn.faults.limit", Await.PATIENCE_MILLIS / 1000);
    private static final String CHOSEN = System.getProperty("cairn.faults", "");
    private static final boolean HAS_HEAVY_WORK = CHOSEN.isEmpty() && (Tier.isFull() || MINUTES > 0);
    private static final int FAULTS_PER_HEAVY_WORK = 6;
    private static final long FAULT_MILLIS = 3L * TIMEOUT_MILLIS;

    /** Allows for a stalled machine, but not for a recovery that needs the minute of {@code repl-timeout}. */
    private static final long MAX_PAUSE_MILLIS = 20L * TIMEOUT_MILLIS;

    private static final int COLD_KEYS = 1_000;
    private static final int COLD_BYTES = 4 << 10;
    private static final int WRITES = 20;

    private final NodeGroup members;
    private final NodeGroup all;
    private final Links links;
    private final Consumer<Node> takeOver;
    private final Random random;
    private final PauseTable pauses = new PauseTable();
    private final TrackingWriter writer;
    private volatile boolean isPatient;
    private volatile int servingPort; // of the node that has last served the client
    private int generation;

    /**
     * Fills the shard and starts the client.
     *
     * @param all the members, and the other nodes to which they have links
     * @param takeOver starts a manual failover to a replica
     */
    FaultTrials(NodeGroup members, NodeGroup all, Links links, Consumer<Node> takeOver, long seed) throws IOException {
        this.members = members;
        this.all = all;
        this.links = links;
        this.takeOver = takeOver;
        this.random = new Random(seed);
        awaitHealthyPrimary();
        writeColdKeys();
        writer = new TrackingWriter(new RelayedClient(), new ReadsAndWrites(), 10);
    }

    /** Returns the program under test, which is this build unless a jar is given. */
    static Program program() {
        String jar = System.getProperty("cairn.faults.jar", "");
        Program program = jar.isEmpty() ? Program.CAIRN : Program.jar(Path.of(jar));
        return HAS_HEAVY_WORK ? HeavyWork.withHeap(program) : program;
    }

    /** Requires that writes resume during each fault, and that none that was acknowledged is lost. */
    void requireWritesToResume(int count) throws IOException, InterruptedException {
        for (Draws draws = new Draws(count, draw -> draw); draws.hasNext(); ) {
            if (HAS_HEAVY_WORK && random.nextInt(FAULTS_PER_HEAVY_WORK) == 0) {
                requireSameRolesDuring(HeavyWork.values()[random.nextInt(HeavyWork.values().length)]);
            }
            resumeDuring(draws.next());
        }
        requireAllWrites();
    }

    /** Requires that the primary keeps its role and the client's connection until all replicas have applied the work. */
    void requireSameRolesDuring(HeavyWork work) throws IOException {
        Node primary = awaitHealthyPrimary();
        String history = primary.field("master_replid"); // Each promotion changes it.
        LOG.warn("starting work=\"{}\" node={}", work, primary);
        isPatient = true;
        writer.observe();
        try (RespClient client = new RespClient(primary.port(), Await.PATIENCE_MILLIS)) {
            for (List<Object> command : work.commands(TAG + "heavy", random)) {
                await(command.get(0) + " succeeds during: " + work, () -> isExecuted(client, command));
            }
        }
        long offset = Long.parseLong(primary.field("master_repl_offset"));
        for (Node replica : members.without(primary)) {
            await(
                    "the replicas apply: " + work,
                    () -> replica.isPrimary() || Long.parseLong(replica.field("slave_repl_offset")) >= offset);
        }
        awaitWrites(WRITES, "writes resume after: " + work);
        isPatient = false;
        assertEquals(primary, awaitHealthyPrimary(), "the primary has changed during: " + work);
        assertEquals(history, primary.field("master_replid"), "a node was promoted during: " + work);
        long millis = writer.observe().longestPauseMillis();
        pauses.add("no fault, but heavy work", millis, false);
        LOG.warn("survived work=\"{}\" pause_millis={}", work, millis);
    }

    /** After a long commit, a write can be refused until the replicas have connected again. */
    private static boolean isExecuted(RespClient client, List<Object> command) throws IOException {
        if (client.call(command.toArray()) instanceof RespClient.Failure failure) {
            assertTrue(failure.message().contains("NOREPLICAS"), failure.message());
            return false;
        }
        return true;
    }

    /** Requires that a lone replica that is catching up does not replace its primary, whatever fault that has. */
    void requireNoStalePromotion(int count) throws IOException, InterruptedException {
        UnaryOperator<FaultDraw> behind = draw -> draw.isOnPrimary() ? draw.at(Moment.CATCH_UP) : null;
        for (Draws draws = new Draws(count, behind); draws.hasNext(); ) {
            FaultDraw draw = draws.next();
            Node primary = awaitHealthyPrimary();
            Node replica = members.without(primary).get(0);
            Runnable speedUp = fallBehind(replica);
            LOG.warn("inflicting fault=\"{}\" node={}", draw, primary);
            Closeable repair = draw.fault().inflict(primary, peers(draw, primary), links);
            Thread.sleep(FAULT_MILLIS + TIMEOUT_MILLIS);
            boolean isPromoted = replica.isPrimary();
            repair.close();
            speedUp.run();
            awaitHealthyPrimary();
            // On a machine that has stalled for a minute, the replica may have caught up in time.
            try (Client reader = directClient()) {
                assertEquals(
                        "" + generation,
                        succeed(reader, "GET", TAG + "generation"),
                        "a replica that was catching up has replaced its primary after: " + draw);
            }
            LOG.warn("survived fault=\"{}\" promoted={}", draw, isPromoted);
        }
    }

    /** A fixed number of draws, unless the properties select the faults or set a duration. */
    private final class Draws {
        private final UnaryOperator<FaultDraw> adapt;
        private final long endNanos;
        private final List<FaultDraw> left = new ArrayList<>();
        private int remaining;

        Draws(int count, UnaryOperator<FaultDraw> adapt) {
            this.adapt = adapt;
            endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(MINUTES);
            remaining = count;
            refill();
        }

        /** Each part of the property selects one draw, and some rounds may be needed to find it. */
        private void refill() {
            List<FaultDraw> drawn = Stream.generate(() -> FaultDraw.round(random))
                    .limit(CHOSEN.isEmpty() ? 1 : 500)
                    .flatMap(List::stream)
                    .map(adapt)
                    .filter(draw -> draw != null)
                    .toList();
            if (CHOSEN.isEmpty()) {
                left.addAll(drawn);
                return;
            }
            for (String part : CHOSEN.split(",", -1)) {
                Pattern pattern = Pattern.compile(part);
                left.add(drawn.stream()
                        .filter(draw -> pattern.matcher(draw.toString()).find())
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("no fault matches " + part)));
            }
        }

        boolean hasNext() {
            if (MINUTES == 0 && !CHOSEN.isEmpty()) {
                return !left.isEmpty();
            }
            if (left.isEmpty()) {
                refill();
            }
            return MINUTES > 0 ? System.nanoTime() - endNanos < 0 : remaining > 0;
        }

        FaultDraw next() {
            remaining--;
            return left.remove(0);
        }
    }

    private void resumeDuring(FaultDraw draw) throws IOException, InterruptedException {
        Node primary = awaitHealthyPrimary();
        int index = random.nextInt(members.size() - 1);
        Node replica = members.without(primary).get(index);
        Node victim = draw.isOnPrimary() ? primary : replica;
        Runnable speedUp = draw.moment() == Moment.CATCH_UP
                ? fallBehind(members.without(primary).get((index + 1) % (members.size() - 1)))
                : () -> {};
        List<Node> peers = peers(draw, victim);
        int delayMillis = random.nextInt(150);
        LOG.warn("inflicting fault=\"{}\" node={}", draw, victim);
        isPatient = draw.fault().behaviour() == Fault.Behaviour.IS_SLOW;
        writer.observe();
        if (draw.moment() == Moment.FAILOVER) {
            takeOver.accept(replica);
            Thread.sleep(delayMillis);
        }
        Closeable repair = draw.fault().inflict(victim, peers, links);
        Thread.sleep(TIMEOUT_MILLIS);
        speedUp.run();
        Thread.sleep(FAULT_MILLIS - TIMEOUT_MILLIS);
        awaitWrites(isPatient ? 2 : WRITES, "writes resume during: " + draw);
        long millis = requireBoundedPause("during: " + draw);
        if (draw.fault().slowsWrites()) {
            await(
                    "a warning during: " + draw,
                    () -> victim.reply("INFO", "health").contains("code=volume_slow"));
        }

        writer.observe();
        int port = servingPort;
        repair.close();
        isPatient = false;
        boolean hasFailedOver = port != primary.route().port();
        boolean hasFailedOverAfterwards = awaitHealthyPrimary().route().port() != port;
        awaitWrites(WRITES, "writes resume after: " + draw);
        long afterMillis = requireBoundedPause("after: " + draw);
        pauses.add(draw, millis, hasFailedOver);
        pauses.add("the end of any fault", afterMillis, hasFailedOverAfterwards);
        LOG.warn(
                "survived fault=\"{}\" failover={} pause_millis={} pause_afterwards_millis={}",
                draw,
                hasFailedOver,
                millis,
                afterMillis);
    }

    private long requireBoundedPause(String when) {
        long millis = writer.observe().longestPauseMillis();
        assertTrue(millis <= MAX_PAUSE_MILLIS, "writes paused for " + millis + " ms " + when);
        return millis;
    }

    private List<Node> peers(FaultDraw draw, Node victim) {
        List<Node> others = all.without(victim);
        return draw.hasAllPeers() ? others : List.of(others.get(random.nextInt(others.size())));
    }

    /** Restarts a replica with more to fetch than its link carries in a minute. Returns what restores the link's speed. */
    private Runnable fallBehind(Node replica) throws IOException {
        replica.kill();
        writeColdKeys();
        Runnable speedUp = links.disturb(
                flow -> flow.origin() == replica && !flow.isBus() && !flow.isInbound(), Relay.Effect.SLOW);
        replica.start().awaitInfo("master_link_status:up");
        return speedUp;
    }

    /** Writes megabytes that cannot be compressed, and then a number that shows whether a node has them. */
    private void writeColdKeys() throws IOException {
        byte[] value = new byte[COLD_BYTES];
        Random content = new Random(++generation);
        try (Client client = directClient()) {
            for (int i = 0; i < COLD_KEYS; ) {
                List<Object> command = new ArrayList<>(List.of("MSET"));
                for (int end = i + 50; i < end; i++) {
                    content.nextBytes(value);
                    command.addAll(List.of(TAG + "cold:" + i, value.clone()));
                }
                succeed(client, command.toArray());
            }
            succeed(client, "SET", TAG + "generation", generation);
        }
    }

    private Client directClient() {
        return StickyClient.of(members, 10 * TIMEOUT_MILLIS);
    }

    /** Repeats a command until the primary executes it. */
    private static String succeed(Client client, Object... command) throws IOException {
        Object[] reply = {null};
        Await.await(() -> "a reply to " + command[0] + " instead of " + reply[0], () -> {
            try {
                reply[0] = client.call(TAG, command);
            } catch (IOException e) {
                reply[0] = e;
            }
            return !(reply[0] instanceof RespClient.Failure || reply[0] instanceof IOException);
        });
        return Endpoint.format(reply[0]);
    }

    private void awaitWrites(int count, String what) throws IOException {
        int wanted = writer.acknowledged() + count;
        await(what, () -> writer.acknowledged() >= wanted);
    }

    /** Waits until all members are ready and none has a problem, other than a warning that outlasts its cause. */
    Node awaitHealthyPrimary() throws IOException {
        List<Node> primaries = new ArrayList<>();
        await("all members are healthy", () -> {
            Thread.sleep(100);
            primaries.clear();
            for (Node node : members) {
                String info = node.ask("INFO", "replication", "health");
                if (!info.contains("ready:1")
                        || Pattern.compile("code=(?!volume_slow|filters_exceed_cache)")
                                .matcher(info)
                                .find()) {
                    return false;
                }
                if (info.contains("role:master")) {
                    primaries.add(node);
                }
            }
            return primaries.size() == 1;
        });
        return primaries.get(0);
    }

    private void await(String what, Await.Condition condition) throws IOException {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        Await.await(what, () -> {
            if (System.nanoTime() - endNanos > 0) {
                fail("timed out waiting for: " + what + "\n"
                        + members.stream().map(FaultTrials::describe).toList());
            }
            return condition.holds();
        });
    }

    private static String describe(Node node) {
        List<String> lines = node.ask("INFO", "replication", "health")
                .lines()
                .filter(line -> line.matches("(role|quorum_state|master_link_status|problem\\d+):.*"))
                .toList();
        return node + " " + lines + "\n";
    }

    /** Stops the client, and requires that the shard has every write that it has acknowledged. */
    void requireAllWrites() throws IOException {
        awaitHealthyPrimary();
        writer.close();
        try (Client reader = directClient()) {
            writer.assertNoneLost(reader);
        }
        LOG.warn("no write was lost acknowledged={}\n{}", writer.acknowledged(), pauses);
    }

    TrackingWriter writer() {
        return writer;
    }

    @Override
    public void close() throws IOException {
        links.heal();
        writer.close();
    }

    /**
     * Connects through the relays, so that the faults of a port affect it. It tries the next node after an error or a second
     * without a reply, or after ten seconds while something is slow.
     */
    private final class RelayedClient implements Client {
        private final AtomicInteger next = new AtomicInteger();
        private final Client impatient = new StickyClient(this::nextPort, 1_000);
        private final Client patient = new StickyClient(this::nextPort, 10_000);

        private int nextPort() {
            return members.get(next.getAndIncrement() % members.size()).route().port();
        }

        @Override
        public Object call(String key, Object... command) throws IOException {
            Client client = isPatient ? patient : impatient;
            Object reply = client.call(key, command);
            if (!(reply instanceof RespClient.Failure)) {
                servingPort = client.port();
            }
            return reply;
        }

        @Override
        public void close() throws IOException {
            try (patient) {
                impatient.close();
            }
        }
    }

    /** Reads a key from the disk before each write, so that a primary must both answer and commit. */
    private static final class ReadsAndWrites implements Workload {
        private final Workload writes = new NumberedKeys(TAG + "key:");

        @Override
        public boolean write(Client client, int number) throws IOException, InterruptedException {
            String key = TAG + "cold:" + number * 37L % COLD_KEYS;
            if (client.call(key, "GET", key) instanceof RespClient.Failure failure) {
                throw new IOException(failure.toString());
            }
            return writes.write(client, number);
        }

        @Override
        public List<String> lost(Client client, BitSet acknowledged) throws IOException {
            return writes.lost(client, acknowledged);
        }
    }
}
