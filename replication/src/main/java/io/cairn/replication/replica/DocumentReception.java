package io.cairn.replication.replica;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.peer.StreamMessages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the parts of a {@link SharedDocument} that arrive on a link, and stores it.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class DocumentReception {
    private final StreamMessages messages;
    private final BooleanSupplier isFollowed;
    private StringBuilder received = new StringBuilder();
    private SharedDocument.@Nullable Version previous;

    DocumentReception(StreamMessages messages, BooleanSupplier isFollowed) {
        this.messages = messages;
        this.isFollowed = isFollowed;
    }

    /** Consumes a line before the reply to PSYNC if it is a part of the document, and returns whether it is. */
    boolean offer(String message) {
        boolean isPart = messages.document() != null && SideMessage.of(message) == SideMessage.DOCUMENT;
        if (isPart) {
            take(SideMessage.DOCUMENT.text(message));
        }
        return isPart;
    }

    /**
     * Consumes the text of a message.
     *
     * @throws UncheckedIOException if the document is invalid or cannot be stored; nothing after it may be logged
     */
    void take(String text) {
        SharedDocument document = messages.document();
        if (document == null) {
            throw new ProtocolException("unexpected message from the primary");
        }
        try {
            if (text.equals(SideMessage.DOCUMENT_END)) {
                previous = document.replace(received.toString(), previous, isFollowed);
                clear();
            } else {
                append(text);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    private void append(String part) throws IOException {
        try {
            received.append(new String(Base64.getDecoder().decode(part), StandardCharsets.US_ASCII));
        } catch (IllegalArgumentException e) {
            throw new IOException("the shared document is not in Base64", e);
        }
        if (received.length() > SharedDocument.MAX_LENGTH) {
            throw new IOException("the shared document is longer than " + SharedDocument.MAX_LENGTH + " bytes");
        }
    }

    /** Discards an incomplete document. */
    void clear() {
        received = new StringBuilder();
    }
}
