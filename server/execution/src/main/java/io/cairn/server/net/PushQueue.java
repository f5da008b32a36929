package io.cairn.server.net;

import io.cairn.server.execution.Recipient;
import io.cairn.server.heap.HeapShare;
import io.cairn.server.session.PushMessage;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Letters to subscribers of one event loop, in the order in which they were posted.
 *
 * <p>The loop empties it when it has committed, so what its own turns publish takes no detour; for others' letters it is
 * woken. While it holds more than {@value #FULL} letters it counts as full, and event loops run nothing that publishes.
 *
 * <p><i>Thread-safe</i>, but for {@link #next}, which is the loop's.
 */
final class PushQueue {
    /** A client that hears messages. */
    interface Receiver extends Recipient {
        /** What it has of the heap. */
        HeapShare share();

        /** What it is to be sent. */
        ReplyQueue replyQueue();

        /** Whether a message is to be sent now. */
        boolean receives(PushMessage letter);
    }

    /** A letter, its addressee, and the position of the log that must be durable before. */
    record Mail(Receiver to, PushMessage letter, long durablePosition) {}

    private static final int FULL = 4096;

    private final Queue<Mail> mail = new ConcurrentLinkedQueue<>();
    private final AtomicInteger size = new AtomicInteger();
    private final AtomicInteger full;
    private final AtomicBoolean woken = new AtomicBoolean();

    /** An empty push queue; {@code full} counts those that are full. */
    PushQueue(AtomicInteger full) {
        this.full = full;
    }

    /** Adds a letter; returns whether the loop is to be woken. */
    boolean post(Mail posted) {
        mail.add(posted);
        if (size.incrementAndGet() == FULL) {
            full.incrementAndGet();
        }
        return woken.compareAndSet(false, true);
    }

    /** Says that the loop looks into it from now on. */
    void awake() {
        woken.set(false);
    }

    /** How many letters are there. */
    int size() {
        return size.get();
    }

    @Nullable
    Mail next() {
        Mail next = mail.poll();
        if (next != null && size.getAndDecrement() == FULL) {
            full.decrementAndGet();
        }
        return next;
    }
}
