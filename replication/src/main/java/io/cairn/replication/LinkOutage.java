package io.cairn.replication;

import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import org.jspecify.annotations.Nullable;

/**
 * Measures for how long a replica has been unable to follow its primary, whatever the cause.
 *
 * <p>The outage ends when the replica receives data or counts as a member, and not as soon as it connects, because a link
 * can break again each time. It grows only while the primary is the obstacle. The link thread takes the samples, so the
 * time in which that thread waits for the replica's own disk does not count either.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #millis}.
 */
final class LinkOutage {
    /** After a longer time between two samples, the thread was blocked or the process was paused. */
    private static final long MAX_STEP_MILLIS = 250;

    private @Nullable ReplicaLink sampledLink;
    private long sampledOffset;
    private long sampledMillis;
    private volatile long millis;

    long millis() {
        return millis;
    }

    /** Takes a sample. Without a link, as during a promotion, the result stays as it is. */
    void sample(@Nullable ReplicaLink link, long offset, long nowMillis) {
        long step = Math.min(nowMillis - sampledMillis, MAX_STEP_MILLIS);
        sampledMillis = nowMillis;
        if (link == null) {
            return;
        }
        LinkState state = link.state();
        boolean isResyncing = state == LinkState.TRANSFER || state == LinkState.INSTALL || state == LinkState.REWIND;
        boolean isConnecting =
                state == LinkState.CONNECT || state == LinkState.CONNECTING || state == LinkState.HANDSHAKE;
        boolean isOver = link != sampledLink || isResyncing || offset != sampledOffset || link.counts();
        boolean grows = isConnecting && link.neededBytes() == 0 && link.rejection() == null;
        long before = millis;
        millis = isOver ? 0 : before + (grows ? step : 0);
        sampledLink = link;
        sampledOffset = offset;
    }
}
