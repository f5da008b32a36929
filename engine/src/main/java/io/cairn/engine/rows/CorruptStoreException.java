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
    public static final String ADVICE = ": the data is corrupt; replicate it from another node or restore a backup."
            + " Without either, keep the readable keys with REPAIR, or with cairn salvage DIR NEW if the server is stopped";

    /** Creates an exception for corruption that RocksDB reported. */
    public CorruptStoreException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates an exception for corruption that Cairn's own checks found. */
    public CorruptStoreException(String message) {
        super(message);
    }
}
