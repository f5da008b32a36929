package io.cairn.engine.rows;

/**
 * Thrown when files of the row store are corrupt or missing. Nothing was modified, and nothing should be until they are
 * restored.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptStoreException extends StorageException {
    private static final long serialVersionUID = 1;

    /** The advice that is appended to messages about corrupt files. */
    public static final String ADVICE =
            ": restore the files from a backup, or start with an empty data directory and replicate the data from"
                    + " another node (replicaof)";

    /** Creates an exception for corruption that RocksDB reported. */
    public CorruptStoreException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates an exception for corruption that Cairn's own checks found. */
    public CorruptStoreException(String message) {
        super(message);
    }
}
