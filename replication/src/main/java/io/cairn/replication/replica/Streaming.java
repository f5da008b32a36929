package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.quorum.Voter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The phase of a {@link ReplicaLink} after a resync: it consumes the stream, acknowledges it, exchanges heartbeats, and
 * pauses reading while too much of the WAL is unapplied.
 *
 * <p>For WAITAOF, a Cairn replica of a Cairn primary syncs its WAL at once. Heartbeats are not part of the WAL, so CLIENT
 * PAUSE or a slow sync does not delay them.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #isPaused}, {@link #acknowledgementWanted} and
 * {@link #applied}.
 */
final class Streaming {
    private final LinkContext context;
    private final Engine engine;
    private final Clock clock;
    private final LinkConnection link;
    private final CatchUp catchUp;
    private final Acknowledgements acknowledgements;
    private final Backpressure backpressure;
    private @Nullable LinkStream stream;
    private @Nullable OffsetQuery query;

    Streaming(LinkContext context, LinkConnection link, CatchUp catchUp, Voter voter) {
        this.context = context;
        this.engine = context.engine();
        this.clock = context.clock();
        this.link = link;
        this.catchUp = catchUp;
        this.acknowledgements = new Acknowledgements(engine, context.settings(), catchUp, voter);
        this.backpressure = new Backpressure(engine, context.settings());
    }

    // ---- before the stream

    /** Adopts what a handshake has found out about acknowledgements and heartbeats. */
    void negotiated(Handshake completed) {
        acknowledgements.connected(completed);
        link.timeout.connected(completed.answersHeartbeats());
    }

    /** Sets the offset that this node must reach to have caught up. */
    void targetOffset(long offset) {
        if (!link.quorum.isFetching()) {
            PrimaryInfo primary = link.primary();
            catchUp.connected(
                    offset,
                    primary.handshakeMillis(),
                    link.timeout.hasHeartbeats(),
                    primary.ids() != null && !primary.isCairn());
        }
    }

    /** Keeps the primary from timing out while a snapshot is received or installed. */
    void keepAlive(long now) {
        if (acknowledgements.isDue(now)) {
            link.send(acknowledgements.keepalive(now));
        }
    }

    // ---- the stream

    /** Opens the stream at this node's offset, and enters the state CONNECTED. */
    void open(String reason) throws IOException {
        int attempt = link.attempt();
        engine.context()
                .committed()
                .upstream(link.timeout.hasHeartbeats() ? CommittedOffset.UNREPORTED : CommittedOffset.UNSUPPORTED);
        boolean hasQuorumMessages = link.quorum.online(link.channel());
        stream = LinkStream.open(
                context,
                link.primary().dialects(),
                () -> attempt == link.attempt() && link.isFollowed(),
                this::acknowledge,
                hasQuorumMessages || link.timeout.hasHeartbeats() ? handlers() : Map.of());
        catchUp.online();
        link.enter(LinkState.CONNECTED, reason);
        acknowledge(engine.applied());
        sendHeartbeat(clock.monotonicMillis());
    }

    boolean isOpen() {
        return stream != null;
    }

    /** Consumes all given bytes if the stream is open. */
    void take(ByteBuffer bytes) throws IOException {
        LinkStream open = stream;
        if (open != null) {
            open.take(bytes);
        }
    }

    /** Flushes, confirms and starts to apply what has been taken, if the stream is open. */
    void settle() {
        LinkStream open = stream;
        if (open != null) {
            open.settle();
            link.quorum.confirm(); // first, because the primary's clients are waiting for it
            open.apply();
            catchUp.received();
            pauseIfBehind();
        }
    }

    /** Closes the stream after the connection was closed. */
    void close() {
        LinkStream ended = stream;
        stream = null;
        if (ended != null) {
            ended.close();
        }
        if (query != null) {
            query.close();
        }
        backpressure.clear();
    }

    // ---- heartbeats and acknowledgements

    void sendHeartbeat(long now) {
        ByteBuffer heartbeat = link.timeout.heartbeat(now);
        if (heartbeat != null) {
            link.send(heartbeat);
        }
    }

    /** Asks a primary without heartbeats for its offset, if that is needed and no query is in progress. */
    void queryOffset(long now) {
        if (query != null && !query.isDone()) {
            query.checkTimeout(now);
        } else if (catchUp.needsQuery()) {
            query = new OffsetQuery(context, catchUp);
            context.connector().connectBeside(link.host, link.port, query);
        }
    }

    private Map<SideMessage, Consumer<String>> handlers() {
        return Map.of(
                SideMessage.DOCUMENT, link.document::take,
                SideMessage.NAMED, context.messages()::deliver,
                SideMessage.HEARTBEAT, this::answered,
                SideMessage.COMMITTED, this::committed,
                SideMessage.PROBE, link.quorum::probed,
                SideMessage.ANNOUNCEMENT, link.quorum::announced);
    }

    private void committed(String text) {
        try {
            engine.context().committed().upstream(Math.max(-1, Long.parseLong(text)));
        } catch (NumberFormatException e) {
            throw new ProtocolException("invalid committed offset: " + e.getMessage());
        }
    }

    private void answered(String text) {
        if (!text.matches("-?[0-9]{1,18} [0-9]{1,18}( .*)?")) {
            throw new ProtocolException("invalid answer to a heartbeat");
        }
        String[] words = text.split(" ", -1);
        catchUp.answered(Long.parseLong(words[1]), Long.parseLong(words[0]));
    }

    void acknowledgeIfDue(long now) {
        if (acknowledgements.shouldSend(now)) {
            acknowledge(engine.applied());
        }
    }

    /** Answers a GETACK that the applier has reached. */
    void acknowledgementWanted(long offset, boolean isSynced) {
        whileConnected(() -> {
            acknowledge(offset);
            if (isSynced) {
                acknowledgements.sync(offset, () -> whileConnected(() -> acknowledgeIfDue(clock.monotonicMillis())));
            }
        });
    }

    /** Runs a task on the link thread, if the link is connected by then. */
    private void whileConnected(Runnable task) {
        context.connector().execute(() -> {
            if (link.state() == LinkState.CONNECTED) {
                task.run();
            }
        });
    }

    private void acknowledge(long offset) {
        link.send(acknowledgements.of(offset, clock.monotonicMillis()));
    }

    // ---- back-pressure

    boolean isPaused() {
        return backpressure.isOn();
    }

    void pauseIfBehind() {
        backpressure.begin(link.channel());
    }

    /** Reports whether the spool of a {@link DualChannel} is being moved to the WAL. */
    void spooling(boolean isOn) {
        backpressure.spooling(isOn);
    }

    /** Applies what has arrived during a pause of the clients, if the stream is open. */
    void resume() throws IOException {
        LinkStream open = stream;
        if (open != null) {
            open.resume();
        }
    }

    /** Resumes reading if it is paused and may continue. */
    void checkPause(long now) {
        if (backpressure.isOn()) {
            link.restartTimeout(now); // this node paused reading, so the primary is not at fault
            catchUp.paused();
            resumeReading();
        }
    }

    /** Handles progress of the applier. */
    void applied() {
        if (backpressure.isOn()) {
            context.connector().execute(this::resumeReading);
        }
    }

    private void resumeReading() {
        if (backpressure.end(link.channel())) {
            link.restartTimeout(clock.monotonicMillis());
        }
    }
}
