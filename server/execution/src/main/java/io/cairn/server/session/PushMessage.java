package io.cairn.server.session;

import io.cairn.server.command.Reply;
import java.util.List;

/**
 * A message in flight to a subscriber, which receives it if it is still subscribed on arrival.
 *
 * <p><i>Immutable.</i>
 *
 * @param topic the topic of the subscription
 * @param text the message as it is sent
 * @param receivers number of subscribers that share the text
 */
public record PushMessage(Topic topic, Reply text, int receivers) {
    private static final int FRAME_BYTES = 32;

    /** Approximate heap usage per receiver while the message is in flight. */
    public long heapBytes() {
        return 2 * FRAME_BYTES + bytes() / receivers;
    }

    /** Approximate size of the message. */
    public long bytes() {
        if (text instanceof Reply.Simple line) {
            return (long) FRAME_BYTES + line.text().length();
        }
        long bytes = 0;
        for (Reply part : text instanceof Reply.Push push ? push.items() : List.of(text)) {
            bytes += FRAME_BYTES + (part instanceof Reply.Bulk bulk ? bulk.to() - bulk.from() : 0);
        }
        return bytes;
    }
}
