package io.cairn.engine.resp;

import io.cairn.platform.heap.HeapLimit;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An incremental decoder of RESP requests from clients, logs and replication streams. The input may be split at any
 * byte.
 *
 * <pre>
 *   request   := multibulk | inline | LF
 *   multibulk := '*' count CRLF ( '$' length CRLF byte{length} CRLF ){count}
 *   inline    := words ( CRLF | LF )                of clients only
 * </pre>
 *
 * <p>Client input is parsed as Redis parses it, with the same limits and error messages: any two bytes terminate a line
 * or an argument, and empty requests are skipped. Streams are parsed strictly in order to detect corruption: the
 * terminator must be CRLF, and an empty request (a keepalive is a bare LF) is returned like any other.
 *
 * <p>The currently available input is the <em>window</em>. Only a partial argument is retained between windows, so the
 * bytes from {@link #position()} onward, never more than a line, must be at the start of the next window.
 *
 * <p>Memory is allocated as data arrives rather than from declared lengths, up to {@link #FREE_BYTES} per request
 * including array overhead. Beyond that, the decoder stops after the next argument's length until the caller
 * {@linkplain #allow grants} more.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
public final class RequestDecoder {
    /** The heap overhead of an argument: the array header and a reference to it. */
    public static final int ARG_BYTES = 24;

    private static final int MAX_LINE_BYTES = 64 << 10; // of an inline request, a count, a length
    private static final int MAX_STREAM_LINE_BYTES = 32;

    /** The heap bytes that a request may use without a grant. */
    public static final int FREE_BYTES = (int) HeapLimit.LARGE_VALUE.bytes();

    private static final int UNAUTHENTICATED_ARGS = 10;
    private static final int UNAUTHENTICATED_BULK_BYTES = 16 << 10;
    private static final int FIRST_ARGS = 16;
    private static final byte[] NOTHING = new byte[0];
    private static final byte[][] NO_ARGS = new byte[0][];

    private enum State {
        REQUEST,
        INLINE,
        COUNT,
        LENGTH,
        STOPPED,
        BODY
    }

    private State state = State.REQUEST;
    private byte[] window = NOTHING;
    private int at;
    private int end;
    private int searched; // bytes from `at` known to contain no line terminator

    private final boolean isStream;
    private final int maxLineBytes;
    private final long freeBytes;
    private @Nullable Function<byte[], IntUnaryOperator> keptBytesByName;
    private IntUnaryOperator keptBytesByIndex = index -> 0; // for the current command
    private int keptNameBytes;
    private int maxKeptArgs = Integer.MAX_VALUE;
    private int keptBytes;

    private byte[][] args = NO_ARGS;
    private int count;
    private int filled;
    private byte[] body = NOTHING;
    private int bodyBytes;
    private int bodyFilled;

    private boolean authenticated = true;
    private int unauthenticatedArgs = UNAUTHENTICATED_ARGS;
    private long maxBulkBytes = 512L << 20;
    private long maxRequestBytes = 1L << 30;
    private long maxAllowedBytes = Long.MAX_VALUE;
    private long allowedBytes;
    private long grantedBytes; // by allow()
    private long requestBytes; // total length of the arguments
    private long heapBytes; // of the current request, or of the last one

    private RequestDecoder(boolean isStream, int maxLineBytes, long freeBytes, int keptBytes) {
        this.isStream = isStream;
        this.maxLineBytes = maxLineBytes;
        this.freeBytes = freeBytes;
        this.keptBytes = keptBytes;
        this.allowedBytes = freeBytes;
    }

    /** Creates a decoder for a new client connection. */
    public static RequestDecoder ofClient() {
        return new RequestDecoder(false, MAX_LINE_BYTES, FREE_BYTES, Integer.MAX_VALUE);
    }

    /** Creates a decoder for a stream that is positioned at the start of a request. */
    public static RequestDecoder ofStream() {
        return ofStream(Integer.MAX_VALUE);
    }

    /** Creates a stream decoder that returns only the first {@code keptBytes} of each argument. */
    public static RequestDecoder ofStream(int keptBytes) {
        RequestDecoder decoder = new RequestDecoder(true, MAX_STREAM_LINE_BYTES, Long.MAX_VALUE, keptBytes);
        decoder.maxBulkBytes = Integer.MAX_VALUE - 8; // the maximum array length
        return decoder;
    }

    /**
     * Like {@link #ofStream(int)}, with a number of bytes that depends on the command's name and the argument's index. It
     * omits the arguments after the first {@code maxArgs}, so its heap does not depend on the commands.
     */
    public static RequestDecoder ofStream(
            int maxArgs, int keptNameBytes, Function<byte[], IntUnaryOperator> keptBytesByName) {
        RequestDecoder decoder = ofStream(keptNameBytes);
        decoder.keptNameBytes = keptNameBytes;
        decoder.maxKeptArgs = maxArgs;
        decoder.keptBytesByName = keptBytesByName;
        return decoder;
    }

    /** Sets whether the client is authenticated. Unauthenticated clients may send only small requests. */
    public void authenticated(boolean is) {
        authenticated = is;
    }

    /** Treats the client as unauthenticated, but lets its requests have this many arguments. */
    public void unauthenticated(int maxArgs) {
        authenticated = false;
        unauthenticatedArgs = maxArgs;
    }

    /**
     * Sets the maximum size of one argument and of all arguments of a request.
     *
     * @param heapBytes the heap size above which a request could never be granted
     */
    public void limits(long bulkBytes, long totalBytes, long heapBytes) {
        maxBulkBytes = bulkBytes;
        maxRequestBytes = totalBytes;
        maxAllowedBytes = heapBytes;
    }

    /**
     * Makes a stream decoder throw {@link RequestTooLargeException} if the current request needs more heap than this,
     * before that heap is allocated.
     */
    public void failAbove(long maxHeapBytes) {
        allowedBytes = maxHeapBytes;
        maxRequestBytes = -1;
    }

    /** Returns the bytes by which the current request exceeds its allowance, or 0 if the decoder has not stopped. */
    public long excessBytes() {
        return state == State.STOPPED ? heapBytes - allowedBytes : 0;
    }

    /** Grants the current request more bytes, at least {@link #excessBytes}, and resumes decoding. */
    public void allow(long moreBytes) {
        allowedBytes += moreBytes;
        grantedBytes += moreBytes;
        state = State.BODY;
        expectAll();
    }

    /**
     * Suspends the current argument until its remainder is {@linkplain #allow granted}, unless this request already has
     * a grant.
     */
    public void stop() {
        if (missingBytes() > 0 && grantedBytes == 0) {
            allowedBytes = heapBytes - missingBytes();
            state = State.STOPPED;
        }
    }

    /** Returns the heap bytes used by the part of the current request that has been received. */
    public long gatheredBytes() {
        return switch (state) {
            case REQUEST, INLINE, COUNT -> 0;
            case LENGTH -> heapBytes;
            case STOPPED, BODY -> heapBytes - bodyBytes + body.length;
        };
    }

    /** Returns the bytes still missing from the current argument, or 0 if there is none. */
    public int missingBytes() {
        return state == State.BODY ? bodyBytes - bodyFilled : 0;
    }

    /** Returns the input that would complete the argument at which the decoder has stopped, with its terminator. */
    public long stoppedBytes() {
        return state == State.STOPPED ? bodyBytes - bodyFilled + 2L : 0;
    }

    /**
     * Allocates the current argument at its full size. Call it when the memory is available and the whole argument is
     * certain to arrive.
     */
    public void expectAll() {
        if (state == State.BODY && bodyBytes <= keptBytes && body.length < bodyBytes) {
            body = Arrays.copyOf(body, bodyBytes);
        }
    }

    /** Returns whether the input consumed so far ends inside a request. */
    public boolean isWithinRequest() {
        return state != State.REQUEST;
    }

    /** Returns the heap bytes used by the last request. */
    public long requestHeapBytes() {
        return heapBytes;
    }

    /** Returns the bytes granted to the current request. */
    public long allowedBytes() {
        return grantedBytes;
    }

    /** Discards the current request, so that the next input is taken as the start of a request. */
    public void abandon() {
        searched = 0;
        args = NO_ARGS;
        body = NOTHING;
        heapBytes = 0;
        bodyBytes = 0;
        bodyFilled = 0;
        state = State.REQUEST;
    }

    /** Sets the input to the range {@code [from, to)}. The bytes must not change until {@link #release()}. */
    public void window(byte[] bytes, int from, int to) {
        window = bytes;
        at = from;
        end = to;
    }

    /** Returns the index of the first unconsumed byte in the window. */
    public int position() {
        return at;
    }

    /** Drops the reference to the window. */
    public void release() {
        window = NOTHING;
        at = 0;
        end = 0;
    }

    /**
     * Decodes the next request from an array-backed buffer, or returns null if it is incomplete. The buffer's remaining
     * bytes must then be at the start of the next buffer.
     */
    public byte @Nullable [][] next(ByteBuffer buffer) {
        int start = buffer.arrayOffset();
        window(buffer.array(), start + buffer.position(), start + buffer.limit());
        try {
            return next();
        } finally {
            buffer.position(at - start);
            release();
        }
    }

    /**
     * Returns the next request's arguments, or null if it is incomplete.
     *
     * @throws ProtocolException if the bytes are not a valid request
     */
    public byte @Nullable [][] next() {
        while (true) {
            switch (state) {
                case REQUEST -> {
                    if (at == end) {
                        return null;
                    }
                    if (window[at] != '*' && isStream) {
                        return keepalive();
                    }
                    state = window[at] == '*' ? State.COUNT : State.INLINE;
                }
                case INLINE -> {
                    byte[][] words = inline();
                    if (words == null || words.length > 0) {
                        return words;
                    }
                }
                case COUNT -> {
                    if (!count()) {
                        return null;
                    }
                    if (state == State.REQUEST && isStream) {
                        return NO_ARGS;
                    }
                }
                case STOPPED -> {
                    return null;
                }
                default -> {
                    if (!arguments()) {
                        return null;
                    }
                    return complete();
                }
            }
        }
    }

    private byte[][] keepalive() {
        if (window[at] != '\n') {
            throw new ProtocolException("expected '*' at a command's start, got byte " + (window[at] & 0xFF));
        }
        at++;
        return NO_ARGS;
    }

    private byte @Nullable [][] inline() {
        int newline = find('\n');
        refuseLongLine(newline, "too big inline request");
        if (newline < 0) {
            return null;
        }
        int lineEnd = newline > at && window[newline - 1] == '\r' ? newline - 1 : newline;
        heapBytes = (long) ARG_BYTES + lineEnd - at;
        List<byte[]> words = ArgumentSplitter.split(window, at, lineEnd);
        if (words == null) {
            throw new ProtocolException("unbalanced quotes in request");
        }
        at = newline + 1;
        searched = 0;
        state = State.REQUEST;
        return words.toArray(new byte[0][]);
    }

    /** Consumes {@code *count}. Returns false if more input is needed. */
    private boolean count() {
        int lineEnd = lineEnd("too big mbulk count string");
        if (lineEnd < 0) {
            return false;
        }
        long number = number(at + 1, lineEnd);
        if (number == NO_NUMBER || number > Integer.MAX_VALUE || (number < 0 && isStream)) {
            throw new ProtocolException("invalid multibulk length");
        }
        if (number > unauthenticatedArgs && !authenticated) {
            throw new ProtocolException("unauthenticated multibulk length");
        }
        pass(lineEnd + 2 - at);
        if (number <= 0) {
            state = State.REQUEST;
        } else {
            count = (int) number;
            args = new byte[Math.min(count, FIRST_ARGS)][];
            filled = 0;
            requestBytes = 0;
            heapBytes = 0;
            state = State.LENGTH;
        }
        return true;
    }

    /** Consumes arguments until there are {@code count}. Returns false if more input is needed. */
    private boolean arguments() {
        while (filled < count) {
            if (state == State.LENGTH && !length()) {
                return false;
            }
            if (state == State.BODY && !body()) {
                return false;
            }
        }
        return true;
    }

    private byte[][] complete() {
        int kept = Math.min(count, maxKeptArgs);
        byte[][] request = args.length == kept ? args : Arrays.copyOf(args, kept);
        args = NO_ARGS;
        allowedBytes = freeBytes;
        grantedBytes = 0;
        state = State.REQUEST;
        return request;
    }

    private boolean length() {
        int lineEnd = lineEnd("too big bulk count string");
        if (lineEnd < 0) {
            return false;
        }
        if (window[at] != '$') {
            char got = (char) (window[at] & 0xFF);
            throw new ProtocolException("expected '$', got '" + (got == '\r' || got == '\n' ? ' ' : got) + "'");
        }
        long number = number(at + 1, lineEnd);
        if (number < 0 || number > maxBulkBytes) {
            throw new ProtocolException("invalid bulk length");
        }
        if (number > UNAUTHENTICATED_BULK_BYTES && !authenticated) {
            throw new ProtocolException("unauthenticated bulk length");
        }
        pass(lineEnd + 2 - at);
        int bytes = (int) number;
        requestBytes += bytes;
        if (keptBytesByName != null) {
            if (filled == 1) {
                keptBytesByIndex = keptBytesByName.apply(args[0]);
            }
            keptBytes = filled == 0 ? keptNameBytes : keptBytesByIndex.applyAsInt(filled);
        }
        heapBytes += ARG_BYTES + bytes;
        if (heapBytes > allowedBytes) {
            stop(bytes);
            return false;
        }
        if (end - at >= bytes + 2) {
            add(Arrays.copyOfRange(window, at, at + Math.min(bytes, keptBytes)));
            pass(bytes + 2);
        } else {
            bodyBytes = bytes;
            bodyFilled = 0;
            body = NOTHING;
            state = State.BODY;
        }
        return true;
    }

    /** Stops before an argument that needs a memory grant. */
    private void stop(int bytes) {
        if (requestBytes > maxRequestBytes || heapBytes > maxAllowedBytes) {
            heapBytes -= bytes; // the refused argument is never allocated, so it must not count as received
            throw requestBytes > maxRequestBytes
                    ? new RequestTooLargeException()
                    : new ProtocolException("too big request: the server has heap for " + maxAllowedBytes + " bytes");
        }
        bodyBytes = bytes;
        bodyFilled = 0;
        state = State.STOPPED;
    }

    /** Consumes the available part of an incomplete argument, growing its array as needed. */
    private boolean body() {
        int take = Math.min(end - at, bodyBytes - bodyFilled);
        int kept = Math.min(take, keptBytes - bodyFilled);
        if (kept > 0) {
            if (body.length - bodyFilled < kept) {
                long grown = Math.max(bodyFilled + (long) kept, body.length * 2L);
                body = Arrays.copyOf(body, (int) Math.min(Math.min(bodyBytes, keptBytes), grown));
            }
            System.arraycopy(window, at, body, bodyFilled, kept);
        }
        at += take;
        bodyFilled += take;
        if (bodyFilled < bodyBytes || end - at < 2) {
            return false;
        }
        pass(2);
        add(body);
        body = NOTHING;
        state = State.LENGTH;
        return true;
    }

    private void add(byte[] arg) {
        if (filled >= maxKeptArgs) {
            filled++;
            return;
        }
        if (filled == args.length) {
            args = Arrays.copyOf(args, (int) Math.min(count, args.length * 2L));
        }
        args[filled++] = arg;
    }

    // ---- lines

    /** Returns the index of the CR that ends the line at {@code at}, or -1 until it and one more byte have arrived. */
    private int lineEnd(String whenTooLong) {
        int cr = find('\r');
        refuseLongLine(cr, whenTooLong);
        return cr >= 0 && cr + 1 < end ? cr : -1;
    }

    private int find(char wanted) {
        for (int index = at + searched; index < end; index++) {
            if (window[index] == wanted) {
                return index;
            }
        }
        searched = end - at;
        return -1;
    }

    private void refuseLongLine(int lineEnd, String what) {
        if ((lineEnd < 0 ? end : lineEnd) - at > maxLineBytes) {
            throw new ProtocolException(what);
        }
    }

    /** Advances over bytes whose last two terminate a line or an argument. */
    private void pass(int bytes) {
        at += bytes;
        searched = 0;
        if (isStream && (window[at - 2] != '\r' || window[at - 1] != '\n')) {
            throw new ProtocolException("a line or an argument does not end with CRLF");
        }
    }

    private static final long NO_NUMBER = Long.MIN_VALUE;

    /** Parses a canonical decimal, or returns NO_NUMBER. */
    private long number(int from, int to) {
        boolean negative = from < to && window[from] == '-';
        int index = negative ? from + 1 : from;
        int digits = to - index;
        if (digits < 1 || digits > 18 || (window[index] == '0' && (digits > 1 || negative))) {
            return NO_NUMBER;
        }
        long value = 0;
        for (; index < to; index++) {
            int digit = window[index] - '0';
            if (digit < 0 || digit > 9) {
                return NO_NUMBER;
            }
            value = value * 10 + digit;
        }
        return negative ? -value : value;
    }
}
