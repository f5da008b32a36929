package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.StorageException;

/**
 * Thrown when the uncommitted changes of an atomic unit do not fit in the heap. The unit must be rolled back.
 *
 * <p><i>Immutable.</i>
 */
public final class BatchTooLargeException extends StorageException {
    private static final long serialVersionUID = 1;

    /** Creates an exception that names the limit. */
    public BatchTooLargeException(long maxBytes) {
        super("ERR write batch too large: the heap limit is " + (maxBytes >> 20)
                + " MB of changes. Split it into smaller steps");
    }
}
