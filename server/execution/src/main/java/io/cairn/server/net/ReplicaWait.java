package io.cairn.server.net;

import io.cairn.engine.keyspace.CommittedOffset;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.stats.Counters;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the output of an event loop's connections until replicas have confirmed the writes that it depends on
 * ({@code min-replicas-to-ack}). Each connection waits separately, in its own {@link UnconfirmedOutput}.
 *
 * <pre>
 *   held --ticket committed--> sent
 *       \--ticket abandoned, or timeout--> connection closed
 * </pre>
 *
 * <p><i>Confined to the event loop thread</i>, except for {@link #wake}.
 */
final class ReplicaWait {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaWait.class);

    private final CommittedOffset committed;
    private final Counters counters;
    private final EventLoop eventLoop;
    private final Queue<ReplyQueue> waiting = new ArrayDeque<>();
    private final AtomicBoolean releaseScheduled = new AtomicBoolean();
    private final Runnable release = this::release;
    private volatile boolean hasWaiting;

    ReplicaWait(CommittedOffset committed, Counters counters, EventLoop eventLoop) {
        this.committed = committed;
        this.counters = counters;
        this.eventLoop = eventLoop;
        committed.listen(this::wake);
    }

    /** Returns the ticket that the output of the current batch must wait for, or 0. */
    long ticketOf(ReplyQueue queue) {
        return queue.writtenBytes() == 0
                ? 0
                : queue.owner().session().dependency().unconfirmed(committed);
    }

    /** Sends the result of {@link ReplyQueue#takeOut} once its ticket is committed and all earlier output is sent. */
    void send(ReplyQueue queue, long ticket, Queue<ReplyBuffer.Chunk> chunks) {
        UnconfirmedOutput output = queue.unconfirmed();
        if (output.isEmpty() && !committed.isPending(ticket) && !committed.isAbandoned(ticket)) {
            sendNow(queue, chunks);
            return;
        }
        if (queue.isClosed()) {
            queue.discard(chunks);
            return;
        }
        if (output.isEmpty()) {
            waiting.add(queue);
            counters.clientsWaitingForReplicas.increment();
        }
        output.add(ticket, chunks, counters.clock.monotonicNanos());
        queue.owner().held();
        if (!hasWaiting) {
            hasWaiting = true;
        }
        if (!committed.isPending(output.firstTicket())) {
            wake(); // the notification may have come before the flag was set
        }
    }

    /** Schedules the release of the output that need not wait any longer; may be called from any thread. */
    private void wake() {
        if (hasWaiting && releaseScheduled.compareAndSet(false, true)) {
            try {
                eventLoop.execute(release);
            } catch (RejectedExecutionException e) {
                LOG.debug("event loop has stopped; its connections are closed", e);
            }
        }
    }

    private void release() {
        releaseScheduled.set(false);
        check(Long.MAX_VALUE);
    }

    /** Sends the committed output, and closes the connections whose output is abandoned or has waited too long. */
    void check(long timeoutMillis) {
        long nowNanos = counters.clock.monotonicNanos();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        for (int left = waiting.size(); left > 0; left--) {
            ReplyQueue queue = waiting.remove();
            UnconfirmedOutput output = queue.unconfirmed();
            boolean hasSent = sendCommitted(queue, nowNanos);
            if (!output.isEmpty() && committed.isAbandoned(output.firstTicket())) {
                close(queue, "the replication history changed before replicas confirmed a write");
            } else if (!output.isEmpty() && nowNanos - output.firstNanos() > timeoutNanos) {
                close(queue, "replicas did not confirm a write in time (min-replicas-ack-timeout)");
            }
            if (output.isEmpty()) {
                counters.clientsWaitingForReplicas.decrement();
            } else {
                waiting.add(queue);
            }
            if (hasSent) {
                queue.owner().resume();
            }
        }
        if (hasWaiting && waiting.isEmpty()) {
            hasWaiting = false;
        }
    }

    private boolean sendCommitted(ReplyQueue queue, long nowNanos) {
        UnconfirmedOutput output = queue.unconfirmed();
        boolean hasSent = false;
        while (!output.isEmpty()
                && !committed.isPending(output.firstTicket())
                && !committed.isAbandoned(output.firstTicket())) {
            counters.replicaAckWaits.increment();
            counters.replicaAckWaitMicros.add(Math.max(0, nowNanos - output.firstNanos()) / 1000);
            output.passFirst(chunks -> sendNow(queue, chunks));
            hasSent = true;
        }
        return hasSent;
    }

    /** Also forgets a committed ticket, which after two more role changes could be mistaken for an abandoned one. */
    private void sendNow(ReplyQueue queue, Queue<ReplyBuffer.Chunk> chunks) {
        queue.owner().session().dependency().forgetIfCommitted(committed);
        queue.send(chunks);
    }

    /** The outcome of the write is unknown, so neither success nor an error can be reported. */
    private void close(ReplyQueue queue, String reason) {
        queue.clear();
        queue.hold(); // no later reply may take the place of a discarded one
        queue.owner().end(reason, counters.replicaAckDisconnections);
    }
}
