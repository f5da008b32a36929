package io.cairn.server.net;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.server.command.CommandTable;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A client's unexecuted input: the decoded requests and the bytes after them.
 *
 * <pre>
 *   CLOSED --{@link #open}: requests run--> OPEN --{@link #close}--> CLOSED
 * </pre>
 *
 * <p>While the queue is closed and the client is not waiting, up to a few dozen requests are decoded directly from the
 * event loop's scratch array ({@link #receive}). Otherwise input is buffered in blocks ({@link #keep}) and decoded
 * while the queue is open.
 *
 * <p>The next step in the request path is {@link ClientRun}, after all ready sockets have been read.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class RequestQueue {
    /** Size of a block, and the amount of input buffered for a client that is waiting for the server. */
    static final int BLOCK_BYTES = 64 << 10;

    private static final int AHEAD_REQUESTS = 32;
    private static final int AHEAD_BYTES = 1 << 20;
    private static final int FIRST_BYTES = 256;
    private static final byte[] NOTHING = new byte[0];

    private final RequestDecoder decoder = RequestDecoder.ofClient();
    private final CommandTable table;

    private final ArrayDeque<ParsedRequest> ahead = new ArrayDeque<>();
    private long aheadBytes;
    private int returned;
    private @Nullable ProtocolException error; // follows the decoded requests

    private byte[] front = NOTHING; // the first undecoded bytes
    private int from;
    private int to;
    private boolean open; // the decoder reads `front`
    private final ArrayDeque<byte[]> blocks = new ArrayDeque<>(0); // the bytes after `front`
    private int lastTo; // end of the data in the last block
    private long blockBytes;

    RequestQueue(CommandTable table) {
        this.table = table;
    }

    RequestDecoder decoder() {
        return decoder;
    }

    /** Whether there is no input to run and no error to report. */
    boolean isEmpty() {
        return from == to && ahead.isEmpty() && error == null && decoder.excessBytes() == 0 && blocks.isEmpty();
    }

    /** Whether the next request or an error has been decoded. */
    boolean isReady() {
        return !ahead.isEmpty() || error != null || decoder.excessBytes() > 0;
    }

    /** Size of the buffered input, excluding a large request that is still arriving. */
    long heapBytes() {
        return to - from + blockBytes + aheadBytes;
    }

    /** {@link #heapBytes} plus the unused capacity of the arrays. */
    long arrayBytes() {
        return front.length + (long) blocks.size() * BLOCK_BYTES + aheadBytes;
    }

    // ---- bytes in

    /** Decodes the first requests of new input and keeps the rest. No blocks may be buffered. */
    void receive(ByteBuf in, ReusableArrays arrays, boolean authenticated) {
        int kept = to - from;
        int end = kept + in.readableBytes();
        byte[] scratch = arrays.scratch(end);
        System.arraycopy(front, from, scratch, 0, kept);
        in.readBytes(scratch, kept, end - kept);
        decoder.window(scratch, 0, end);
        lookAhead(authenticated);
        int at = decoder.position();
        decoder.release();
        front = at == end ? NOTHING : Arrays.copyOfRange(scratch, at, end);
        from = 0;
        to = front.length;
    }

    /** Whether bytes can be {@linkplain #receive received}. */
    boolean canReceive() {
        return !open && blocks.isEmpty();
    }

    /** Buffers input without decoding it. */
    void keep(ByteBuf in) {
        int bytes = in.readableBytes();
        if (canReceive() && to - from + bytes <= BLOCK_BYTES) {
            reserve(bytes);
            in.readBytes(front, to, bytes);
            to += bytes;
            return;
        }
        blockBytes += bytes;
        while (in.isReadable()) {
            if (blocks.isEmpty() || lastTo == BLOCK_BYTES) {
                blocks.addLast(new byte[BLOCK_BYTES]);
                lastTo = 0;
            }
            int part = Math.min(in.readableBytes(), BLOCK_BYTES - lastTo);
            in.readBytes(blocks.getLast(), lastTo, part);
            lastTo += part;
        }
    }

    private void reserve(int more) {
        int kept = to - from;
        if (front.length - to < more) {
            byte[] larger = front.length - kept >= more
                    ? front
                    : new byte[Math.max(FIRST_BYTES, Math.max(kept + more, kept * 2))];
            System.arraycopy(front, from, larger, 0, kept);
            front = larger;
            from = 0;
            to = kept;
        }
    }

    // ---- requests out

    /** Starts decoding the buffered input. Until {@link #close()}, all new input is buffered. */
    void open() {
        open = true;
        decoder.window(front, from, to);
    }

    /** Stops decoding the buffered input. */
    void close() {
        open = false;
        from = decoder.position();
        decoder.release();
        if (from == to) {
            front = NOTHING;
            from = 0;
            to = 0;
        }
    }

    /** Whether {@link #peek} finds a request without decoding. */
    boolean isDecoded() {
        return !ahead.isEmpty() || error != null;
    }

    /** Decodes pipelined requests, so that the loop can touch the rows of several at once. */
    void lookAhead(boolean authenticated) {
        // The size limit of a request depends on whether the previous one authenticated.
        int max = authenticated ? AHEAD_REQUESTS : 1;
        decoder.authenticated(authenticated);
        try {
            while (ahead.size() < max && aheadBytes < AHEAD_BYTES) {
                byte[][] args = decoder.next();
                if (args != null) {
                    ParsedRequest request = new ParsedRequest(table.find(args), args, decoder.requestHeapBytes(), null);
                    aheadBytes += request.heapBytes();
                    ahead.addLast(request);
                } else if (!open || decoder.excessBytes() > 0 || !nextBlock()) {
                    return;
                }
            }
        } catch (ProtocolException e) {
            error = e; // reported after the preceding requests
        }
    }

    /**
     * Lets a decoder that has stopped for a reservation continue without one, if the input that it needs is on the heap
     * already. Returns whether it is. The queue must be open.
     */
    boolean allowBuffered() {
        if (decoder.stoppedBytes() > to - decoder.position() + blockBytes) {
            return false;
        }
        decoder.allow(decoder.excessBytes());
        return true;
    }

    /** Moves the decoder to the next block, prefixed with the undecoded rest of the last one (at most a line). */
    private boolean nextBlock() {
        byte[] next = blocks.pollFirst();
        if (next == null) {
            return false;
        }
        int bytes = blocks.isEmpty() ? lastTo : BLOCK_BYTES;
        blockBytes -= bytes;
        int at = decoder.position();
        int left = to - at;
        if (left > 0) {
            byte[] joined = Arrays.copyOfRange(front, at, to + bytes);
            System.arraycopy(next, 0, joined, left, bytes);
            next = joined;
        }
        front = next;
        from = 0;
        to = left + bytes;
        decoder.window(front, 0, to);
        return true;
    }

    /** Returns the next decoded request without removing it, or null. */
    @Nullable
    ParsedRequest peek() {
        return ahead.peekFirst();
    }

    /** Removes the request that {@link #peek} returned, or throws the protocol error if that is next. */
    void take() {
        ParsedRequest request = ahead.pollFirst();
        if (request != null) {
            aheadBytes -= request.heapBytes();
            returned = Math.max(0, returned - 1);
            return;
        }
        ProtocolException pending = error;
        if (pending != null) {
            error = null;
            throw pending;
        }
    }

    /** Returns a request to the head of the queue. */
    void putBack(ParsedRequest request) {
        aheadBytes += request.heapBytes();
        ahead.addFirst(request);
        returned += returned > 0 ? 1 : 0;
    }

    /** Records that the next {@code count} requests have returned from the pool after a prefetch. */
    void markReturned(int count) {
        returned = count + 1;
    }

    /** The number of requests that have returned from the pool, counted from the one that was taken last. */
    int returned() {
        return returned;
    }

    /** Number of decoded requests. */
    int aheadCount() {
        return ahead.size();
    }

    /** Decoded requests that are waiting to run. */
    Iterable<ParsedRequest> ahead() {
        return ahead;
    }

    /** Discards all input, including a partially received request. */
    void abandon() {
        clear();
        if (!open) {
            decoder.abandon();
        }
    }

    /** Discards the buffered input, so that nothing more runs. */
    void clear() {
        ahead.clear();
        aheadBytes = 0;
        error = null;
        blocks.clear();
        blockBytes = 0;
        if (!open) {
            front = NOTHING;
            from = 0;
            to = 0;
        }
    }
}
