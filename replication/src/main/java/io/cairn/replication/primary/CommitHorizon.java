package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import java.util.function.BooleanSupplier;

/**
 * The offset up to which no failover can discard this node's WAL. Readers that cannot roll back get nothing beyond it:
 * the consumers of the change feed, and replicas that take no part in the failover protocol.
 *
 * <p>A primary knows the offset from its first commit on. A replica learns it from its primary ({@link FeedHorizon}).
 * Either way, a write quorum has the current replication ID by then, so every successor continues that ID.
 *
 * <p>The horizon does not block, and may exceed the end of a replica's WAL. Read that end first, so that bytes which were
 * logged after {@code min-replicas-to-ack} was raised are never judged by the earlier setting.
 *
 * <p>A primary reports the horizon ten times per second ({@code +COMMITTED}). The target of a manual failover is exempt
 * from the limit. A limited replica is given a new replication ID only after the first commit under it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommitHorizon {
    /** The horizon of a stream whose primary waits for no replicas. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** The horizon of a node that cannot tell yet what is committed. */
    public static final long UNKNOWN = -1;

    private final Engine engine;
    private final CommittedOffset committed;
    private volatile BooleanSupplier isInGroup = () -> false;

    CommitHorizon(Engine engine) {
        this.engine = engine;
        this.committed = engine.context().committed();
    }

    /** Sets the source of whether this node is in a group whose writes wait for replicas. */
    public void inGroup(BooleanSupplier isSynchronous) {
        isInGroup = isSynchronous;
    }

    boolean isInGroup() {
        return isInGroup.getAsBoolean();
    }

    /** Returns the offset, which lies between two atomic units, or {@link #UNLIMITED} or {@link #UNKNOWN}. */
    public long offset() {
        if (engine.isReplica()) {
            long reported = committed.upstream();
            if (reported != CommittedOffset.UNREPORTED && reported != CommittedOffset.UNSUPPORTED) {
                return reported;
            }
            return isInGroup() ? UNKNOWN : UNLIMITED;
        }
        if (!committed.isActive() && !isInGroup()) {
            return UNLIMITED;
        }
        long offset = committed.offset();
        return offset > 0 || engine.offset() == 0 ? offset : UNKNOWN;
    }

    /** Like {@link #offset}, but it does not stall this node's replicas if its primary will never report an offset. */
    public long forReplicas() {
        return engine.isReplica() && committed.upstream() == CommittedOffset.UNSUPPORTED ? UNLIMITED : offset();
    }
}
