package io.cairn.replication.primary;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SpilledWrites;
import io.cairn.replication.peer.ApplyLag;
import io.cairn.replication.peer.BriefWait;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.wal.Pin;
import io.cairn.wal.Region;
import io.cairn.wal.Wal;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primary's side of the connection to one replica.
 *
 * <p>After a partial resync the feed is ONLINE at once. A full resync first passes through WAIT_SNAPSHOT, SEND_SNAPSHOT
 * and, unless the length of the snapshot was announced, WAIT_ACK, because commands would hide its end marker.
 *
 * <p>While online, the feed holds a WAL position and sends file regions from it as long as the connection is writable;
 * it buffers no data. A slow replica therefore costs only a pin on the WAL. The amount of pinned WAL is limited from
 * the checkpoint onwards, because writes made while a snapshot is sent and loaded must be streamed after it. WAL data
 * from before this node started is verified first, one segment ahead, on another thread.
 *
 * <p>A replica that takes no part in the failover protocol cannot roll back, so it gets a snapshot and the WAL only up to
 * the {@link CommitHorizon}.
 *
 * <p>The stream for a Redis or Valkey replica is {@linkplain UnsupportedScan scanned} before it is sent, so the replica never
 * acknowledges a command that it lacks before this feed knows that.
 *
 * <p>The accessors marked as readable by all threads may be called from any thread.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public final class ReplicaFeed {
    /** The states of a feed, in life-cycle order. */
    public enum State {
        WAIT_SNAPSHOT("wait_bgsave"),
        SEND_SNAPSHOT("send_bulk"),
        WAIT_ACK("send_bulk"),
        ONLINE("online"),
        CLOSED("closed");

        private final String infoName;

        State(String infoName) {
            this.infoName = infoName;
        }

        /** The name shown in INFO. */
        public String infoName() {
            return infoName;
        }
    }

    /** A snapshot that is sent once its offset is committed. */
    private record HeldSnapshot(long offset, Runnable send) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFeed.class);
    private static final int REGION_BYTES = 512 << 10;
    private static final long KEEPALIVE_MILLIS = 1000;

    private final ReplicaFeeds feeds;
    private final PeerChannel peer;
    private final ReplicaHello hello;
    private final Wal wal;
    private final @Nullable String toldDialects;
    private volatile boolean isSentModuleValues; // in the snapshot
    private volatile @Nullable FeedQuorum quorum;
    private final AtomicBoolean wakePending = new AtomicBoolean();
    private final BriefWait pumps = new BriefWait();
    private volatile long pumpedTo; // the feed has sent the WAL up to here, or found the connection full

    private volatile State state = State.WAIT_SNAPSHOT;
    private volatile long acknowledged;
    private volatile long synced = -1;
    private volatile boolean hasReportedOffset; // whether the replica itself reported the acknowledged offset
    private volatile long received = -1;
    private volatile boolean isCorrupt;
    private volatile boolean canLead; // according to its last acknowledgement
    private volatile boolean isBehind;
    private final @Nullable UnsupportedScan scan; // null unless the replica runs Redis or Valkey
    private volatile @Nullable String lackedCommand;
    private final RecordBoundaries boundaries;
    private final FeedHeartbeats heartbeats;
    private final FeedMessages messages;
    private final @Nullable FeedHorizon horizon;
    private volatile boolean isSuccessor;
    private volatile @Nullable HeldSnapshot heldSnapshot;
    private final @Nullable FeedDocument document;
    private final @Nullable HintLog hintLog;
    private @Nullable FeedHints hints;
    private @Nullable FeedOldRows oldRows;
    private final ApplyLag applyLag = new ApplyLag();
    private final ApplyLag ordinaryApplyLag = new ApplyLag();
    private final SpilledWrites spilledWrites;
    private volatile long lastReceivedMillis;
    private long sentPosition; // WAL position up to which data was queued for sending
    private volatile @Nullable SnapshotSender sender;
    private volatile @Nullable SyncProgress progress;
    private volatile @Nullable String token; // identifies the transfer of a snapshot in chunks
    private volatile @Nullable Pin pin;
    private SharedCheckpoints.@Nullable Lease lease;
    private @Nullable WalReader reader;
    private String replicationId = ""; // the replication id under which the replica stores the stream
    private boolean resyncAnnounced;
    private boolean verifying; // another thread is verifying the next data, or found it corrupt
    private long keepaliveMillis;
    private long caughtUpOffset = -1; // the offset to acknowledge for the full resync to count as successful
    private final long startedMillis;

    ReplicaFeed(ReplicaFeeds feeds, PeerChannel peer, ReplicaHello hello, Wal wal, Keyspace keyspace, long nowMillis) {
        this.feeds = feeds;
        this.peer = peer;
        this.hello = hello;
        this.wal = wal;
        this.spilledWrites = keyspace.spilledWrites();
        this.hintLog = hello.isCairn() && hello.heartbeats() ? keyspace.hints() : null;
        this.boundaries = new RecordBoundaries(wal, this::limit);
        this.heartbeats = new FeedHeartbeats(peer, boundaries, feeds::newestOffset);
        this.messages = new FeedMessages(peer, boundaries);
        this.horizon = hello.heartbeats() && hello.isIntroduced() && !hello.isFetching()
                ? new FeedHorizon(peer, boundaries, feeds.horizon())
                : null;
        SharedDocument shared = feeds.messages().document();
        QuorumHello member = hello.quorumHello();
        this.document = shared != null && member != null && hello.accepts(Capabilities.SHARED_DOCUMENT)
                ? new FeedDocument(shared, member.report().node(), hello.protocol(), peer, this::limit)
                : null;
        this.scan = hello.isCairn() || hello.listeningPort() == 0
                ? null
                : new UnsupportedScan(new UnsupportedCommands(hello.dialect()));
        this.toldDialects = hello.toldDialects();
        this.lastReceivedMillis = nowMillis;
        this.keepaliveMillis = nowMillis;
        this.startedMillis = nowMillis;
    }

    // ---- readable by all threads

    /** The current state. */
    public State state() {
        return state;
    }

    /** The offset that the replica has acknowledged. */
    public long acknowledged() {
        return acknowledged;
    }

    /**
     * Whether the replica itself has acknowledged the offset. A sent snapshot does not count: it may still be rejected.
     */
    boolean hasAcknowledged(long offset) {
        return hasReportedOffset && acknowledged >= offset;
    }

    /** Whether the replica has reported that it synced everything up to the offset to disk. */
    boolean hasSynced(long offset) {
        return synced >= offset;
    }

    /** The end of the replica's WAL, or -1 if it does not report that. */
    public long received() {
        FeedQuorum attached = quorum;
        long reported = Math.max(received, attached == null ? -1 : attached.logged());
        return reported < 0 ? -1 : Math.max(reported, acknowledged);
    }

    /** How long the replica needs to apply the WAL up to its end on this node. */
    public ApplyLag.Estimate applyLag() {
        return applyLag.estimate();
    }

    /**
     * Like {@link #applyLag}, without the time within large writes. Throttling would not shorten that time, and their few
     * bytes say nothing about the replica's rate.
     */
    public ApplyLag.Estimate ordinaryApplyLag() {
        return ordinaryApplyLag.estimate();
    }

    /** Whether the replica is online and, as far as it tells, could be promoted and would then accept writes. */
    public boolean canLead() {
        FeedQuorum cairn = quorum();
        return canLead
                && state() == State.ONLINE
                && !hello().backupFollower()
                && (cairn == null || cairn.report().eligibility() == Eligibility.ELIGIBLE);
    }

    /** Whether the replica reports that it is far behind, and would not be promoted. */
    public boolean isBehind() {
        return isBehind;
    }

    /** Whether the replica has reported a corrupt data file. */
    public boolean isCorrupt() {
        return isCorrupt;
    }

    /** The first of the {@link UnsupportedCommands} that the replica was sent since its last full resync, or null. */
    public @Nullable String lackedCommand() {
        return lackedCommand;
    }

    /** The monotonic time of the last message from the replica. */
    public long lastReceivedMillis() {
        return lastReceivedMillis;
    }

    /** The progress of the snapshot, or null if the replica is not in a full resync or the checkpoint is not ready. */
    public @Nullable SyncProgress progress() {
        return progress;
    }

    boolean isTransfer(String withToken) {
        return withToken.equals(token);
    }

    /** The options that the replica announced. */
    public ReplicaHello hello() {
        return hello;
    }

    /** The failover protocol on this connection, or null if the replica or this node's role does not take part. */
    public @Nullable FeedQuorum quorum() {
        return quorum;
    }

    void quorum(FeedQuorum attached) {
        quorum = attached;
    }

    /** Whether the replica counts towards {@code min-replicas-to-ack}, and otherwise why not. */
    public Eligibility eligibility() {
        FeedQuorum attached = quorum;
        return attached == null ? Eligibility.UNSUPPORTED : attached.eligibility();
    }

    /** The address at which clients reach the replica. */
    public String host() {
        String announced = hello.ip();
        return announced == null ? peer.remoteHost() : announced;
    }

    /** Whether clients reach the replica at the given address and port. */
    public boolean isAt(String atHost, int port) {
        return host().equalsIgnoreCase(atHost) && hello.listeningPort() == port;
    }

    /** Address and port, for logs and metrics. */
    String name() {
        return host() + ":" + hello.listeningPort();
    }

    /**
     * The position up to which the WAL may be sent. A candidate gets all of it, because it fetches up to the end that
     * this node has reported, and a commit that hangs here must not keep it from taking over.
     */
    long available() {
        return hello.isFetching() ? wal.end() : wal.replicable();
    }

    /** The part of what is {@link #available} that may be sent now. */
    private long limit() {
        return Math.min(available(), committedLimit());
    }

    /** The {@link CommitHorizon} if it applies to this replica, and otherwise no limit. */
    long committedLimit() {
        return hello.quorumHello() != null || isSuccessor
                ? CommitHorizon.UNLIMITED
                : feeds.horizon().forReplicas();
    }

    /** Sets whether the replica is about to take over, so that it needs uncommitted bytes too. Any thread may call this. */
    public void successor(boolean is) {
        if (isSuccessor != is) {
            isSuccessor = is;
            horizonMoved();
        }
    }

    /** Signals that the {@link CommitHorizon} has changed. May be called from any thread. */
    void horizonMoved() {
        if (heldSnapshot != null) {
            peer.execute(this::releaseSnapshot);
        } else if (hello.quorumHello() == null) {
            wake();
        }
    }

    PeerChannel peer() {
        return peer;
    }

    // ---- partial resync

    void continueFrom(long position, String id, Pin held, String reply) throws IOException {
        replicationId = id;
        pin = held;
        lackedCommand = scan == null ? null : feeds.incomplete().lackedCommand(name());
        acknowledged = position;
        hasReportedOffset = true;
        answerPsync(reply);
        goOnline(position);
    }

    private void answerPsync(String reply) {
        if (document != null) {
            document.sendIfChanged();
        }
        peer.send(reply);
    }

    private void goOnline(long position) throws IOException {
        WalReader opened = wal.reader(position, this::limit);
        SharedCheckpoints.Lease held = lease;
        lease = null;
        progress = null;
        if (held != null) {
            held.close();
        }
        caughtUpOffset = caughtUpOffset < 0 ? caughtUpOffset : wal.end();
        reader = opened;
        sentPosition = position;
        boundaries.beginAt(position);
        hints = hintLog == null ? null : new FeedHints(peer, hintLog.after(position), boundaries, feeds::sent);
        if (hintLog != null && hello.accepts(Capabilities.OLD_ROWS) && !hello.isFetching()) {
            oldRows = new FeedOldRows(peer, wal, hintLog.oldRows(), position, feeds::sent, this::wake);
        }
        state(State.ONLINE, "position=" + position);
        pump();
    }

    // ---- full resync

    /** Takes responsibility for a lease, which is suspended if the connection closes. */
    void hold(SharedCheckpoints.Lease held) {
        lease = held;
        token = held.token();
    }

    /** Takes responsibility for a lease, and runs a task that sends its snapshot once that is committed. */
    void holdUntilCommitted(SharedCheckpoints.Lease held, Runnable send) {
        if (state == State.CLOSED) {
            held.close();
            return;
        }
        hold(held);
        heldSnapshot = new HeldSnapshot(held.checkpoint().state().offset(), send);
        releaseSnapshot();
    }

    private void releaseSnapshot() {
        HeldSnapshot held = heldSnapshot;
        if (held != null && state == State.WAIT_SNAPSHOT && held.offset() <= committedLimit()) {
            heldSnapshot = null;
            feeds.runBlocking(held.send());
        }
    }

    /**
     * Starts the full resync once the checkpoint exists. Returns false if the connection was closed in the meantime.
     */
    boolean begin(SharedCheckpoints.Lease held, SnapshotSender withSender, boolean isPsync) throws IOException {
        if (state == State.CLOSED) {
            return false;
        }
        Checkpoint checkpoint = held.checkpoint();
        long offset = checkpoint.state().offset();
        replicationId = checkpoint.state().identity().id();
        hold(held);
        if (!hello.rdbOnly()) {
            pin = wal.pin(offset);
            caughtUpOffset = Long.MAX_VALUE;
        }
        sender = withSender;
        progress = withSender.progress();
        acknowledged = offset;
        resyncAnnounced = true;
        if (isPsync) {
            answerPsync("+FULLRESYNC " + replicationId + " " + offset + "\r\n");
        }
        state(State.SEND_SNAPSHOT, "offset=" + offset);
        return true;
    }

    /** Called when the snapshot has been sent. One in chunks stays resumable until the replica acknowledges it. */
    void sent(boolean awaitsAck) throws IOException {
        isSentModuleValues = hasModuleValues();
        sender = null;
        SharedCheckpoints.Lease held = lease;
        if (held == null || state == State.CLOSED) {
            return;
        }
        long offset = held.checkpoint().state().offset();
        if (token == null) {
            lease = null;
            held.close();
        }
        sentPosition = offset;
        if (hello.rdbOnly()) {
            state(State.WAIT_ACK, "only the snapshot was requested");
        } else if (awaitsAck) {
            state(State.WAIT_ACK, "offset=" + offset);
        } else {
            goOnline(offset);
        }
    }

    // ---- online

    /** Handles {@code REPLCONF ACK}. */
    public void onAck(Acknowledgement ack, long nowMillis) {
        long offset = ack.applied();
        onKeepalive(nowMillis);
        isCorrupt = ack.isCorrupt();
        canLead = ack.canLead();
        isBehind = ack.isBehind();
        if (!hasReportedOffset) { // the snapshot has replaced the replica's data
            feeds.incomplete().set(name(), lackedCommand);
        }
        hasReportedOffset = true;
        synced = Math.max(synced, ack.synced());
        if (offset > acknowledged) {
            acknowledged = offset;
            Pin held = pin;
            if (held != null) {
                held.advance(Math.min(offset, sentPosition));
            }
        }
        received = Math.max(received, ack.received());
        // A promotion must also fetch and apply what the replica has yet to receive.
        applyLag.sample(received() < 0 ? -1 : wal.end(), acknowledged, nowMillis);
        ordinaryApplyLag.sample(
                received() < 0 || spilledWrites.isAtOne(acknowledged) ? -1 : wal.end(), acknowledged, nowMillis);
        if (state == State.ONLINE && caughtUpOffset >= 0 && offset >= caughtUpOffset) {
            caughtUpOffset = -1;
            feeds.fullSyncBackoff().succeeded(name());
        }
        if (state == State.WAIT_ACK && !hello.rdbOnly()) {
            try {
                goOnline(sentPosition);
            } catch (IOException e) {
                drop("cannot read the WAL: " + e.getMessage());
            }
        }
        if (oldRows != null) {
            oldRows.acknowledged(offset, ack.received());
        }
        feeds.acknowledged();
    }

    /** Handles {@code REPLCONF HEARTBEAT token TIMEOUT millis}. */
    public void onHeartbeat(long heartbeatToken, long timeoutMillis) {
        if (hello.heartbeats() && state == State.ONLINE) {
            heartbeats.received(heartbeatToken, timeoutMillis);
            if (horizon != null) {
                horizon.repeat();
            }
            pump();
        }
    }

    /** Handles a bare newline, which a busy replica sends as a keepalive. */
    public void onKeepalive(long nowMillis) {
        lastReceivedMillis = nowMillis;
        SnapshotSender sending = sender;
        if (sending != null && (token != null || hello.rdbOnly())) {
            sending.output().replicaIsBusy();
        }
        FeedQuorum attached = quorum;
        if (attached != null) {
            attached.heard(nowMillis);
        }
    }

    /** Called when the connection becomes writable again. */
    public void onWritable() {
        SnapshotSender sending = sender;
        if (sending != null) {
            sending.output().writable();
        } else {
            pump();
        }
    }

    /** Called when the connection was closed. */
    public void onClosed() {
        close("connection closed");
    }

    /** Signals that the WAL has grown. May be called from any thread. */
    void wake() {
        if (state == State.ONLINE && wakePending.compareAndSet(false, true)) {
            peer.execute(() -> {
                wakePending.set(false);
                pump();
            });
        }
    }

    /** Sends a message if the replica has announced its capability and keeps up. May be called from any thread. */
    void offer(String capability, String line) {
        if (accepts(capability) && messages.offer(line)) {
            wake();
        }
    }

    boolean accepts(String capability) {
        return state == State.ONLINE && hello.accepts(capability);
    }

    /** Sends new data at once if the caller is the connection's thread. May be called from any thread. */
    void sendIfOnThread() {
        if (state == State.ONLINE && pumpedTo < limit() && peer.isCurrentThread()) {
            pump();
        }
    }

    /**
     * Waits briefly until the connection's thread has sent the WAL up to a position to a replica on this host. For a remote replica the
     * hand-off takes less time than the network hop by which the stream is ahead of a client. May be called from any
     * thread.
     */
    void awaitSent(long target) {
        if (state == State.ONLINE
                && pumpedTo < target
                && peer.isLocal()
                && !peer.isCurrentThread()
                && target <= committedLimit()) {
            wake(); // after a sync, the caller may have been notified before this feed
            pumps.await(() -> pumpedTo < target);
        }
    }

    private void pump() {
        long target = limit();
        sendAvailable();
        pumpedTo = target;
        pumps.endRound();
    }

    private void sendAvailable() {
        WalReader from = reader;
        if (from == null) {
            return;
        }
        @Nullable MessageSource[] sources = {document, quorum, horizon, messages, heartbeats, hints};
        try {
            while (peer.isWritable()) {
                verifyAhead(from);
                long maxBytes = REGION_BYTES;
                for (MessageSource source : sources) {
                    maxBytes = source == null ? maxBytes : Math.min(maxBytes, source.advanceTo(sentPosition));
                }

                Region region = maxBytes == 0 ? null : from.next((int) maxBytes);
                if (region == null) {
                    if (oldRows != null && maxBytes > 0) {
                        oldRows.sendAt(sentPosition);
                    }
                    return;
                }
                // Checked after the region is chosen: the id changes before anything is appended under the new one.
                if (!wal.identity().id().equals(replicationId)) {
                    region.release();
                    drop("the replication id changed");
                    return;
                }
                // Likewise, a dialect is recorded before its command is appended. The next handshake tells the replica.
                if (toldDialects != null
                        && !toldDialects.equals(feeds.dialects().history().toString())) {
                    region.release();
                    drop("the dialect of JSON commands changed");
                    return;
                }
                findUnsupported(region);
                sentPosition = region.position() + region.length();
                feeds.sent(region.length());
                peer.send(region);
            }
        } catch (IOException e) {
            drop("cannot read the WAL: " + e.getMessage());
        }
    }

    private void findUnsupported(Region region) throws IOException {
        if (scan == null || lackedCommand != null) {
            return;
        }
        try {
            scan.scan(region);
        } catch (IOException e) {
            region.release();
            throw e;
        }
        String command = scan.found();
        if (command != null) {
            lackedCommand = command;
            feeds.incomplete().set(name(), command);
            LOG.warn(
                    "replica lacks a command and skips it, so WAIT omits the replica until its next full resync replica={} command={} after_offset={}",
                    name(),
                    command,
                    region.position());
        }
    }

    private void verifyAhead(WalReader from) throws IOException {
        long unchecked = verifying ? -1 : from.unchecked();
        if (unchecked < 0) {
            return;
        }
        verifying = true;
        feeds.runBlocking(() -> {
            try {
                wal.verifySegment(unchecked);
                peer.execute(() -> {
                    verifying = false;
                    pump();
                });
                // Without this, the replica would wait forever for the verification.
            } catch (IOException | RuntimeException | Error e) {
                peer.execute(() -> drop("cannot read the WAL: " + e.getMessage()));
            }
        });
    }

    /** Periodic work: sends keepalives before a snapshot, and enforces the timeout and the limit on retained WAL. */
    void tick(long nowMillis, long timeoutMillis, long logBytesMax) {
        if (allowsKeepalive() && nowMillis - keepaliveMillis >= KEEPALIVE_MILLIS) {
            keepaliveMillis = nowMillis;
            peer.send("\n");
        }
        releaseSnapshot(); // The horizon also moves without a commit, when the primary stops waiting for replicas.
        if (state == State.ONLINE && (horizon == null ? pumpedTo < limit() : horizon.request())) {
            pump();
        }
        boolean expectsAck = state == State.ONLINE || state == State.WAIT_ACK;
        if (expectsAck && nowMillis - lastReceivedMillis > timeoutMillis) {
            drop("no acknowledgement for " + timeoutMillis + " ms");
        } else if (state == State.ONLINE && heartbeats.isDead(lastReceivedMillis, nowMillis)) {
            drop("no heartbeat for " + heartbeats.timeoutMillis() + " ms");
        } else if (heldSnapshot != null && nowMillis - startedMillis > timeoutMillis) {
            drop("the snapshot has writes that too few replicas have confirmed for min-replicas-to-ack");
        } else if (feeds.isRemovedMember(hello)) {
            drop("the group has removed the replica");
        } else if (state == State.SEND_SNAPSHOT) {
            lastReceivedMillis = nowMillis; // the sender enforces its own timeout
        }
        Pin held = pin;
        if (held != null && wal.end() - held.position() > logBytesMax) {
            dropForLag(wal.end() - held.position(), nowMillis, logBytesMax);
        }
    }

    private void dropForLag(long bytes, long nowMillis, long logBytesMax) {
        String reason = "the replica is " + bytes + " bytes behind, more than repl-log-bytes-max";
        if (caughtUpOffset >= 0) {
            long wait = feeds.fullSyncBackoff().failed(name(), logBytesMax, nowMillis - startedMillis, nowMillis);
            LOG.warn(
                    "full resync aborted reason=too_slow, replica={} cannot keep up with the write rate: log_bytes={}"
                            + " repl-log-bytes-max={} state={} next_attempt_in_millis={}; raise the limit to retry now",
                    name(),
                    bytes,
                    logBytesMax,
                    state,
                    wait);
        }
        SharedCheckpoints.Lease held = lease;
        if (held != null) {
            held.close(Resync.Reason.RESUME_WAL_LIMIT);
        }
        drop(reason);
    }

    /** Whether the replica ignores a newline now, which it does before a snapshot and between chunks. */
    private boolean allowsKeepalive() {
        SnapshotSender sending = sender;
        return state == State.WAIT_SNAPSHOT
                ? !resyncAnnounced
                : state == State.SEND_SNAPSHOT
                        && sending != null
                        && sending.output().allowsKeepalive();
    }

    /** Whether the part of the snapshot that has been sent contains values of module types. */
    private boolean hasModuleValues() {
        SnapshotSender sending = sender;
        return sending == null ? isSentModuleValues : sending.hasModuleValues();
    }

    /** Closes the feed and its connection, and logs the reason. */
    void drop(String reason) {
        close(reason);
        peer.close();
    }

    private void close(String reason) {
        if (state == State.CLOSED) {
            return;
        }
        state(State.CLOSED, reason);
        if (hasReportedOffset) {
            feeds.abandonedSnapshots().forget(name());
        } else if (hasModuleValues() && !hello.rdbOnly() && !hello.isCairn()) {
            feeds.abandonedSnapshots().add(name());
        }
        SnapshotSender sending = sender;
        if (sending != null) {
            sending.cancel();
        }
        SharedCheckpoints.Lease held = lease;
        lease = null;
        if (held != null) {
            held.suspend();
        }
        Pin pinned = pin;
        pin = null;
        if (pinned != null) {
            pinned.close();
        }
        WalReader from = reader;
        reader = null;
        if (from != null) {
            try {
                from.close();
            } catch (IOException e) {
                LOG.warn("cannot close the WAL reader of replica={}", name(), e);
            }
        }
        FeedQuorum attached = quorum;
        if (attached != null) {
            attached.close();
        }
        feeds.remove(this);
    }

    private void state(State next, String reason) {
        LOG.info(
                "replica {} -> {} replica={} acknowledged={} reason=\"{}\"", state, next, name(), acknowledged, reason);
        state = next;
    }
}
