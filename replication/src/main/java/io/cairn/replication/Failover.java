package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.platform.time.Clock;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.replica.TakeOverListener;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordinated failover (the FAILOVER command): this primary pauses writes, waits until a replica has caught up, and
 * then becomes a replica of it.
 *
 * <pre>
 *   from           event                               to             effect
 *   NONE           {@link #begin}                      WAIT_FOR_SYNC  writes are paused
 *   WAIT_FOR_SYNC  a replica acknowledges the WAL end  IN_PROGRESS    PSYNC ... FAILOVER is sent to it
 *   WAIT_FOR_SYNC  timeout                             NONE, or IN_PROGRESS if forced
 *   IN_PROGRESS    the replica has taken over          NONE           clients resume and find a replica
 *   IN_PROGRESS    the replica refuses                 NONE           this node is a primary again
 *   any            {@link #abort}                      NONE           this node is a primary again
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Failover {
    /** The states of a failover. */
    public enum State {
        NONE("no-failover"),
        WAIT_FOR_SYNC("waiting-for-sync"),
        IN_PROGRESS("failover-in-progress");

        private final String infoName;

        State(String infoName) {
            this.infoName = infoName;
        }

        /** The name shown in INFO. */
        public String infoName() {
            return infoName;
        }
    }

    /** Controls this node's clients during a failover. */
    public interface Clients {
        /** Pauses or resumes writes. When pausing, no write is in progress once the call returns. */
        void hold(boolean on);
    }

    /**
     * The arguments of FAILOVER.
     *
     * @param host the target replica, or null for the first one that catches up and is not corrupt
     * @param port the target's port
     * @param isForced whether the target takes over after the timeout even if it has not caught up
     * @param timeoutMillis how long to wait for the target; 0 means no timeout
     */
    public record Request(@Nullable String host, int port, boolean isForced, long timeoutMillis) {}

    private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

    private final Engine engine;
    private final Replication replication;
    private final Clients clients;
    private final Executor threads;
    private final Clock clock;
    private volatile State state = State.NONE;
    private Request request = new Request(null, 0, false, 0);
    private long deadlineMillis;
    private volatile long attempt; // written only while holding this object's monitor

    /** @param threads runs tasks that may block, each on its own thread */
    public Failover(Engine engine, Replication replication, Clients clients, Executor threads) {
        this.engine = engine;
        this.replication = replication;
        this.clients = clients;
        this.threads = threads;
        this.clock = engine.clock();
    }

    /** The current state. */
    public State state() {
        return state;
    }

    /** Starts a failover. This node must be a primary with replicas, and no failover may be in progress. */
    public synchronized void begin(Request requested) {
        request = requested;
        deadlineMillis =
                requested.timeoutMillis() == 0 ? Long.MAX_VALUE : clock.monotonicMillis() + requested.timeoutMillis();
        attempt++;
        replication.feeds().quiet(true);
        clients.hold(true);
        state(State.WAIT_FOR_SYNC, "offset=" + engine.offset());
    }

    /** Aborts the failover and makes this node the primary again. Returns false if none is in progress. */
    public boolean abort(String reason) {
        synchronized (this) {
            if (state == State.NONE) {
                return false;
            }
            attempt++;
        }
        if (state == State.IN_PROGRESS) {
            endAsPrimary(reason);
        } else {
            end(reason);
        }
        return true;
    }

    /** If the promotion is refused, this node stays a replica, and its clients must not be held forever. */
    private void endAsPrimary(String reason) {
        try {
            replication.promote();
        } finally {
            end(reason);
        }
    }

    private void end(String reason) {
        state(State.NONE, reason);
        replication.feeds().all().forEach(feed -> feed.successor(false));
        replication.feeds().quiet(false);
        clients.hold(false);
    }

    /** Checks whether a replica has caught up or the timeout has expired. Called periodically. */
    public synchronized void tick() {
        if (state != State.WAIT_FOR_SYNC) {
            return;
        }
        boolean timedOut = clock.monotonicMillis() >= deadlineMillis;
        ReplicaFeed ready = ready();
        String host = request.host();
        if (ready != null) {
            handOver(ready.host(), ready.hello().listeningPort());
        } else if (timedOut && request.isForced() && host != null) {
            handOver(host, request.port());
        } else if (timedOut) {
            attempt++;
            end("no replica caught up before the timeout");
        }
    }

    private @Nullable ReplicaFeed ready() {
        CommittedOffset committed = engine.context().committed();
        if (committed.hasPending() && !committed.lacksReplicas()) {
            return null; // a demotion would leave the clients of these writes in doubt
        }
        for (ReplicaFeed feed : replication.feeds().all()) {
            boolean isTarget = request.host() == null
                    ? !feed.isCorrupt() && (!committed.isActive() || feed.eligibility() == Eligibility.ELIGIBLE)
                    : feed.isAt(request.host(), request.port());
            if (isTarget && request.host() != null && committed.lacksReplicas()) {
                feed.successor(true); // nothing will commit the end of the WAL
            }
            if (isTarget
                    && feed.hello().canTakeOver()
                    && feed.lackedCommand() == null
                    && feed.state() == ReplicaFeed.State.ONLINE
                    && feed.acknowledged() >= engine.offset()) {
                return feed;
            }
        }
        return null;
    }

    private void handOver(String host, int port) {
        state(State.IN_PROGRESS, "to=" + host + ":" + port + " offset=" + engine.offset());
        long current = attempt;
        threads.execute(() -> {
            TakeOverListener successor = new TakeOverListener() {
                @Override
                public void tookOver() {
                    ended(current, true, "the replica has taken over");
                }

                @Override
                public void refused(String reason) {
                    ended(current, false, reason);
                }
            };
            engine.context().exclusively(() -> {
                if (current == attempt) { // otherwise the failover was aborted
                    replication.handOver(host, port, successor);
                }
            });
        });
    }

    /** Called on the link thread with the target's answer. */
    private void ended(long ofAttempt, boolean tookOver, String reason) {
        threads.execute(() -> {
            synchronized (this) {
                if (ofAttempt != attempt) {
                    return;
                }
                attempt++;
            }
            if (tookOver) {
                end(reason);
            } else {
                endAsPrimary(reason);
            }
        });
    }

    private void state(State next, String reason) {
        LOG.info("failover state changed {} -> {} {}", state.infoName(), next.infoName(), reason);
        state = next;
    }
}
