package io.cairn.server.backup;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A file of an archive is missing or corrupt.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptBackupException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptBackupException(Path file, String found) {
        super("file " + file + " " + found);
    }

    CorruptBackupException(Path file, String found, Throwable cause) {
        super("file " + file + " " + found, cause);
    }

    static CorruptBackupException checksumMismatch(Path file) {
        return new CorruptBackupException(file, "is damaged: checksum mismatch");
    }
}
