package io.cairn.server.backup;

import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores files in an {@link Archive} in the local file system.
 *
 * <p><i>Thread-safe.</i>
 */
final class DirectoryDestination implements Destination {
    private static final long STEP_BYTES = 4 << 20;

    private final Path root;

    DirectoryDestination(Path root) {
        this.root = root;
    }

    /** Opens the archive for each operation, because its file system may be unmounted at any time. */
    private Archive archive() throws IOException {
        return Archive.open(root);
    }

    @Override
    public void prepare(Wanted wanted) throws IOException {
        Archive.make(root);
    }

    @Override
    public String place() {
        return root.toString();
    }

    /** Replaces a file of the same name, which can only be an identical or a damaged copy. */
    @Override
    public void put(Path file, String name, Wanted wanted) throws IOException {
        Path target = archive().root().resolve(name);
        if (Files.exists(target) && Files.mismatch(file, target) < 0) {
            return;
        }
        Path directory = target.resolveSibling("");
        boolean isNew = !Files.exists(directory);
        Files.createDirectories(directory);
        Path unfinished = target.resolveSibling(target.getFileName() + Archive.UNFINISHED);
        try (FileChannel from = FileChannel.open(file, StandardOpenOption.READ);
                FileOutputStream to = new FileOutputStream(unfinished.toFile())) {
            for (long copied = 0; copied < from.size(); ) {
                requireWanted(wanted);
                copied += from.transferTo(copied, STEP_BYTES, to.getChannel());
            }
            to.getChannel().force(true);
            requireWanted(wanted);
        } catch (IOException e) {
            Files.deleteIfExists(unfinished); // the disk may be full
            throw IoErrors.writing(target, e);
        }
        Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
        Progress.sync(directory);
        if (isNew) {
            Progress.sync(directory.resolveSibling(""));
            Progress.sync(root);
        }
    }

    /** The file system may have blocked for so long that another process has taken over the archive. */
    private static void requireWanted(Wanted wanted) throws InterruptedIOException {
        if (!wanted.isWanted()) {
            throw new InterruptedIOException("cancelled");
        }
    }

    @Override
    public boolean has(Manifest.RowFile rows) throws IOException {
        Path stored = archive().rows(rows);
        return Files.exists(stored) && Files.size(stored) == rows.bytes();
    }

    @Override
    public Closeable beginBase(long sequence, Wanted wanted) throws IOException {
        return archive().lock();
    }

    /** Deletes the files of the failed base backup, which would take the space that the WAL needs. */
    @Override
    public void aborted() throws IOException {
        Archive archive = archive();
        List<Manifest> bases = new ArrayList<>();
        for (Path file : archive.manifests()) {
            bases.add(archive.base(file));
        }
        Pruning.deleteRows(archive, bases, archive.pending());
    }

    @Override
    public long sequence() throws IOException {
        Archive archive = archive();
        long max = archive.histories().stream()
                .mapToLong(Moments::ofFileName)
                .max()
                .orElse(0);
        for (Path file : archive.manifests()) {
            try {
                max = Math.max(max, Manifest.read(file).lineage().sequence());
            } catch (CorruptBackupException | NoSuchFileException e) { // must not prevent new backups
                max = Math.max(max, Moments.ofFileName(Archive.name(file)));
            }
        }
        return max;
    }

    @Override
    public boolean hasWalAfter(String history, long offset) throws IOException {
        return archive().partFiles(history).stream().anyMatch(file -> LogPart.fromOf(file) >= offset);
    }
}
