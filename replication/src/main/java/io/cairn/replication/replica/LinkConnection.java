package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.directory.Discarded;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.quorum.Voter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the phases of a {@link ReplicaLink} share: its {@link LinkState}, its current connection, and what is known
 * about the primary. It makes no decisions.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #state}, {@link #lastReceivedMillis}, {@link #stop},
 * {@link #isStopped} and {@link #isFollowed}.
 */
final class LinkConnection {
    private static final Logger LOG = LoggerFactory.getLogger(LinkConnection.class);

    final String host;
    final int port;
    final LinkInput input = new LinkInput();
    final LinkStatistics statistics;
    final LinkQuorum quorum;
    final DataSetGuard guard;
    final LinkTimeout timeout;
    final Backoff backoff;
    final ResyncPolicy policy;
    final DocumentReception document;

    /** Why the release of the primary is too old, as of the last handshake, or null. */
    volatile @Nullable String protocolRefusal;

    private final Engine engine;
    private final Clock clock;
    private volatile LinkState state = LinkState.CONNECT;
    private volatile long lastReceivedMillis;
    private volatile boolean stopped;
    private @Nullable PeerChannel channel;
    private int attempt;
    private PrimaryInfo primary = PrimaryInfo.UNKNOWN;
    private FormerRole former = FormerRole.UNKNOWN;

    LinkConnection(String host, int port, Intent intent, boolean forceFullResync, LinkContext context, Voter voter) {
        this.host = host;
        this.port = port;
        this.engine = context.engine();
        this.clock = context.clock();
        this.statistics = new LinkStatistics(clock.monotonicMillis());
        this.quorum = new LinkQuorum(engine, voter, host, port);
        this.guard = new DataSetGuard(context, host, port, intent);
        this.timeout = new LinkTimeout(context.settings());
        this.backoff = new Backoff(context.random());
        this.policy = new ResyncPolicy(forceFullResync);
        this.document = new DocumentReception(context.messages(), this::isFollowed);
    }

    LinkState state() {
        return state;
    }

    /** Changes the state, and logs that. */
    void enter(LinkState next, String reason) {
        if (state != next) {
            LOG.info(
                    "replication link {} -> {} primary={} id={} offset={} reason=\"{}\"",
                    state,
                    next,
                    address(),
                    engine.identity().id(),
                    engine.offset(),
                    reason);
        }
        if (state != next && next == LinkState.CONNECTED) {
            statistics.up(clock.monotonicMillis());
        }
        state = next;
    }

    /** The primary's host and port, for the server log. */
    String address() {
        return host + ":" + port;
    }

    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    /** Whether this link may still modify the keyspace. The role can change while a reply is being handled. */
    boolean isFollowed() {
        return !stopped && engine.isReplica();
    }

    long lastReceivedMillis() {
        return lastReceivedMillis;
    }

    /** Restarts the timeout, because data has arrived or the primary is not the cause of the silence. */
    void restartTimeout(long nowMillis) {
        lastReceivedMillis = nowMillis;
    }

    /** The number of the current connection attempt. Events of other attempts must be ignored. */
    int attempt() {
        return attempt;
    }

    /** Begins a connection attempt, and returns its number. */
    int nextAttempt() {
        return ++attempt;
    }

    void opened(PeerChannel opened) {
        channel = opened;
    }

    /** The open connection, or null. */
    @Nullable
    PeerChannel channel() {
        return channel;
    }

    /** Sends bytes if there is a connection. */
    void send(ByteBuffer bytes) {
        PeerChannel open = channel;
        if (open != null) {
            open.send(bytes);
        }
    }

    /** Ends the current attempt, and closes its connection. */
    void close() {
        attempt++;
        document.clear();
        PeerChannel open = channel;
        channel = null;
        if (open != null) {
            open.close();
        }
    }

    /** The primary as of the last handshake. */
    PrimaryInfo primary() {
        return primary;
    }

    void primary(PrimaryInfo reported) {
        primary = reported;
    }

    /** Records what this node was before the link, until a sync completes. */
    void succeeds(FormerRole role) {
        former = role;
    }

    FormerRole former() {
        return former;
    }

    /**
     * What a rollback or a full resync from the primary would discard. The failover protocol vouches for a primary of this
     * node's group. A cluster moves replicas between working shards as a matter of routine, and those keep their data.
     */
    Discarded discarded() {
        boolean hasMoved = former.wasConnected()
                && engine.keyspace().state().hasSlots()
                && DataSetId.areUnrelated(engine.dataSet(), primary.dataSet());
        return hasMoved || quorum.isSuccessor() ? Discarded.UNACKNOWLEDGED : Discarded.MAYBE_ACKNOWLEDGED;
    }
}
