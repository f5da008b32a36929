package io.cairn.wal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Iterates over consecutive records of a WAL, wherever they are stored. A record consists of complete atomic units.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface RecordCursor extends Closeable {
    /** Moves to the next record, and returns false if there is none. */
    boolean next() throws IOException;

    /** Verifies the current record. Returns false if it is incomplete, and throws if it is corrupt. */
    boolean verify() throws IOException;

    /** Fills the buffer with bytes of the current record from a WAL position onwards, up to the end of the record. */
    void read(ByteBuffer into, long position) throws IOException;

    /** The position after the current record, at which the next one starts. */
    long end();

    /** The time at which the current record was appended, in Unix milliseconds. */
    long millis();
}
