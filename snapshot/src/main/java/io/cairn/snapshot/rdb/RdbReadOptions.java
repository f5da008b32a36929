package io.cairn.snapshot.rdb;

/**
 * The settings of an {@link RdbReader}.
 *
 * <p><i>Immutable.</i>
 *
 * @param databases number of databases; higher indexes are rejected
 * @param checksum whether to verify the checksum; a stream without one is accepted
 * @param skipUnsupported whether arrays and module values are skipped and logged instead of refused
 * @param bufferBytes size of the read buffer
 */
public record RdbReadOptions(int databases, boolean checksum, boolean skipUnsupported, int bufferBytes) {

    /** The defaults: 16 databases, with checksum verification. */
    public static final RdbReadOptions DEFAULT = new RdbReadOptions(16, true, false, 256 << 10);

    /** Validates the ranges. */
    public RdbReadOptions {
        if (databases < 1 || bufferBytes < 64) {
            throw new IllegalArgumentException("databases=" + databases + " bufferBytes=" + bufferBytes);
        }
    }

    /** Returns a copy with the given number of databases. */
    public RdbReadOptions withDatabases(int count) {
        return new RdbReadOptions(count, checksum, skipUnsupported, bufferBytes);
    }

    /** Returns a copy with checksum verification enabled or disabled. */
    public RdbReadOptions withChecksum(boolean verify) {
        return new RdbReadOptions(databases, verify, skipUnsupported, bufferBytes);
    }

    /** Returns a copy with the given buffer size. */
    public RdbReadOptions withBufferBytes(int bytes) {
        return new RdbReadOptions(databases, checksum, skipUnsupported, bytes);
    }

    /** Returns a copy that skips or refuses arrays and module values. */
    public RdbReadOptions withSkipUnsupported(boolean skip) {
        return new RdbReadOptions(databases, checksum, skip, bufferBytes);
    }
}
