package io.cairn.engine.keyspace.lock;

/**
 * The mode in which a batch holds the stripe of a key.
 *
 * <p><i>Immutable.</i>
 */
public enum LockMode {
    /** The batch may read the key while it has not expired, and so may other batches. */
    SHARED,
    /** The batch is the only holder. It may write the key, or decide that it has expired. */
    EXCLUSIVE
}
