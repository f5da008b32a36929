package io.cairn.server.net;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.Confirmation;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.stats.Counters;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the output of an event loop's connections until replicas have confirmed the writes that it depends on
 * ({@code min-replicas-to-ack}) and its probe ({@code linearizable-reads}). Each connection waits separately, in its own {@link UnconfirmedOutput}.
 *
 * <pre>
 *   held --ticket and probe confirmed--> sent
 *       \--either abandoned, or timeout--> connection closed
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

    /**
     * Returns what the output of the current batch must wait for. Empty output waits for a probe too, because the reply
     * of a command that has blocked or runs on another thread follows it.
     */
    Confirmation takeConfirmation(ReplyQueue queue) {
        Dependency client = queue.owner().session().dependency();
        return Confirmation.of(queue.writtenBytes() == 0 ? 0 : client.unconfirmed(committed), client.takeProbe());
    }

    /** Sends the result of {@link ReplyQueue#takeOut} once it is confirmed and all earlier output is sent. */
    void send(ReplyQueue queue, Confirmation confirmation, Queue<ReplyBuffer.Chunk> chunks) {
        UnconfirmedOutput output = queue.unconfirmed();
        if (output.isEmpty() && confirmation.isComplete(committed)) {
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
        output.add(confirmation, chunks, counters.clock.monotonicNanos());
        queue.owner().held();
        if (!hasWaiting) {
            hasWaiting = true;
        }
        if (output.first().isComplete(committed) || output.first().isAbandoned(committed)) {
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
            if (!output.isEmpty() && output.first().isAbandoned(committed)) {
                close(queue, "the replication history changed before replicas confirmed %s");
            } else if (!output.isEmpty() && nowNanos - output.firstNanos() > timeoutNanos) {
                close(queue, "replicas did not confirm %s in time (min-replicas-ack-timeout)");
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
        while (!output.isEmpty() && output.first().isComplete(committed)) {
            long micros = Math.max(0, nowNanos - output.firstNanos()) / 1000;
            boolean isRead = output.first().ticket() == 0 && output.first().probe() != 0;
            (isRead ? counters.readProbeWaits : counters.replicaAckWaits).increment();
            (isRead ? counters.readProbeWaitMicros : counters.replicaAckWaitMicros).add(micros);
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

    /** The outcome of a write is unknown, so neither success nor an error can be reported. A read may be stale. */
    private void close(ReplyQueue queue, String reasonFormat) {
        boolean isWrite = queue.unconfirmed().awaitsWrite();
        queue.clear();
        queue.hold(); // no later reply may take the place of a discarded one
        queue.owner()
                .end(
                        String.format(Locale.ROOT, reasonFormat, isWrite ? "a write" : "a read"),
                        isWrite ? counters.replicaAckDisconnections : counters.readProbeDisconnections);
    }
}
