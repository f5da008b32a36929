package io.cairn.server.backup;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A file of an archive is missing or corrupt.
 *
 * <p><i>Immutable.</i>
 */
public final class DamagedBackupException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedBackupException(Path file, String found) {
        super("file " + file + " " + found);
    }

    DamagedBackupException(Path file, String found, Throwable cause) {
        super("file " + file + " " + found, cause);
    }

    static DamagedBackupException checksumMismatch(Path file) {
        return new DamagedBackupException(file, "is damaged: checksum mismatch");
    }
}
