package io.cairn.replication.primary;

import io.cairn.replication.peer.PeerChannel;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Inserts named messages into the stream of one replica, and drops those that its connection does not take in time.
 *
 * <p><i>Confined to the connection's thread</i>, except for {@link #offer}.
 */
final class FeedMessages implements MessageSource {
    private static final int MAX_WAITING = 16;

    private final PeerChannel peer;
    private final RecordBoundaries boundaries;
    private final Queue<String> waiting = new LinkedBlockingQueue<>(MAX_WAITING);

    FeedMessages(PeerChannel peer, RecordBoundaries boundaries) {
        this.peer = peer;
        this.boundaries = boundaries;
    }

    /** Queues a complete line. Returns false if it is dropped. */
    boolean offer(String line) {
        return waiting.offer(line);
    }

    @Override
    public long advanceTo(long position) {
        for (int left = waiting.size(); left > 0; left--) {
            long distance = boundaries.distanceFrom(position);
            if (distance > 0) {
                return distance;
            }
            peer.send(waiting.remove());
        }
        return Long.MAX_VALUE;
    }
}
