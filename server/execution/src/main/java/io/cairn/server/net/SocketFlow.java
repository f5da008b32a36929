package io.cairn.server.net;

import io.netty.channel.Channel;

/**
 * How far a client's socket is read while its requests wait, and whether anything moves on it.
 *
 * <ul>
 *   <li>While the server is at work for the client, {@value RequestQueue#BLOCK_BYTES} bytes: the client can wait, too.
 *   <li>While the client takes no replies, ever further: most clients write all that they have to say before they read.
 *       But what a client sends that does read, only slowly, need not be kept in memory.
 *   <li>While the client waits for others (a blocking command), without such a bound: its leaving stands behind all that it sent.
 * </ul>
 *
 * <pre>
 *   reads --more waits than that--> stopped --requests were run, or more may wait--> reads
 * </pre>
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class SocketFlow {
    private static final long LOOK_MILLIS = 10;
    private static final int PATIENCE_BYTES = 1 << 20;
    private static final long MOST_STUCK_MILLIS = 10_000;

    private final Connection connection;
    private final Loop loop;
    private final Channel channel;
    private final RequestQueue requestQueue;

    private boolean stopped;
    private boolean watched; // whether the client reads
    private long patienceBytes; // that are read although the client takes no replies
    private long stuckMillis; // in which it could not be read further
    private long progress;
    private boolean moved; // something came or went since the last look at whether it is idle
    private long movedMillis;

    SocketFlow(Connection connection, Loop loop, Channel channel, RequestQueue requestQueue) {
        this.connection = connection;
        this.loop = loop;
        this.channel = channel;
        this.requestQueue = requestQueue;
    }

    /** Says that bytes came. */
    void received(int bytes) {
        connection.share().moved(bytes);
        moved = true;
    }

    /** Stops reading if more waits than makes sense; ends a client that has sent too much by then. */
    void limit() {
        long bytes = requestQueue.heapBytes();
        if (bytes > loop.clients().maxRequestBytes()) {
            connection.end("more input waits than client-query-buffer-limit", loop.counters().queryLimitDisconnections);
            return;
        }
        connection.account();
        if (bytes > mostBytes()) {
            stop();
        }
    }

    /** Reads no further for now. */
    void stop() {
        if (!stopped) {
            stopped = true;
            channel.config().setAutoRead(false);
            watch();
        }
    }

    private long mostBytes() {
        if (connection.session().isDeferred()) {
            return Long.MAX_VALUE;
        }
        return RequestQueue.BLOCK_BYTES + (connection.replyQueue().isBlocked() ? patienceBytes : 0);
    }

    /** Looks now and then whether a client reads that is not read. */
    void watch() {
        if (!watched && stopped && connection.replyQueue().isBlocked() && connection.isOpen()) {
            watched = true;
            connection.after(LOOK_MILLIS, this::readFurther);
        }
    }

    /** Lets a client send more that has taken nothing since the last look; it may be unable to read before it has written. */
    private void readFurther() {
        watched = false;
        if (hasProgressed()) {
            patienceBytes = 0;
            stuckMillis = 0;
        } else if (!loop.heapBudget().isTight()) {
            patienceBytes += PATIENCE_BYTES;
        } else if ((stuckMillis += LOOK_MILLIS) > MOST_STUCK_MILLIS) {
            connection.end(
                    "clients hold much of the heap, and this one sends but does not read",
                    loop.counters().evictedClients);
            return;
        }
        if (requestQueue.heapBytes() <= mostBytes()) {
            readOn();
        }
        watch();
    }

    /** Whether the socket has taken anything since this was asked last. */
    boolean hasProgressed() {
        long before = progress;
        progress = connection.replyQueue().progress();
        connection.share().moved(Math.abs(progress - before));
        moved |= progress != before;
        return progress != before;
    }

    /** Requests do not wait any more. */
    void reset() {
        patienceBytes = 0;
        readOn();
    }

    void readOn() {
        if (stopped && connection.isOpen()) {
            stopped = false;
            channel.config().setAutoRead(true);
        }
    }

    /**
     * For how long nothing has come or gone; to be asked now and then.
     *
     * @param excused whether that means nothing now
     */
    long idleMillis(long nowMillis, boolean excused) {
        if (moved || excused) {
            moved = false;
            movedMillis = nowMillis;
        }
        return nowMillis - Math.max(movedMillis, connection.session().lastActiveMillis());
    }
}
