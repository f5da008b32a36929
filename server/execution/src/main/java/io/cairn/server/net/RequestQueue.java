package io.cairn.server.net;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.server.command.CommandTable;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What a client has sent and the server has not run yet: the next requests, and the bytes behind them.
 *
 * <pre>
 *   CLOSED --{@link #open}: requests are run--> OPEN --{@link #close}--> CLOSED
 * </pre>
 *
 * <p>While it is closed and nothing waits, what comes is decoded from the event loop's own array ({@link #receive}), a few dozen requests
 * ahead. Else it is kept as it came ({@link #keep}), in blocks, and decoded while it is open.
 *
 * <p>On the way of a request {@link ClientRun} is next, when all sockets that are ready have been read.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class RequestQueue {
    /** Bytes of a block; so many are kept of a client that only waits for the server. */
    static final int BLOCK_BYTES = 64 << 10;

    private static final int AHEAD_REQUESTS = 32;
    private static final int AHEAD_BYTES = 1 << 20;
    private static final int FIRST_BYTES = 256;
    private static final byte[] NOTHING = new byte[0];

    private final RequestDecoder decoder = RequestDecoder.ofClient();
    private final CommandTable table;

    private final ArrayDeque<ParsedRequest> ahead = new ArrayDeque<>();
    private long aheadBytes;
    private @Nullable ProtocolException error; // behind what is ahead

    private byte[] front = NOTHING; // the first bytes that are not decoded
    private int from;
    private int to;
    private boolean open; // the decoder reads `front`
    private final ArrayDeque<byte[]> blocks = new ArrayDeque<>(0); // behind it
    private int lastTo; // end of what the last block holds
    private long blockBytes;

    RequestQueue(CommandTable table) {
        this.table = table;
    }

    RequestDecoder decoder() {
        return decoder;
    }

    /** Whether nothing is here that could be run, or told the client. */
    boolean isEmpty() {
        return from == to && ahead.isEmpty() && error == null && decoder.excessBytes() == 0 && blocks.isEmpty();
    }

    /** Whether the next request, or an error, is known. */
    boolean isReady() {
        return !ahead.isEmpty() || error != null || decoder.excessBytes() > 0;
    }

    /** What it takes of the heap, but for a large request under way. */
    long heapBytes() {
        return to - from + blockBytes + aheadBytes;
    }

    /** The same with what its arrays have besides. */
    long arrayBytes() {
        return front.length + (long) blocks.size() * BLOCK_BYTES + aheadBytes;
    }

    // ---- bytes in

    /** Decodes the first requests of what came, up to {@code most}; nothing must wait in blocks. */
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

    /** Keeps what came for later. */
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

    /** Begins to decode what was kept; until {@link #close()} everything that comes is kept. */
    void open() {
        open = true;
        decoder.window(front, from, to);
    }

    /** Ends what {@link #open()} began. */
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

    /** Whether requests wait that {@link #peek} finds without decoding. */
    boolean isDecoded() {
        return !ahead.isEmpty() || error != null;
    }

    /** Decodes what is pipelined, so that the loop can have the rows of several requests fetched at once. */
    void lookAhead(boolean authenticated) {
        // How much a request may have depends on whether the one before it logged in.
        int most = authenticated ? AHEAD_REQUESTS : 1;
        decoder.authenticated(authenticated);
        try {
            while (ahead.size() < most && aheadBytes < AHEAD_BYTES) {
                byte[][] args = decoder.next();
                if (args != null) {
                    ParsedRequest request = new ParsedRequest(table.find(args), args, decoder.requestHeapBytes());
                    aheadBytes += request.heapBytes();
                    ahead.addLast(request);
                } else if (!open || decoder.excessBytes() > 0 || !nextBlock()) {
                    return;
                }
            }
        } catch (ProtocolException e) {
            error = e; // told when its turn comes
        }
    }

    /** Has the decoder go on in the next block, behind what it left of the last one: never more than a line. */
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

    /** The next request if it is decoded, which stays the next. */
    @Nullable
    ParsedRequest peek() {
        return ahead.peekFirst();
    }

    /** Takes what {@link #peek} returned; an error of the protocol is thrown when its turn comes. */
    void take() {
        ParsedRequest request = ahead.pollFirst();
        if (request != null) {
            aheadBytes -= request.heapBytes();
            return;
        }
        ProtocolException told = error;
        if (told != null) {
            error = null;
            throw told;
        }
    }

    /** Puts a request back before the others. */
    void putBack(ParsedRequest request) {
        aheadBytes += request.heapBytes();
        ahead.addFirst(request);
    }

    /** How many requests are decoded. */
    int aheadCount() {
        return ahead.size();
    }

    /** Requests that are decoded and wait to be run. */
    Iterable<ParsedRequest> ahead() {
        return ahead;
    }

    /** Forgets everything, and the request that has come in part. */
    void abandon() {
        clear();
        if (!open) {
            decoder.abandon();
        }
    }

    /** Forgets everything: nothing more is run. */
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
