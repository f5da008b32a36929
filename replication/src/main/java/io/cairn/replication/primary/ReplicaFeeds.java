package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.DialectUsage;
import io.cairn.engine.keyspace.state.TypeUsage;
import io.cairn.engine.replay.UnconfirmedTail;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.peer.StreamMessages;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Voter;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.chunk.FileReadAhead;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.wal.GroupSync;
import io.cairn.wal.Pin;
import io.cairn.wal.Subscription;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalTruncatedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 * Manages all replicas of this node: accepts them, wakes them when the WAL grows, pings them and counts their
 * acknowledgements.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplicaFeeds {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFeeds.class);
    private static final String TOO_OLD_REMEDY =
            "to avoid a full resync raise wal-retention-bytes or start the replica from cairn backup restore --as-replica";
    private static final byte[] PING = "PING".getBytes(StandardCharsets.US_ASCII);
    private static final byte[][] GETACK = getAck("*");

    /** Also makes a Cairn replica sync immediately. Other implementations treat it as a plain GETACK. */
    private static final byte[][] GETACK_SYNCED = getAck("FACK");

    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private final Executor snapshots;
    private final Executor encoders;
    private final LongSupplier heapBytes;
    private final Clock clock;
    private final SharedCheckpoints checkpoints;
    private final SnapshotThrottle throttle;
    private final CopyOnWriteArrayList<ReplicaFeed> feeds = new CopyOnWriteArrayList<>();
    private final AckWaiters waiters = new AckWaiters(this);
    private final FullSyncBackoff fullSyncBackoff = new FullSyncBackoff();
    private final Set<String> failedFileReads = ConcurrentHashMap.newKeySet(); // by replica, until its next transfer
    private final TypeSupport typeSupport = new TypeSupport();
    private final StreamMessages messages = new StreamMessages();
    private final LongAdder sentBytes = new LongAdder();
    private final Map<Resync.Reason, LongAdder> decisions = new EnumMap<>(Resync.Reason.class);
    private final Queue<byte[][]> outOfBand = new ConcurrentLinkedQueue<>();
    private final ReentrantLock logging = new ReentrantLock();
    private final CommittableBatch batch; // guarded by logging
    private @Nullable Wal watched; // guarded by this
    private @Nullable Subscription subscription; // guarded by this
    private volatile @Nullable Leader leader;
    private volatile LongSupplier upstreamOffset = () -> 0;
    private volatile @Nullable String lastRefused;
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
        this(engine, settings, snapshots, snapshots, Runtime.getRuntime()::totalMemory);
    }

    /**
     * @param encoders runs the tasks that encode chunks for a sender, each on its own thread. They only read its
     *     checkpoint, so a simulation need not schedule them.
     * @param heapBytes supplies the field {@code used-mem} of an RDB stream
     */
    public ReplicaFeeds(
            Engine engine,
            Supplier<ReplicationSettings> settings,
            Executor snapshots,
            Executor encoders,
            LongSupplier heapBytes) {
        this.engine = engine;
        messages.handle(Capabilities.LARGE_WRITES, typeSupport::learnLargeWriters);
        this.settings = settings;
        this.snapshots = snapshots;
        this.encoders = encoders;
        this.heapBytes = heapBytes;
        this.clock = engine.clock();
        this.checkpoints = new SharedCheckpoints(engine, settings, snapshots);
        this.throttle = new SnapshotThrottle(settings, clock);
        this.batch = new CommittableBatch(engine.context(), true);
        for (Resync.Reason reason : Resync.Reason.values()) {
            decisions.put(reason, new LongAdder());
        }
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

    /** The number of PSYNC requests that were decided for the given reason. */
    public long decisions(Resync.Reason reason) {
        LongAdder count = decisions.get(reason);
        return count == null ? 0 : count.sum();
    }

    /** The last refused partial resync, formatted for INFO, or null if there was none. */
    public @Nullable String lastRefused() {
        return lastRefused;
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
     * Accepts a replica that sent PSYNC or SYNC; called on the connection's thread. The feed sends the reply. The
     * caller must refuse the replica while this node's own link to its primary is down.
     *
     * @param id the requested replication id, "?" for none, or null for SYNC
     * @param offset the first byte requested, counted from 1
     * @return the feed, which must be notified of acknowledgements and disconnection; null if the replica was refused
     */
    public @Nullable ReplicaFeed accept(PeerChannel peer, ReplicaHello hello, @Nullable String id, long offset) {
        if (!(engine.wal() instanceof Wal wal)) {
            peer.send("-ERR replication requires the WAL, but this node runs with 'wal no'\r\n");
            return null;
        }
        if (isRemovedMember(hello)) {
            peer.send(Capabilities.NOT_A_MEMBER + "\r\n");
            return null;
        }
        watch(wal);
        TypeUsage types = engine.keyspace().types();
        ReplicaFeed feed = new ReplicaFeed(this, peer, hello, wal, engine.keyspace(), clock.monotonicMillis());
        WalIdentity identity = engine.identity();
        List<String> ids = new ArrayList<>(List.of(id == null ? "?" : id));
        if (!ids.contains("?")) {
            ids.addAll(hello.ids());
        }
        Resync resync = Resync.decide(ids, offset, identity, wal.start(), wal.replicable())
                .unlessCorrupt(wal.intactFrom());
        if (resync.partial()
                && !hello.isFetching()
                && (types.newestAfter(resync.position()).isNewerThan(hello.newestType())
                        || (hello.needsSmallWrites()
                                && engine.keyspace().spilledWrites().end() > resync.position())
                        || !feed.dialectSupport.mayContinue(dialects(), resync.position()))) {
            resync = new Resync(false, -1, Resync.Reason.UNSUPPORTED_TYPE);
        }
        String retryReason = reasonToWithhold(hello, resync, offset);
        if (retryReason == null && !resync.partial()) {
            retryReason = reasonToWait(resync, feed, wal);
        }
        if (retryReason != null) {
            LOG.debug("replica must retry later replica={} reason=\"{}\"", feed.name(), retryReason);
            peer.send("-NOMASTERLINK " + retryReason + "\r\n"); // replicas retry after this error
            return null;
        }
        ResumeRequest request = resync.partial() || !sendsChunks(hello, id != null) ? null : ResumeRequest.of(hello);
        SharedCheckpoints.Lease resumed = request == null ? null : resume(feed, request.token());
        if (request != null) {
            resync = new Resync(
                    false, -1, resumed != null ? Resync.Reason.RESUMED : checkpoints.reasonNotResumed(request.token()));
        }
        count(resync, feed, ids, offset, identity, wal);
        if (!hello.rdbOnly()) {
            engine.context().followed();
        }
        typeSupport.connected(feed.name(), hello, types.newest());
        feeds.add(feed);
        if (isClosed) {
            feed.drop("this node is shutting down");
            return null;
        }
        if (!attach(feed, wal)) {
            feed.drop("this primary needs a new epoch");
            return null;
        }
        if (!resync.partial() || !startPartialResync(feed, resync, identity, wal)) {
            ChunkPosition start = request != null && resumed != null ? request.position() : ChunkPosition.START;
            Resync.Reason reason = resync.partial() ? Resync.Reason.TOO_OLD : resync.reason();
            snapshots.execute(() -> fullResync(feed, id != null, resumed, start, reason));
        }
        if (resumed == null && hello.chunks() != null) {
            checkpoints.forget(feed.name()); // after a partial resync has pinned the WAL
        }
        return feed;
    }

    private boolean sendsChunks(ReplicaHello hello, boolean isPsync) {
        return hello.loadsChunks()
                && isPsync
                && settings.get().diskless()
                && !hello.rdbOnly()
                && hello.contents() == ReplicaHello.Contents.ALL;
    }

    /** Hands an interrupted transfer to a new feed, and drops its earlier connection. Returns null if it is gone. */
    private SharedCheckpoints.@Nullable Lease resume(ReplicaFeed feed, String token) {
        SharedCheckpoints.Lease lease = checkpoints.resume(feed.name(), token);
        for (ReplicaFeed earlier : feeds) {
            if (earlier.isTransfer(token)) {
                earlier.peer().execute(() -> earlier.drop("the replica has connected again"));
            }
        }
        if (lease == null) {
            return null;
        }
        ChunkPlan plan = lease.plan();
        if (plan == null || !plan.suits(feed.hello())) {
            lease.close(Resync.Reason.RESUME_UNKNOWN);
            return null;
        }
        feed.hold(lease);
        return lease;
    }

    /**
     * Lets a Cairn replica take part in the failover protocol. Returns false if this node has just become a candidate.
     * The feed must be listed already, so that it is dropped if that happens later.
     */
    private boolean attach(ReplicaFeed feed, Wal wal) {
        Leader primary = leader;
        QuorumHello quorumHello = feed.hello().quorumHello();
        if (primary == null
                || quorumHello == null
                || feed.hello().isFetching()
                || feed.hello().rdbOnly()) {
            return true;
        }
        Leader.Phase phase = primary.phase();
        if (phase == Leader.Phase.LEADING) {
            feed.quorum(new FeedQuorum(
                    primary,
                    quorumHello,
                    feed.peer(),
                    wal,
                    feed.hello().readProbes() ? engine.context().committed().probes() : null));
        }
        return phase == Leader.Phase.LEADING || phase == Leader.Phase.STOPPED;
    }

    /** Returns why a primary that may lack committed writes must not serve a replica, or null if it may. */
    private @Nullable String reasonToWithhold(ReplicaHello hello, Resync resync, long offset) {
        Leader primary = leader;
        if (primary == null || hello.isFetching()) {
            return null;
        }
        boolean isOther = hello.quorumHello() == null; // it cannot tell by itself whether its data is worth keeping
        boolean mayServe = switch (primary.status().phase()) {
            case STOPPED -> true;
            case FETCHING, DISPUTED -> false;
            case ELECTING -> isOther && primary.hasCompleteWal();
            case LEADING -> primary.hasCompleteWal() || !isOther || resync.partial() || offset <= 1;
        };
        return mayServe ? null : "This primary is waiting to hear from the replicas that count for min-replicas-to-ack";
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

    /** Returns why a full resync would be pointless right now, or null if it can start. */
    private @Nullable String reasonToWait(Resync resync, ReplicaFeed feed, Wal wal) {
        if (resync.reason() == Resync.Reason.AHEAD && engine.isReplica()) {
            // This node lost the tail of its WAL, or lags behind the replica's previous source. It will receive the
            // missing bytes from its own primary.
            count(Resync.Reason.BEHIND);
            return "This replica has only received the stream up to offset " + wal.end();
        }
        long logBytesMax = settings.get().replicaLogBytesMax();
        long wait = fullSyncBackoff.waitMillis(feed.name(), logBytesMax, clock.monotonicMillis());
        if (wait <= 0 || feed.hello().rdbOnly()) {
            return null;
        }
        count(Resync.Reason.TOO_SLOW);
        return "The last full resync was too slow: it retained more WAL than repl-log-bytes-max, " + logBytesMax
                + " bytes. Next attempt in " + (wait + 999) / 1000 + " seconds";
    }

    private void count(Resync.Reason reason) {
        LongAdder counter = decisions.get(reason);
        if (counter != null) {
            counter.increment();
        }
    }

    private void count(Resync resync, ReplicaFeed feed, List<String> ids, long offset, WalIdentity identity, Wal wal) {
        count(resync.reason());
        String id = ids.get(0);
        LOG.info(
                "replica requests synchronization replica={} decision={} reason={} id={} offset={} other_ids={}"
                        + " own_id={} own_previous={} previous_end={} log_start={} log_end={}",
                feed.name(),
                resync.partial() ? "partial" : "full",
                resync.reason().code(),
                id,
                offset,
                ids.subList(1, ids.size()),
                identity.id(),
                identity.previousId(),
                identity.previousEnd(),
                wal.start(),
                wal.end());
        if (!resync.partial()
                && resync.reason() != Resync.Reason.REQUESTED
                && resync.reason() != Resync.Reason.RESUMED) {
            lastRefused = "replica=" + feed.name() + ",reason="
                    + resync.reason().code() + ",id=" + id + ",offset=" + offset + ",own_id="
                    + identity.id() + ",own_offset=" + wal.end()
                    + (resync.reason() == Resync.Reason.TOO_OLD ? ",remedy=" + TOO_OLD_REMEDY : "");
        }
        if (resync.reason() == Resync.Reason.TOO_OLD) {
            LOG.warn(
                    "the replica's offset has left the WAL replica={} reason=too_old remedy=\"{}\"",
                    feed.name(),
                    TOO_OLD_REMEDY);
        }
    }

    private static String continueReply(ReplicaHello hello, WalIdentity identity, long position) {
        if (!hello.psync2()) {
            return "+CONTINUE\r\n";
        }
        return "+CONTINUE " + (hello.formerIds() ? ids(identity, position) : identity.id()) + "\r\n";
    }

    /** This node's ids in handshake format: the current id, then each former id as {@code id:end}. */
    public String ids() {
        return ids(engine.identity(), engine.wal().start());
    }

    private static String ids(WalIdentity identity, long from) {
        StringBuilder text = new StringBuilder(identity.id());
        identity.reachingTo(from).formers().stream()
                .limit(Capabilities.MAX_IDS)
                .forEach(former ->
                        text.append(' ').append(former.id()).append(':').append(former.end()));
        return text.toString();
    }

    /** Starts a partial resync. Returns false if retention has just deleted the position. */
    private boolean startPartialResync(ReplicaFeed feed, Resync resync, WalIdentity identity, Wal wal) {
        try {
            Pin pin = wal.pin(resync.position());
            feed.continueFrom(
                    resync.position(), identity.id(), pin, continueReply(feed.hello(), identity, resync.position()));
            return true;
        } catch (WalTruncatedException e) {
            return false;
        } catch (IOException e) {
            feed.drop("cannot read the WAL: " + e.getMessage());
            return true;
        }
    }

    /**
     * Sends a snapshot; runs on its own thread.
     *
     * @param resumed the lease of the transfer to continue at {@code start}, or null for a new transfer
     */
    private void fullResync(
            ReplicaFeed feed,
            boolean isPsync,
            SharedCheckpoints.@Nullable Lease resumed,
            ChunkPosition start,
            Resync.Reason reason) {
        SharedCheckpoints.Lease lease = resumed;
        SnapshotOutput output = null;
        try {
            lease = resumed != null ? resumed : acquire(feed, isPsync);
            if (resumed == null && lease.token() != null) {
                lease.plan(ChunkPlan.choose(
                        engine, lease.checkpoint(), feed.hello(), failedFileReads.remove(feed.name())));
            }
            long offset = lease.checkpoint().state().offset();
            output = new SnapshotOutput(
                    feed.peer(), settings.get().timeoutMillis(), throttle, clock, () -> engine.offset() - offset);
            SnapshotSender sender = new SnapshotSender(
                    feed.name(), feed.hello(), lease.checkpoint(), lease.plan(), start, output, clock);
            sender.exportIndexes(engine.context().exportsIndexes());
            send(feed, lease, sender, isPsync, reason);
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("cannot send snapshot replica={} reason=\"{}\"", feed.name(), e.toString());
            if (e instanceof FileReadAhead.ReadException) {
                failedFileReads.add(feed.name());
            }
            // A closed connection has suspended the lease already. A checkpoint that cannot be read is not retained.
            SharedCheckpoints.Lease unusable = output != null && output.hasTimedOut() ? null : lease;
            feed.peer().execute(() -> {
                if (unusable != null) {
                    unusable.close();
                }
                feed.drop("cannot send snapshot");
            });
        }
    }

    private SharedCheckpoints.Lease acquire(ReplicaFeed feed, boolean isPsync) throws IOException {
        if (feed.hello().rdbOnly()) {
            return checkpoints.acquireUnshared(feed.name());
        }
        return checkpoints.acquire(
                feed.name(),
                sendsChunks(feed.hello(), isPsync) ? engine.options().newId().get() : null);
    }

    private void send(
            ReplicaFeed feed,
            SharedCheckpoints.Lease lease,
            SnapshotSender sender,
            boolean isPsync,
            Resync.Reason reason)
            throws IOException {
        String token = lease.token();
        boolean withMark = feed.hello().eof() && settings.get().diskless() && isPsync;
        onPeerThread(feed, () -> {
            if (!feed.begin(lease, sender, isPsync)) {
                lease.close();
                sender.cancel();
            }
        });
        long startedMillis = clock.monotonicMillis();
        if (token != null) {
            sender.sendChunks(token, reason, encoders);
        } else if (withMark) {
            sender.sendUntilMark(engine.options().newId().get(), header(sender), engine.sortQuota(false));
        } else {
            sender.sendWithLength(engine.options().directory(), header(sender), engine.sortQuota(true));
        }
        sender.progress().finish();
        onPeerThread(feed, () -> feed.sent(token != null || withMark));
        LOG.info(
                "snapshot sent replica={} keys={} bytes={} millis={}",
                feed.name(),
                lease.checkpoint().keys(),
                sender.output().sentBytes(),
                clock.monotonicMillis() - startedMillis);
    }

    private RdbHeader header(SnapshotSender sender) {
        return sender.header(clock.wallMillis(), heapBytes.getAsLong());
    }

    private interface PeerTask {
        void run() throws IOException;
    }

    private static void onPeerThread(ReplicaFeed feed, PeerTask task) {
        feed.peer().execute(() -> {
            try {
                task.run();
            } catch (IOException e) {
                feed.drop("cannot read the WAL: " + e.getMessage());
            }
        });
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

    TypeSupport typeSupport() {
        return typeSupport;
    }

    /**
     * Returns why the commands of a type must not be logged, as an error reply, or null if they may be.
     *
     * @param voter this node's state in the failover protocol
     */
    public @Nullable String refusal(ValueType type, Voter voter) {
        for (ReplicaFeed feed : feeds) {
            if (feed.blocks(type)) {
                return "ERR " + TypeSupport.lacks(feed.name() + " or one of its replicas", type);
            }
        }
        return engine.isReplica()
                ? null
                : typeSupport.memberRefusal(
                        type, voter, engine.keyspace().types().newest());
    }

    /** Returns which node could not apply a write that exceeds its heap, with the remedy, or null if all could. */
    public @Nullable String spillRefusal(Voter voter) {
        for (ReplicaFeed feed : feeds) {
            if (feed.needsSmallWrites()) {
                return "replica " + feed.name()
                        + " or one of its replicas runs a release before 1.4: upgrade or remove it";
            }
        }
        return engine.isReplica() ? null : typeSupport.memberSpillRefusal(voter);
    }

    /** Tells the replicas of a primary which members apply large writes, unless they know. Call it periodically. */
    public void shareLargeWriters(Voter voter) {
        String nodes = engine.isReplica() || feeds.isEmpty() ? "" : typeSupport.largeWriters(voter);
        if (!nodes.isEmpty()) {
            feeds.forEach(feed -> feed.shareLargeWriters(nodes));
        }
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

    private synchronized void watch(Wal wal) {
        if (watched != wal) {
            Subscription old = subscription;
            if (old != null) {
                old.close();
            }
            subscription = wal.onAppend(this::wakeAll);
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
        for (ReplicaFeed feed : feeds) {
            if (counts(feed)
                    && (wanted.synced() ? feed.hasSynced(wanted.offset()) : feed.hasAcknowledged(wanted.offset()))) {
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
