package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.ReplayStoppedException;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.snapshot.chunk.CorruptChunkException;
import io.cairn.snapshot.rdb.CorruptRdbException;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's connection to one primary, from {@link #start} to {@link #stop}. {@link LinkState} lists the state
 * transitions.
 *
 * <p>Complete commands and transactions are appended to the WAL verbatim as they arrive, at the primary's offsets, and
 * the {@link io.cairn.engine.replay.Applier} executes them afterwards. The applied offset is acknowledged every
 * second and on request. Reading pauses while too much of the WAL is unapplied. During a full resync the old keyspace
 * stays unchanged until the snapshot is completely stored.
 *
 * <p>The accessors marked as readable by all threads may be called from any thread.
 *
 * <p><i>Confined to the link thread.</i>
 */
public final class ReplicaLink {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLink.class);

    private final String host;
    private final int port;
    private final Engine engine;
    private final LinkContext context;
    private final Connector connector;
    private final Supplier<ReplicationSettings> settings;
    private final Clock clock;
    private final Consumer<String> historyChanged;
    private final LinkStatistics statistics;

    private volatile LinkState state = LinkState.CONNECT;
    private volatile long lastReceivedMillis;
    private volatile boolean stopped;
    private volatile @Nullable String rejection;
    private volatile @Nullable Download transfer; // null until the snapshot is announced

    private @Nullable PeerChannel channel;
    private int attempt;
    private long connectAtMillis;
    private final Backoff backoff;
    private @Nullable Handshake handshake;
    private boolean followsValkey; // as of the last handshake
    private @Nullable WalIdentity primaryIds; // as reported in the last handshake
    private PrimaryDialects dialects = PrimaryDialects.NONE; // as of the last handshake
    private final LinkInput input = new LinkInput();
    private final Acknowledgements acknowledgements;
    private @Nullable LinkStream stream;
    private TakeOver takeOver = new TakeOver(null);
    private final Backpressure backpressure;
    private final SnapshotSpace space;
    private final ResyncPolicy resync;
    private final Voter voter;
    private LinkQuorum quorum;
    private final Downloads downloads;
    private final CatchUp catchUp;
    private final LinkTimeout timeout;
    private final ResyncFailures failures = new ResyncFailures();
    private volatile @Nullable DualChannel dual; // from the primary's offer until its spool is empty
    private boolean followsCairn; // as of the last handshake
    private long handshakeMillis;
    private long primaryOffset; // as reported in the last handshake
    private SnapshotPoint snapshot = new SnapshotPoint("", 0); // from the last +FULLRESYNC

    /**
     * Creates a link without starting it.
     *
     * @param forceFullResync whether to request a full resync regardless of this node's data
     * @param historyChanged called on the link thread with the reason why this node's own replicas must resynchronize
     */
    public ReplicaLink(
            String host,
            int port,
            boolean forceFullResync,
            LinkContext context,
            Voter voter,
            CatchUp catchUp,
            Consumer<String> historyChanged) {
        this.voter = voter;
        this.quorum = new LinkQuorum(context.engine(), voter, host, port, null);
        this.host = host;
        this.port = port;
        this.engine = context.engine();
        this.context = context;
        this.acknowledgements = new Acknowledgements(engine, catchUp, voter);
        this.catchUp = catchUp;
        this.timeout = new LinkTimeout(context.settings());
        this.connector = context.connector();
        this.settings = context.settings();
        this.clock = context.clock();
        this.backoff = new Backoff(context.random());
        this.backpressure = new Backpressure(engine, settings);
        this.space = new SnapshotSpace(context.engine());
        this.historyChanged = historyChanged;
        this.resync = new ResyncPolicy(forceFullResync);
        this.statistics = new LinkStatistics(clock.monotonicMillis());
        this.downloads = new Downloads(context, space, statistics);
    }

    // ---- readable by all threads

    /** The primary's host. */
    public String host() {
        return host;
    }

    /** The primary's port. */
    public int port() {
        return port;
    }

    /** Whether this link points to the given primary and has not been stopped. */
    public boolean isTo(String toHost, int toPort) {
        return !stopped && host.equals(toHost) && port == toPort;
    }

    /** The current state. */
    public LinkState state() {
        return state;
    }

    /** The monotonic time at which data was last received from the primary. */
    public long lastReceivedMillis() {
        return lastReceivedMillis;
    }

    /** The counters of connections and resyncs, and the times at which the link went up and down. */
    public LinkStatistics statistics() {
        return statistics;
    }

    /** The total time for which the link has been down, including the current outage. */
    public long downMillis() {
        return statistics.pastDownMillis()
                + (state == LinkState.CONNECTED ? 0 : clock.monotonicMillis() - statistics.downSinceMillis());
    }

    /** The length of the snapshot being received, or -1 if the primary did not announce it. */
    public long transferTotalBytes() {
        Download current = transfer;
        return current == null ? -1 : current.totalBytes();
    }

    /** The number of bytes received of the current snapshot. */
    public long transferReadBytes() {
        Download current = transfer;
        return current == null ? 0 : current.readBytes();
    }

    /** The progress of the snapshot being received, or null if there is none or it has not been announced yet. */
    public @Nullable SyncProgress transferProgress() {
        Download current = transfer;
        return current == null ? null : current.progress();
    }

    /** Whether reading is paused because the apply lag is too large or the disk is nearly full. */
    public boolean isReadingPaused() {
        return backpressure.isOn();
    }

    /** The free disk space required before the link requests a snapshot again, or 0 if it is not waiting for space. */
    public long neededBytes() {
        return space.neededBytes();
    }

    /** Why the last snapshot could not be loaded, or null if the link has synchronized since or none has failed. */
    public @Nullable String rejection() {
        return rejection;
    }

    /** Whether failed snapshots have made this link wait long between attempts. */
    public boolean isBackingOff() {
        return rejection != null || (failures.advice() != null && state == LinkState.CONNECT);
    }

    /** The full resyncs from Redis or Valkey that have failed. */
    public ResyncFailures failures() {
        return failures;
    }

    /** The bytes of the stream that wait on disk for the end of a full resync. */
    public long spooledBytes() {
        DualChannel current = dual;
        return current == null ? 0 : current.spooledBytes();
    }

    /** The report of the node that this link follows, as of the handshake, or null if it sent none. */
    public @Nullable Report source() {
        return quorum.source();
    }

    /** Why this node refuses to follow the primary, or null if it does not. */
    public @Nullable String refusal() {
        return quorum.refusal();
    }

    /** Whether this link leads directly to a primary that waits for replicas, given this node's own N. */
    public boolean isExpectedToCount(int acks) {
        return quorum.isExpectedToCount(acks);
    }

    /** Whether this node has caught up with its primary since it connected, and acknowledges as a member. */
    public boolean counts() {
        return quorum.counts();
    }

    // ---- life cycle

    /** Copies the WAL of a replica that is ahead of this candidate. Must be called before {@link #start}. */
    public void fetchFrom(Report donor) {
        quorum = new LinkQuorum(engine, voter, host, port, donor);
    }

    /**
     * Asks the other node, a replica of this one, to take over as primary first. Must be called before {@link #start}.
     */
    public void askToTakeOver(@Nullable TakeOverListener successor) {
        takeOver = new TakeOver(successor);
    }

    /** Declares that the primary is the one from before a restart. Must be called before {@link #start}. */
    public void resume() {
        quorum.resume();
    }

    /** Starts connecting. May be called from any thread. */
    public void start() {
        engine.applier().listen(new Applied());
        connector.execute(this::connect);
    }

    /**
     * Stops the link permanently. Data in the WAL is kept, and so is a snapshot that can be resumed. May be called from any
     * thread.
     */
    public void stop() {
        stopped = true;
        connector.execute(() -> disconnect("replication from this primary was stopped"));
    }

    /** Runs periodic work: reconnects, timeouts and acknowledgements. Called on the link thread. */
    public void tick() {
        if (stopped) {
            return;
        }
        long now = clock.monotonicMillis();
        switch (state) {
            case CONNECT -> {
                if (now >= connectAtMillis && failures.mayConnect(now) && space.mayRetry()) {
                    connect();
                }
            }
            case CONNECTING, HANDSHAKE, PSYNC, TRANSFER -> {
                Download current = transfer;
                if (current != null && !current.isStarved()) {
                    lastReceivedMillis = now; // received data is still being stored
                }
                if (!disconnectIfTimedOut(now) && state == LinkState.TRANSFER) {
                    keepAlive(now);
                }
            }
            case INSTALL -> keepAlive(now);
            case CONNECTED -> {
                failures.online(now - statistics.upSinceMillis());
                guarded(this::drainSpool);
                if (backpressure.isOn()) {
                    lastReceivedMillis = now; // this node paused reading, so the primary is not at fault
                    catchUp.paused();
                    resumeReading();
                }
                if (!disconnectIfTimedOut(now) && acknowledgements.shouldSend(now)) {
                    acknowledge(engine.applied());
                }
                sendHeartbeat(now);
                quorum.tick();
            }
            case NONE, STOPPED, GO_BACK -> {}
        }
    }

    private boolean disconnectIfTimedOut(long now) {
        long exceeded = timeout.exceededMillis(state, quorum.isFetching(), lastReceivedMillis, now);
        if (exceeded > 0) {
            if (state != LinkState.TRANSFER && rejection == null) {
                backoff.reset(); // the timeout has been delay enough
            }
            lost("no data received from the primary for " + exceeded + " ms");
        }
        return exceeded > 0;
    }

    private void sendHeartbeat(long now) {
        ByteBuffer heartbeat = timeout.heartbeat(now);
        if (heartbeat != null) {
            send(heartbeat);
        }
    }

    private void keepAlive(long now) {
        if (acknowledgements.isDue(now)) {
            send(acknowledgements.keepalive(now));
        }
    }

    private void connect() {
        if (stopped || state == LinkState.CONNECTING || state == LinkState.GO_BACK) {
            return;
        }
        if (isHalted()) {
            state(LinkState.STOPPED, "the stream cannot be applied");
            return;
        }
        downloads.reopen();
        lastReceivedMillis = clock.monotonicMillis();
        statistics.connecting();
        int current = ++attempt;
        state(LinkState.CONNECTING, "attempt=" + current);
        connector.connect(host, port, new Connector.Events() {
            @Override
            public void connected(PeerChannel opened) {
                if (current != attempt || stopped) {
                    opened.close();
                } else {
                    startHandshake(opened);
                }
            }

            @Override
            public void received(ByteBuffer bytes) {
                DualChannel spooling = dual;
                if (current == attempt && spooling != null) {
                    spooling.receivedOnMain(bytes);
                } else if (current == attempt) {
                    take(bytes);
                }
            }

            @Override
            public void settled() {
                if (current == attempt) {
                    settle();
                }
            }

            @Override
            public void closed(String reason) {
                DualChannel spooling = dual;
                if (current == attempt && spooling != null) {
                    spooling.mainClosed(reason);
                } else if (current == attempt) {
                    lost(reason);
                }
            }
        });
    }

    /** Disconnects for a reason outside this node. */
    private void lost(String reason) {
        if (dual != null && state == LinkState.PSYNC) {
            failures.secondConnectionFailed(reason);
        }
        if (space.neededBytes() == 0) {
            failures.connectionLost(clock.monotonicMillis());
        }
        disconnect(reason);
    }

    private void disconnect(String reason) {
        if (state == LinkState.GO_BACK && !stopped) {
            return; // there is no connection, and the link reconnects after the rewind
        }
        attempt++; // later events of the old connection are ignored
        PeerChannel open = channel;
        channel = null;
        if (open != null) {
            open.close();
        }
        failures.abandoned();
        endDualChannel();
        Download interrupted = transfer;
        boolean complete = interrupted != null && !stopped && interrupted.isComplete();
        if (interrupted != null && !complete) {
            transfer = null;
            interrupted.cancel();
        }
        if (space.neededBytes() > 0) {
            downloads.discard();
        } else if (stopped) {
            downloads.suspend();
        }
        LinkStream ended = stream;
        stream = null;
        if (ended != null) {
            ended.close();
        }
        backpressure.clear();
        quorum.disconnected();
        handshake = null;
        input.clear();
        if (state == LinkState.CONNECTED) {
            statistics.down(clock.monotonicMillis());
            catchUp.disconnected();
        }
        if (stopped) {
            state(LinkState.NONE, reason);
            return;
        }
        if (complete) {
            LOG.info(
                    "connection closed; installing the fully received snapshot primary={}:{} reason=\"{}\"",
                    host,
                    port,
                    reason);
            return;
        }
        if (isHalted()) {
            state(LinkState.STOPPED, reason);
            return;
        }
        // A cluster replaces a primary that its replicas do not follow in time, so they must try more often than that.
        long maxDelayMillis = rejection == null ? settings.get().linkTimeoutMillis() / 2 : Long.MAX_VALUE;
        connectAtMillis = clock.monotonicMillis() + Math.min(backoff.next(), maxDelayMillis);
        state(LinkState.CONNECT, reason);
    }

    /** Whether the WAL contains a command that cannot be applied, and no full resync has been requested. */
    private boolean isHalted() {
        return engine.applier().stopped() != null && !resync.needsFullResync();
    }

    private void state(LinkState next, String reason) {
        if (state != next) {
            LOG.info(
                    "replication link {} -> {} primary={}:{} id={} offset={} reason=\"{}\"",
                    state,
                    next,
                    host,
                    port,
                    engine.identity().id(),
                    engine.offset(),
                    reason);
        }
        if (state != next && next == LinkState.CONNECTED) {
            statistics.up(clock.monotonicMillis());
        }
        state = next;
    }

    private void send(ByteBuffer bytes) {
        PeerChannel open = channel;
        if (open != null) {
            open.send(bytes);
        }
    }

    // ---- handshake

    private void startHandshake(PeerChannel opened) {
        channel = opened;
        lastReceivedMillis = clock.monotonicMillis();
        handshakeMillis = lastReceivedMillis;
        Handshake begun = new Handshake(
                settings.get(),
                engine.identity(),
                engine.offset(),
                quorum.greeting(),
                downloads.capability(),
                engine.wal().isEnabled());
        if (canSpool() && failures.wantsSecondConnection() && !takeOver.isWanted()) {
            begun.offerSecondConnection();
        }
        handshake = begun;
        state(LinkState.HANDSHAKE, "connected");
        send(begun.ping());
    }

    private interface Work {
        void run() throws IOException, Handshake.RefusedException;
    }

    private void take(ByteBuffer bytes) {
        lastReceivedMillis = clock.monotonicMillis();
        guarded(() -> {
            LinkStream streaming = stream;
            if (streaming != null) {
                streaming.take(bytes);
                backpressure.begin(channel);
                return;
            }
            Download current = transfer;
            if (current != null) {
                receive(current, bytes);
                if (transfer == null) {
                    return; // the download has failed, and the connection is closed
                }
            }
            input.append(bytes);
            processInput();
        });
    }

    private void receive(Download download, ByteBuffer bytes) throws IOException {
        download.receive(bytes);
        if (download.progress().advance(download.done())) {
            LOG.info(
                    "receiving snapshot primary={}:{} {} bytes={}",
                    host,
                    port,
                    download.progress(),
                    download.readBytes());
        }
    }

    private void settle() {
        LinkStream streaming = stream;
        if (streaming != null) {
            guarded(() -> {
                streaming.settle();
                quorum.confirm(); // first, because the primary's clients are waiting for it
                streaming.apply();
                catchUp.received();
                backpressure.begin(channel);
            });
        }
    }

    private void guarded(Work work) {
        try {
            work.run();
        } catch (Handshake.RefusedException e) {
            LOG.warn("primary rejected this replica primary={}:{} reason=\"{}\"", host, port, e.getMessage());
            disconnect(String.valueOf(e.getMessage()));
        } catch (ReplayStoppedException e) {
            stop();
        } catch (ProtocolException e) {
            onProtocolError(e);
        } catch (UnitFailedException e) {
            engine.applier().stop(e.command(), String.valueOf(e.getMessage()));
        } catch (CorruptChunkException e) {
            LOG.warn("requesting a snapshot chunk again primary={}:{} reason=\"{}\"", host, port, e.getMessage());
            statistics.corruptChunk();
            disconnect(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            disconnect(e.toString());
        } catch (RuntimeException e) {
            LOG.error("cannot process the replication stream primary={}:{} offset={}", host, port, engine.offset(), e);
            backoff.lengthen(); // the failure is likely to recur
            disconnect(String.valueOf(e.getMessage()));
        }
    }

    private void processInput() throws IOException, Handshake.RefusedException {
        while (state == LinkState.HANDSHAKE
                || state == LinkState.PSYNC
                || (state == LinkState.TRANSFER && transfer == null)) {
            String line = state == LinkState.HANDSHAKE ? input.answer() : input.line();
            if (line == null) {
                return;
            }
            if (state == LinkState.HANDSHAKE || !line.isEmpty()) {
                answered(line);
            }
        }
        if (state == LinkState.TRANSFER && transfer != null) {
            receive(transfer, input.unread());
        } else if (state == LinkState.CONNECTED && stream != null) {
            stream.take(input.unread());
        }
    }

    private void answered(String line) throws IOException, Handshake.RefusedException {
        Handshake currentHandshake = handshake;
        if (state == LinkState.HANDSHAKE && currentHandshake != null) {
            currentHandshake.answered(line).forEach(this::send);
            if (currentHandshake.isDone()) {
                handshake = null;
                if (!mayFollow(currentHandshake)) {
                    return;
                }
                primaryIds = currentHandshake.primaryIds();
                followsValkey = currentHandshake.isWithValkey();
                followsCairn = currentHandshake.isWithCairn();
                acknowledgements.connected(currentHandshake);
                timeout.connected(currentHandshake.answersHeartbeats());
                primaryOffset = currentHandshake.primaryOffset();
                dialects = currentHandshake.dialects();
                if (!quorum.isFetching()
                        && dialects.mayDiffer(engine.keyspace().dialects().history(), engine.offset())) {
                    LOG.warn("the primary runs an earlier release, and may have misread JSON commands from Redis");
                    resync.requireFullResync();
                }
                long commonOffset =
                        !resync.mayRewind() || !engine.wal().isEnabled() ? -1 : currentHandshake.divergenceOffset();
                if (commonOffset >= 0) {
                    rewind(commonOffset);
                } else {
                    synchronize(currentHandshake.id());
                }
            }
        } else if (state == LinkState.PSYNC) {
            psyncAnswered(line);
        } else {
            transfer = downloads.announced(snapshot, line, new Received());
        }
    }

    /** Applies the failover protocol to a completed handshake, and disconnects unless this node may synchronize. */
    private boolean mayFollow(Handshake completed) {
        takeOver.greeted(completed.reply());
        if (takeOver.isWanted() || stopped) {
            return !stopped;
        }
        Voter.Decision decision = quorum.meet(completed.reply(), completed.relation());
        switch (decision) {
            case FOLLOW -> {}
            case REPORT -> reconnect("the primary needs this node's new report");
            case WAIT -> disconnect("the primary cannot serve replicas yet");
            case REFUSE -> {
                LOG.warn("refusing to replicate primary={}:{} reason=\"{}\"", host, port, quorum.refusal());
                disconnect("the primary may lack acknowledged writes");
            }
        }
        return decision == Voter.Decision.FOLLOW;
    }

    private void reconnect(String reason) {
        backoff.reset();
        disconnect(reason);
        connect();
    }

    /** Discards, in the background, the writes that the primary does not have, so that a partial resync is possible. */
    private void rewind(long commonOffset) {
        disconnect("the primary does not have this node's writes after offset " + commonOffset);
        state(LinkState.GO_BACK, "offset=" + commonOffset);
        historyChanged.accept("this node is rewinding to offset " + commonOffset);
        context.snapshots().execute(new RewindTask(context, commonOffset, this::isFollowed, this::rewindFinished));
    }

    private void rewindFinished(boolean done) {
        if (state == LinkState.GO_BACK) {
            resync.rewindFinished(done);
            state(LinkState.CONNECT, done ? "rewind completed" : "cannot rewind");
            connect();
        }
    }

    private void synchronize(String id) {
        state(LinkState.PSYNC, "handshake done");
        send(
                takeOver.isWanted()
                        ? takeOver.request(engine.identity(), engine.offset())
                        : resync.psync(id, engine.offset()));
    }

    private void psyncAnswered(String line) throws IOException, Handshake.RefusedException {
        // The next attempt finds the common offset.
        if (takeOver.isAnswered(line) && (!line.startsWith("+CONTINUE") || quorum.isInGroup())) {
            disconnect("replica replied to PSYNC FAILOVER with " + line);
            return;
        }
        switch (PsyncReply.of(line)) {
            case CONTINUE -> partialResync(line.contains(" ") ? PrimaryHistory.ids(line) : null);
            case FULL_RESYNC -> fullResync(SnapshotPoint.of(line));
            case SECOND_CONNECTION -> beginDualChannel(line);
            case TRY_LATER -> disconnect("primary replied to PSYNC with " + line);
            case UNSUPPORTED -> {
                LOG.warn("primary does not support PSYNC, sending SYNC primary={}:{} answer=\"{}\"", host, port, line);
                aimAt(0); // the offsets of such a stream are this node's own
                beginTransfer(new SnapshotPoint(engine.options().newId().get(), 0));
                send(Handshake.command("SYNC"));
            }
        }
    }

    private void partialResync(@Nullable WalIdentity primary) throws IOException {
        if (primary != null && !primary.id().equals(engine.identity().id())) {
            if (!engine.adopt(primary, this::isFollowed)) {
                return;
            }
            historyChanged.accept("primary continues under id " + primary.id());
        }
        downloads.discard();
        aimAt(primaryOffset);
        failures.succeeded();
        statistics.partialResyncCompleted();
        goOnline("partial resynchronization");
    }

    private void aimAt(long offset) {
        if (!quorum.isFetching()) {
            catchUp.connected(offset, handshakeMillis, timeout.hasHeartbeats());
        }
    }

    /** Whether this link may still modify the keyspace. The role can change while a reply is being handled. */
    private boolean isFollowed() {
        return !stopped && engine.isReplica();
    }

    private void goOnline(String reason) throws IOException {
        if (followsValkey) {
            engine.keyspace().divergence().valkeyIds().add(engine.identity().id());
        }
        backoff.reset();
        rejection = null;
        resync.online();
        int current = attempt;
        boolean hasQuorumMessages = quorum.online(channel);
        stream = LinkStream.open(
                context,
                dialects.history(),
                () -> current == attempt && isFollowed(),
                this::acknowledge,
                hasQuorumMessages || timeout.hasHeartbeats() ? this::onMessage : null);
        catchUp.online();
        state(LinkState.CONNECTED, reason);
        acknowledge(engine.applied());
        sendHeartbeat(clock.monotonicMillis());
    }

    private void onMessage(String text) {
        if (!text.startsWith(Capabilities.HEARTBEAT)) {
            quorum.received(text);
        } else if (text.matches("\\w+ -?[0-9]{1,18} [0-9]{1,18}( .*)?")) {
            String[] words = text.split(" ", -1);
            catchUp.answered(Long.parseLong(words[2]), Long.parseLong(words[1]));
        } else {
            throw new ProtocolException("invalid answer to a heartbeat");
        }
    }

    // ---- snapshot

    private void fullResync(SnapshotPoint point) throws IOException {
        String positions = host + ":" + port + ",id=" + point.id() + ",offset=" + point.offset() + ",own_id="
                + engine.identity().id() + ",own_offset=" + engine.offset();
        LOG.info(
                "full resynchronization primary={} reason={}",
                positions,
                resync.needsFullResync() ? "requested" : "refused");
        if (!downloads.hasPartOf(point)) {
            statistics.fullResyncStarted(resync.needsFullResync(), positions);
        }
        aimAt(timeout.hasHeartbeats() ? Math.max(primaryOffset, point.offset()) : point.offset());
        beginTransfer(point);
        if (!followsCairn) {
            failures.begun(
                    point.id(),
                    followsValkey,
                    dual != null,
                    canSpool(),
                    settings.get().primaryUser());
        }
    }

    private void beginTransfer(SnapshotPoint point) throws IOException {
        space.require(0);
        snapshot = point;
        state(LinkState.TRANSFER, "waiting for the snapshot");
    }

    private final class Received implements Download.Events {
        @Override
        public void reading(boolean on) {
            DualChannel both = dual;
            PeerChannel open = channel;
            if (both != null) {
                both.readSnapshot(on);
            } else if (open != null) {
                open.reading(on);
            }
        }

        @Override
        public void received(Staging staging, ByteBuffer rest, long keys, long bytes) {
            if (!stopped) {
                install(staging, rest, keys, bytes);
                return;
            }
            try {
                staging.suspend();
            } catch (IOException | StorageException e) {
                LOG.warn("cannot close the received snapshot", e);
            }
        }

        @Override
        public void failed(Exception cause) {
            LOG.error(
                    "snapshot rejected, keeping the old data primary={}:{} reason=\"{}\"",
                    host,
                    port,
                    cause.getMessage(),
                    cause);
            if (cause instanceof StoreFullException) {
                backoff.lengthen(); // the link also waits for free space
            } else {
                rejected(cause);
            }
            transfer = null;
            disconnect("snapshot rejected: " + cause.getMessage());
            space.failed(cause);
        }
    }

    private void rejected(Throwable cause) {
        rejection = String.valueOf(cause.getMessage()).replaceAll("\\p{Cntrl}", " ");
        backoff.snapshotRejected(cause instanceof RdbException && !(cause instanceof CorruptRdbException));
    }

    private void install(Staging staging, ByteBuffer rest, long keys, long bytes) {
        transfer = null;
        state(LinkState.INSTALL, "keys=" + keys + " bytes=" + bytes);
        DualChannel both = dual;
        if (both == null) {
            replaceKeyspace(staging, rest).run();
        } else { // this thread must keep reading the stream
            both.snapshotLoaded();
            context.snapshots().execute(() -> connector.execute(replaceKeyspace(staging, ByteBuffer.allocate(0))));
        }
    }

    /** May run on any thread. Returns what the link thread must do next. */
    private Runnable replaceKeyspace(Staging staging, ByteBuffer rest) {
        try {
            quorum.beforeInstall(snapshot.offset());
            historyChanged.accept("keyspace replaced by a full resynchronization");
            return engine.install(staging, primaryIds, this::isFollowed) ? () -> installed(rest) : () -> {};
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("cannot install the snapshot primary={}:{}", host, port, e);
            staging.close();
            return () -> {
                rejected(e);
                disconnect("cannot install the snapshot: " + e.getMessage());
            };
        }
    }

    private void installed(ByteBuffer rest) {
        statistics.fullResyncCompleted();
        if (channel == null) {
            resync.snapshotInstalled();
            backoff.reset();
            disconnect("the connection was closed while the snapshot was being installed");
            return;
        }
        if (dual != null) {
            failures.installedFromSecondConnection();
            space.installed();
            input.clear();
            aimAt(snapshot.offset() + spooledBytes());
            backpressure.spooling(true);
        }
        ByteBuffer streamBytes = input.takeAfter(rest);
        guarded(() -> {
            goOnline("full resynchronization");
            drainSpool();
        });
        PeerChannel open = channel;
        if (open != null && !backpressure.isOn()) { // the connection may have been closed meanwhile
            open.reading(true);
        }
        if (streamBytes.hasRemaining()) {
            take(streamBytes);
            settle();
        }
    }

    // ---- second connection

    private boolean canSpool() {
        return engine.wal().isEnabled();
    }

    private void beginDualChannel(String offer) throws IOException {
        if (!failures.acceptsOffer(clock.monotonicMillis())) {
            disconnect("waiting before the next full resync");
            return;
        }
        space.require(0);
        DualChannel begun = new DualChannel(context, space, Objects.requireNonNull(channel), offer, new Joined());
        dual = begun;
        ByteBuffer rest = input.takeAfter(ByteBuffer.allocate(0));
        begun.start(host, port);
        begun.receivedOnMain(rest);
    }

    private void drainSpool() throws IOException {
        DualChannel both = dual;
        if (both == null) {
            return;
        }
        boolean isDrained = both.drain();
        settle();
        if (isDrained && dual != null) {
            endDualChannel();
            String failure = both.mainFailure();
            if (failure != null) {
                lost(failure);
            }
        }
    }

    private void endDualChannel() {
        DualChannel both = dual;
        dual = null;
        if (both != null) {
            both.close();
            backpressure.spooling(false);
        }
    }

    private final class Joined implements DualChannel.Receiver {
        @Override
        public void announced(SnapshotPoint point) throws IOException {
            fullResync(point);
            statistics.dualChannelResyncStarted();
        }

        @Override
        public void take(ByteBuffer bytes) {
            ReplicaLink.this.take(bytes);
        }

        @Override
        public boolean hasSnapshot() {
            Download current = transfer;
            return state == LinkState.INSTALL
                    || state == LinkState.CONNECTED
                    || (current != null && current.isComplete());
        }

        @Override
        public void refused(String reason) {
            failures.secondConnectionRefused(reason);
            reconnect("the primary refuses a second connection");
        }

        @Override
        public void lost(String reason) {
            ReplicaLink.this.lost(reason);
        }
    }

    // ---- stream

    private void acknowledge(long offset) {
        send(acknowledgements.of(offset, clock.monotonicMillis()));
    }

    private void acknowledgeProgress() {
        if (state == LinkState.CONNECTED && acknowledgements.shouldSend(clock.monotonicMillis())) {
            acknowledge(engine.applied());
        }
    }

    private void resumeReading() {
        if (backpressure.end(channel)) {
            lastReceivedMillis = clock.monotonicMillis();
        }
    }

    private void halt(Applier.Stop stop) {
        boolean beingReplaced = state == LinkState.TRANSFER || state == LinkState.INSTALL;
        if (!stopped && !beingReplaced && isHalted()) {
            disconnect("offset " + stop.offset() + ", command " + stop.command() + ": " + stop.reason());
        }
    }

    /** Forwards the applier's events to the link thread. */
    private final class Applied implements Applier.Listener {
        @Override
        public void acknowledgementWanted(long offset, boolean isSynced) {
            connector.execute(() -> {
                if (state == LinkState.CONNECTED) {
                    acknowledge(offset);
                    if (isSynced) {
                        acknowledgements.sync(offset, () -> connector.execute(ReplicaLink.this::acknowledgeProgress));
                    }
                }
            });
        }

        @Override
        public void applied() {
            if (backpressure.isOn()) {
                connector.execute(ReplicaLink.this::resumeReading);
            }
        }

        @Override
        public void stopped(Applier.Stop stop) {
            connector.execute(() -> halt(stop));
        }
    }

    /** Handles a protocol error: retries from the same offset, and requests a full resync if the error persists. */
    private void onProtocolError(ProtocolException e) {
        resync.protocolError(engine.offset());
        LOG.error(
                "replication stream is corrupt primary={}:{} id={} offset={} full_resync={}",
                host,
                port,
                engine.identity().id(),
                engine.offset(),
                resync.needsFullResync(),
                e);
        disconnect("replication stream is corrupt: " + e.getMessage());
    }
}
