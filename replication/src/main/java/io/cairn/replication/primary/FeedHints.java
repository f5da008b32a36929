package io.cairn.replication.primary;

import io.cairn.engine.keyspace.hint.BlockLog;
import io.cairn.engine.keyspace.hint.HintBlock;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SideMessage;
import java.util.Base64;
import java.util.function.IntConsumer;

/**
 * Sends {@linkplain SideMessage#HINTS replay hints} to one replica. Each block follows its commands, so it delays
 * none of them, and reaches a replica in time whenever that has a backlog to apply.
 *
 * <p><i>Confined to the connection's thread.</i>
 *
 * @param sent counts the bytes
 */
record FeedHints(PeerChannel peer, BlockLog<HintBlock>.Cursor blocks, RecordBoundaries boundaries, IntConsumer sent)
        implements MessageSource {
    @Override
    public long advanceTo(long position) {
        for (HintBlock next = blocks.peek(); next != null && next.end() <= position; next = blocks.peek()) {
            long distance = boundaries.distanceFrom(position);
            if (distance > 0) {
                return distance;
            }
            String message = SideMessage.HINTS.line(Base64.getEncoder().encodeToString(next.bytes()));
            sent.accept(message.length());
            peer.send(message);
            blocks.advance();
        }
        return Long.MAX_VALUE;
    }
}
