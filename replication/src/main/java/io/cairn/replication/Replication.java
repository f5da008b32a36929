package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.replication.replica.LinkContext;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.replication.replica.TakeOverListener;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates both replication roles of this node: it feeds its replicas and, if configured, replicates from a primary.
 *
 * <p>Roles change only while no batch is in progress, so no command observes a partial change. A role change may be
 * requested from an exclusive batch (REPLICAOF in a transaction), but not from a shared one.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Replication {
    private static final Logger LOG = LoggerFactory.getLogger(Replication.class);

    private final Engine engine;
    private final ReplicaFeeds feeds;
    private final LinkContext context;
    private final ObjIntConsumer<String> primaryChanged;
    private final AtomicLong earlierConnects = new AtomicLong();
    private volatile @Nullable ReplicaLink link;

    /**
     * Sets up replication for an engine. The node is a primary until {@link #follow} is called.
     *
     * @param primaryChanged receives the host and port of each new primary, or an empty host when this node becomes a
     *     primary; called while no batch is in progress
     */
    public Replication(Engine engine, ReplicaFeeds feeds, LinkContext context, ObjIntConsumer<String> primaryChanged) {
        this.engine = engine;
        this.feeds = feeds;
        this.context = context;
        this.primaryChanged = primaryChanged;
        engine.onRenewal(() -> feeds.dropAll("the WAL was reopened"));
    }

    /** The replicas of this node. */
    public ReplicaFeeds feeds() {
        return feeds;
    }

    /** The link to this node's primary, or null if this node is a primary. */
    public @Nullable ReplicaLink link() {
        return link;
    }

    /** The connection attempts of all links before the current one. */
    public long earlierConnects() {
        return earlierConnects.get();
    }

    /** Whether this node is a replica whose link is down, in which case it cannot accept new replicas. */
    public boolean isLinkDown() {
        ReplicaLink current = link;
        return current != null && current.state() != LinkState.CONNECTED;
    }

    /**
     * Implements REPLICAOF host port. Returns false if that node is already the primary. Requests a full resync if the
     * stream contained a command that cannot be applied here, or one that failed and was skipped.
     */
    public boolean follow(String host, int port) {
        ReplicaLink current = link;
        boolean forceFullResync = engine.applier().stopped() != null
                || engine.keyspace().divergence().first() != null;
        if (!forceFullResync && current != null && current.isTo(host, port)) {
            return false;
        }
        begin(host, port, forceFullResync);
        return true;
    }

    /** Records the primary during startup. {@link #resume} connects to it once the data is loaded. */
    public void expect(String host, int port) {
        link = new ReplicaLink(host, port, false, context, feeds::dropAll);
    }

    /** Resumes replication after a restart. It does not force a full resync, so an unappliable stream stays halted. */
    public void resume(String host, int port) {
        begin(host, port, false);
    }

    /** Becomes a replica of one of this node's replicas, which is first asked to take over; see {@link Failover}. */
    void handOver(String host, int port, TakeOverListener successor) {
        begin(host, port, false, successor);
    }

    private void begin(String host, int port, boolean forceFullResync) {
        begin(host, port, forceFullResync, null);
    }

    private void begin(String host, int port, boolean forceFullResync, @Nullable TakeOverListener successor) {
        engine.context().exclusively(() -> {
            stopLink();
            engine.follow();
            ReplicaLink next = new ReplicaLink(host, port, forceFullResync, context, feeds::dropAll);
            next.askToTakeOver(successor);
            link = next;
            LOG.info(
                    "replicating from primary={}:{} id={} offset={} applied={}",
                    host,
                    port,
                    engine.identity().id(),
                    engine.offset(),
                    engine.applied());
            feeds.dropAll("this node has a new primary");
            feeds.waiters().abandon();
            primaryChanged.accept(host, port);
            next.start();
        });
    }

    /**
     * Implements REPLICAOF NO ONE. Also called when a node starts as a primary with data that last belonged to a
     * replica.
     */
    public void promote() {
        if (!engine.context().isExclusive()) {
            settle();
        }
        engine.context().exclusively(() -> {
            boolean wasReplica = engine.isReplica();
            stopLink();
            engine.promote();
            if (wasReplica) {
                feeds.dropAll("this node became a primary");
            }
            primaryChanged.accept("", 0);
        });
    }

    /**
     * Stops the link and waits until everything in the WAL is applied, so that {@link #promote} does not have to wait
     * for that while it blocks all clients.
     */
    public void settle() {
        ReplicaLink current = link;
        if (current != null) {
            current.stop();
        }
        engine.applier().awaitApplied();
    }

    private void stopLink() {
        ReplicaLink current = link;
        link = null;
        if (current != null) {
            earlierConnects.addAndGet(current.statistics().connects());
            current.stop();
        }
    }

    /** Whether this node has a primary, a replica, or a client that waits for replicas. */
    public boolean isActive() {
        return link != null || feeds.isActive();
    }

    /** Runs periodic work. Call it about ten times per second while {@link #isActive} is true. */
    public void tick() {
        feeds.tick();
        ReplicaLink current = link;
        if (current != null) {
            context.connector().execute(current::tick);
        }
    }

    /** Stops the link and disconnects all replicas. */
    public void close() {
        engine.context().exclusively(this::stopLink);
        feeds.dropAll("this node is shutting down");
    }
}
