package io.cairn.server.net;

import io.cairn.server.command.Reply;
import io.cairn.server.resp.ReplyEncoder;
import io.cairn.server.session.PushMessage;
import io.netty.channel.SingleThreadEventLoop;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Delivers messages to the subscribers of one event loop. Any thread posts them to the {@link PushQueue}; the loop
 * writes them, in order with the replies, to the clients that are still subscribed.
 *
 * <p><i>Confined to the event loop thread</i>, except for {@link #post}.
 */
final class PushDelivery {
    private static final int MAX_MESSAGES_UNSENT = 1024;

    private final Loop loop;
    private final ReplyGate gate;
    private final PushQueue pushQueue;

    /** {@code fullPushQueues} counts the full queues of all loops. */
    PushDelivery(Loop loop, ReplyGate gate, AtomicInteger fullPushQueues) {
        this.loop = loop;
        this.gate = gate;
        this.pushQueue = new PushQueue(fullPushQueues);
    }

    /** Queues a message for one of this loop's connections; may be called from any thread. */
    void post(PushQueue.Mail mail) {
        mail.to().share().awaits(mail.pushMessage().heapBytes());
        if (pushQueue.post(mail)) {
            // Run after all other tasks and before sockets are read again, so that a flood of messages starves no
            // client.
            loop.eventLoop()
                    .execute(() -> ((SingleThreadEventLoop) loop.eventLoop()).executeAfterEventLoopIteration(() -> {
                        pushQueue.awake();
                        loop.finishBatch();
                    }));
        }
    }

    /** Delivers pending messages, so that those published before or by a request precede its reply. */
    void handFirst() {
        if (pushQueue.size() > MAX_MESSAGES_UNSENT) {
            loop.commit();
        } else {
            hand(false);
        }
    }

    /**
     * Writes the queued messages to their clients.
     *
     * @param isCommitted whether all replies of this batch may be sent
     */
    void hand(boolean isCommitted) {
        long bytes = 0;
        for (int left = pushQueue.size(); left > 0; left--) { // excludes new messages, or the loop might never end
            PushQueue.Mail mail = pushQueue.next();
            if (mail == null) {
                return;
            }
            mail.to().share().awaits(-mail.pushMessage().heapBytes());
            mail.to().session().dependency().add(mail.ticket(), loop.committed());
            if (mail.to().receives(mail.pushMessage())) {
                gate.reach(mail.durablePosition());
                bytes += write(mail.to(), mail.pushMessage().text());
            }
            if (bytes > Loop.MAX_REPLY_BYTES && isCommitted) {
                gate.send();
                bytes = 0;
            }
        }
    }

    /** Writes the messages that arrived while a pool thread owned the session. */
    void handKept(PushQueue.Receiver client) {
        ReplyQueue replyQueue = client.replyQueue();
        for (PushMessage message = replyQueue.kept(); message != null; message = replyQueue.kept()) {
            if (client.receives(message)) {
                write(client, message.text());
            }
        }
    }

    /** Appends a push message to the client's replies and returns its size. */
    long write(PushQueue.Receiver client, Reply text) {
        loop.markDirty(client);
        long before = client.out().position();
        ReplyEncoder.write(client.out(), text, client.session().messageProtocol());
        return client.out().position() - before;
    }
}
