package io.cairn.replication.primary;

import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.peer.Silence;
import java.util.function.LongSupplier;

/**
 * Answers the {@linkplain Capabilities#HEARTBEATS heartbeats} of one replica, and notices when they stop.
 *
 * <p>An answer is not part of the WAL, so it needs no lock and no working disk, and leaves the offset unchanged. It is
 * inserted into the stream at the next record boundary that is known, however far behind the replica is.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class FeedHeartbeats implements MessageSource {
    private final PeerChannel peer;
    private final RecordBoundaries boundaries;
    private final LongSupplier newestOffset;
    private final Silence silence = new Silence();
    private long timeoutMillis; // 0 until the first heartbeat
    private long token;
    private boolean isPending;

    /** @param newestOffset supplies the offset that a replica must reach to have all writes */
    FeedHeartbeats(PeerChannel peer, RecordBoundaries boundaries, LongSupplier newestOffset) {
        this.peer = peer;
        this.boundaries = boundaries;
        this.newestOffset = newestOffset;
    }

    /** Records a heartbeat. One answer serves all that are pending. */
    void received(long withToken, long replicaTimeoutMillis) {
        token = withToken;
        timeoutMillis = replicaTimeoutMillis;
        isPending = true;
    }

    /** Whether the replica has been silent for the time after which it gives up the connection itself. */
    boolean isDead(long heardMillis, long nowMillis) {
        return timeoutMillis > 0 && silence.measure(heardMillis, nowMillis) > timeoutMillis;
    }

    long timeoutMillis() {
        return timeoutMillis;
    }

    @Override
    public long advanceTo(long position) {
        if (!isPending) {
            return Long.MAX_VALUE;
        }
        long distance = boundaries.distanceFrom(position);
        if (distance > 0) {
            return distance;
        }
        isPending = false;
        peer.send(SideMessage.HEARTBEAT.line(token + " " + newestOffset.getAsLong()));
        return Long.MAX_VALUE;
    }
}
