package io.cairn.server.net;

import io.cairn.engine.keyspace.ack.Confirmation;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.stats.Counters;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends the replies of an event loop's connections, either immediately or once the WAL position that they depend on is
 * durable.
 *
 * <pre>
 *   written --end of iteration--> sent
 *                            \--WAL not yet durable--> held --durable--> sent
 *                                                          \--WAL failed--> connection closed
 * </pre>
 *
 * <p>Replies are held for the WAL in one queue, so a reply that needs no sync still waits for earlier ones. Afterwards
 * a connection may have to wait for replicas ({@link ReplicaWait}), which delays no other connection.
 *
 * <p>The last step in the request path is {@link ReplyQueue}.
 *
 * <p><i>Confined to the event loop thread</i>, except for {@link #durable} and {@link #undurable}.
 */
final class ReplyGate {
    /** Output that waits for the WAL to be synced. */
    private interface Held {
        long position();

        void send();

        /** Called instead of {@link #send} if the WAL has failed. */
        void drop();
    }

    private record Replies(
            long position,
            Confirmation confirmation,
            ReplyQueue queue,
            Queue<ReplyBuffer.Chunk> chunks,
            ReplicaWait next,
            Counters counters,
            long heldNanos)
            implements Held {
        @Override
        public void send() {
            counters.fsyncWaits.increment();
            counters.fsyncWaitMicros.add((Stopwatch.nanos() - heldNanos) / 1000);
            next.send(queue, confirmation, chunks);
            queue.owner().resume();
        }

        @Override
        public void drop() {
            queue.owner().kill();
        }
    }

    private record Notice(long position, ReplyQueue queue, CompletableFuture<?> sent) implements Held {
        @Override
        public void send() {
            queue.unconfirmed().whenPassed(sent);
        }

        @Override
        public void drop() {
            sent.complete(null); // the receivers have been disconnected
        }
    }

    private final Durability durability;
    private final ReplicationOrder replicationOrder;
    private final ReplicaWait replicaWait;
    private final Counters counters;
    private final EventLoop eventLoop;
    private final List<ReplyQueue> first = new ArrayList<>();
    private final List<ReplyQueue> dirty = new ArrayList<>();
    private final List<Notice> notices = new ArrayList<>();
    private final Queue<Held> held = new ArrayDeque<>();
    private final AtomicBoolean durableScheduled = new AtomicBoolean();
    private boolean walFailed; // the WAL failed, and the waiting clients were disconnected
    private long position;

    ReplyGate(
            Durability durability,
            ReplicationOrder replicationOrder,
            ReplicaWait replicaWait,
            Counters counters,
            EventLoop eventLoop) {
        this.counters = counters;
        this.replicationOrder = replicationOrder;
        this.replicaWait = replicaWait;
        this.durability = durability;
        this.eventLoop = eventLoop;
    }

    /** Records that a client has output to send. */
    void add(ReplyQueue queue) {
        if (queue.markDirty()) {
            dirty.add(queue);
        }
    }

    /** Like {@link #add}, but the output is sent before the replies to other clients. */
    void addFirst(ReplyQueue queue) {
        queue.markDirty();
        first.add(queue);
    }

    /** Completes {@code sent} when everything written to the queue so far has been sent. */
    void whenSent(ReplyQueue queue, CompletableFuture<?> sent) {
        notices.add(new Notice(0, queue, sent));
    }

    /** Records that the next output depends on the WAL up to the given position. */
    void reach(long upTo) {
        position = Math.max(position, upTo);
    }

    /** Sends or holds all output. Everything that it depends on must be committed. */
    void send() {
        boolean waits = !held.isEmpty() || !(isWalFailed() || durability.isReached(position));
        if (!first.isEmpty()) {
            send(first, waits);
        }
        send(dirty, waits);
        if (!notices.isEmpty()) {
            for (Notice notice : notices) {
                if (waits) {
                    held.add(new Notice(position, notice.queue(), notice.sent()));
                } else {
                    notice.send();
                }
            }
            notices.clear();
        }
        if (waits) {
            durability.request(position);
            durable();
        }
    }

    private void send(List<ReplyQueue> queues, boolean waits) {
        for (int i = 0; i < queues.size(); i++) {
            ReplyQueue queue = queues.get(i);
            Confirmation confirmation = replicaWait.takeConfirmation(queue);
            if (waits) {
                held.add(new Replies(
                        position, confirmation, queue, queue.takeOut(), replicaWait, counters, Stopwatch.nanos()));
            } else if (!confirmation.isEmpty() || !queue.unconfirmed().isEmpty()) {
                replicaWait.send(queue, confirmation, queue.takeOut());
            } else {
                queue.flush();
            }
        }
        queues.clear();
    }

    /**
     * Sends the output and resets the position, because the next batch may use a new WAL with lower positions.
     *
     * @param isIdleAfterWrite whether the batch has written, and the loop has no further requests to run
     */
    void endBatch(boolean isIdleAfterWrite) {
        if (!dirty.isEmpty()) {
            replicationOrder.beforeReplies(isIdleAfterWrite && dirty.size() == 1 && durability.isReached(position));
        }
        send();
        position = 0;
    }

    /** After a WAL failure nothing is committed, so the remaining replies are reads and errors, which need not wait. */
    private boolean isWalFailed() {
        walFailed &= durability.hasFailed(); // a full resync may have replaced the WAL
        return walFailed;
    }

    /** Sends the replies whose WAL position has become durable; may be called from any thread. */
    void durable() {
        if (durableScheduled.compareAndSet(false, true)) {
            eventLoop.execute(() -> {
                durableScheduled.set(false);
                if (!held.isEmpty() && durability.isReached(held.peek().position())) {
                    replicationOrder.beforeReplies(held.size() == 1);
                }
                while (!held.isEmpty() && durability.isReached(held.peek().position())) {
                    held.remove().send();
                }
            });
        }
    }

    /** Disconnects the clients waiting for a failed WAL, whose writes may be lost; may be called from any thread. */
    void undurable() {
        eventLoop.execute(() -> {
            held.forEach(Held::drop);
            held.clear();
            first.forEach(queue -> queue.owner().kill());
            dirty.forEach(queue -> queue.owner().kill()); // they may have replies to committed but unsynced writes
            walFailed = true;
        });
    }
}
