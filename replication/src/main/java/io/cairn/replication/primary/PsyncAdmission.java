package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Greeting;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.chunk.FileReadAhead;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalTruncatedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers PSYNC and SYNC: refuses the replica, or adds it to {@link ReplicaFeeds} and starts its partial or full resync.
 * It counts these decisions for INFO, so a node has one instance.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PsyncAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(PsyncAdmission.class);
    private static final String TOO_OLD_REMEDY =
            "to avoid a full resync raise wal-retention-bytes or start the replica from cairn backup restore --as-replica";

    private final ReplicaFeeds feeds;
    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private final Clock clock;
    private final SharedCheckpoints checkpoints;
    private final Executor encoders;
    private final LongSupplier heapBytes;
    private final Set<String> failedFileReads = ConcurrentHashMap.newKeySet(); // by replica, until its next transfer
    private final Map<Resync.Reason, LongAdder> decisions = new EnumMap<>(Resync.Reason.class);
    private volatile @Nullable String lastRefused;

    /** Creates an admission whose chunks are encoded on the same executor that sends the snapshots. */
    public PsyncAdmission(ReplicaFeeds feeds) {
        this(feeds, feeds::runBlocking, Runtime.getRuntime()::totalMemory);
    }

    /**
     * @param encoders runs the tasks that encode chunks for a sender, each on its own thread. They only read its
     *     checkpoint, so a simulation need not schedule them.
     * @param heapBytes supplies the field {@code used-mem} of an RDB stream
     */
    public PsyncAdmission(ReplicaFeeds feeds, Executor encoders, LongSupplier heapBytes) {
        this.feeds = feeds;
        this.engine = feeds.engine();
        this.settings = feeds.settings();
        this.clock = engine.clock();
        this.checkpoints = feeds.checkpoints();
        this.encoders = encoders;
        this.heapBytes = heapBytes;
        for (Resync.Reason reason : Resync.Reason.values()) {
            decisions.put(reason, new LongAdder());
        }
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
        if (feeds.isRemovedMember(hello)) {
            peer.send(Capabilities.NOT_A_MEMBER + "\r\n");
            return null;
        }
        feeds.watch(wal);
        ReplicaFeed feed = new ReplicaFeed(feeds, peer, hello, wal, engine.keyspace(), clock.monotonicMillis());
        if (refusesProtocol(feed)) {
            return null;
        }
        WalIdentity identity = engine.identity();
        List<String> ids = new ArrayList<>(List.of(id == null ? "?" : id));
        if (!ids.contains("?")) {
            ids.addAll(hello.ids());
        }
        Resync resync = Resync.decide(ids, offset, identity, wal.start(), feed.available())
                .unlessCorrupt(wal.intactFrom());
        String retryReason = reasonToWithhold(hello, resync, offset);
        if (retryReason == null && resync.reason() == Resync.Reason.PREVIOUS_ID) {
            retryReason = reasonToKeepId(feed);
        }
        if (retryReason == null && !resync.partial()) {
            retryReason = hasWrongData()
                    ? "this replica has skipped a command of its primary"
                    : reasonToWait(resync, feed, wal);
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
        if (!feeds.add(feed)) {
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
            feeds.runBlocking(() -> fullResync(feed, id != null, resumed, start, reason));
        }
        if (resumed == null && hello.chunks() != null) {
            checkpoints.forget(feed.name()); // after a partial resync has pinned the WAL
        }
        return feed;
    }

    /** A snapshot would pass the data on without the record of its divergence. */
    private boolean hasWrongData() {
        return engine.isReplica()
                && settings.get().hasWrongData(engine.keyspace().divergence());
    }

    /** A client that wants only a snapshot needs no protocol. Every release logs this kind of error, and then retries. */
    private boolean refusesProtocol(ReplicaFeed feed) {
        ReplicaHello hello = feed.hello();
        String refusal = hello.isCairn() && !hello.rdbOnly()
                ? Protocol.refusal("replica " + feed.name(), hello.protocol())
                : null;
        if (refusal != null) {
            LOG.warn("refusing a replica reason=\"{}\"", refusal);
            feed.peer().send("-NOMASTERLINK " + refusal + "\r\n");
        }
        return refusal != null;
    }

    private boolean sendsChunks(ReplicaHello hello, boolean isPsync) {
        return hello.chunks() != null
                && isPsync
                && settings.get().diskless()
                && !hello.rdbOnly()
                && hello.contents() == ReplicaHello.Contents.ALL;
    }

    /** Hands an interrupted transfer to a new feed, and drops its earlier connection. Returns null if it is gone. */
    private SharedCheckpoints.@Nullable Lease resume(ReplicaFeed feed, String token) {
        SharedCheckpoints.Lease lease = checkpoints.resume(feed.name(), token);
        for (ReplicaFeed earlier : feeds.all()) {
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
        Leader primary = feeds.leader();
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
                    engine.context().committed().probes()));
        }
        return phase == Leader.Phase.LEADING || phase == Leader.Phase.STOPPED;
    }

    /** Returns why a primary that may lack committed writes must not serve a replica, or null if it may. */
    private @Nullable String reasonToWithhold(ReplicaHello hello, Resync resync, long offset) {
        Leader primary = feeds.leader();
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

    /**
     * Returns why a replica must not adopt this node's replication ID yet, or null if it may. Redis offers only its latest
     * ID, and a successor is certain to know this one only after the first commit under it.
     */
    private @Nullable String reasonToKeepId(ReplicaFeed feed) {
        return feed.committedLimit() == CommitHorizon.UNKNOWN && feeds.horizon().isInGroup()
                ? "This node is waiting for the first commit of its primary's replication ID"
                : null;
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
        long wait = feeds.fullSyncBackoff().waitMillis(feed.name(), logBytesMax, clock.monotonicMillis());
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
        return "+CONTINUE " + (hello.isIntroduced() ? ids(identity, position) : identity.id()) + "\r\n";
    }

    /** Returns the reply to the introduction of a Cairn replica. */
    public Greeting greeting(ReplicaHello hello) {
        String ids = ids(engine.identity(), engine.wal().start());
        return hello.protocol() < Protocol.OLDEST
                ? new Greeting(ids, null, 0, null) // it would fail to parse the fields, and never see its refusal
                : new Greeting(ids, feeds.dialects().history().toString(), Protocol.CURRENT, engine.dataSet());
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
            boolean isForFile = feed.hello().rdbOnly() && !isPsync; // Like SAVE, it must work without a quorum.
            if (!isForFile && offset > feed.committedLimit()) {
                SharedCheckpoints.Lease held = lease;
                onPeerThread(
                        feed,
                        () -> feed.holdUntilCommitted(held, () -> fullResync(feed, isPsync, held, start, reason)));
                return;
            }
            output = new SnapshotOutput(
                    feed.peer(),
                    settings.get().timeoutMillis(),
                    feeds.throttle(),
                    clock,
                    () -> engine.offset() - offset);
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
}
