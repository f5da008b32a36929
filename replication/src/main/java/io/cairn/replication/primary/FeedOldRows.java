package io.cairn.replication.primary;

import io.cairn.engine.keyspace.hint.BlockLog;
import io.cairn.engine.keyspace.hint.OldRowBlock;
import io.cairn.engine.keyspace.hint.OldRowLog;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SideMessage;
import io.cairn.wal.Wal;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends {@linkplain Capabilities#OLD_ROWS old rows} to one replica while it lags.
 *
 * <p>Commands go first: a block is sent only when there are no more of them. The blocks stay only a little ahead of
 * the applied offset, so the replica can delete most of them before they reach its disk.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class FeedOldRows {
    /** A replica with a shorter backlog would have applied it before the rows arrive. */
    private static final long MIN_LAG_BYTES = 256 << 10;

    /** The blocks that the replica has not applied yet: 24 MiB, which last for a few acknowledgements. */
    private static final int MAX_UNAPPLIED_BLOCKS = 384;

    /** The lead that the rows get when the replica has overtaken them, because late ones are useless. */
    private static final long LEAD_BYTES = 1 << 20;

    /** After this many blocks, the other connections of the thread have their turn. */
    private static final int BLOCKS_PER_TURN = 8;

    private static final String HEADER = SideMessage.ROWS.line("");

    private final PeerChannel peer;
    private final Wal wal;
    private final OldRowLog rows;
    private final Queue<Long> unapplied = new ArrayDeque<>(); // the ends of sent blocks

    private final IntConsumer sent;
    private final Runnable wake;
    private final long missedTo; // the end of the backlog with which the replica has connected
    private BlockLog<OldRowBlock>.@Nullable Cursor cursor;
    private long wantedFrom;
    private boolean isLagging;

    /**
     * @param sent counts the bytes
     * @param wake makes the feed continue in a later task
     */
    FeedOldRows(PeerChannel peer, Wal wal, OldRowLog rows, long position, IntConsumer sent, Runnable wake) {
        this.peer = peer;
        this.wal = wal;
        this.rows = rows;

        this.sent = sent;
        this.wake = wake;
        this.missedTo = wal.end() - position >= MIN_LAG_BYTES ? wal.end() : 0;
    }

    /** Takes the offsets of an acknowledgement. Nothing is sent before the first, which tells where the replica is. */
    void acknowledged(long applied, long received) {
        boolean hasOvertaken = unapplied.removeIf(end -> end <= applied) && unapplied.isEmpty();
        wantedFrom =
                Math.max(wantedFrom, applied + (hasOvertaken ? Math.min(LEAD_BYTES, (received - applied) / 2) : 0));
        isLagging = applied < missedTo || received - applied >= MIN_LAG_BYTES;
        if (isLagging) {
            wake.run();
        }
    }

    /** Sends blocks if the stream has been sent up to the end of the WAL, which is always between two records. */
    void sendAt(long position) {
        if (!isLagging || position != wal.replicable()) {
            return;
        }
        BlockLog<OldRowBlock>.Cursor blocks = cursor == null ? rows.from(wantedFrom) : cursor;
        cursor = blocks;
        for (int count = 0; count < BLOCKS_PER_TURN; count++) {
            OldRowBlock next = blocks.peekAfter(wantedFrom);
            if (next == null
                    || next.end() > position
                    || unapplied.size() == MAX_UNAPPLIED_BLOCKS
                    || !peer.isWritable()) {
                return;
            }
            sent.accept(HEADER.length() + OldRowBlock.BYTES);
            peer.send(HEADER);
            peer.send(ByteBuffer.wrap(next.bytes()));
            unapplied.add(next.end());
            blocks.advance();
        }
        wake.run();
    }
}
