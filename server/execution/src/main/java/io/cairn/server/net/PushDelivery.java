package io.cairn.server.net;

import io.cairn.server.command.Reply;
import io.cairn.server.resp.ReplyEncoder;
import io.cairn.server.session.PushMessage;
import io.netty.channel.SingleThreadEventLoop;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Messages to subscribers on one event loop: they come into its {@link PushQueue} from any thread, and go into the outboxes of those who
 * are still subscribed, in order with their replies.
 *
 * <p><i>Confined to the event loop thread</i>, but for {@link #post}.
 */
final class PushDelivery {
    private static final int MAX_MESSAGES_UNSENT = 1024;

    private final Loop loop;
    private final ReplyGate gate;
    private final PushQueue pushQueue;

    /** No messages; {@code fullPushQueues} counts those of all loops. */
    PushDelivery(Loop loop, ReplyGate gate, AtomicInteger fullPushQueues) {
        this.loop = loop;
        this.gate = gate;
        this.pushQueue = new PushQueue(fullPushQueues);
    }

    /** Takes a message to one of the loop's connections; from any thread. */
    void post(PushQueue.Mail mail) {
        mail.to().share().awaits(mail.letter().heapBytes());
        if (pushQueue.post(mail)) {
            // Behind all other tasks, and before sockets are read again: messages that come without end keep nobody
            // waiting.
            loop.eventLoop()
                    .execute(() -> ((SingleThreadEventLoop) loop.eventLoop()).executeAfterEventLoopIteration(() -> {
                        pushQueue.awake();
                        loop.finishBatch();
                    }));
        }
    }

    /** What was published before a request was sent, or by it, comes before its reply. */
    void handFirst() {
        if (pushQueue.size() > MAX_MESSAGES_UNSENT) {
            loop.commit();
        } else {
            hand(false);
        }
    }

    /**
     * Hands over the messages that are there.
     *
     * @param isCommitted whether all replies of this batch may be sent
     */
    void hand(boolean isCommitted) {
        long bytes = 0;
        for (int left = pushQueue.size(); left > 0; left--) { // not what is posted meanwhile, or it might never end
            PushQueue.Mail mail = pushQueue.next();
            if (mail == null) {
                return;
            }
            mail.to().share().awaits(-mail.letter().heapBytes());
            if (mail.to().receives(mail.letter())) {
                gate.reach(mail.durablePosition());
                bytes += write(mail.to(), mail.letter().text());
            }
            if (bytes > Loop.MAX_REPLY_BYTES && isCommitted) {
                gate.send();
                bytes = 0;
            }
        }
    }

    /** Hands over what came while a disk thread had the session. */
    void handKept(PushQueue.Receiver client) {
        ReplyQueue replyQueue = client.replyQueue();
        for (PushMessage message = replyQueue.kept(); message != null; message = replyQueue.kept()) {
            if (client.receives(message)) {
                write(client, message.text());
            }
        }
    }

    /** Writes what is no reply behind everything that the client was answered; returns its bytes. */
    long write(PushQueue.Receiver client, Reply text) {
        loop.markDirty(client);
        long before = client.out().position();
        ReplyEncoder.write(client.out(), text, client.session().messageProtocol());
        return client.out().position() - before;
    }
}
