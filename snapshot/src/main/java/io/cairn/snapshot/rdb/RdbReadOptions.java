package io.cairn.snapshot.rdb;

/**
 * The settings of an {@link RdbReader}.
 *
 * <p><i>Immutable.</i>
 *
 * @param databases number of databases; higher indexes are rejected
 * @param checksum whether to verify the checksum; a stream without one is accepted
 * @param bufferBytes size of the read buffer
 */
public record RdbReadOptions(int databases, boolean checksum, int bufferBytes) {
    /** The defaults: 16 databases, with checksum verification. */
    public static final RdbReadOptions DEFAULT = new RdbReadOptions(16, true, 256 << 10);

    /** Validates the ranges. */
    public RdbReadOptions {
        if (databases < 1 || bufferBytes < 64) {
            throw new IllegalArgumentException("databases=" + databases + " bufferBytes=" + bufferBytes);
        }
    }

    /** Returns a copy with the given number of databases. */
    public RdbReadOptions withDatabases(int count) {
        return new RdbReadOptions(count, checksum, bufferBytes);
    }

    /** Returns a copy with checksum verification enabled or disabled. */
    public RdbReadOptions withChecksum(boolean verify) {
        return new RdbReadOptions(databases, verify, bufferBytes);
    }

    /** Returns a copy with the given buffer size. */
    public RdbReadOptions withBufferBytes(int bytes) {
        return new RdbReadOptions(databases, checksum, bytes);
    }
}
