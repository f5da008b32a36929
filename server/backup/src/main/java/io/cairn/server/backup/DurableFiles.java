package io.cairn.server.backup;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Writes local files so that they survive a power loss.
 *
 * <p><i>Immutable.</i>
 */
final class DurableFiles {
    /** The suffix of the temporary file of {@link #write}. */
    static final String NEXT = ".next";

    private DurableFiles() {}

    /** Replaces a file atomically and durably. */
    static void write(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + NEXT);
        try {
            Files.writeString(next, text, StandardCharsets.UTF_8);
            sync(next);
        } catch (IOException e) {
            throw IoErrors.writing(file, e);
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(file.resolveSibling(""));
    }

    /** Syncs a file or directory. */
    static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
