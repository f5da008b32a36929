package io.cairn.replication.primary;

import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SideMessage;

/**
 * Reports the {@link CommitHorizon} to one Cairn replica. A new offset waits until it is {@linkplain #request requested},
 * because a message for each commit would slow down writers. The start and the end of a limit are reported at once.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class FeedHorizon implements MessageSource {
    private final PeerChannel peer;
    private final RecordBoundaries boundaries;
    private final CommitHorizon horizon;
    private long reported = CommitHorizon.UNLIMITED; // which a replica in no group assumes
    private boolean isDue;

    FeedHorizon(PeerChannel peer, RecordBoundaries boundaries, CommitHorizon horizon) {
        this.peer = peer;
        this.boundaries = boundaries;
        this.horizon = horizon;
        this.isDue = horizon.isInGroup();
    }

    /** Makes a report due if the horizon has moved, and returns whether one is. */
    boolean request() {
        isDue |= horizon.offset() != reported;
        return isDue;
    }

    /** Makes a report of a limit due even if it has not moved. A replica forgets it when it reopens its storage. */
    void repeat() {
        isDue |= reported != CommitHorizon.UNLIMITED;
    }

    @Override
    public long advanceTo(long position) {
        long offset = horizon.offset();
        if (!isDue && (offset == CommitHorizon.UNLIMITED) == (reported == CommitHorizon.UNLIMITED)) {
            return Long.MAX_VALUE;
        }
        long distance = boundaries.distanceFrom(position);
        if (distance > 0) {
            return distance;
        }
        isDue = false;
        reported = offset;
        peer.send(SideMessage.COMMITTED.line(Long.toString(offset)));
        return Long.MAX_VALUE;
    }
}
