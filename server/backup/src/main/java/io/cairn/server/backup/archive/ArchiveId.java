package io.cairn.server.backup.archive;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.backup.storage.Storage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code ARCHIVE-ID}: 40 random hexadecimal digits, to which each encrypted file is bound. A file of another archive
 * is therefore refused even if both have the same key, and a copy of the whole archive is still valid. The ID is never
 * replaced.
 *
 * <p><i>Thread-safe.</i>
 */
final class ArchiveId {
    /** The ID in the files of {@code archive-command}, with which a server cannot read the ID of the archive. */
    static final String UNBOUND = "0".repeat(40);

    static final String FILE = "ARCHIVE-ID";

    private final Storage storage;
    private volatile @Nullable String known;

    ArchiveId(Storage storage) {
        this.storage = storage;
    }

    private @Nullable String read() throws IOException {
        if (known == null) {
            ArchiveFile file = new ArchiveFile(storage, FILE);
            try {
                String id = file.text().strip();
                if (!id.matches(EncryptedHeader.ID_REGEX)) {
                    throw new IOException(
                            "file " + file + " is damaged: replace it from a copy of the archive, or delete it to"
                                    + " see the ID that it must hold");
                }
                known = id;
            } catch (NoSuchFileException e) {
                return null;
            }
        }
        return known;
    }

    /** Fails unless a file with the given ID in its header belongs to this archive. */
    void require(ArchiveFile file, String found) throws IOException {
        if (found.equals(UNBOUND)) {
            return;
        }
        String id = read();
        if (id == null) {
            throw new IOException(
                    "file " + storage.locate(FILE) + " is missing: replace it from a copy of the archive or, if " + file
                            + " belongs here, create it with the line " + found);
        }
        if (!id.equals(found)) {
            throw new CorruptBackupException(
                    file, "is damaged or belongs to another archive: its ID is not that in " + FILE);
        }
    }

    /**
     * Returns the ID, and creates one if the archive has never had any. Calls must not overlap.
     *
     * @param manifests supplies those of the archive, which show whether it has lost its ID
     */
    String readOrCreate(Listing manifests) throws IOException {
        String id = read();
        if (id != null) {
            return id;
        }
        for (ArchiveFile file : manifests.files()) {
            if (!KeySuffix.idOf(file).isEmpty()) {
                try (InputStream stored = storage.readHeader(file.path())) {
                    require(file, EncryptedHeader.read(file, stored).archiveId());
                }
            }
        }
        storage.putIfAbsent(EngineOptions.randomId() + "\n", FILE);
        String stored = read(); // another server may have been first
        if (stored == null) {
            throw new NoSuchFileException(storage.locate(FILE));
        }
        return stored;
    }
}
