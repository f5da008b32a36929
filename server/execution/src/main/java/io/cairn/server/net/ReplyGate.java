package io.cairn.server.net;

import io.cairn.server.resp.ReplyBuffer;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends what an event loop's connections were answered: at once, or when the log is durable as far as the replies tell of it.
 *
 * <pre>
 *   written --the turn ends--> sent
 *                         \--the log is not durable so far--> held --it is--> sent
 *                                                                  \--it has failed--> the connection ends
 * </pre>
 *
 * <p>On the way of a request {@link ReplyQueue} is next, and the last.
 *
 * <p>Replies that wait are sent in their order, so one that need not wait does so behind others.
 *
 * <p><i>Confined to the event loop thread</i>, but for {@link #durable} and {@link #undurable}.
 */
final class ReplyGate {
    /** What waits for the log. */
    private interface Held {
        long position();

        void send();

        /** It is never sent. */
        void drop();
    }

    private record Replies(long position, ReplyQueue queue, Queue<ReplyBuffer.Piece> pieces) implements Held {
        @Override
        public void send() {
            queue.send(pieces);
            queue.owner().resume();
        }

        @Override
        public void drop() {
            queue.owner().kill();
        }
    }

    private record Notice(long position, CompletableFuture<?> sent) implements Held {
        @Override
        public void send() {
            sent.complete(null);
        }

        @Override
        public void drop() {
            send(); // whoever would be told is gone
        }
    }

    private final Durability durability;
    private final EventLoop eventLoop;
    private final List<ReplyQueue> first = new ArrayList<>();
    private final List<ReplyQueue> dirty = new ArrayList<>();
    private final List<CompletableFuture<?>> notices = new ArrayList<>();
    private final Queue<Held> held = new ArrayDeque<>();
    private final AtomicBoolean durableScheduled = new AtomicBoolean();
    private boolean undurableForGood; // the log failed, and whoever waited for it was told
    private long position;

    ReplyGate(Durability durability, EventLoop eventLoop) {
        this.durability = durability;
        this.eventLoop = eventLoop;
    }

    /** Notes that a client has something to be sent. */
    void add(ReplyQueue queue) {
        if (queue.markDirty()) {
            dirty.add(queue);
        }
    }

    /** The same, and that it is sent before others are answered. */
    void addFirst(ReplyQueue queue) {
        queue.markDirty();
        first.add(queue);
    }

    /** Completes {@code sent} when everything is sent that is written by now. */
    void whenSent(CompletableFuture<?> sent) {
        notices.add(sent);
    }

    /** Says that what is sent next tells of the log up to a position. */
    void reach(long upTo) {
        position = Math.max(position, upTo);
    }

    /** Sends everything; all that it tells of is committed. */
    void send() {
        boolean waits = !held.isEmpty() || !(isUndurableForGood() || durability.isReached(position));
        if (!first.isEmpty()) {
            send(first, waits);
        }
        send(dirty, waits);
        if (!notices.isEmpty()) {
            for (CompletableFuture<?> sent : notices) {
                if (waits) {
                    held.add(new Notice(position, sent));
                } else {
                    sent.complete(null);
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
            if (waits) {
                held.add(new Replies(position, queue, queue.takeOut()));
            } else {
                queue.flush();
            }
        }
        queues.clear();
    }

    /** The same at the end of a batch: in the next one the log may be another, with lower positions. */
    void endBatch() {
        send();
        position = 0;
    }

    /** Nothing is committed from then on, so what is replied are reads and refusals, which need not wait for ever. */
    private boolean isUndurableForGood() {
        undurableForGood &= durability.hasFailed(); // a full resynchronization may have brought another log
        return undurableForGood;
    }

    /** Sends the replies that the log's durable end has reached; from any thread. */
    void durable() {
        if (durableScheduled.compareAndSet(false, true)) {
            eventLoop.execute(() -> {
                durableScheduled.set(false);
                while (!held.isEmpty() && durability.isReached(held.peek().position())) {
                    held.remove().send();
                }
            });
        }
    }

    /** The log failed: what waits for it was perhaps lost, so those clients get no answer; from any thread. */
    void undurable() {
        eventLoop.execute(() -> {
            held.forEach(Held::drop);
            held.clear();
            first.forEach(queue -> queue.owner().kill());
            dirty.forEach(queue -> queue.owner().kill()); // they may have replies to what was committed, but not synced
            undurableForGood = true;
        });
    }
}
