package io.cairn.server.net;

import io.netty.channel.Channel;

/**
 * Read flow control and idle detection for a client socket. How much input is buffered while requests wait depends on
 * the reason:
 *
 * <ul>
 *   <li>While the server is working for the client: {@value RequestQueue#BLOCK_BYTES} bytes.
 *   <li>While the client reads no replies: a growing amount, because most clients write an entire pipeline before they
 *       read. The input of a client that reads slowly need not be buffered.
 *   <li>While the client is blocked: no such limit, because a disconnect is only seen after all its input.
 * </ul>
 *
 * <pre>
 *   reading --limit exceeded--> stopped --requests have run, or the limit has grown--> reading
 * </pre>
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class SocketFlow {
    private static final long CHECK_MILLIS = 10;
    private static final int EXTRA_INPUT_BYTES = 1 << 20;
    private static final long MAX_STALL_MILLIS = 10_000;

    private final Connection connection;
    private final Loop loop;
    private final Channel channel;
    private final RequestQueue requestQueue;

    private boolean stopped;
    private boolean watched; // a progress check is scheduled
    private long extraInputBytes; // extra input allowed while the client reads no replies
    private long stalledMillis; // time during which no more input could be allowed
    private long progress;
    private boolean moved; // there was traffic since the last idle check
    private long movedMillis;

    SocketFlow(Connection connection, Loop loop, Channel channel, RequestQueue requestQueue) {
        this.connection = connection;
        this.loop = loop;
        this.channel = channel;
        this.requestQueue = requestQueue;
        if (channel.config().getRecvByteBufAllocator() instanceof ReadSizes sizes) {
            sizes.throttleWhile(this::isThrottled);
        }
    }

    /** Whether clients hold much heap, and more input from this one would have no reservation. */
    boolean isThrottled() {
        return loop.heapBudget().isTight() && requestQueue.decoder().allowedBytes() == 0;
    }

    /** Records received bytes. */
    void received(int bytes) {
        connection.share().moved(bytes);
        moved = true;
    }

    /** Stops reading above the flow control limit, and closes the connection above the query buffer limit. */
    void limit() {
        long bytes = requestQueue.heapBytes();
        if (bytes > loop.clients().maxRequestBytes()) {
            connection.end(
                    "query buffer limit exceeded (client-query-buffer-limit)",
                    loop.counters().queryLimitDisconnections);
            return;
        }
        connection.account();
        if (bytes > maxBytes()) {
            stop();
        }
    }

    /** Suspends reading. */
    void stop() {
        if (!stopped) {
            stopped = true;
            channel.config().setAutoRead(false);
            watch();
        }
    }

    private long maxBytes() {
        if (connection.session().isDeferred()) {
            return Long.MAX_VALUE;
        }
        return RequestQueue.BLOCK_BYTES + (connection.replyQueue().isBlocked() ? extraInputBytes : 0);
    }

    /** Periodically checks whether a client whose input is suspended is reading its replies. */
    void watch() {
        if (!watched && stopped && connection.replyQueue().isBlocked() && connection.isOpen()) {
            watched = true;
            connection.after(CHECK_MILLIS, this::readFurther);
        }
    }

    /**
     * Allows more input from a client that has read nothing since the last check; it may have to finish writing first.
     */
    private void readFurther() {
        watched = false;
        if (hasProgressed()) {
            extraInputBytes = 0;
            stalledMillis = 0;
        } else if (!loop.heapBudget().isTight()) {
            extraInputBytes += EXTRA_INPUT_BYTES;
        } else if ((stalledMillis += CHECK_MILLIS) > MAX_STALL_MILLIS) {
            connection.end(
                    "client sends without reading while client heap usage is high", loop.counters().evictedClients);
            return;
        }
        if (requestQueue.heapBytes() <= maxBytes()) {
            resumeReading();
        }
        watch();
    }

    /** Whether the socket has accepted output since the last call. */
    boolean hasProgressed() {
        long before = progress;
        progress = connection.replyQueue().progress();
        connection.share().moved(Math.abs(progress - before));
        moved |= progress != before;
        return progress != before;
    }

    /** Resumes reading when requests are no longer waiting. */
    void reset() {
        extraInputBytes = 0;
        resumeReading();
    }

    void resumeReading() {
        if (stopped && connection.isOpen()) {
            stopped = false;
            channel.config().setAutoRead(true);
        }
    }

    /**
     * Returns the time without traffic; must be called periodically.
     *
     * @param excused whether the client is currently exempt from the idle timeout
     */
    long idleMillis(long nowMillis, boolean excused) {
        if (moved || excused) {
            moved = false;
            movedMillis = nowMillis;
        }
        return nowMillis - Math.max(movedMillis, connection.session().lastActiveMillis());
    }
}
