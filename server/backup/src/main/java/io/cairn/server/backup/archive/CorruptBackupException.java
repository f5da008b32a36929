package io.cairn.server.backup.archive;

import io.cairn.server.backup.storage.ArchiveFile;
import java.io.IOException;

/**
 * A file of an archive is missing or corrupt.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptBackupException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptBackupException(ArchiveFile file, String found) {
        super("file " + file + " " + found);
    }

    CorruptBackupException(ArchiveFile file, String found, Throwable cause) {
        super("file " + file + " " + found, cause);
    }

    static CorruptBackupException checksumMismatch(ArchiveFile file) {
        return new CorruptBackupException(file, "is damaged: checksum mismatch");
    }
}
