package io.cairn.server.backup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores files in an {@link Archive} that the server can also read.
 *
 * <p><i>Thread-safe.</i>
 */
final class ArchiveDestination implements Destination {
    private final Storage storage;

    ArchiveDestination(Storage storage) {
        this.storage = storage;
    }

    /** Opens the archive for each operation, because its file system may be unmounted at any time. */
    Archive archive() throws IOException {
        return Archive.open(storage);
    }

    /** Whether another storage is the same place. */
    boolean isAt(Storage other) throws IOException {
        return storage.isSameAs(other);
    }

    @Override
    public void prepare(Wanted wanted) throws IOException {
        Archive.make(storage);
    }

    @Override
    public String place() {
        return storage.locate("");
    }

    @Override
    public void put(Path file, String name, Wanted wanted) throws IOException {
        archive().storage().put(file, name, wanted);
    }

    @Override
    public boolean has(Manifest.RowFile rows) throws IOException {
        try {
            return storage.size(Archive.rowsName(rows.sum())) == rows.bytes();
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public Closeable beginBase(long sequence, Wanted wanted) throws IOException {
        Closeable lock = archive().lock();
        if (lock != null) {
            return lock;
        }
        storage.put(Archive.PENDING_TEXT, Archive.pendingName(sequence));
        return () -> {}; // the manifest supersedes the announcement
    }

    /** Without a lock, a prune may have been about to delete a file when the base backup was announced. */
    @Override
    public void requireStored(Manifest base) throws IOException {
        archive().requireComplete(base);
    }

    /**
     * Deletes the files of the failed base backup, which would take the space that the WAL needs. In a bucket the
     * announcement protects them, so the next attempt does not upload them again.
     */
    @Override
    public void aborted() throws IOException {
        Archive archive = archive();
        List<ArchiveFile> announced = archive.pending();
        List<Manifest> bases = new ArrayList<>();
        for (ArchiveFile file : archive.manifests()) {
            bases.add(archive.base(file));
        }
        Pruning.deleteRows(archive, bases, announced);
    }

    @Override
    public long sequence() throws IOException {
        Archive archive = archive();
        long max = archive.histories().stream()
                .mapToLong(Moments::ofFileName)
                .max()
                .orElse(0);
        for (ArchiveFile file : archive.manifests()) {
            try {
                max = Math.max(max, Manifest.read(file).lineage().sequence());
            } catch (CorruptBackupException | NoSuchFileException e) { // must not prevent new backups
                max = Math.max(max, Moments.ofFileName(file.name()));
            }
        }
        return max;
    }

    @Override
    public boolean hasWalAfter(String history, long offset) throws IOException {
        return archive().partFiles(history).stream().anyMatch(file -> LogPart.fromOf(file) >= offset);
    }
}
