package io.cairn.server.session;

import io.cairn.server.command.Reply;
import java.util.List;

/**
 * A message on its way to a subscriber, which gets it if it is still subscribed when it arrives.
 *
 * <p><i>Immutable.</i>
 *
 * @param topic what the subscription is to
 * @param text the message as it is sent
 * @param receivers how many subscribers share the text
 */
public record PushMessage(Topic topic, Reply text, int receivers) {
    private static final int FRAME_BYTES = 32;

    /** About what it takes of the heap while it is on its way, for each of the receivers. */
    public long heapBytes() {
        return 2 * FRAME_BYTES + bytes() / receivers;
    }

    /** About the bytes that it takes. */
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
