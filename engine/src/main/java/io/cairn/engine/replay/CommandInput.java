package io.cairn.engine.replay;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A source of command bytes: the WAL, or another server's append-only file.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public interface CommandInput extends Closeable {
    /** Position of the next byte to read. */
    long position();

    /** Bytes that can be read now. */
    long available() throws IOException;

    /** Reads the available bytes into {@code into} and returns their number, which is 0 if there are none. */
    int read(ByteBuffer into) throws IOException;

    /** Opens a second input on the same bytes, or returns null if they are too expensive to read twice. */
    default @Nullable CommandInput fork(long position) throws IOException {
        return null;
    }
}
