package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.quorum.Voter;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The phase of a {@link ReplicaLink} from the {@link Handshake} to the reply to PSYNC. It ends in a partial resync, a
 * {@link FullResync}, a rewind or a disconnection.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class Negotiation {
    private static final Logger LOG = LoggerFactory.getLogger(Negotiation.class);

    private final LinkContext context;
    private final Engine engine;
    private final LinkConnection link;
    private final LinkControl control;
    private final Streaming streaming;
    private final FullResync fullResync;
    private final PromotionGuard promotion;
    private final Consumer<String> historyChanged;

    private TakeOver takeOver = new TakeOver(null);
    private @Nullable Handshake handshake;
    private long handshakeMillis;

    Negotiation(
            LinkContext context,
            LinkConnection link,
            LinkControl control,
            Streaming streaming,
            FullResync fullResync,
            PromotionGuard promotion,
            Consumer<String> historyChanged) {
        this.context = context;
        this.engine = context.engine();
        this.link = link;
        this.control = control;
        this.streaming = streaming;
        this.fullResync = fullResync;
        this.promotion = promotion;
        this.historyChanged = historyChanged;
    }

    void askToTakeOver(@Nullable TakeOverListener successor) {
        takeOver = new TakeOver(successor);
    }

    // ---- handshake

    /** Starts the handshake on a new connection. */
    void begin(long now) {
        handshakeMillis = now;
        Handshake begun = new Handshake(
                context.settings().get(),
                engine.identity(),
                engine.offset(),
                link.quorum.hello(),
                fullResync.capabilities(),
                context.hasWal());
        if (fullResync.wantsSecondConnection() && !takeOver.isPending()) {
            begun.offerSecondConnection();
        }
        if (link.guard.needsRunId()) {
            begun.askForRunId();
        }
        List<String> messages = new ArrayList<>(context.messages().capabilities());
        if (engine.context().settings().usesOldRows(engine.keyspace())) {
            messages.add(Capabilities.OLD_ROWS);
        }
        begun.offerMessages(messages);
        handshake = begun;
        link.enter(LinkState.HANDSHAKE, "connected");
        link.send(begun.ping());
    }

    void disconnected() {
        handshake = null;
    }

    /** Handles a reply in the state HANDSHAKE. */
    void handshakeAnswered(String line) throws IOException, Handshake.RefusedException {
        Handshake current = handshake;
        if (current == null) {
            return; // the link was stopped at the end of the handshake, and is about to disconnect
        }
        current.answered(line).forEach(link::send);
        if (current.isDone()) {
            handshake = null;
            PrimaryInfo primary = current.primary(handshakeMillis);
            if (mayFollow(current, primary)) {
                follow(current, primary);
            }
        }
    }

    /** Disconnects unless the primary's release, the last promotion, the data set and the failover protocol let this node synchronize. */
    private boolean mayFollow(Handshake completed, PrimaryInfo primary) throws IOException {
        String tooOld = primary.isCairn() ? Protocol.refusal("primary " + link.address(), completed.protocol()) : null;
        link.protocolRefusal = tooOld;
        if (tooOld != null) {
            LOG.warn("refusing to replicate primary={} reason=\"{}\"", link.address(), tooOld);
            control.disconnect(tooOld);
            return false;
        }
        takeOver.onHello(completed.reply());
        if (takeOver.isPending() || link.isStopped()) {
            return !link.isStopped();
        }
        if (!promotion.permits(completed.primaryIds(), completed.primaryOffset())) {
            refuse(promotion.refusal(link.host, link.port));
            return false;
        }
        WalIdentity ids = primary.ids();
        if (ids != null && ids.id().equals(link.former().ledId())) { // a promotion would have changed the ID
            control.disconnect("that node replicates from this one, so following it would close a cycle");
            return false;
        }
        // An emptied primary recovers from the members of its group, so these must meet it first.
        boolean isInGroup = link.quorum.isSynchronous();
        if (!isInGroup && refusesData(primary)) {
            return false;
        }
        Voter.Decision decision = link.quorum.meet(completed.reply(), completed.relation());
        if (isInGroup && decision == Voter.Decision.FOLLOW && refusesData(primary)) {
            return false;
        }
        switch (decision) {
            case FOLLOW -> {}
            case REPORT -> control.reconnect("the primary needs this node's new report");
            case WAIT -> control.disconnect("the primary cannot serve replicas yet");
            case REFUSE -> refuse(link.quorum.refusal());
        }
        return decision == Voter.Decision.FOLLOW;
    }

    private boolean refusesData(PrimaryInfo primary) {
        if (link.guard.permits(primary)) {
            return false;
        }
        link.send(Handshake.command("REPLCONF", "capa", Capabilities.REFUSES));
        refuse(link.guard.refusal());
        return true;
    }

    private void refuse(@Nullable String reason) {
        LOG.warn("refusing to replicate primary={} reason=\"{}\"", link.address(), reason);
        control.disconnect("the primary may lack acknowledged writes");
    }

    private void follow(Handshake completed, PrimaryInfo primary) {
        link.primary(primary);
        streaming.negotiated(completed);
        long commonOffset = link.policy.mayRewind() && context.hasWal() ? completed.divergenceOffset() : -1;
        if (commonOffset >= 0) {
            rewind(commonOffset);
        } else {
            sendPsync(completed.id());
        }
    }

    // ---- rewind

    /** Discards, in the background, the writes that the primary does not have, so that a partial resync is possible. */
    private void rewind(long commonOffset) {
        control.disconnect("the primary does not have this node's writes after offset " + commonOffset);
        link.enter(LinkState.REWIND, "offset=" + commonOffset);
        historyChanged.accept("this node is rewinding to offset " + commonOffset);
        context.snapshots()
                .execute(new RewindTask(
                        context, commonOffset, link.discarded(), link::isFollowed, this::rewindFinished));
    }

    private void rewindFinished(boolean done) {
        if (link.state() == LinkState.REWIND) {
            link.policy.rewindFinished(done);
            link.enter(LinkState.CONNECT, done ? "rewind completed" : "cannot rewind");
            control.connect();
        }
    }

    // ---- PSYNC

    private void sendPsync(String id) {
        link.enter(LinkState.PSYNC, "handshake done");
        link.send(
                takeOver.isPending()
                        ? takeOver.request(engine.identity(), engine.offset())
                        : link.policy.psync(id, engine.offset()));
    }

    /** Handles a reply in the state PSYNC. */
    void psyncAnswered(String line) throws IOException, Handshake.RefusedException {
        if (line.startsWith("+") && link.document.offer(line.substring(1))) {
            return;
        }
        link.quorum.psyncAnswered(line);
        // The next attempt finds the common offset.
        if (takeOver.isAnswered(line) && (!line.startsWith("+CONTINUE") || link.quorum.isInGroup())) {
            control.disconnect("replica replied to PSYNC FAILOVER with " + line);
            return;
        }
        switch (PsyncReply.of(line)) {
            case CONTINUE -> partialResync(line.contains(" ") ? PrimaryHistory.ids(line) : null);
            case FULL_RESYNC -> fullResync.begin(SnapshotPoint.of(line));
            case SECOND_CONNECTION -> fullResync.beginDualChannel(line);
            case TRY_LATER -> control.disconnect("primary replied to PSYNC with " + line);
            case UNSUPPORTED -> {
                LOG.warn("primary does not support PSYNC, sending SYNC primary={} answer=\"{}\"", link.address(), line);
                fullResync.beginWithoutPsync();
                link.send(Handshake.command("SYNC"));
            }
        }
    }

    private void partialResync(@Nullable WalIdentity primary) throws IOException {
        if (primary != null && !primary.id().equals(engine.identity().id())) {
            if (!engine.adopt(primary, link::isFollowed)) {
                return;
            }
            historyChanged.accept("primary continues under id " + primary.id());
        }
        String dataSet = link.primary().dataSet();
        if (dataSet != null) {
            engine.adoptDataSet(dataSet, link::isFollowed);
        } else if (!link.primary().isCairn() && engine.dataSet() == null) { // a Cairn primary will name it
            engine.adoptDataSet(engine.identity().id(), link::isFollowed);
        }
        fullResync.notNeeded();
        streaming.targetOffset(link.primary().offset());
        link.statistics.partialResyncCompleted();
        control.goOnline("partial resynchronization");
    }
}
