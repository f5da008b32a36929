package io.cairn.replication.simulation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.engine.EarlierRows;
import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.DiskStore;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.replication.MovedDirectory;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.primary.Acknowledgement;
import io.cairn.replication.primary.FeedQuorum;
import io.cairn.replication.primary.PsyncAdmission;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.replication.primary.ReplicaHello;
import io.cairn.replication.primary.Resync;
import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.replica.Connector;
import io.cairn.replication.replica.LinkContext;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A node of a simulation: an engine on disk, its replication, and the few commands of a primary's handshake.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
final class SimulatedNode {
    /** So little that a replica with much to apply does not read on, now and then. */
    private static final long LOG_BYTES_MAX = 40_000;

    /** So little that earlier rows are kept again and again. */
    private static final long REPLAY_BYTES_MAX = 5_000;

    private static final int TICKS_PER_SYNC = 20;

    final SimulatedDocument document = new SimulatedDocument();

    private final World world;
    private final TestClock clock;
    private final Random clockSteps; // separate, so that a seed causes the same other events with and without steps
    private final int port;
    private final Path home;
    private final boolean memory;
    private final int acks;
    private final SimpleCommands commands = new SimpleCommands();
    private final Queue<Runnable> unstartedTasks = new ArrayDeque<>();
    private Engine engine;
    private Replication replication;
    private CommittableBatch batch;
    private Path directory;
    private int lives;
    private int boots;
    private boolean up;
    private boolean stalled;
    private int followedPort;
    private int applyBytesPerSecond;

    SimulatedNode(World world, int port, Path directory, boolean memory) throws IOException {
        this(world, port, directory, memory, 0);
    }

    /** @param acks min-replicas-to-ack */
    SimulatedNode(World world, int port, Path directory, boolean memory, int acks) throws IOException {
        this.acks = acks;
        this.world = world;
        this.clock = TestClock.following(world::millis);
        this.clockSteps = new Random(port);
        this.port = port;
        this.home = directory;
        this.directory = directory;
        this.memory = memory;
        start();
    }

