package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the uncommitted changes of an atomic unit do not fit in the heap. The unit must be rolled back.
 *
 * <p><i>Immutable.</i>
 */
public final class BatchTooLargeException extends StorageException {
    private static final long serialVersionUID = 1;

    /** @param replica which replica has kept the unit from spilling, with the remedy, or null */
    BatchTooLargeException(long maxBytes, @Nullable String replica) {
        super("ERR write batch too large: the heap limit is " + (maxBytes >> 20)
                + " MB of changes. Split it into smaller steps"
                + (replica == null ? "" : ". The limit applies because " + replica));
    }
}
