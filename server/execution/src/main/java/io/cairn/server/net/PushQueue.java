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
 * A FIFO queue of messages for the subscribers of one event loop.
 *
 * <p>The loop drains it after each commit, so its own messages need no wake-up; messages from other threads wake it.
 * While it holds {@value #FULL} messages or more it is full, and event loops throttle commands that publish.
 *
 * <p><i>Thread-safe</i>, except for {@link #next}, which only the loop calls.
 */
final class PushQueue {
    /** A client that receives messages. */
    interface Receiver extends Recipient {
        /** The client's share of the heap budget. */
        HeapShare share();

        /** The client's output. */
        ReplyQueue replyQueue();

        /** Whether a message is to be sent now. */
        boolean receives(PushMessage pushMessage);
    }

    /** A message, its receiver, and the WAL position and the ticket that it waits for. */
    record Mail(Receiver to, PushMessage pushMessage, long durablePosition, long ticket) {}

    private static final int FULL = 4096;

    private final Queue<Mail> mail = new ConcurrentLinkedQueue<>();
    private final AtomicInteger size = new AtomicInteger();
    private final AtomicInteger full;
    private final AtomicBoolean woken = new AtomicBoolean();

    /** Creates an empty queue; {@code full} counts the full queues. */
    PushQueue(AtomicInteger full) {
        this.full = full;
    }

    /** Adds a message and returns whether the loop must be woken. */
    boolean post(Mail posted) {
        mail.add(posted);
        if (size.incrementAndGet() == FULL) {
            full.incrementAndGet();
        }
        return woken.compareAndSet(false, true);
    }

    /** Acknowledges the wake-up, so that the next message requests a new one. */
    void awake() {
        woken.set(false);
    }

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
