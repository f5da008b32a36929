package io.cairn.server.backup.storage;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Replaces the small text files of backups, with errors that name the file.
 *
 * <p><i>Immutable.</i>
 */
public final class DurableFiles {
    /** The suffix of the temporary file of {@link #write}. */
    public static final String NEXT = ".next";

    private DurableFiles() {}

    /** Replaces a file atomically and durably. */
    public static void write(Path file, String text) throws IOException {
        try {
            new StateFile(file, NEXT).write(text);
        } catch (IOException e) {
            throw IoErrors.writing(file, e);
        }
    }
}
