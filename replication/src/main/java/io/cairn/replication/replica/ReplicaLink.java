package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.ReplayStoppedException;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.snapshot.chunk.CorruptChunkException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's connection to one primary, from {@link #start} to {@link #stop}. {@link LinkState} lists the state
 * transitions.
 *
 * <p>This class connects, disconnects, handles failures, and passes the primary's bytes to the current phase: the
 * {@link Negotiation}, a {@link FullResync} or {@link Streaming}. The phases share a {@link LinkConnection}, and call
 * back through {@link LinkControl}.
 *
 * <p>Complete commands and transactions are appended to the WAL verbatim as they arrive, at the primary's offsets, and
 * the {@link Applier} executes them afterwards. The applied offset is acknowledged every second and on request.
 *
 * <p>The accessors marked as readable by all threads may be called from any thread.
 *
 * <p><i>Confined to the link thread.</i>
 */
public final class ReplicaLink {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLink.class);

    private final Engine engine;
    private final Connector connector;
    private final Supplier<ReplicationSettings> settings;
    private final Clock clock;
    private final CatchUp catchUp;
    private final PromotionGuard promotion;
    private final LinkConnection link;
    private final Streaming streaming;
    private final FullResync fullResync;
    private final Negotiation negotiation;
    private long connectAtMillis;
    private boolean isStarted; // Ticks can precede the start, which would then open a second connection.

    /**
     * Creates a link without starting it.
     *
     * @param forceFullResync whether to request a full resync regardless of this node's data
     * @param historyChanged called on the link thread with the reason why this node's own replicas must resynchronize
     */
    public ReplicaLink(
            String host,
            int port,
            Intent intent,
            boolean forceFullResync,
            LinkContext context,
            Voter voter,
            CatchUp catchUp,
            PromotionGuard promotion,
            Consumer<String> historyChanged) {
        this.engine = context.engine();
        this.connector = context.connector();
        this.settings = context.settings();
        this.clock = context.clock();
        this.catchUp = catchUp;
        this.promotion = promotion;
        LinkControl control = new Control();
        this.link = new LinkConnection(host, port, intent, forceFullResync, context, voter);
        this.streaming = new Streaming(context, link, catchUp, voter);
        this.fullResync = new FullResync(context, link, control, streaming, historyChanged);
        this.negotiation = new Negotiation(context, link, control, streaming, fullResync, promotion, historyChanged);
    }

    // ---- readable by all threads

    /** The primary's host. */
    public String host() {
        return link.host;
    }

    /** The primary's port. */
    public int port() {
        return link.port;
    }

    /** Whether this link points to the given primary and has not been stopped. */
    public boolean isTo(String toHost, int toPort) {
        return !link.isStopped() && link.host.equals(toHost) && link.port == toPort;
    }

    /** Whether {@link #stop} has been called. */
    public boolean isStopped() {
        return link.isStopped();
    }

    /** The current state. */
    public LinkState state() {
        return link.state();
    }

    /** The monotonic time at which data was last received from the primary. */
    public long lastReceivedMillis() {
        return link.lastReceivedMillis();
    }

    /** The counters of connections and resyncs, and the times at which the link went up and down. */
    public LinkStatistics statistics() {
        return link.statistics;
    }

    /** The total time for which the link has been down, including the current outage. */
    public long downMillis() {
        LinkStatistics statistics = link.statistics;
        return statistics.pastDownMillis()
                + (state() == LinkState.CONNECTED ? 0 : clock.monotonicMillis() - statistics.downSinceMillis());
    }

    /** The length of the snapshot being received, or -1 if the primary did not announce it. */
    public long transferTotalBytes() {
        Download current = fullResync.transfer();
        return current == null ? -1 : current.totalBytes();
    }

    /** The number of bytes received of the current snapshot. */
    public long transferReadBytes() {
        Download current = fullResync.transfer();
        return current == null ? 0 : current.readBytes();
    }

    /** The progress of the snapshot being received, or null if there is none or it has not been announced yet. */
    public @Nullable SyncProgress transferProgress() {
        Download current = fullResync.transfer();
        return current == null ? null : current.progress();
    }

    /** Whether reading is paused because the apply lag is too large or the disk is nearly full. */
    public boolean isReadingPaused() {
        return streaming.isPaused();
    }

    /** The free disk space required before the link requests a snapshot again, or 0 if it is not waiting for space. */
    public long neededBytes() {
        return fullResync.neededBytes();
    }

    /** Why the last snapshot could not be loaded, or null if the link has synchronized since or none has failed. */
    public @Nullable String rejection() {
        return fullResync.rejection();
    }

    /** Whether failed snapshots have made this link wait long between attempts. */
    public boolean isBackingOff() {
        return rejection() != null || (failures().advice() != null && state() == LinkState.CONNECT);
    }

    /** The full resyncs from Redis or Valkey that have failed. */
    public ResyncFailures failures() {
        return fullResync.failures();
    }

    /** The bytes of the stream that wait on disk for the end of a full resync. */
    public long spooledBytes() {
        return fullResync.spooledBytes();
    }

    /** The report of the node that this link follows, as of the handshake, or null if it sent none. */
    public @Nullable Report source() {
        return link.quorum.source();
    }

    /** Why this node refuses to follow the primary, or null if it does not. */
    public @Nullable String refusal() {
        String tooOld = link.protocolRefusal;
        if (tooOld != null) {
            return tooOld;
        }
        String afterPromotion = promotion.refusal(link.host, link.port);
        String ofQuorum = link.quorum.refusal();
        return afterPromotion != null ? afterPromotion : ofQuorum != null ? ofQuorum : link.guard.refusal();
    }

    /** Whether this node refuses the primary because that has other data, or none. */
    public boolean refusesData() {
        return link.guard.refusal() != null;
    }

    /** Why this link connects to its primary; see {@link DataSetGuard}. */
    public Intent intent() {
        return link.guard.intent();
    }

    /** Whether this node has yet to receive the data of its primary, or is receiving other data. */
    public boolean awaitsData() {
        LinkState now = state();
        return link.guard.awaitsFirstSync() || now == LinkState.TRANSFER || now == LinkState.INSTALL;
    }

    /**
     * The monotonic time since which this node may have missed writes. A primary that it refuses has none of its data set,
     * and Sentinel would not promote a replica whose link has been down for long.
     */
    public long downSinceMillis() {
        return Math.max(link.statistics.downSinceMillis(), link.guard.refusedMillis());
    }

    /** Whether the primary refuses this node because its group has removed it. */
    public boolean isRemoved() {
        return link.quorum.isRemoved();
    }

    /** Whether this link leads to a Cairn primary, rather than to another replica or another implementation. */
    public boolean isDirect() {
        return link.quorum.isDirect();
    }

    /** Whether this link leads directly to a primary that waits for replicas, given this node's own N. */
    public boolean isExpectedToCount(int acks) {
        return link.quorum.isExpectedToCount(acks);
    }

    /** Whether this node has caught up with its primary since it connected, and acknowledges as a member. */
    public boolean counts() {
        return link.quorum.counts();
    }

    // ---- life cycle

    /** Copies the WAL of a replica that is ahead of this candidate. Must be called before {@link #start}. */
    public void fetchFrom(Report donor) {
        link.quorum.fetchFrom(donor);
    }

    /**
     * Asks the other node, a replica of this one, to take over as primary first. Must be called before {@link #start}.
     */
    public void askToTakeOver(@Nullable TakeOverListener successor) {
        negotiation.askToTakeOver(successor);
    }

    /** Records what this node was before. Must be called before {@link #start}. */
    public void succeeds(FormerRole role) {
        link.succeeds(role);
    }

    /** Declares that the primary is the one from before a restart. Must be called before {@link #start}. */
    public void resume() {
        link.quorum.resume();
    }

    /** Accepts whatever the primary has, unless the link is up. May be called from any thread. */
    public void choose() {
        connector.execute(() -> {
            if (state() != LinkState.CONNECTED) {
                link.guard.choose();
            }
        });
    }

    /** Makes one attempt at a full resync, unless the link is down. Called on the link thread. */
    public boolean tryFullResync(String reason) {
        if (state() != LinkState.CONNECTED || link.isStopped()) {
            return false;
        }
        LOG.warn("requesting a full resync primary={} reason=\"{}\"", link.address(), reason);
        link.policy.wantFullResync();
        disconnect(reason);
        return true;
    }

    /** Starts connecting. May be called from any thread. */
    public void start() {
        engine.applier().listen(new Applied());
        connector.execute(() -> {
            isStarted = true;
            connect();
        });
    }

    /** Like {@link #start}, with the intent of a link to the same primary that has been stopped. */
    public void startInPlaceOf(ReplicaLink former) {
        connector.execute(() -> {
            if (former.link.policy.isFullResyncRequired()) {
                link.policy.requireFullResync();
            }
            if (former.link.quorum.isHome()) {
                link.quorum.resume();
            }
        });
        start();
    }

    /**
     * Stops the link permanently. Data in the WAL is kept, and so is a snapshot that can be resumed. May be called from any
     * thread.
     */
    public void stop() {
        link.stop();
        connector.execute(() -> disconnect("replication from this primary was stopped"));
    }

    /** Runs periodic work: reconnects, timeouts and acknowledgements. Called on the link thread. */
    public void tick() {
        if (!isStarted || link.isStopped()) {
            return;
        }
        long now = clock.monotonicMillis();
        switch (state()) {
            case CONNECT -> {
                if (now >= connectAtMillis && fullResync.mayConnect(now)) {
                    connect();
                }
            }
            case CONNECTING, HANDSHAKE, PSYNC, TRANSFER -> {
                Download current = fullResync.transfer();
                if (current != null && !current.isStarved()) {
                    link.restartTimeout(now); // received data is still being stored
                }
                if (!disconnectIfTimedOut(now) && state() == LinkState.TRANSFER) {
                    streaming.keepAlive(now);
                }
            }
            case INSTALL -> streaming.keepAlive(now);
            case CONNECTED -> {
                failures().online(now - link.statistics.upSinceMillis());
                guarded(fullResync::drainSpool);
                guarded(streaming::resume);
                streaming.checkPause(now);
                if (!disconnectIfTimedOut(now)) {
                    streaming.acknowledgeIfDue(now);
                }
                streaming.sendHeartbeat(now);
                streaming.queryOffset(now);
                link.quorum.tick();
            }
            case NONE, STOPPED, REWIND -> {}
        }
    }

    private boolean disconnectIfTimedOut(long now) {
        long exceeded = link.timeout.exceededMillis(state(), link.quorum.isFetching(), lastReceivedMillis(), now);
        if (exceeded > 0) {
            if (state() != LinkState.TRANSFER && rejection() == null) {
                link.backoff.reset(); // the timeout has been delay enough
            }
            lost("no data received from the primary for " + exceeded + " ms");
        }
        return exceeded > 0;
    }

    // ---- transitions

    private void connect() {
        if (link.isStopped() || state() == LinkState.CONNECTING || state() == LinkState.REWIND) {
            return;
        }
        if (isHalted()) {
            link.enter(LinkState.STOPPED, "the stream cannot be applied");
            return;
        }
        fullResync.connecting();
        link.restartTimeout(clock.monotonicMillis());
        link.statistics.connecting();
        int attempt = link.nextAttempt();
        link.enter(LinkState.CONNECTING, "attempt=" + attempt);
        connector.connect(link.host, link.port, new Attempt(attempt));
    }

    private void goOnline(String reason) throws IOException {
        if (link.primary().isValkey()) {
            engine.keyspace().divergence().valkeyIds().add(engine.identity().id());
        }
        link.backoff.reset();
        promotion.followed();
        link.succeeds(FormerRole.UNKNOWN);
        link.guard.synced();
        fullResync.online();
        link.policy.online();
        streaming.open(reason);
    }

    private void lost(String reason) {
        fullResync.connectionLost(reason);
        disconnect(reason);
    }

    private void disconnect(String reason) {
        if (state() == LinkState.REWIND && !link.isStopped()) {
            return; // there is no connection, and the link reconnects after the rewind
        }
        if (state() == LinkState.TRANSFER || state() == LinkState.INSTALL) {
            link.policy.attemptEnded();
        }
        link.close();
        boolean hasSnapshot = fullResync.disconnected();
        streaming.close();
        link.quorum.disconnected();
        negotiation.disconnected();
        link.input.clear();
        catchUp.unlinked(!link.isStopped());
        if (state() == LinkState.CONNECTED) {
            link.statistics.down(clock.monotonicMillis());
            catchUp.disconnected();
        }
        if (link.isStopped()) {
            link.enter(LinkState.NONE, reason);
        } else if (hasSnapshot) {
            LOG.info(
                    "connection closed; installing the fully received snapshot primary={} reason=\"{}\"",
                    link.address(),
                    reason);
        } else if (isHalted()) {
            link.enter(LinkState.STOPPED, reason);
        } else {
            // A cluster replaces a primary that its replicas do not follow in time, so they must try more often.
            long maxDelayMillis = rejection() == null ? settings.get().linkTimeoutMillis() / 2 : Long.MAX_VALUE;
            connectAtMillis = clock.monotonicMillis() + Math.min(link.backoff.next(), maxDelayMillis);
            link.enter(LinkState.CONNECT, reason);
        }
    }

    /** Whether the WAL contains a command that cannot be applied, and no full resync has been requested. */
    private boolean isHalted() {
        return engine.applier().stopped() != null && !link.policy.needsFullResync();
    }

    private void halt(Applier.Stop stop) {
        boolean beingReplaced = state() == LinkState.TRANSFER || state() == LinkState.INSTALL;
        if (!link.isStopped() && !beingReplaced && isHalted()) {
            disconnect("offset " + stop.offset() + ", command " + stop.command() + ": " + stop.reason());
        }
    }

    // ---- input

    private void take(ByteBuffer bytes) {
        link.restartTimeout(clock.monotonicMillis());
        guarded(() -> {
            if (streaming.isOpen()) {
                streaming.take(bytes);
                streaming.pauseIfBehind();
                return;
            }
            if (fullResync.isReceiving()) {
                fullResync.receive(bytes);
                if (!fullResync.isReceiving()) {
                    return; // the download has failed, and the connection is closed
                }
            }
            link.input.append(bytes);
            processInput();
        });
    }

    private void processInput() throws IOException, Handshake.RefusedException {
        while (state() == LinkState.HANDSHAKE
                || state() == LinkState.PSYNC
                || (state() == LinkState.TRANSFER && !fullResync.isReceiving())) {
            String line = state() == LinkState.HANDSHAKE ? link.input.answer() : link.input.line();
            if (line == null) {
                return;
            }
            if (state() == LinkState.HANDSHAKE) {
                negotiation.handshakeAnswered(line);
            } else if (!line.isEmpty() && state() == LinkState.PSYNC) {
                negotiation.psyncAnswered(line);
            } else if (!line.isEmpty()) {
                fullResync.announced(line);
            }
        }
        if (state() == LinkState.TRANSFER) {
            fullResync.receive(link.input.unread());
        } else if (state() == LinkState.CONNECTED && streaming.isOpen()) {
            streaming.take(link.input.unread());
        }
    }

    private void settle() {
        guarded(streaming::settle);
    }

    private void guarded(LinkControl.Work work) {
        try {
            work.run();
        } catch (Handshake.RefusedException e) {
            LOG.warn("primary rejected this replica primary={} reason=\"{}\"", link.address(), e.getMessage());
            disconnect(String.valueOf(e.getMessage()));
        } catch (ReplayStoppedException e) {
            stop();
        } catch (ProtocolException e) {
            onProtocolError(e);
        } catch (UnitFailedException e) {
            engine.applier().stop(e.command(), String.valueOf(e.getMessage()), false); // there is no WAL
        } catch (CorruptChunkException e) {
            LOG.warn("requesting a snapshot chunk again primary={} reason=\"{}\"", link.address(), e.getMessage());
            link.statistics.corruptChunk();
            disconnect(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            disconnect(e.toString());
        } catch (RuntimeException e) {
            LOG.error("cannot process the replication stream primary={} offset={}", link.address(), engine.offset(), e);
            link.backoff.lengthen(); // the failure is likely to recur
            disconnect(String.valueOf(e.getMessage()));
        }
    }

    /** Handles a protocol error: retries from the same offset, and requests a full resync if the error persists. */
    private void onProtocolError(ProtocolException e) {
        link.policy.protocolError(engine.offset());
        LOG.error(
                "replication stream is corrupt primary={} id={} offset={} full_resync={}",
                link.address(),
                engine.identity().id(),
                engine.offset(),
                link.policy.needsFullResync(),
                e);
        disconnect("replication stream is corrupt: " + e.getMessage());
    }

    // ---- callbacks

    /** Receives the events of one connection attempt, and ignores them once it has ended. */
    private final class Attempt implements Connector.Events {
        private final int number;

        Attempt(int number) {
            this.number = number;
        }

        private boolean isCurrent() {
            return number == link.attempt();
        }

        @Override
        public void connected(PeerChannel opened) {
            if (!isCurrent() || link.isStopped()) {
                opened.close();
                return;
            }
            long now = clock.monotonicMillis();
            link.opened(opened);
            link.restartTimeout(now);
            negotiation.begin(now);
        }

        @Override
        public void received(ByteBuffer bytes) {
            DualChannel spooling = fullResync.dual();
            if (isCurrent() && spooling != null) {
                spooling.receivedOnMain(bytes);
            } else if (isCurrent()) {
                take(bytes);
            }
        }

        @Override
        public void settled() {
            if (isCurrent()) {
                settle();
            }
        }

        @Override
        public void closed(String reason) {
            DualChannel spooling = fullResync.dual();
            if (isCurrent() && spooling != null) {
                spooling.mainClosed(reason);
            } else if (isCurrent()) {
                lost(reason);
            }
        }
    }

    /** Receives the applier's events, on any thread. */
    private final class Applied implements Applier.Listener {
        @Override
        public void acknowledgementWanted(long offset, boolean isSynced) {
            streaming.acknowledgementWanted(offset, isSynced);
        }

        @Override
        public void applied() {
            streaming.applied();
        }

        @Override
        public void stopped(Applier.Stop stop) {
            connector.execute(() -> halt(stop));
        }
    }

    /** Gives the phases access to the transitions, which are not part of the public interface. */
    private final class Control implements LinkControl {
        @Override
        public void connect() {
            ReplicaLink.this.connect();
        }

        @Override
        public void disconnect(String reason) {
            ReplicaLink.this.disconnect(reason);
        }

        @Override
        public void reconnect(String reason) {
            link.backoff.reset();
            disconnect(reason);
            connect();
        }

        @Override
        public void lost(String reason) {
            ReplicaLink.this.lost(reason);
        }

        @Override
        public void goOnline(String reason) throws IOException {
            ReplicaLink.this.goOnline(reason);
        }

        @Override
        public void take(ByteBuffer bytes) {
            ReplicaLink.this.take(bytes);
        }

        @Override
        public void settle() {
            ReplicaLink.this.settle();
        }

        @Override
        public void guarded(Work work) {
            ReplicaLink.this.guarded(work);
        }
    }
}
