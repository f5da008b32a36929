package io.cairn.snapshot.rdb;

/**
 * Receives the metadata of an RDB stream, that is, everything except keys.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public interface RdbEvents {
    /** Ignores all events. */
    RdbEvents NONE = new RdbEvents() {};

    /** The RDB version. This is the first event. */
    default void version(int version) {}

    /** An auxiliary field, such as {@code redis-ver} or {@code repl-id}; names are ASCII in practice. */
    default void aux(String name, byte[] value) {}

    /**
     * The number of keys, and of keys with an expiry, that the writer announced for a database. This is only a hint and
     * may be wrong in a corrupt stream, so it must not size an allocation without a limit.
     */
    default void databaseSize(int db, long keys, long expires) {}

    /**
     * A key that ends at {@code position} was passed to the sink. {@link RdbReader#resumeAfter} can resume from there.
     */
    default void key(int db, long position) {}
}
