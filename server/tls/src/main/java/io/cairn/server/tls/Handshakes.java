package io.cairn.server.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The TLS handshakes of connections that one event loop accepts.
 *
 * <p>The number in progress is limited, because each uses memory for an unauthenticated client. The others wait in a
 * queue, which costs little. A handshake that takes too long is closed, and sooner while others wait.
 *
 * <pre>
 *   connected --first bytes--> queued --free slot--> in progress --> complete
 *           \________________ timeout ______________/          \--> failed
 * </pre>
 *
 * <p><i>Confined to the event loop thread.</i>
 */
public final class Handshakes {
    private static final long TIMEOUT_MILLIS = 10_000;
    private static final long BUSY_TIMEOUT_MILLIS = 3_000;
    private static final int MAX_QUEUED = 2_000;

    /** No handshake advances while the process is stalled, so a longer interval between checks counts as this. */
    private static final long MAX_INTERVAL_MILLIS = 1_000;

    private final Tls tls;
    private final int maxInProgress;
    private final boolean areNodes;
    private final int maxPending;
    private final IntConsumer counts;
    private final Set<IncomingHandshake> all = new LinkedHashSet<>();
    private final Queue<IncomingHandshake> waiting = new ArrayDeque<>();
    private int inProgress;
    private long checkedMillis = Long.MAX_VALUE;

    /**
     * Creates an empty set.
     *
     * @param maxInProgress the number of handshakes that may run at once
     * @param areNodes whether the connections are to the cluster bus
     * @param maxPending the number of connections without a completed handshake; beyond it, the oldest is closed
     * @param counts receives each change in that number
     */
    public Handshakes(Tls tls, int maxInProgress, boolean areNodes, int maxPending, IntConsumer counts) {
        this.tls = tls;
        this.maxInProgress = maxInProgress;
        this.areNodes = areNodes;
        this.maxPending = maxPending;
        this.counts = counts;
    }

    /**
     * The first handler of a new connection. The following handlers see the channel become active when the handshake
     * completes.
     *
     * @param done runs at that moment
     */
    public ChannelHandler arrival(Consumer<Channel> done) {
        return arrival(areNodes ? "" : "-ERR This port requires TLS\r\n", done);
    }

    /** Like {@link #arrival(Consumer)}, with another reply to clients that send plaintext. */
    public ChannelHandler arrival(String plaintextReply, Consumer<Channel> done) {
        return new IncomingHandshake(this, tls, areNodes, plaintextReply, done);
    }

    /** Whether the queue is so long that a new connection should be refused. */
    public boolean isCrowded() {
        return waiting.size() > MAX_QUEUED;
    }

    /**
     * Whether any handshake is pending, in which case {@link #closeTimedOut} must be called several times per second.
     */
    public boolean isAny() {
        return !all.isEmpty();
    }

    /** Closes the connections whose handshake has timed out. */
    public void closeTimedOut(long nowMillis) {
        long elapsed = Math.max(0, Math.min(MAX_INTERVAL_MILLIS, nowMillis - checkedMillis));
        checkedMillis = nowMillis;
        if (!all.isEmpty()) {
            long timeout = waiting.isEmpty() ? TIMEOUT_MILLIS : BUSY_TIMEOUT_MILLIS;
            List.copyOf(all).forEach(arrival -> arrival.checkTimeout(elapsed, timeout));
        }
    }

    void add(IncomingHandshake arrival) {
        all.add(arrival);
        counts.accept(1);
        if (all.size() > maxPending) {
            all.iterator().next().evict();
        }
    }

    /** Starts a handshake, or queues it until a slot is free. */
    void admit(IncomingHandshake arrival) {
        if (inProgress < maxInProgress) {
            inProgress++;
            arrival.begin();
        } else {
            waiting.add(arrival);
        }
    }

    void remove(IncomingHandshake arrival, boolean hadBegun) {
        if (!all.remove(arrival)) {
            return;
        }
        counts.accept(-1);
        waiting.remove(arrival);
        if (hadBegun) {
            inProgress--;
            IncomingHandshake next = waiting.poll();
            if (next != null) {
                inProgress++;
                next.begin();
            }
        }
    }
}
