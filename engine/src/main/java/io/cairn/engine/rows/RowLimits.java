package io.cairn.engine.rows;

/**
 * The limit on the length of a row key.
 *
 * <p>The row store keeps several copies of the first and last key of each file in memory. Collection members may be
 * longer than the limit, so long ones are not stored in row keys. Names of keys, consumer groups and consumers are
 * stored there, and are rejected if they are too long.
 *
 * <p><i>Immutable.</i>
 */
public final class RowLimits {
    /** The maximum length of a row key. */
    public static final int KEY_BYTES_MAX = 1 << 20;

    private RowLimits() {}

    /** Throws if a key is too long. The exception's message is the error reply for the client. */
    public static void requireKey(byte[] key) {
        if (key.length > KEY_BYTES_MAX) {
            throw new StorageException(
                    "ERR the name of a key, of a group or of a consumer is longer than " + KEY_BYTES_MAX + " bytes");
        }
    }
}
