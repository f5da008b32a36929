package io.cairn.snapshot.rdb;

import java.io.IOException;

/**
 * The settings of an {@link RdbReader}.
 *
 * <p><i>Immutable.</i>
 *
 * @param databases number of databases; higher indexes are rejected
 * @param checksum whether to verify the checksum; a stream without one is accepted
 * @param skipUnsupported whether arrays and module values are skipped and logged instead of refused
 * @param bufferBytes size of the read buffer
 * @param heap is asked before a key or an element of more than a megabyte is read into the heap
 */
public record RdbReadOptions(int databases, boolean checksum, boolean skipUnsupported, int bufferBytes, Heap heap) {
    /** Controls the heap that a reader uses. */
    @FunctionalInterface
    public interface Heap {
        /** Permits everything. */
        Heap UNLIMITED = bytes -> {};

        /** Returns when a string of this length may be read, or throws if it may not. */
        void reserve(long bytes) throws IOException;
    }

    /** The defaults: 16 databases, with checksum verification. */
    public static final RdbReadOptions DEFAULT = new RdbReadOptions(16, true, false, 256 << 10, Heap.UNLIMITED);

    /** Validates the ranges. */
    public RdbReadOptions {
        if (databases < 1 || bufferBytes < 64) {
            throw new IllegalArgumentException("databases=" + databases + " bufferBytes=" + bufferBytes);
        }
    }

    /** Returns a copy with the given number of databases. */
    public RdbReadOptions withDatabases(int count) {
        return new RdbReadOptions(count, checksum, skipUnsupported, bufferBytes, heap);
    }

    /** Returns a copy with checksum verification enabled or disabled. */
    public RdbReadOptions withChecksum(boolean verify) {
        return new RdbReadOptions(databases, verify, skipUnsupported, bufferBytes, heap);
    }

    /** Returns a copy with the given buffer size. */
    public RdbReadOptions withBufferBytes(int bytes) {
        return new RdbReadOptions(databases, checksum, skipUnsupported, bytes, heap);
    }

    /** Returns a copy that skips or refuses arrays and module values. */
    public RdbReadOptions withSkipUnsupported(boolean skip) {
        return new RdbReadOptions(databases, checksum, skip, bufferBytes, heap);
    }
}
