package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.DialectUsage;
import io.cairn.engine.replay.UnconfirmedTail;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.peer.StreamMessages;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.wal.GroupSync;
import io.cairn.wal.Subscription;
import io.cairn.wal.Wal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the connected replicas of this node: wakes them when the WAL grows, pings them and counts their
 * acknowledgements. {@link PsyncAdmission} adds them.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplicaFeeds {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFeeds.class);
    private static final byte[] PING = "PING".getBytes(StandardCharsets.US_ASCII);
    private static final byte[][] GETACK = getAck("*");

    /** Also makes a Cairn replica sync immediately. Other implementations treat it as a plain GETACK. */
    private static final byte[][] GETACK_SYNCED = getAck("FACK");

    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private final Executor snapshots;
    private final Clock clock;
    private final SharedCheckpoints checkpoints;
    private final SnapshotThrottle throttle;
    private final CommitHorizon horizon;
    private final CopyOnWriteArrayList<ReplicaFeed> feeds = new CopyOnWriteArrayList<>();
    private final AckWaiters waiters = new AckWaiters(this);
    private final FullSyncBackoff fullSyncBackoff = new FullSyncBackoff();
    private final AbandonedSnapshots abandonedSnapshots = new AbandonedSnapshots();
    private final IncompleteReplicas incomplete;
    private final StreamMessages messages = new StreamMessages();
    private final LongAdder sentBytes = new LongAdder();
    private final Queue<byte[][]> outOfBand = new ConcurrentLinkedQueue<>();
    private final ReentrantLock logging = new ReentrantLock();
    private final CommittableBatch batch; // guarded by logging
    private @Nullable Wal watched; // guarded by this
    private @Nullable Subscription subscription; // guarded by this
    private volatile @Nullable Leader leader;
    private volatile LongSupplier upstreamOffset = () -> 0;
    private volatile long askedTo; // offset of the last GETACK, whose answer covers all earlier data
    private volatile long askedSyncedTo;
    private volatile long pingAt = -1; // a ping is due while the WAL ends here
    private volatile boolean quiet;
    private volatile boolean isClosed;
    private long pingedMillis; // confined to the ticking thread

    /**
     * @param snapshots runs tasks that send snapshots, clean up after them or read the WAL, each on its own thread
     */
    public ReplicaFeeds(Engine engine, Supplier<ReplicationSettings> settings, Executor snapshots) {
        this.engine = engine;
        this.settings = settings;
        this.snapshots = snapshots;
        this.clock = engine.clock();
        this.checkpoints = new SharedCheckpoints(engine, settings, snapshots);
        this.throttle = new SnapshotThrottle(settings, clock);
        this.batch = new CommittableBatch(engine.context(), true);
        this.horizon = new CommitHorizon(engine);
        this.incomplete = new IncompleteReplicas(engine.options().directory(), snapshots);
        engine.context().committed().onOffset(() -> feeds.forEach(ReplicaFeed::horizonMoved));
    }

    /** Lets the replicas that connect from now on take part in the failover protocol. */
    public void reportTo(Leader primary) {
        leader = primary;
        engine.context().committed().probes().sendWith(this::wakeAll);
    }

    /** Sets the source of the offset of this node's own primary, which its replicas must reach to be caught up. */
    public void relayOffset(LongSupplier ofPrimary) {
        upstreamOffset = ofPrimary;
    }

    /** The offset that includes all writes that this node can send, or is about to receive. */
    public long newestOffset() {
        return Math.max(engine.wal().replicable(), engine.isReplica() ? upstreamOffset.getAsLong() : 0);
    }

    /** The offset up to which the WAL is committed. */
    public CommitHorizon horizon() {
        return horizon;
    }

    /** Makes the senders of snapshots slow down while the condition holds. */
    public void yieldWhile(BooleanSupplier clientsWait) {
        throttle.yieldWhile(clientsWait);
    }

    /** The number of interrupted full resyncs whose checkpoint and WAL are retained. */
    public int retainedSnapshots() {
        return checkpoints.retained();
    }

    /** Whether there are replicas, or clients that wait for replicas. */
    public boolean isActive() {
        return !feeds.isEmpty() || waiters.hasWaiters();
    }

    /** The replicas, in the order in which they connected. */
    public List<ReplicaFeed> all() {
        return List.copyOf(feeds);
    }

    /** The total WAL bytes sent to replicas. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** Runs a task that may block on disk I/O. */
    void runBlocking(Runnable task) {
        snapshots.execute(task);
    }

    void sent(int bytes) {
        sentBytes.add(bytes);
    }

    /**
     * Lists a new feed. Returns false if this node is shutting down, in which case the caller must drop the feed, because
     * {@link #close} may have missed it.
     */
    boolean add(ReplicaFeed feed) {
        feeds.add(feed);
        return !isClosed;
    }

    /** Whether a replica would serve new data to the users that it had when the group forgot it. */
    boolean isRemovedMember(ReplicaHello hello) {
        SharedDocument document = messages().document();
        QuorumHello member = hello.quorumHello();
        return document != null
                && member != null
                && hello.accepts(Capabilities.NEEDS_DOCUMENT)
                && !hello.isFetching()
                && document.isNeeded()
                && !document.isReadableBy(member.report().node());
    }

    /** This node's part as a primary in the failover protocol, or null before {@link #reportTo}. */
    @Nullable
    Leader leader() {
        return leader;
    }

    Engine engine() {
        return engine;
    }

    Supplier<ReplicationSettings> settings() {
        return settings;
    }

    SharedCheckpoints checkpoints() {
        return checkpoints;
    }

    SnapshotThrottle throttle() {
        return throttle;
    }

    private static byte[][] getAck(String argument) {
        return Stream.of("REPLCONF", "GETACK", argument)
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
    }

    /** Tracks the replicas that must wait before their next full resync. */
    FullSyncBackoff fullSyncBackoff() {
        return fullSyncBackoff;
    }

    DialectUsage dialects() {
        return engine.keyspace().dialects();
    }

    AbandonedSnapshots abandonedSnapshots() {
        return abandonedSnapshots;
    }

    IncompleteReplicas incomplete() {
        return incomplete;
    }

    void remove(ReplicaFeed feed) {
        feeds.remove(feed);
        waiters.check();
    }

    /** Disconnects all replicas, because the replication id changed or the WAL is about to be closed. */
    public void dropAll(String reason) {
        askedTo = 0;
        askedSyncedTo = 0;
        for (ReplicaFeed feed : feeds) {
            feed.peer().execute(() -> feed.drop(reason));
        }
    }

    /** Disconnects all replicas, accepts no others, and deletes all checkpoints. */
    public void close() {
        isClosed = true;
        dropAll("this node is shutting down");
        checkpoints.close();
    }

    /** Subscribes to the events of a WAL, unless that has been done. */
    synchronized void watch(Wal wal) {
        if (watched != wal) {
            Subscription old = subscription;
            if (old != null) {
                old.close();
            }
            subscription = wal.onRelease(this::wakeAll);
            wal.onDurable(position -> {
                wakeAll();
                waiters.check();
            });
            wal.onFailure(failure -> waiters.check());
            watched = wal;
        }
    }

    /** What this node sends and accepts outside the WAL. */
    public StreamMessages messages() {
        return messages;
    }

    /** Whether an online replica handles the messages of a name. */
    public boolean hasReceiver(String name) {
        return feeds.stream().anyMatch(feed -> feed.accepts(Capabilities.MESSAGE + name));
    }

    /**
     * Sends a message to the online replicas that handle its name, or drops it for those that are slow. It does not block.
     *
     * @param text one line of at most 60,000 ASCII characters
     */
    public void offer(String name, String text) {
        String capability = Capabilities.MESSAGE + name;
        String line = SideMessage.NAMED.line(name + " " + text);
        feeds.forEach(feed -> feed.offer(capability, line));
    }

    /** Makes every feed send what it has not sent yet. */
    public void wakeAll() {
        for (ReplicaFeed feed : feeds) {
            feed.wake();
        }
    }

    /**
     * Sends the committed writes to the replicas before an event loop answers the clients that made them.
     *
     * @param mayWait whether to wait briefly for feeds on other threads
     */
    public void sendBeforeReplies(boolean mayWait) {
        if (feeds.isEmpty()) {
            return;
        }
        // A loop waits only for a position that its own feeds have reached, so two loops never wait for each other.
        long target = engine.wal().replicable();
        feeds.forEach(ReplicaFeed::sendIfOnThread);
        if (mayWait && engine.context().committed().required() == 0) { // otherwise the replies wait anyway
            feeds.forEach(feed -> feed.awaitSent(target));
        }
    }

    // ---- acknowledgements

    void acknowledged() {
        waiters.check();
    }

    /** The current acknowledgements for a client's writes. Only online replicas count. */
    public AckWaiters.Reached reached(AckWaiters.Wanted wanted) {
        int replicas = 0;
        boolean skips = wanted.skipsWithheld() && engine.context().committed().lacksReplicas();
        for (ReplicaFeed feed : feeds) {
            long offset = skips ? Math.min(wanted.offset(), feed.committedLimit()) : wanted.offset();
            boolean isTrusted = !wanted.needsAllWrites() || feed.lackedCommand() == null;
            if (counts(feed)
                    && isTrusted
                    && (wanted.synced() ? feed.hasSynced(offset) : feed.hasAcknowledged(offset))) {
                replicas++;
            }
        }
        return new AckWaiters.Reached(engine.keyspace().wal().durable() >= wanted.offset(), replicas);
    }

    /** A copy on a backup follower does not survive a failover, so it does not make a write safe. */
    private static boolean counts(ReplicaFeed feed) {
        return feed.state() == ReplicaFeed.State.ONLINE && !feed.hello().backupFollower();
    }

    boolean hasLogFailed() {
        return engine.wal().failure() != null;
    }

    /** The number of online replicas that sent a message within the last {@code lagMillis}. */
    public int goodReplicas(long lagMillis) {
        long now = clock.monotonicMillis();
        int count = 0;
        for (ReplicaFeed feed : feeds) {
            if (counts(feed) && now - feed.lastReceivedMillis() <= lagMillis) {
                count++;
            }
        }
        return count;
    }

    /** The clients that wait for acknowledgements. */
    public AckWaiters waiters() {
        return waiters;
    }

    /**
     * Speeds up a waiter: requests a local WAL sync, and asks the replicas for an acknowledgement through the stream.
     */
    void request(AckWaiters.Wanted wanted) {
        GroupSync sync = engine.sync();
        if (wanted.local() && sync != null) {
            watch(sync.wal());
            sync.requestSync(wanted.offset());
        }
        if (wanted.replicas() > 0 && wanted.offset() > (wanted.synced() ? askedSyncedTo : askedTo)) {
            log(wanted.synced() ? GETACK_SYNCED : GETACK);
        }
    }

    /** Runs periodic work: timeouts, limits and pings. */
    public void tick() {
        long now = clock.monotonicMillis();
        ReplicationSettings current = settings.get();
        for (ReplicaFeed feed : feeds) {
            feed.peer()
                    .execute(() ->
                            feed.tick(clock.monotonicMillis(), current.timeoutMillis(), current.replicaLogBytesMax()));
        }
        waiters.tick(now);
        checkpoints.tick();
        pingIfDue();
        boolean keepsOffset =
                quiet || engine.context().admission().isPaused(); // a replica may be catching up with a fixed offset
        long committed = keepsOffset ? -1 : engine.context().committed().takeUnrecorded();
        if (committed >= 0) {
            log(UnconfirmedTail.marker(committed));
        }
    }

    /** Suspends or resumes pings, so that the end of the WAL stays fixed and a replica can catch up with it. */
    public void quiet(boolean on) {
        quiet = on;
    }

    /** Whether pings are suspended, which they are during a handover. */
    public boolean isQuiet() {
        return quiet;
    }

    /** Makes a ping due for as long as the WAL ends at an offset. */
    public void requestPingAt(long offset) {
        pingAt = offset;
    }

    /** Logs a ping if one is due. It must be called on the thread that calls {@link #tick}. */
    public void pingIfDue() {
        long now = clock.monotonicMillis();
        // After a failed append, a ping shows whether the fault lasts, also if no client writes.
        boolean isDue = now - pingedMillis >= settings.get().pingPeriodMillis()
                || engine.offset() == pingAt
                || engine.keyspace().appender().hasFailedAppend();
        if (isDue && !engine.isReplica() && !quiet && !feeds.isEmpty()) {
            pingedMillis = now;
            log(PING);
        }
    }

    /** Appends a command that is meant only for replicas. A replica never adds to its primary's stream. */
    private void log(byte[]... command) {
        List<ReplicaFeed> online = new ArrayList<>(feeds);
        online.removeIf(feed -> feed.state() != ReplicaFeed.State.ONLINE);
        if (online.isEmpty()) {
            return;
        }
        outOfBand.add(command);
        // Never block here: the caller may be an event loop inside a batch that the lock holder is waiting for. In that
        // case the lock holder appends the queued command.
        while (!outOfBand.isEmpty() && logging.tryLock()) {
            try {
                logOutOfBand();
            } finally {
                logging.unlock();
            }
        }
    }

    private void logOutOfBand() {
        batch.begin();
        try {
            boolean mayLog = engine.context().primary() && engine.context().failure() == null;
            boolean asks = false;
            boolean asksSynced = false;
            for (byte[][] next = outOfBand.poll(); next != null; next = outOfBand.poll()) {
                // A pause may have begun since a marker was queued. The check is conclusive within a batch.
                if (mayLog
                        && !(UnconfirmedTail.isMarker(next)
                                && engine.context().admission().isPaused())) {
                    batch.logOutOfBand(next);
                    asksSynced |= next == GETACK_SYNCED;
                    asks |= next == GETACK || asksSynced;
                }
            }
            long before = engine.offset();
            batch.commit();
            askedTo = asks ? Math.max(askedTo, before) : askedTo;
            askedSyncedTo = asksSynced ? Math.max(askedSyncedTo, before) : askedSyncedTo;
            engine.logged();
        } catch (StorageException e) {
            LOG.debug("cannot append a PING or GETACK because writes are failing", e);
        } finally {
            batch.abandon();
        }
    }
}
