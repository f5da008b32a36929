package io.cairn.engine.inspect;

/**
 * Rows that nothing refers to and that no garbage marker covers, as a {@link KeyspaceCheck} finds them.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface Orphan {
    /** The keys and value rows of a namespace that belongs to no database. */
    record Namespace(int namespace) implements Orphan {}

    /** The rows of a collection version that belongs to no key. */
    record Version(long version) implements Orphan {}

    /** The value row of a key that has no head. */
    record ValueRow(int namespace, byte[] key) implements Orphan {}

    /** An entry of the expiry index that its key does not have. */
    record ExpiryEntry(int namespace, byte[] key, byte[] entry) implements Orphan {}

    /** Some rows in the version of a live key. */
    record Elements(int namespace, byte[] key) implements Orphan {}
}
