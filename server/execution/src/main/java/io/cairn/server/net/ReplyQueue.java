package io.cairn.server.net;

import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.PushMessage;
import io.cairn.server.session.Session;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * What a client is to be sent: replies and messages, in order.
 *
 * <pre>
 *   buffer() --end of a batch--> the socket, as far as it takes them
 *                           \-> unsent, until it takes more
 *   buffer() --takeOut()--> the caller, until the log is durable --send()--> the same
 *   hold() --release()--> what is sent meanwhile is unsent, too
 *   keep() --kept()--> the caller, who writes it into buffer() when the session is back from a disk thread
 * </pre>
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class ReplyQueue {
    /** The client that is sent this. */
    interface Owner {
        /** The socket was given something. */
        void sent();

        /** The client's session. */
        Session session();

        /** Runs what the replies have held up. */
        void resume();

        /** There is no memory to send this from. */
        void failed(OutOfMemoryError failure);

        /** Ends the connection. */
        void kill();
    }

    private static final int SEND_BYTES = 64 << 10;
    private static final byte[] NOTHING = new byte[0];

    /** In front of what waits for something else than the socket. */
    private static final ReplyBuffer.Piece HOLD = new ReplyBuffer.Piece(NOTHING, 0, 0, false);

    private final Owner owner;
    private final Channel channel;
    private final ReusableArrays arrays;
    private final Traffic traffic;

    private final ReplyBuffer buffer = new ReplyBuffer(NOTHING);
    private boolean hasBuffer;
    private boolean isDirty;
    private int taken; // how often replies were taken that are not sent yet
    private long takenBytes;
    private final ArrayDeque<ReplyBuffer.Piece> unsent = new ArrayDeque<>();
    private long unsentBytes;
    private long sentBytes; // given to the channel
    private final ArrayDeque<PushMessage> kept = new ArrayDeque<>(0);
    private long keptBytes;

    ReplyQueue(Owner owner, Channel channel, ReusableArrays arrays, Traffic traffic) {
        this.owner = owner;
        this.channel = channel;
        this.arrays = arrays;
        this.traffic = traffic;
    }

    Owner owner() {
        return owner;
    }

    // ---- replies of the batch

    /** Notes that there is something to be sent; whether that is new since the last {@link #flush} or {@link #takeOut}. */
    boolean markDirty() {
        boolean isNew = !isDirty;
        isDirty = true;
        return isNew;
    }

    /** Where replies go. */
    ReplyBuffer buffer() {
        if (!hasBuffer) {
            hasBuffer = true;
            buffer.reset(arrays.piece());
        }
        return buffer;
    }

    /** Bytes written in this batch. */
    long writtenBytes() {
        return hasBuffer ? buffer.position() : 0;
    }

    // ---- messages

    /** Keeps a message for later: who is subscribed to it may be changing. */
    void keep(PushMessage message) {
        kept.add(message);
        keptBytes += message.bytes();
    }

    /** Takes the next message that was kept. */
    @Nullable
    PushMessage kept() {
        PushMessage next = kept.poll();
        keptBytes -= next == null ? 0 : next.bytes();
        return next;
    }

    // ---- to the socket

    /** Takes what was written in this batch, to be {@linkplain #send sent} later. */
    Queue<ReplyBuffer.Piece> takeOut() {
        isDirty = false;
        taken++;
        if (!hasBuffer) {
            return new ArrayDeque<>(0);
        }
        hasBuffer = false;
        int bytes = (int) buffer.position();
        takenBytes += bytes;
        byte[] single = buffer.single();
        if (single == null || bytes > single.length / 2) {
            return buffer.pieces();
        }
        // A client that is slow, or a log that is, would keep a large array for each small reply.
        Queue<ReplyBuffer.Piece> small = new ArrayDeque<>(1);
        if (bytes > 0) {
            small.add(new ReplyBuffer.Piece(Arrays.copyOf(single, bytes), 0, bytes, false));
        }
        arrays.recycle(single);
        return small;
    }

    /** Sends what {@link #takeOut} gave, behind everything that waits. */
    void send(Queue<ReplyBuffer.Piece> pieces) {
        try {
            put(pieces);
        } catch (OutOfMemoryError e) {
            owner.failed(e); // nobody else's batch may end with it
        }
        owner.sent();
    }

    private void put(Queue<ReplyBuffer.Piece> pieces) {
        taken--;
        for (ReplyBuffer.Piece piece : pieces) {
            takenBytes -= piece.length();
            unsentBytes += piece.length();
            unsent.add(piece);
        }
        pumpOut();
    }

    /** Sends what was written in this batch. */
    void flush() {
        isDirty = false;
        try {
            putWritten();
        } catch (OutOfMemoryError e) {
            owner.failed(e);
        }
        owner.sent();
    }

    private void putWritten() {
        if (!hasBuffer) {
            return;
        }
        byte[] single = buffer.single();
        if (single == null || !unsent.isEmpty() || !channel.isWritable()) {
            put(takeOut());
            return;
        }
        hasBuffer = false;
        int bytes = (int) buffer.position();
        if (bytes > 0) {
            ByteBuf copy = channel.alloc().directBuffer(bytes);
            copy.writeBytes(single, 0, bytes);
            sent(bytes);
            channel.writeAndFlush(copy, channel.voidPromise());
        }
        arrays.recycle(single);
    }

    /** Sends nothing more until {@link #release}, once for each time. */
    void hold() {
        unsent.addFirst(HOLD);
    }

    void release() {
        unsent.removeFirstOccurrence(HOLD); // there is none any more if nobody reads
    }

    /** Gives the socket as much of what waits as it takes. */
    void pump() {
        try {
            pumpOut();
        } catch (OutOfMemoryError e) {
            owner.failed(e);
        }
    }

    private void pumpOut() {
        boolean wrote = false;
        while (channel.isWritable() && !unsent.isEmpty() && !HOLD.equals(unsent.peek())) {
            ByteBuf next = channel.alloc().directBuffer((int) Math.min(unsentBytes, SEND_BYTES));
            while (next.isWritable()) {
                ReplyBuffer.Piece piece = unsent.remove();
                int bytes = Math.min(piece.length(), next.writableBytes());
                next.writeBytes(piece.bytes(), piece.from(), bytes);
                if (bytes < piece.length()) {
                    unsent.addFirst(new ReplyBuffer.Piece(piece.bytes(), piece.from() + bytes, piece.to(), false));
                }
            }
            unsentBytes -= next.readableBytes();
            sent(next.readableBytes());
            channel.write(next, channel.voidPromise());
            wrote = true;
        }
        if (wrote) {
            channel.flush();
        }
    }

    private void sent(int bytes) {
        sentBytes += bytes;
        traffic.sent(bytes);
        owner.session().sent(bytes);
    }

    /** Whether the socket takes no more for now, and something waits for that. */
    boolean isBlocked() {
        return !unsent.isEmpty();
    }

    /** Whether nothing is to be sent that the socket has not got. */
    boolean isDone() {
        return !hasBuffer && taken == 0 && unsent.isEmpty();
    }

    /** Bytes that wait for the client to read. */
    long waitingBytes() {
        return unsentBytes + writtenBytes() + keptBytes;
    }

    /** The same, with what the channel was given and the socket has not taken; any thread. */
    long unreadBytes() {
        ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
        return Math.max(0, waitingBytes()) + (pending == null ? 0 : pending.totalPendingWriteBytes());
    }

    /** The bytes that wait for the client, and those that wait for the log. */
    long heapBytes() {
        return heldBytes() + writtenBytes();
    }

    /** The same without those of this batch, which are on their way. */
    long heldBytes() {
        return unsentBytes + keptBytes + takenBytes;
    }

    /** A number that changes whenever the socket has taken something. */
    long progress() {
        ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
        return pending == null ? sentBytes : sentBytes - pending.totalPendingWriteBytes() + pending.currentProgress();
    }

    /** Forgets what waits: nobody reads it any more. */
    void clear() {
        unsent.clear();
        unsentBytes = 0;
        kept.clear();
        keptBytes = 0;
    }
}
