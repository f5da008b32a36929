package io.cairn.server.backup;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Adds the file name to a write error that has only the operating system's message.
 *
 * <p><i>Immutable.</i>
 */
final class Unwritten {
    private Unwritten() {}

    /** Subclasses of {@link IOException} are returned unchanged. */
    static IOException of(Path file, IOException e) {
        return e.getClass() == IOException.class
                ? new IOException("file " + file + " could not be written (" + e.getMessage() + ")", e)
                : e;
    }
}
