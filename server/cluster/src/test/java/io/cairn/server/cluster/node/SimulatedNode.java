package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.platform.time.Clock;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.Standing;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node with a possibly slow disk. Its data is a list of writes, which a replica copies from its primary.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SimulatedNode implements NodePorts {
    static final long TIMEOUT_MILLIS = 2_000;
    private static final int FIRST_PORT = 7000;
    private static final int SYNCS_PER_FILE = 3;
    private static final int SYNCS_PER_PROMOTION = 8;

    /** The state of the node's volume, which a restart of the process does not change. */
    enum Disk {
        GOOD,
        /** Every write blocks, and so does everything that waits for a commit. */
        HUNG,
        /** Every write fails. */
        FAILING,
        /** Below {@code min-free-disk-bytes}: the WAL takes nothing, but small files can be written. */
        FULL
    }

    /** A write of a client. */
    record Write(int slot, long number) {}

    /** A copy of a node's directory. */
    record Directory(String nodesFile, List<Write> log, VoterState quorum) {}

    final int number;
    final TestClock clock;
    final SimulatedReplication replication;
    private final SimulatedWorld world;
    private final Random clockSteps; // separate, so that a seed causes the same other events with and without steps
    private @Nullable ClusterMachine machine;
    private Topology topology;
    private String saved = "";
    private long life;
    private long stoppedUntilMillis;
    private List<Write> log = new ArrayList<>();
    private String sourceIp = "";
    private boolean isReplica;
    private long copiedMillis;
    private boolean isPaused;
    private boolean isLoading;
    private long startedMillis;
    private Disk disk = Disk.GOOD;
    private long faultSinceMillis;
    private long roleChanges;

    /** Whether a promotion finds that the log cannot be applied. */
    boolean refusesPromotion;

    private boolean hasRefused;
    private long pauses;
    private long savesAtMillis;
    private long savesBegun;
    private long savesDone;

    /** What it has to apply. */
    long lagBytes;

    /** The network that it is in: with another it has another address. */
    int network;

    /** What {@code cluster-announce-ip} says. */
    String announcedIp = "";

    /** How many writes a crash takes at most. */
    int forgetsMost = 2;

    /** Slots whose keys have come, and are not its own before it has taken them over. */
    final BitSet arriving = new BitSet();

    /** Slots that the keyspace records as being imported, which only a test sets and clears. */
    final BitSet recordedImports = new BitSet();

    /** Slots that the keyspace records as lost, which only a test sets. Their deletion clears them. */
    final BitSet recordedLosses = new BitSet();

    /** Whether its data was restored as that of a replica. */
    boolean isStandby;

    /** How long the data takes to read at a start. */
    int loadMillis;

    /** The value of {@code cluster-replica-validity-factor}. */
    int validityFactor;

    /** The value of {@code cluster-replica-no-failover}. */
    boolean neverFailsOver;

    /** Whether the configuration file lacks {@code min-replicas-to-ack}. */
    boolean hasOutdatedConfiguration;

    /** Whether storing a fence fails, although the disk shows no other fault. */
    boolean failsToFence;

    /** The value of {@code cluster-allow-replica-migration}. */
    boolean migrates = true;

    /** Whether a data file is corrupt. */
    boolean isCorrupt;

    /** Whether its heartbeats look like those of Redis or of an earlier release. */
    boolean isForeign;

    /** Whether it is in a full resync that does not end. Only for N = 0. */
    boolean isResyncing;

    long timeoutMillis = TIMEOUT_MILLIS;
    long manualFailoverMillis = 5_000;

    /** How long the disk takes at most. */
    int slowMillis = 5;

    /** How long each sync takes in addition. Storing a vote takes one, and a fence or a promotion several. */
    int syncMillis;

    /** Whether the node knows {@link #syncMillis}, which it does not if its volume has just become slow. */
    boolean knowsSyncMillis = true;

    /** Whether no replica can connect to it, as with a wrong password or a closed client port. */
    boolean refusesReplicas;

    /** What it reports in a standalone group. The other nodes see a change at once. */
    Standing standing = Standing.UNKNOWN;

    /** Whether all bus messages to it are lost, while its own arrive. */
    boolean isDeaf;

    /** Whether it announces a deliberate wait, such as CLIENT PAUSE. An earlier release always seems to. */
    boolean waitsDeliberately;

    SimulatedNode(SimulatedWorld world, int number) {
        this.world = world;
        this.clock = TestClock.following(world::nowMillis);
        this.clockSteps = new Random(number);
        this.number = number;
        replication = new SimulatedReplication(world, this);
        start();
    }

    void start() {
        life++;
        long mine = life;
        isPaused = false;
        isLoading = true;
        KnownNodes members;
        try {
            KnownNodes known = NodesText.read(saved, false, world.nowMillis());
            members = known == null ? new KnownNodes(KnownNodes.newId(world.random), world.nowMillis()) : known;
        } catch (NodesText.CorruptException e) {
            throw new AssertionError(saved, e);
        }
        isReplica = members.myself().isReplica();
        sourceIp = "";
        topology = members.topology();
        replication.start();
        machine = new ClusterMachine(members, this, next -> topology = next);
        startedMillis = world.nowMillis();
        world.after(loadMillis, () -> load(mine));
        tick(mine);
    }

    private void load(long mine) {
        if (machine != null && life == mine) {
            if (isStopped() || !canStore()) {
                world.after(SimulatedWorld.TICK_MILLIS, () -> load(mine));
            } else {
                isLoading = false;
                giveUpArriving();
                if (isSynchronous() && !isReplica) {
                    replication.leader.start();
                }
                machine.loaded();
            }
        }
    }

    private void tick(long mine) {
        clock.stepWallSometimes(clockSteps, 20);
        if (machine != null && life == mine) {
            if (!isStopped()) {
                copy();
                machine.tick();
            }
            world.after(SimulatedWorld.TICK_MILLIS, () -> tick(mine));
        }
    }

    /** Its file has what was saved; of its data the end may be missing. */
    void crash() {
        world.trace.record(world.nowMillis(), () -> "crash " + number + " log=" + log.size());
        machine = null;
        life++;
        int lost = isSynchronous() ? 0 : world.random.nextInt(forgetsMost + 1);
        log = new ArrayList<>(log.subList(0, log.size() - Math.min(log.size(), lost)));
        copiedMillis = 0;
    }

    /** Copies the directory while the node keeps running. */
    Directory backUp() {
        return new Directory(saved, List.copyOf(log), replication.stored());
    }

    /** Stops the node and replaces its directory. */
    void restore(Directory copy) {
        crash();
        saved = copy.nodesFile();
        log = new ArrayList<>(copy.log());
        replication.restore(copy.quorum());
    }

    /** Replaces the node with a new and empty one at the same address. */
    void replace() {
        crash();
        saved = "";
        log.clear();
        replication.restore(VoterState.NONE);
        restart(0);
    }

    /** With synchronous replication the log only grows, so the keys of lost slots stay in it and are not counted. */
    private boolean isSynchronous() {
        return world.acks > 0;
    }

    boolean isServing() {
        return isUp() && !isStopped() && !isLoading;
    }

    /** Starts again with all its data, which takes so long to read. */
    void restart(int millis) {
        stoppedUntilMillis = 0;
        loadMillis = millis;
        start();
    }

    /** Stops its threads, as SIGSTOP does. */
    void stop(long millis) {
        stoppedUntilMillis = world.nowMillis() + millis;
    }

    /** Deletes what has come of slots that are not its own, once a move has ended. */
    void giveUpArriving() {
        log.removeIf(write -> arriving.get(write.slot) && !topology.isMyself(topology.owner(write.slot)));
        arriving.clear();
    }

    boolean isStopped() {
        return world.nowMillis() < stoppedUntilMillis;
    }

    void disk(Disk next) {
        faultSinceMillis = disk == Disk.GOOD ? world.nowMillis() : faultSinceMillis;
        disk = next;
    }

    Disk disk() {
        return disk;
    }

    /** Returns whether the cluster config file and the quorum state can be written. */
    boolean canStore() {
        return disk == Disk.GOOD || disk == Disk.FULL;
    }

    /** Returns whether the event loops run, which feed the replicas. */
    boolean canFeed() {
        return isServing() && disk != Disk.HUNG;
    }

    boolean isUp() {
        return machine != null;
    }

    long life() {
        return life;
    }

    ClusterMachine machine() {
        return Objects.requireNonNull(machine);
    }

    Topology topology() {
        return topology;
    }

    List<Write> log() {
        return log;
    }

    String ip() {
        return "10.0." + network + "." + number;
    }

    int port() {
        return FIRST_PORT + number;
    }

    String id() {
        return topology.myself().id();
    }

    /** What clients get when they write: whether it is taken. */
    boolean write(int slot, long value) {
        if (machine == null
                || isStopped()
                || isLoading
                || isReplica
                || isPaused
                || disk != Disk.GOOD
                || (isSynchronous() && !replication.isAvailable())
                || !topology.isPlain(slot)) {
            return false;
        }
        Write write = new Write(slot, value);
        log.add(write);
        world.history.accepted(this, write);
        return true;
    }

    private void copy() {
        SimulatedNode from = world.at(sourceIp);
        if (isSynchronous()) {
            if (!isLoading && disk != Disk.HUNG) {
                replication.tick(from);
            }
        } else if (isReplica
                && !isResyncing
                && !isLoading
                && from != null
                && disk == Disk.GOOD
                && from.machine != null
                && !from.isLoading
                && !from.isStopped()
                && world.reach(this, from)) {
            log = new ArrayList<>(from.log);
            copiedMillis = world.nowMillis();
        }
    }

    void sends(BusMessage message) {
        assertTrue(!isStopped() && (!isLoading || stalledMillis() <= TIMEOUT_MILLIS), "it should be silent");
        if (message.type() == BusMessage.Type.AUTH_ACK) {
            assertTrue(message.header().currentEpoch() <= onDisk("lastVoteEpoch"), "the vote is on disk");
        }
        assertTrue(isSynchronous() || message.type() != BusMessage.Type.MODULE, "no shard state is sent with N = 0");
        assertTrue(message.header().currentEpoch() <= onDisk("currentEpoch"), "the epoch is on disk");
    }

    /** Returns the message as other nodes receive it. */
    BusMessage onWire(BusMessage message) {
        if (!isForeign || !(message instanceof BusMessage.Heartbeat heartbeat)) {
            return message;
        }
        Header own = heartbeat.header();
        Header plain = new Header(
                own.sender(),
                own.currentEpoch(),
                own.configEpoch(),
                own.offset(),
                own.slots(),
                own.primary(),
                own.ip(),
                own.port(),
                own.secondPort(),
                own.busPort(),
                own.flags(),
                own.isUp(),
                Set.of(Header.Mark.EXTENSIONS),
                0);
        return new BusMessage.Heartbeat(heartbeat.type(), plain, heartbeat.gossip(), heartbeat.extensions());
    }

    /** How often it has had its file replaced. */
    long saves() {
        return savesBegun;
    }

    boolean hasOnDisk(String text) {
        return saved.contains(text);
    }

    private long onDisk(String name) {
        if (saved.isEmpty()) {
            return 0;
        }
        int from = saved.lastIndexOf(name) + name.length() + 1;
        int to = from;
        while (Character.isDigit(saved.charAt(to))) {
            to++;
        }
        return Long.parseLong(saved, from, to, 10);
    }

    void later(long millis, Runnable callback) {
        later(millis, () -> true, callback);
    }

    /** Runs work of the {@code cluster-role} thread, which needs the data and may wait for a commit. */
    private void onRoleThread(long millis, Runnable callback) {
        later(millis, () -> !isLoading && disk != Disk.HUNG, callback);
    }

    private void later(long millis, BooleanSupplier isPossible, Runnable callback) {
        long mine = life;
        world.after(millis, () -> {
            if (machine != null && life == mine) {
                if (isStopped() || !isPossible.getAsBoolean()) {
                    later(SimulatedWorld.TICK_MILLIS, isPossible, callback);
                } else {
                    machine.resume(callback);
                }
            }
        });
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public RandomGenerator random() {
        return world.random;
    }

    @Override
    public NodeSettings settings() {
        return new NodeSettings(
                timeoutMillis,
                manualFailoverMillis,
                announcedIp,
                false,
                port(),
                0,
                port() + 10_000,
                "",
                true,
                validityFactor,
                neverFailsOver,
                1,
                migrates,
                10_000,
                false);
    }

    @Override
    public void connect(Link link, String ip, int busPort) {
        SimulatedNode node = world.at(ip);
        if (node != null) {
            world.new Connection(this, link, node);
        }
    }

    @Override
    public void save(String text, boolean shows, Runnable done) {
        savesAtMillis = Math.max(savesAtMillis, world.nowMillis() + world.random.nextInt(slowMillis));
        if (savesAtMillis - world.nowMillis() <= (long) SYNCS_PER_FILE * syncMillis) { // Queued saves are merged.
            savesAtMillis += (shows ? SYNCS_PER_FILE : 1L) * syncMillis;
        }
        long save = ++savesBegun;
        later(savesAtMillis - world.nowMillis(), this::canStore, () -> {
            if (save > savesDone) {
                savesDone = save;
                saved = text;
            }
            done.run();
        });
    }

    @Override
    public void note(String text, Runnable noted) {
        savesDone = savesBegun;
        saved = text;
        later(0, noted);
    }

    @Override
    public boolean isLoading() {
        return isLoading;
    }

    @Override
    public boolean isStandby() {
        return isStandby;
    }

    @Override
    public SlotData slots() {
        return new SlotData() {
            @Override
            public long keysIn(int slot) {
                return isLoading || isSynchronous()
                        ? 0
                        : log.stream().filter(write -> write.slot == slot).count();
            }

            @Override
            public boolean isArriving(int slot) {
                return recordedImports.get(slot) || recordedLosses.get(slot);
            }

            @Override
            public BitSet lost() {
                return recordedLosses;
            }

            @Override
            public boolean isEmpty() {
                return isLoading || isSynchronous() || log.isEmpty();
            }

            @Override
            public boolean drop(BitSet slots) {
                throw new UnsupportedOperationException();
            }
        };
    }

    @Override
    public long offset() {
        return isLoading ? 0 : log.size();
    }

    @Override
    public long lagBytes() {
        return lagBytes;
    }

    @Override
    public long dataAgeMillis() {
        return world.nowMillis() - copiedMillis;
    }

    @Override
    public boolean isOutOfSync() {
        return isResyncing;
    }

    @Override
    public long stalledMillis() {
        if (isLoading) {
            return world.nowMillis() - startedMillis;
        }
        return disk == Disk.GOOD ? 0 : world.nowMillis() - Math.max(faultSinceMillis, startedMillis);
    }

    @Override
    public boolean isWaiting() {
        return waitsDeliberately || isPaused || disk == Disk.HUNG;
    }

    @Override
    public long linkOutageMillis() {
        return replication.outageMillis();
    }

    @Override
    public long syncMillis() {
        return knowsSyncMillis ? syncMillis : 0;
    }

    @Override
    public boolean canLead() {
        return !isLoading && (disk == Disk.GOOD || (disk == Disk.HUNG && stalledMillis() <= 1_000));
    }

    @Override
    public void follow(String ip, int port, Following reason) {
        long change = ++roleChanges;
        onRoleThread(world.random.nextInt(50), () -> {
            if (change == roleChanges) {
                isReplica = true;
                replication.follow();
                sourceIp = ip;
            }
        });
    }

    @Override
    public @Nullable String promotionRefusal() {
        return hasRefused ? "the log cannot be applied" : null;
    }

    @Override
    public void promote(Promotion promotion, Runnable promoted, Runnable refused) {
        long change = ++roleChanges;
        later(
                world.random.nextInt(50) + (long) SYNCS_PER_PROMOTION * syncMillis,
                () -> !isLoading && canStore(),
                () -> {
                    if (change == roleChanges && refusesPromotion) {
                        hasRefused = true;
                        refused.run();
                    } else if (change == roleChanges) {
                        isReplica = false;
                        sourceIp = "";
                        if (isSynchronous()) {
                            replication.promote(promotion);
                        }
                        boolean wasReplica = machine().nodes().myself().isReplica();
                        promoted.run();
                        KnownNode myself = machine().nodes().myself();
                        if (isSynchronous()
                                && wasReplica
                                && myself.isPrimary()
                                && !(promotion instanceof Promotion.Forced)) {
                            world.elected(this, myself.configEpoch());
                        }
                    }
                });
    }

    @Override
    public Report report() {
        return (world.appliesElectionRule ? replication.voter : new Voter(replication, VoterState.NONE)).report();
    }

    @Override
    public boolean mayLackCommittedWrites() {
        return world.appliesElectionRule && replication.mayLackCommittedWrites();
    }

    @Override
    public boolean isLastResort() {
        return isCorrupt || disk != Disk.GOOD;
    }

    @Override
    public Standing standing(String id) {
        for (SimulatedNode node : world.nodes) {
            if (node.standing.isKnown() && node.id().equals(id)) {
                return node.standing;
            }
        }
        return Standing.UNKNOWN;
    }

    @Override
    public void leaveQuorum(boolean leaves) {
        replication.voter.leaving(leaves);
    }

    @Override
    public void fence(Epoch epoch, Runnable fenced) {
        onRoleThread(world.random.nextInt(slowMillis) + (long) SYNCS_PER_FILE * syncMillis, () -> {
            if (canStore() && !failsToFence) {
                replication.voter.fence(epoch);
            }
            fenced.run();
        });
    }

    @Override
    public void drop(BitSet slots, Copy copy, Runnable dropped) {
        onRoleThread(world.random.nextInt(50), () -> {
            log.removeIf(write -> !isSynchronous() && slots.get(write.slot));
            recordedLosses.andNot(slots);
            dropped.run();
        });
    }

    @Override
    public void pause(Runnable paused) {
        long pause = ++pauses;
        onRoleThread(world.random.nextInt(50), () -> {
            isPaused |= pause == pauses; // In a server, the calls take effect in their order.
            paused.run();
        });
    }

    @Override
    public void resume() {
        long pause = ++pauses;
        onRoleThread(0, () -> isPaused &= pause != pauses);
    }

    @Override
    public void deliver(boolean shard, ByteBuffer channel, ByteBuffer text) {
        throw new AssertionError("nobody publishes");
    }
}
