package io.cairn.server.backup.storage;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;

/**
 * Completes Java's I/O errors, which name either the file or the cause, but often not both.
 *
 * <p><i>Immutable.</i>
 */
public final class IoErrors {
    private IoErrors() {}

    /** Adds the file name to a write error. Subclasses of {@link IOException} are returned unchanged. */
    public static IOException writing(Path file, IOException e) {
        return e.getClass() == IOException.class
                ? new IOException("file " + file + " could not be written (" + e.getMessage() + ")", e)
                : e;
    }

    /** The I/O error with which a task failed. Throws its error if that is unchecked. */
    static IOException cause(ExecutionException e) {
        if (e.getCause() instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        if (e.getCause() instanceof Error error) {
            throw error;
        }
        return e.getCause() instanceof IOException failure ? failure : new IOException(e);
    }

    /** The message of an error in the server, with its cause. */
    public static String reason(Throwable e) {
        if (e instanceof AccessDeniedException denied) {
            return "permission denied for " + denied.getFile() + ": the server runs as user "
                    + System.getProperty("user.name");
        }
        return e instanceof FileSystemException failed && failed.getReason() == null
                ? e.toString()
                : String.valueOf(e.getMessage());
    }
}
