package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A candidate's transfer of the writes that one of its replicas has and it lacks. The engine is a replica of that donor
 * meanwhile, but the node keeps reporting the primary role.
 *
 * <p><i>Thread-safe.</i>
 */
final class TailFetch {
    private static final int MAX_CONNECTS = 3;
    private static final long RETRY_MILLIS = 1_000;

    private final Engine engine;
    private final String donor;
    private final ReplicaLink link;
    private final AtomicBoolean isOver = new AtomicBoolean();
    private volatile @Nullable Report copied;
    private volatile long notBeforeMillis = Long.MIN_VALUE;

    TailFetch(Engine engine, String donor, ReplicaLink link) {
        this.engine = engine;
        this.donor = donor;
        this.link = link;
    }

    String donor() {
        return donor;
    }

    ReplicaLink link() {
        return link;
    }

    /** The donor's report if its whole WAL has been received, and otherwise null. */
    @Nullable
    Report copied() {
        return copied;
    }

    /** Makes {@link #tick} report the end once more after a delay, because the storage has failed to handle it. */
    void endAgain() {
        notBeforeMillis = engine.clock().monotonicMillis() + RETRY_MILLIS;
        isOver.set(false);
    }

    /** Runs the link's periodic work on its thread. Returns true once, when the transfer has succeeded or failed. */
    boolean tick() {
        link.tick();
        Report source = link.source();
        LinkState state = link.state();
        if (state == LinkState.CONNECTED && source != null && engine.offset() >= source.offset()) {
            copied = source;
        }
        boolean hasFailed = state == LinkState.STOPPED
                || state == LinkState.NONE
                || (state == LinkState.CONNECT && link.statistics().connects() >= MAX_CONNECTS);
        return (copied != null || hasFailed)
                && engine.clock().monotonicMillis() >= notBeforeMillis
                && isOver.compareAndSet(false, true);
    }
}
