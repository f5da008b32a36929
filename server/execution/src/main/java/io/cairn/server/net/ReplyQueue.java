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
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The output of one client: replies and messages, in order.
 *
 * <pre>
 *   buffer() --end of batch--> the socket, while it is writable
 *                         \--> unsent, until it is writable again
 *   buffer() --takeOut()--> the caller, until the WAL is durable and replicated --send()--> as above
 *   hold() --release()--> output in between stays unsent
 *   keep() --kept()--> the caller, which writes it to buffer() when the session returns from the pool
 * </pre>
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class ReplyQueue {
    /** The client that receives this output. */
    interface Owner {
        /** Called after output was passed to the socket. */
        void sent();

        /** The client's session. */
        Session session();

        /** Resumes the requests that were blocked by pending output. */
        void resume();

        /** Called when no send buffer can be allocated. */
        void failed(OutOfMemoryError failure);

        /** Called after output was set aside to wait for replicas. */
        void held();

        /** Closes the connection. */
        void kill();

        /** Closes the connection immediately, and logs and counts the reason. */
        void end(String reason, LongAdder count);
    }

    private static final int SEND_BYTES = 64 << 10;
    private static final byte[] NOTHING = new byte[0];

    /** A marker at the head of the unsent output that suspends sending. */
    private static final ReplyBuffer.Chunk HOLD = new ReplyBuffer.Chunk(NOTHING, 0, 0);

    private final Owner owner;
    private final Channel channel;
    private final ReusableArrays arrays;
    private final Traffic traffic;

    private final ReplyBuffer buffer = new ReplyBuffer(NOTHING);
    private boolean hasBuffer;
    private boolean isDirty;
    private int taken; // calls of takeOut() whose output is not yet sent
    private long takenBytes;
    private final UnconfirmedOutput unconfirmed = new UnconfirmedOutput(); // the taken output that waits for replicas
    private final ArrayDeque<ReplyBuffer.Chunk> unsent = new ArrayDeque<>();
    private long unsentBytes;
    private long sentBytes; // passed to the channel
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

    UnconfirmedOutput unconfirmed() {
        return unconfirmed;
    }

    /** Whether nothing can be sent any more, because the socket is closed or a write to it has failed. */
    boolean isClosed() {
        return !channel.isActive() || channel.unsafe().outboundBuffer() == null;
    }

    // ---- replies of the batch

    /**
     * Marks the queue as having output. Returns false if it was marked since the last {@link #flush} or
     * {@link #takeOut}.
     */
    boolean markDirty() {
        boolean isNew = !isDirty;
        isDirty = true;
        return isNew;
    }

    /** The buffer for the replies of the current batch. */
    ReplyBuffer buffer() {
        if (!hasBuffer) {
            hasBuffer = true;
            buffer.reset(arrays.chunk());
        }
        return buffer;
    }

    /** Bytes written in this batch. */
    long writtenBytes() {
        return hasBuffer ? buffer.position() : 0;
    }

    // ---- messages

    /** Keeps a message for later, because the client's subscriptions may be changing. */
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

    // ---- sending

    /** Takes what was written in this batch, to be {@linkplain #send sent} later. */
    Queue<ReplyBuffer.Chunk> takeOut() {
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
            return buffer.chunks();
        }
        // Copy small replies, or a slow client or WAL would pin a large array for each of them.
        Queue<ReplyBuffer.Chunk> small = new ArrayDeque<>(1);
        if (bytes > 0) {
            small.add(new ReplyBuffer.Chunk(Arrays.copyOf(single, bytes), 0, bytes));
        }
        arrays.recycle(single);
        return small;
    }

    /** Sends the result of {@link #takeOut} after all pending output. */
    void send(Queue<ReplyBuffer.Chunk> chunks) {
        try {
            put(chunks);
        } catch (OutOfMemoryError e) {
            owner.failed(e); // must not abort the batch of other clients
        }
        owner.sent();
    }

    /** Discards the result of {@link #takeOut}. */
    void discard(Queue<ReplyBuffer.Chunk> chunks) {
        taken--;
        chunks.forEach(chunk -> takenBytes -= chunk.length());
    }

    private void put(Queue<ReplyBuffer.Chunk> chunks) {
        taken--;
        for (ReplyBuffer.Chunk chunk : chunks) {
            takenBytes -= chunk.length();
            unsentBytes += chunk.length();
            unsent.add(chunk);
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

    /** Suspends sending until {@link #release} has been called as many times. */
    void hold() {
        unsent.addFirst(HOLD);
    }

    void release() {
        unsent.removeFirstOccurrence(HOLD); // already gone if the queue was cleared
    }

    /** Writes pending output while the socket is writable. */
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
                ReplyBuffer.Chunk chunk = unsent.remove();
                int bytes = Math.min(chunk.length(), next.writableBytes());
                next.writeBytes(chunk.bytes(), chunk.from(), bytes);
                if (bytes < chunk.length()) {
                    unsent.addFirst(new ReplyBuffer.Chunk(chunk.bytes(), chunk.from() + bytes, chunk.to()));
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

    /** Whether output is pending because the socket is not writable. */
    boolean isBlocked() {
        return !unsent.isEmpty();
    }

    /** Whether all output has been passed to the socket. */
    boolean isDone() {
        return !hasBuffer && taken == 0 && unsent.isEmpty();
    }

    /** Bytes waiting for the client to read. */
    long waitingBytes() {
        return unsentBytes + writtenBytes() + keptBytes;
    }

    /** {@link #waitingBytes} plus the bytes buffered in the channel; may be called from any thread. */
    long unreadBytes() {
        ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
        return Math.max(0, waitingBytes()) + (pending == null ? 0 : pending.totalPendingWriteBytes());
    }

    /** Whether the output takes this much heap. The last bytes of a large string keep all of it there. */
    boolean holds(long bytes) {
        return heapBytes() >= bytes || unsent.stream().anyMatch(chunk -> chunk.bytes().length >= bytes);
    }

    /** Bytes waiting for the client, for the WAL or for replicas. */
    long heapBytes() {
        return heldBytes() + writtenBytes();
    }

    /** {@link #heapBytes} without the output of the current batch. */
    long heldBytes() {
        return unsentBytes + keptBytes + takenBytes + unconfirmed.overheadBytes();
    }

    /** A number that changes whenever the socket accepts data. */
    long progress() {
        ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
        return pending == null ? sentBytes : sentBytes - pending.totalPendingWriteBytes() + pending.currentProgress();
    }

    /** Discards pending output after the client has disconnected. */
    void clear() {
        while (!unconfirmed.isEmpty()) {
            unconfirmed.passFirst(this::discard);
        }
        unsent.clear();
        unsentBytes = 0;
        kept.clear();
        keptBytes = 0;
    }
}
