package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB selects a database beyond the configured number of databases.
 *
 * <p><i>Immutable.</i>
 */
public final class DatabaseOutOfRangeException extends RdbException {
    private static final long serialVersionUID = 1;

    DatabaseOutOfRangeException(long db, int databases, long position) {
        super("RDB holds database " + db + " but databases=" + databases, position);
    }
}
