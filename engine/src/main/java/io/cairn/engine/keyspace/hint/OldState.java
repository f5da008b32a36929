package io.cairn.engine.keyspace.hint;

/**
 * A statement about the primary's data, which is an entry in a block of old rows.
 *
 * <p><i>Immutable.</i>
 */
public interface OldState {
    /** Returns the position of the WAL at which it is true. */
    long position();
}
