package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB's version is outside the range of its header. Redis and Valkey give different meanings to the same
 * type numbers, so such a stream cannot be interpreted.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbVersionException extends RdbException {
    private static final long serialVersionUID = 1;

    UnsupportedRdbVersionException(int version, long position) {
        super(
                "RDB version " + version + " is not supported: Redis uses versions below " + RdbCodes.VALKEY
                        + ", and Valkey the others:",
                position);
    }
}
