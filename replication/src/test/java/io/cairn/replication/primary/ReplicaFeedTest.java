package io.cairn.replication.primary;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.testing.Latin1;
import io.cairn.wal.Region;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaFeedTest {
    private static final long NOW = 1_000_000;
    private static final ReplicationSettings SETTINGS = new ReplicationSettings(
            1, null, null, null, 60_000, 10_000, true, 1 << 30, 16, null, false, 0, 0, false, 60_000, false, true);

    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    /** A connection whose thread runs tasks when it is told to. */
    private static final class Peer implements PeerChannel {
        final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        final StringBuilder sent = new StringBuilder();
        boolean writable;
        boolean closed;
        boolean isCurrentThread;
        long streamBytes;
        int waits; // only a thread that is about to wait asks whether the peer is local
        Runnable onRegion = () -> {};

        void runUntil(BooleanSupplier reached) {
            while (!reached.getAsBoolean()) {
                Runnable task = tasks.poll();
                if (task == null) {
                    Thread.onSpinWait();
                } else {
                    task.run();
                }
            }
        }

        @Override
        public void send(ByteBuffer bytes) {
            sent.append(StandardCharsets.ISO_8859_1.decode(bytes));
        }

        @Override
        public void send(Region region) {
            streamBytes += region.length();
            onRegion.run();
            try {
                region.release();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public boolean isWritable() {
            return writable;
        }

        @Override
        public void reading(boolean on) {}

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        void runTasks() {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }

        @Override
        public boolean isCurrentThread() {
            return isCurrentThread;
        }

        @Override
        public boolean isLocal() {
            waits++;
            return true;
        }

        @Override
        public String remoteHost() {
            return "127.0.0.1";
        }
    }

    /** The log from before a restart is checked before it goes out. */
    @Test
    void corruptSegmentIsNotSentAndForcesAFullResync() throws IOException {
        sendsNothingAndThenEverything(
                damaged -> {
                    byte[] bytes = Files.readAllBytes(damaged);
                    bytes[2000] ^= 1;
                    Files.write(damaged, bytes);
                },
                false);
    }

    @Test
    void deletedSegmentForcesAFullResync() throws IOException {
        sendsNothingAndThenEverything(Files::delete, true);
    }

    private interface Change {
        void of(Path segment) throws IOException;
    }

    private void sendsNothingAndThenEverything(Change change, boolean running) throws IOException {
        EngineOptions usual = EngineOptions.defaults(directory);
        EngineOptions options = new EngineOptions(
                directory,
                false,
                true,
                1,
                usual.wal().withSegmentBytes(4096),
                usual.rocks(),
                usual.replayBytesMax(),
                0,
                TestClock.stopped(NOW),
                usual.newId(),
                usual.limits());
        try (Engine engine = Engine.open(options, commands)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 10; i++) {
                commands.run(batch, NOW, 0, "SET", "key" + i, "v".repeat(1000));
                batch.commit();
            }
        }
        Path damaged;
        try (Stream<Path> files = Files.list(directory.resolve("gen-000001/wal"))) {
            damaged = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList()
                    .get(1);
        }
        long second = Long.parseLong(damaged.getFileName().toString().replace(".log", ""));
        if (!running) {
            change.of(damaged);
        }
        try (Engine engine = Engine.open(options, commands)) {
            if (running) {
                change.of(damaged);
            }
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, task -> new Thread(task).start());
            PsyncAdmission psync = new PsyncAdmission(feeds);
            Peer peer = new Peer();
            peer.writable = true;
            String id = engine.identity().id();
            ReplicaFeed feed = psync.accept(peer, ReplicaHello.NONE, id, 1);
            assertNotNull(feed);
            peer.runUntil(() -> feed.state() == ReplicaFeed.State.CLOSED);
            assertTrue(peer.closed);
            assertTrue(peer.streamBytes <= second, peer.streamBytes + " bytes were sent");

            Peer again = new Peer();
            again.writable = true;
            ReplicaFeed full = psync.accept(again, ReplicaHello.NONE, id, 1);
            assertNotNull(full);
            assertEquals(1, psync.decisions(Resync.Reason.DAMAGED));
            again.runUntil(() -> full.state() == ReplicaFeed.State.ONLINE);
            feeds.dropAll("the test ends");
        }
    }

    private void write(Engine engine, int bytes) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, NOW, 0, "SET", "key", "v".repeat(bytes));
        batch.commit();
    }

    private static ReplicaFeed begin(PsyncAdmission psync, Peer peer) {
        peer.writable = true;
        ReplicaFeed feed = psync.accept(peer, ReplicaHello.NONE.withCapability("eof"), "?", -1);
        assertNotNull(feed, peer.sent::toString);
        peer.runUntil(() -> feed.state() == ReplicaFeed.State.WAIT_ACK);
        return feed;
    }

    private Engine engineWithStreams(Clock clock) throws IOException {
        Engine engine = Engine.open(EngineOptions.defaults(directory).withClock(clock), commands);
        engine.load(sink -> {
            for (String name : List.of("stream-c", "stream-a", "stream-b")) {
                sink.begin(0, Latin1.bytes(name), -1, ValueType.STREAM, 0);
                sink.part(new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, 0));
                sink.end();
            }
        });
        return engine;
    }

    /** Each reading of the clock advances it, so the sort appears slow. */
    @Test
    void keepsAPlainSnapshotAliveDuringItsSort() throws IOException {
        AtomicLong now = new AtomicLong(NOW);
        try (Engine engine = engineWithStreams(TestClock.following(() -> now.addAndGet(300)))) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, task -> new Thread(task).start());
            PsyncAdmission psync = new PsyncAdmission(feeds);
            Peer peer = new Peer();
            begin(psync, peer);
            assertTrue(
                    peer.sent.toString().matches("(?s).*(\\xfe\\x00){4}.*stream-c.*stream-a.*stream-b.*"),
                    peer.sent::toString);
            feeds.close();
        }
    }

    /** The encoders start late, as if their sort were slow. */
    @Test
    void announcesTheOrderOfChunksAndSendsKeepalivesUntilTheFirst() throws IOException {
        AtomicLong now = new AtomicLong(NOW);
        try (Engine engine = engineWithStreams(TestClock.following(now::get))) {
            Queue<Runnable> encoders = new ConcurrentLinkedQueue<>();
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, task -> new Thread(task).start());
            PsyncAdmission psync = new PsyncAdmission(feeds, encoders::add, () -> 0);
            Peer peer = new Peer();
            peer.writable = true;
            ReplicaFeed feed = psync.accept(peer, ReplicaHello.NONE.withCapability("snapshot-chunks"), "?", -1);
            peer.runUntil(() -> !encoders.isEmpty());
            for (int i = 0; i < 3; i++) {
                now.addAndGet(SETTINGS.timeoutMillis());
                feeds.tick();
                peer.runTasks();
            }
            assertTrue(peer.sent.toString().endsWith("requested versions\r\n\n\n\n"), peer.sent::toString);
            new Thread(encoders.remove()).start();
            peer.runUntil(() -> feed.state() == ReplicaFeed.State.WAIT_ACK);
            feeds.close();
        }
    }

    /** The log behind a snapshot is bounded while that is sent and loaded; the replica does not begin again at once. */
    @Test
    void abortsAFullResyncThatRetainsTooMuchWal() throws IOException {
        AtomicLong now = new AtomicLong(NOW);
        AtomicLong most = new AtomicLong(10_000);
        try (Engine engine =
                Engine.open(EngineOptions.defaults(directory).withClock(TestClock.following(now::get)), commands)) {
            ReplicaFeeds feeds = new ReplicaFeeds(
                    engine,
                    () -> new ReplicationSettings(
                            1,
                            null,
                            null,
                            null,
                            60_000,
                            1L << 40,
                            true,
                            most.get(),
                            16,
                            null,
                            false,
                            0,
                            0,
                            false,
                            60_000,
                            false,
                            true),
                    task -> new Thread(task).start());
            PsyncAdmission psync = new PsyncAdmission(feeds);
            for (long wait = 3_000; wait <= 12_000; wait *= 2) {
                Peer peer = new Peer();
                ReplicaFeed feed = begin(psync, peer);
                write(engine, 5_000);
                feeds.tick();
                peer.runTasks();
                assertEquals(ReplicaFeed.State.WAIT_ACK, feed.state());
                write(engine, 5_000);
                now.addAndGet(3_000);
                feeds.tick();
                peer.runTasks();
                assertEquals(ReplicaFeed.State.CLOSED, feed.state());
                assertTrue(peer.closed);

                now.addAndGet(wait - 1);
                Peer again = new Peer();
                assertNull(psync.accept(again, ReplicaHello.NONE, "?", -1));
                assertTrue(again.sent.toString().startsWith("-NOMASTERLINK "), again.sent.toString());
                assertTrue(again.sent.toString().contains("repl-log-bytes-max, 10000 bytes"), again.sent.toString());
                now.addAndGet(1);
            }
            Peer peer = new Peer();
            ReplicaFeed feed = begin(psync, peer);
            write(engine, 11_000);
            feeds.tick();
            peer.runTasks();
            assertEquals(ReplicaFeed.State.CLOSED, feed.state());
            assertNull(psync.accept(new Peer(), ReplicaHello.NONE, "?", -1));
            most.set(20_000); // the operator gives it more: it need not wait
            begin(psync, new Peer());
            feeds.dropAll("the test ends");
        }
    }

    /** A client that takes a backup wants no log behind it. */
    @Test
    void rdbOnlyTransferDoesNotPinTheWal() throws IOException {
        try (Engine engine =
                Engine.open(EngineOptions.defaults(directory).withClock(TestClock.stopped(NOW)), commands)) {
            PsyncAdmission psync =
                    new PsyncAdmission(new ReplicaFeeds(engine, () -> SETTINGS, task -> new Thread(task).start()));
            Peer peer = new Peer();
            peer.writable = true;
            ReplicaFeed feed = psync.accept(peer, ReplicaHello.NONE.withRdbOnly(true), "?", -1);
            assertNotNull(feed);
            peer.runUntil(() -> feed.state() == ReplicaFeed.State.SEND_SNAPSHOT);
            assertEquals(List.of(), Wal.require(engine.wal()).pins());
            peer.runUntil(() -> feed.state() == ReplicaFeed.State.WAIT_ACK);
            feed.onClosed();
        }
    }

    /** The last byte is not there yet; the replica would take everything anew for it. */
    @Test
    void replicaBehindItsSubReplicaRepliesNomasterlink() throws IOException {
        try (Engine engine =
                Engine.open(EngineOptions.defaults(directory).withClock(TestClock.stopped(NOW)), commands)) {
            PsyncAdmission psync = new PsyncAdmission(new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run));
            write(engine, 1);
            engine.follow();
            Peer peer = new Peer();
            String id = engine.identity().id();
            assertNull(psync.accept(peer, ReplicaHello.NONE, id, engine.offset() + 2));
            assertTrue(peer.sent.toString().startsWith("-NOMASTERLINK "), peer.sent.toString());
        }
    }

    /** Its connection takes more before its thread comes to what the promotion has asked for. */
    @Test
    void sendsNothingOfAHistoryThatTheReplicaDoesNotFollow() throws IOException {
        try (Engine engine = Engine.open(EngineOptions.defaults(directory).inMemory(true), commands)) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run);
            PsyncAdmission psync = new PsyncAdmission(feeds);
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            commands.run(batch, NOW, 0, "SET", "old", "1");
            batch.commit();
            engine.follow();
            Peer peer = new Peer();
            String id = engine.identity().id();
            ReplicaFeed feed = psync.accept(peer, ReplicaHello.NONE, id, engine.offset() + 1);
            assertNotNull(feed);
            assertEquals(ReplicaFeed.State.ONLINE, feed.state());

            engine.promote();
            feeds.dropAll("this node became a primary");
            commands.run(batch, NOW, 0, "SET", "new", "1");
            batch.commit();
            peer.writable = true;
            feed.onWritable();
            assertEquals(0, peer.streamBytes, "bytes that belong to " + engine.identity() + " went out as " + id);
            peer.runTasks();
            assertEquals(ReplicaFeed.State.CLOSED, feed.state());
            assertEquals(0, feeds.all().size());
        }
    }

    @Test
    void streamIsSentBeforeRepliesOnTheFeedsThreadAndWithinTheSyncPolicy() throws IOException {
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), commands)) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run);
            PsyncAdmission psync = new PsyncAdmission(feeds);
            Peer peer = new Peer();
            peer.writable = true;
            ReplicaFeed feed =
                    psync.accept(peer, ReplicaHello.NONE, engine.identity().id(), 1);
            assertNotNull(feed);
            write(engine, 1);
            feeds.sendBeforeReplies(true); // gives up, because the thread of the feed does not run
            assertEquals(0, peer.streamBytes);
            peer.isCurrentThread = true;
            feeds.sendBeforeReplies(false);
            long first = engine.offset();
            assertEquals(first, peer.streamBytes);

            Objects.requireNonNull(engine.sync()).close(); // so that only this test syncs the WAL
            engine.wal().policy(SyncPolicy.ALWAYS);
            write(engine, 1);
            feeds.sendBeforeReplies(true);
            assertEquals(first, peer.streamBytes);
            engine.wal().sync();
            feeds.sendBeforeReplies(true);
            assertEquals(engine.offset(), peer.streamBytes);
            peer.runTasks();
            assertEquals(engine.offset(), peer.streamBytes);
            feed.onClosed();
        }
    }

    /** Two loops that have each sent their own feed would otherwise wait for each other until the timeout. */
    @Test
    void loopDoesNotWaitForAWriteThatWasCommittedWhileItWasSending() throws IOException {
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), commands)) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run);
            PsyncAdmission psync = new PsyncAdmission(feeds);
            Peer own = new Peer();
            Peer other = new Peer();
            own.writable = true;
            own.isCurrentThread = true;
            other.writable = true;
            String id = engine.identity().id();
            ReplicaFeed ownFeed = psync.accept(own, ReplicaHello.NONE, id, 1);
            ReplicaFeed otherFeed = psync.accept(other, ReplicaHello.NONE, id, 1);
            assertNotNull(ownFeed);
            assertNotNull(otherFeed);
            write(engine, 1);
            other.runTasks();
            own.onRegion = () -> {
                own.onRegion = () -> {};
                write(engine, 1);
            };
            feeds.sendBeforeReplies(true);
            assertTrue(other.streamBytes < engine.offset());
            assertEquals(0, other.waits);
            feeds.sendBeforeReplies(true);
            assertEquals(1, other.waits);
            ownFeed.onClosed();
            otherFeed.onClosed();
        }
    }

    @Test
    void heartbeatIsAnsweredBetweenTwoRecordsLongBeforeTheEndOfABacklog() throws IOException {
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), commands)) {
            Set<Long> boundaries = new HashSet<>();
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 10; i++) {
                commands.run(batch, NOW, 0, "SET", "key", "v".repeat(700_000));
                batch.commit();
                boundaries.add(engine.offset());
            }
            Peer peer = new Peer();
            peer.writable = true;
            peer.onRegion = () -> peer.writable = false;
            ReplicaFeed feed = new PsyncAdmission(new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run))
                    .accept(
                            peer,
                            ReplicaHello.NONE.withCapability("heartbeats"),
                            engine.identity().id(),
                            1);
            assertNotNull(feed);
            feed.onHeartbeat(7, 2_000);
            long answeredAt = 0;
            while (!peer.sent.toString().endsWith("+HEARTBEAT 7 " + engine.offset() + "\r\n")) {
                answeredAt = peer.streamBytes;
                assertTrue(answeredAt < 2_000_000);
                peer.writable = true;
                feed.onWritable();
            }
            assertTrue(boundaries.contains(answeredAt), answeredAt + " is within a record");
            feed.onClosed();
        }
    }

    /** A commit that hangs in a fenced primary must not keep a candidate from fetching the end of its WAL. */
    @Test
    void onlyACandidateGetsARecordWhoseRowsAreNotWritten() throws IOException {
        AtomicReference<Runnable> beforeRows = new AtomicReference<>(() -> {});
        StepObserver steps = step -> {
            if (step == Step.BEFORE_ROWS) {
                beforeRows.get().run();
            }
        };
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), commands, steps)) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run);
            PsyncAdmission psync = new PsyncAdmission(feeds);
            Report report = new Report("a".repeat(40), null, Epoch.NONE, null, 0, false, Eligibility.ELIGIBLE);
            ReplicaHello fetching = ReplicaHello.NONE
                    .withCapability("protocol=2")
                    .withQuorumHello(new QuorumHello(QuorumHello.Role.FETCHING, report, "run"));
            Peer replica = new Peer();
            Peer candidate = new Peer();
            replica.writable = true;
            candidate.writable = true;
            write(engine, 1);
            long start = engine.offset();
            List<Long> sentMeanwhile = new ArrayList<>();
            beforeRows.set(() -> {
                psync.accept(replica, ReplicaHello.NONE, engine.identity().id(), start + 1);
                psync.accept(candidate, fetching, engine.identity().id(), start + 1);
                sentMeanwhile.addAll(List.of(replica.streamBytes, candidate.streamBytes));
            });
            write(engine, 1);
            assertEquals(List.of(0L, engine.offset() - start), sentMeanwhile);
            replica.runTasks();
            assertEquals(engine.offset() - start, replica.streamBytes);
            feeds.all().forEach(ReplicaFeed::onClosed);
        }
    }

    /** Nothing is lost by that: what it asks of replicas is asked again. */
    @Test
    void tickSurvivesAWalThatRefusesWrites() throws IOException {
        AtomicLong now = new AtomicLong(NOW);
        AtomicBoolean isFull = new AtomicBoolean();
        StepObserver disk = step -> {
            if (step == Step.BEFORE_APPEND && isFull.get()) {
                throw new StoreFullException("no room");
            }
        };
        try (Engine engine = Engine.open(
                EngineOptions.defaults(directory).withClock(TestClock.following(now::get)), commands, disk)) {
            ReplicaFeeds feeds = new ReplicaFeeds(engine, () -> SETTINGS, Runnable::run);
            PsyncAdmission psync = new PsyncAdmission(feeds);
            write(engine, 1);
            ReplicaFeed feed = psync.accept(
                    new Peer(), ReplicaHello.NONE, engine.identity().id(), engine.offset() + 1);
            assertNotNull(feed);
            assertEquals(ReplicaFeed.State.ONLINE, feed.state());
            long end = engine.offset();
            isFull.set(true);
            feeds.tick();
            assertEquals(end, engine.offset());
            isFull.set(false);
            now.addAndGet(SETTINGS.pingPeriodMillis());
            feeds.tick();
            assertTrue(engine.offset() > end, "replicas are pinged again");
            feeds.dropAll("the test ends");
            feed.onClosed();
        }
    }
}
