package io.cairn.server.backup.storage;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes local files so that they survive a power loss.
 *
 * <p><i>Immutable.</i>
 */
public final class DurableFiles {
    /** The suffix of the temporary file of {@link #write}. */
    public static final String NEXT = ".next";

    private DurableFiles() {}

    /** Replaces a file atomically and durably. */
    public static void write(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + NEXT);
        try {
            Files.writeString(next, text, StandardCharsets.UTF_8);
            LocalFiles.sync(next);
        } catch (IOException e) {
            throw IoErrors.writing(file, e);
        }
        LocalFiles.rename(next, file);
    }
}
