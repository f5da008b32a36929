package io.cairn.replication.primary;

import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.peer.SideMessage;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the {@link SharedDocument} to one replica, ahead of everything that was logged after its last change.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class FeedDocument implements MessageSource {
    /** In Base64, a part fits into the longest line that a replica accepts before the stream begins. */
    private static final int PART_LENGTH = 9 << 10;

    private final SharedDocument document;
    private final String node;
    private final PeerChannel peer;
    private final LongSupplier walEnd;
    private final boolean acceptsChanges;
    private SharedDocument.@Nullable Version sent;
    private long coveredTo; // a record boundary; the replica has been sent every change that precedes it

    FeedDocument(SharedDocument document, String node, int protocol, PeerChannel peer, LongSupplier walEnd) {
        this.acceptsChanges = protocol >= Protocol.LARGE_DOCUMENTS;
        this.document = document;
        this.node = node;
        this.peer = peer;
        this.walEnd = walEnd;
    }

    @Override
    public long advanceTo(long position) {
        if (position >= coveredTo) {
            coveredTo = Math.max(position, walEnd.getAsLong()); // read before the document
            sendIfChanged();
        }
        return coveredTo - position;
    }

    /** Must also be called before the reply to PSYNC, and after the checkpoint of a full resync has been taken. */
    void sendIfChanged() {
        SharedDocument.Version version = document.current();
        if (version != null && !version.equals(sent)) {
            if (!document.isReadableBy(node)) {
                return;
            }
            String text = sent != null && acceptsChanges ? version.changesSince(sent) : version.text();
            for (int from = 0; from < text.length(); from += PART_LENGTH) {
                byte[] part = text.substring(from, Math.min(text.length(), from + PART_LENGTH))
                        .getBytes(StandardCharsets.US_ASCII);
                peer.send(SideMessage.DOCUMENT.line(Base64.getEncoder().encodeToString(part)));
            }
            peer.send(SideMessage.DOCUMENT.line(SideMessage.DOCUMENT_END));
        }
        sent = version; // also if it is equal, so that the next comparison finds the same object
    }
}
