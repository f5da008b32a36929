package io.cairn.replication.peer;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An ASCII text that is replicated in order with the WAL, but is not part of it.
 *
 * <ul>
 *   <li>Only a leading primary changes the text, and stores it durably before {@link #current} returns it.
 *   <li>A node sends its text before any snapshot, and before any byte that it has logged after the change.
 *   <li>A node replaces its text, durably, with that of the node that it follows or fetches from before it reads on.
 * </ul>
 *
 * <p>A WAL that has a byte from after a change therefore implies the change. Once such a byte is committed, every later
 * primary has the change, although elections know nothing of the document and the document has no version.
 *
 * <p>The document travels as {@code +DOCUMENT}: once completely on each connection, and then as its changes if the replica has
 * {@link Protocol#LARGE_DOCUMENTS}. The bus carries only digests. The shared settings list all users, so
 * a deleted one needs no tombstone. {@code GROUP CREATE} seeds them. An existing group adds what they lack only when the
 * digests of all members agree, because that changes nothing. A member shares once it has received a document, and
 * records it if its primary sends none. A node that considers itself a member is refused PSYNC by a member that does not
 * know it, because it would receive data but no revocations.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SharedDocument {
    /** The maximum length of the text. */
    int MAX_LENGTH = 16 << 20;

    /** The maximum length that a node without {@link Protocol#LARGE_DOCUMENTS} accepts. */
    int FORMER_MAX_LENGTH = 2 << 20;

    /** An immutable state of the document. Equal states have the same text. */
    interface Version {
        /** The complete text. */
        String text();

        /** A text that suffices for a node that has just received another version of the same document. */
        String changesSince(Version earlier);
    }

    /** The stored version, or null if this node has none, in which case its replicas keep theirs. It must not block. */
    @Nullable
    Version current();

    /** Whether the node with this ID may receive the text. It must not block. */
    boolean isReadableBy(String node);

    /** Whether this node considers itself one of those that receive the text. It must not block. */
    default boolean isNeeded() {
        return false;
    }

    /**
     * Stores the text of the node that this one follows. It is called on the link thread.
     *
     * @param previous the result of the last call for this link, to which the text may refer, or null
     * @param isFollowed whether that is still so. It must be asked under the lock that guards a primary's changes
     * @throws IOException if the text is invalid or cannot be stored, which closes the link
     */
    Version replace(String text, @Nullable Version previous, BooleanSupplier isFollowed) throws IOException;
}