    void start() throws IOException {
        EngineOptions defaults = EngineOptions.defaults(directory);
        EngineOptions chosen = memory ? defaults.inMemory(true) : defaults;
        EngineOptions options = new EngineOptions(
                directory,
                chosen.memory(),
                true,
                4,
                chosen.wal()
                        .withSegmentBytes(4096)
                        .withBootId(() -> "boot-" + boots)
                        .withoutSyncThread(),
                chosen.rocks(),
                REPLAY_BYTES_MAX,
                0,
                new SimulatedClock(),
                this::newId,
                Limits.DEFAULT);
        engine = Engine.open(options, commands);

        if (followedPort == 0) {
            engine.beginHistory();
        }
        batch = new CommittableBatch(engine.context(), true);
        ReplicationSettings settings = new ReplicationSettings(
                port,
                null,
                null,
                null,
                5_000,
                1_000,
                world.random().nextBoolean(),
                LOG_BYTES_MAX,
                4,
                null,
                false,
                0,
                3_000,
                false,
                2_000,
                false,
                true);
        ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> settings, this::startTask);
        replication = new Replication(
                engine,
                feeds,
                new PsyncAdmission(feeds, task -> Threads.startDaemon("encoder", task), () -> 0),
                new LinkContext(
                        engine,
                        commands,
                        new CommittableBatch(engine.context(), true),
                        new Network(),
                        this::startTask,
                        () -> settings,
                        world.random()::nextLong,
                        feeds.messages()),
                () -> QuorumSettings.DEFAULTS,
                () -> true,
                (host, toPort) -> {});
        if (acks > 0) {
            feeds.messages().share(document);
        }
        replication.leader().require(acks);
        replication.open();
        up = true;
        trace("start");
        world.listen(port, this);
        if (followedPort != 0) {
            follow(followedPort);
        } else {
            replication.promote();
        }
        Replication ticked = replication;
        tick(ticked);
        apply(engine);
    }

    private String newId() {
        byte[] bytes = new byte[20];
        world.random().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** A task takes no simulated time, so it starts late instead, and faults can strike while the node waits for it. */
    private void startTask(Runnable task) {
        unstartedTasks.add(task);
        world.after(world.random().nextInt(world.random().nextInt(4) == 0 ? 200 : 5), () -> {
            if (unstartedTasks.remove(task)) {
                world.snapshots().start(task);
            }
        });
    }

    private void trace(String event) {
        world.trace(() -> event + " " + port + " id=" + engine.identity().id() + " offset=" + engine.offset()
                + " applied=" + engine.applied() + " durable=" + wal().durable());
    }

    /** The applier: an actor of its own, which is mostly near the log's end, and sometimes far behind. */
    private void apply(Engine of) {
        if (up && of == engine && applyBytesPerSecond > 0) {
            long before = of.applied();
            of.applier().runOnce(applyBytesPerSecond / 100);
            world.after(Math.max(5, (of.applied() - before) * 1000 / applyBytesPerSecond), () -> apply(of));
        } else if (up && of == engine) {
            if (!stalled && !world.isPaused(this)) {
                of.applier().runOnce(1 + world.random().nextInt(5_000));
            }
            boolean pauses = world.random().nextInt(50) == 0;
            world.after(
                    pauses ? world.random().nextInt(1_000) : 1 + world.random().nextInt(20), () -> apply(of));
        }
    }

    /** Keeps the applier from going on, or lets it. */
    void stall(boolean on) {
        stalled = on;
    }

    /** Makes the applier work at a constant rate. */
    void applyAt(int bytesPerSecond) {
        applyBytesPerSecond = bytesPerSecond;
    }

    Replication replication() {
        return replication;
    }

    long lagBytes() {
        return engine.applier().lagBytes();
    }

    private void tick(Replication ticked) {
        if (up && ticked == replication) {
            clock.stepWallSometimes(clockSteps, 20);
            if (!world.isPaused(this)) {
                ticked.tick();
                maintainStorage();
            }
            world.after(100, () -> tick(ticked));
        }
    }

    /** Does the work of the engine's background threads. */
    private void maintainStorage() {
        try {
            if (wal().isBehind() || world.random().nextInt(TICKS_PER_SYNC) == 0) {
                wal().sync();
            }
            EarlierRows.keep(engine);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void stop() throws IOException {
        trace("stop");
        up = false;
        world.unlisten(port);
        replication.close();
        world.cutAllOf(this);
        world.run(0);
        while (!unstartedTasks.isEmpty()) { // a server also waits for its tasks before it closes the engine
            world.snapshots().start(unstartedTasks.remove());
            world.run(0);
        }
        engine.close();
    }

    /** Dies: what a killed process leaves is what the next life begins with. */
    void crash() throws IOException {
        trace("crash");
        Path left = home.resolveSibling(home.getFileName() + "-life-" + ++lives);
        copyFiles(left);
        MovedDirectory.markAsOriginal(left);
        stop();
        directory = left;
    }

    /** Its machine loses power and starts again: what was not synced is gone, or some of it. */
    void losePower() throws IOException {
        trace("power loss");
        long durable = wal().durable();
        crash();
        boots++;
        LostTail.cut(directory, durable, world.random());
    }

    /** While it is down, its data directory is replaced by a copy of another node's, as a kill of that one would leave it. */
    void becomeCopyOf(SimulatedNode other) throws IOException {
        Path copy = home.resolveSibling(home.getFileName() + "-life-" + ++lives);
        other.copyFiles(copy);
        directory = copy;
    }

    /** The journal is written in real time, so the copy has either all of it or none. */
    private void copyFiles(Path to) throws IOException {
        if (up && engine.keyspace().store() instanceof DiskStore disk) {
            disk.awaitJournal();
        }
        LiveDirectory.copy(directory, to);
        if (world.random().nextBoolean()) {
            for (Path file : LiveDirectory.files(to)) {
                if (file.getFileName().toString().startsWith("buffer-")) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Has it begin as a primary, whatever it followed. */
    void forgetPrimary() {
        followedPort = 0;
    }

    /** Times that a replica of this node was sent everything. */
    long fullSynchronizations() {
        long sum = 0;
        for (Resync.Reason reason : Resync.Reason.values()) {
            boolean partial = reason == Resync.Reason.SAME_ID || reason == Resync.Reason.PREVIOUS_ID;
            sum += partial ? 0 : replication.psync().decisions(reason);
        }
        return sum;
    }

    boolean isInMemory() {
        return memory;
    }

    boolean isUp() {
        return up;
    }

    int port() {
        return port;
    }

    Engine engine() {
        return engine;
    }

    CommittableBatch batch() {
        return batch;
    }

    boolean isPrimary() {
        return !engine.isReplica();
    }

    /** Unlike {@link #isPrimary}, this stays true while the node fetches the end of the WAL. */
    boolean isConfiguredAsPrimary() {
        return followedPort == 0;
    }

    boolean hasItsTail() {
        return !replication.voter().state().mayHaveLostTail();
    }

    long countingReplicas() {
        return replication.feeds().all().stream()
                .filter(feed -> feed.eligibility() == Eligibility.ELIGIBLE)
                .count();
    }

    /** Whether either database that {@link #write} uses has the key. */
    boolean has(String key) {
        batch.begin();
        try {
            return batch.read(0, key.getBytes(US_ASCII)) != null || batch.read(1, key.getBytes(US_ASCII)) != null;
        } finally {
            batch.abandon();
        }
    }

    boolean isCaughtUpWith(SimulatedNode other) {
        return engine.identity().id().equals(other.engine.identity().id())
                && engine.offset() == other.engine.offset()
                && engine.applied() == engine.offset();
    }

    void follow(int primaryPort) {
        followedPort = primaryPort;
        replication.follow("127.0.0.1", primaryPort);
    }

    void promote() {
        followedPort = 0;
        replication.promote();
    }

    void write(String... words) {
        commands.run(batch, clock.wallMillis(), world.random().nextInt(2), words);
        batch.commit();
    }

    /** Keys that differ between this node and another. */
    List<String> differences(SimulatedNode other) throws IOException {
        DumpDiff diff = new DumpDiff();
        try (Checkpoint own = engine.checkpoint();
                Checkpoint others = other.engine.checkpoint()) {
            own.drain(diff.left());
            others.drain(diff.right());
        }
        return diff.differences(5);
    }

    /** Log bytes from {@code from} to {@code to}. */
    byte[] logBytes(long from, long to) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) (to - from));
        try (WalReader reader = wal().reader(from)) {
            while (bytes.hasRemaining()) {
                if (reader.read(bytes) == 0) {
                    throw new IOException("log ends before " + to);
                }
            }
        }
        return bytes.array();
    }

    Wal wal() {
        return Wal.require(engine.wal());
    }

    /** The time of this node, in which its snapshot threads also wait. */
    private final class SimulatedClock implements Clock {
        @Override
        public long wallMillis() {
            return clock.wallMillis();
        }

        @Override
        public long wallMicros() {
            return clock.wallMicros();
        }

        @Override
        public long monotonicNanos() {
            return clock.monotonicNanos();
        }

        @Override
        public Condition newCondition(Lock lock) {
            return world.snapshots().newCondition(lock);
        }
    }

    /** Connects to other nodes. */
    private final class Network implements Connector {
        @Override
        public void connect(String host, int toPort, Events events) {
            SimulatedNode other = world.at(toPort);
            if (other == null || world.random().nextInt(10) == 0) {
                world.after(5, () -> events.closed("refused"));
                return;
            }
            Pipe pipe = new Pipe(world, SimulatedNode.this, other);
            world.opened(pipe);
            pipe.client().receiver(new Pipe.Receiver() {
                @Override
                public void received(ByteBuffer bytes) {
                    events.received(bytes);
                }

                @Override
                public void settled() {
                    events.settled();
                }

                @Override
                public void closed() {
                    events.closed("cut");
                }

                @Override
                public void writable() {
                    // a replica sends little
                }
            });
            pipe.server().receiver(other.new Client(pipe.server()));
            world.after(1, () -> events.connected(pipe.client()));
        }

        @Override
        public void execute(Runnable task) {
            world.post(task);
        }
    }

    /** A replica's connection, as a server would handle it. */
    private final class Client implements Pipe.Receiver {
        private final Pipe.End end;
        private final RequestDecoder parser = RequestDecoder.ofStream();
        private ByteBuffer pending = ByteBuffer.allocate(0);
        private ReplicaHello hello = ReplicaHello.NONE;
        private ReplicaFeed feed;

        Client(Pipe.End end) {
            this.end = end;
        }

        @Override
        public void received(ByteBuffer bytes) {
            pending = ByteBuffer.allocate(pending.remaining() + bytes.remaining())
                    .put(pending)
                    .put(bytes)
                    .flip();
            for (byte[][] args = parser.next(pending); args != null; args = parser.next(pending)) {
                command(args);
            }
        }

        private void command(byte[][] args) {
            String name = args.length == 0 ? "" : new String(args[0], US_ASCII).toUpperCase(Locale.ROOT);
            switch (name) {
                case "" -> keepalive();
                case "PING" -> reply("+PONG\r\n");
                case "PSYNC" -> psync(args);
                case "INFO" -> reply("$" + info().length() + "\r\n" + info() + "\r\n");
                case "REPLCONF" -> replconf(args);
                default -> reply("-ERR unknown command\r\n");
            }
        }

        private String info() {
            WalIdentity identity = engine.identity();
            return "master_replid:" + identity.id() + "\r\nmaster_replid2:"
                    + Objects.requireNonNullElse(identity.previousId(), "0") + "\r\nsecond_repl_offset:"
                    + (identity.previousEnd() < 0 ? -1 : identity.previousEnd() + 1)
                    + "\r\nrepl_backlog_first_byte_offset:" + (wal().start() + 1) + "\r\n";
        }

        private void keepalive() {
            if (feed != null) {
                feed.onKeepalive(world.millis());
            }
        }

        private void replconf(byte[][] args) {
            String option = new String(args[1], US_ASCII);
            String first = new String(args[2], US_ASCII);
            if (option.equals("listening-port")) {
                hello = hello.withPort(Integer.parseInt(first));
                reply("+OK\r\n");
            } else if (first.startsWith(Capabilities.QUORUM)) {
                QuorumHello quorumHello = QuorumHello.parse(first.substring(Capabilities.QUORUM.length()));
                hello = hello.withQuorumHello(quorumHello);
                QuorumHello own =
                        replication.answerHello(quorumHello, new Address(end.remoteHost(), hello.listeningPort()));
                reply("+" + Capabilities.QUORUM_REPLY + own.encode() + "\r\n");
            } else if (first.equals(Capabilities.HEARTBEATS)) {
                hello = hello.withCapability(first);
                reply("+" + Capabilities.HEARTBEAT + replication.feeds().newestOffset() + "\r\n");
            } else if (option.equals("HEARTBEAT")) {
                feed.onKeepalive(world.millis());
                feed.onHeartbeat(Long.parseLong(first), Long.parseLong(new String(args[4], US_ASCII)));
            } else if (option.equals("PROBED")) {
                Objects.requireNonNull(feed.quorum()).onProbed(Long.parseLong(first));
            } else if (option.equals("LOGGED") || option.equals("REPORT")) {
                FeedQuorum quorum = feed.quorum();
                if (quorum != null && option.equals("LOGGED")) {
                    quorum.onLogged(Long.parseLong(first));
                } else if (quorum != null) {
                    quorum.onReport(first);
                }
            } else if (feed == null) {
                boolean knew = hello.isIntroduced();
                for (int i = 1; i < args.length; i += 2) {
                    String value = new String(args[i + 1], US_ASCII);
                    boolean takesMark = !value.equals("eof") || world.random().nextBoolean();
                    if (new String(args[i], US_ASCII).equals("capa") && takesMark) {
                        hello = hello.withCapability(value);
                    }
                }
                boolean greets = hello.isIntroduced() && !knew;
                reply("+" + (greets ? replication.psync().greeting(hello).encode() : "OK") + "\r\n");
            } else {
                feed.onAck(Acknowledgement.parse(args), world.millis());
            }
        }

        private void psync(byte[][] args) {
            if (replication.isLinkDown() && !hello.isFetching()) {
                reply("-NOMASTERLINK Can't SYNC while not connected with my master\r\n");
                return;
            }
            long before = fullSynchronizations();
            feed = replication
                    .psync()
                    .accept(end, hello, new String(args[1], US_ASCII), Long.parseLong(new String(args[2], US_ASCII)));
            trace(fullSynchronizations() > before ? "full resync from" : "partial resync from");
        }

        private void reply(String line) {
            end.send(ByteBuffer.wrap(line.getBytes(US_ASCII)));
        }

        @Override
        public void settled() {
            // commands are run as they come
        }

        @Override
        public void closed() {
            if (feed != null) {
                feed.onClosed();
            }
        }

        @Override
        public void writable() {
            if (feed != null) {
                feed.onWritable();
            }
        }
    }
}
