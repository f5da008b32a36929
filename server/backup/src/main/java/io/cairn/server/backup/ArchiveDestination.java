package io.cairn.server.backup;

import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.ArchiveKeyException;
import io.cairn.server.backup.archive.ArchiveKeys;
import io.cairn.server.backup.archive.ArchivedSettings;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.Encryptor;
import io.cairn.server.backup.archive.KeySuffix;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.archive.Pruning;
import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.backup.storage.Cancellation;
import io.cairn.server.backup.storage.DirectoryStorage;
import io.cairn.server.backup.storage.Storage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores files in an {@link Archive} that the server can also read.
 *
 * <p><i>Thread-safe.</i>
 */
final class ArchiveDestination implements Destination {
    private static final String IF_MISSING =
            "check the location of the archive and that it is mounted or, if it is lost," + " run "
                    + Archive.CLAIM_COMMAND + " to start a new archive";

    private final Storage storage;
    private final @Nullable Ownership ownership;
    private final Encryption encryption;

    /** A destination for standalone base backups, which has no owner. */
    ArchiveDestination(Storage storage, Encryption encryption) {
        this(storage, null, encryption);
    }

    ArchiveDestination(Storage storage, @Nullable Ownership ownership, Encryption encryption) {
        this.encryption = encryption;
        this.storage = storage;
        this.ownership = ownership;
    }

    /** Opens the archive for each operation, because its file system may be unmounted at any time. */
    Archive archive() throws IOException {
        ArchiveKeys keys = encryption.keys();
        return ownership == null ? Archive.open(storage, keys) : Archive.open(storage, keys, IF_MISSING);
    }

    /** Whether another storage is the same place. */
    boolean isAt(Storage other) throws IOException {
        return storage.isSameAs(other);
    }

    /** An archive that has been used is not created again, because an unmounted file system looks empty too. */
    @Override
    public void acquire(
            @Nullable Progress known, String staged, RunMark.Predecessor predecessor, Cancellation cancellation)
            throws IOException {
        Ownership own = Objects.requireNonNull(ownership);
        if (known == null) {
            Archive.make(storage);
        }
        Archive archive = archive();
        archive.requireKeyIfEncrypted();
        requireOwn(own, archive, known, staged);
        if (predecessor != RunMark.Predecessor.ENDED && own.isRecorded()) {
            own.requireEnded(predecessor, cancellation);
            requireOwn(own, archive, known, staged); // the archive may have changed during a probe
        }
        own.take(cancellation);
    }

    private static void requireOwn(Ownership own, Archive archive, @Nullable Progress known, String staged)
            throws IOException {
        boolean isRecorded = own.isRecorded();
        if (known == null ? !isRecorded && !histories(archive).isEmpty() : isAhead(archive, known, staged)) {
            throw own.refusal(
                    known == null
                            ? "holds the history of another server"
                            : "is ahead of this server, which is a copy of another one or was reset to an earlier state");
        }
    }

    private static boolean isAhead(Archive archive, Progress known, String staged) throws IOException {
        long sequence = Moments.ofFileName(known.history());
        return histories(archive).stream().anyMatch(history -> Moments.ofFileName(history) > sequence)
                || archive.partFiles(known.history()).stream()
                        .anyMatch(file -> LogPart.fromOf(file) >= known.position()
                                && !staged.endsWith("/" + file.parentName() + "/" + KeySuffix.strip(file)));
    }

    /** The histories that have WAL or a base backup in an archive. */
    static Set<String> histories(Archive archive) throws IOException {
        Set<String> histories = new HashSet<>(archive.histories());
        readableBases(archive).forEach(base -> histories.add(base.history()));
        histories.remove("");
        return histories;
    }

    @Override
    public void claim(Cancellation cancellation) throws IOException {
        Archive.make(storage);
        archive().requireKeyIfEncrypted();
        Objects.requireNonNull(ownership).claim(cancellation);
    }

    @Override
    public void requireOwned() throws IOException {
        owned();
    }

    private Archive owned() throws IOException {
        Archive archive = archive();
        if (ownership != null) {
            ownership.require();
        }
        return archive;
    }

    @Override
    public String keyId() throws IOException {
        return encryption.keys().firstId();
    }

    @Override
    public @Nullable Encryptor encryptor() throws IOException {
        Archive archive = owned();
        synchronized (this) { // the first call creates the ID of the archive
            return archive.encryptor();
        }
    }

    @Override
    public void answerProbe() throws IOException {
        Objects.requireNonNull(ownership).answerProbe();
    }

    @Override
    public String place() {
        return storage.locate("");
    }

    @Override
    public void put(Path file, String name, Cancellation cancellation) throws IOException {
        Encryptor encryptor = encryptor();
        if (encryptor == null) {
            storage.put(file, name, cancellation);
        } else if (storage instanceof DirectoryStorage directory) {
            String path = encryptor.path(name);
            directory.put(to -> encryptor.write(file, path, to, cancellation), path, cancellation);
        } else {
            encryption.sendCopy(encryptor, file, name, cancellation, storage::put);
        }
    }

    @Override
    public boolean has(Manifest.RowFile rows) throws IOException {
        try {
            String name = Archive.rowsName(rows.stored());
            return (encryption.isEnabled() ? archive().file(name).size() : storage.size(name)) == rows.bytes();
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public Closeable beginBase(long sequence, Cancellation cancellation) throws IOException {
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
        long max = new ArchivedSettings(archive).sequence();
        for (String history : archive.histories()) {
            max = Math.max(max, Math.max(Moments.ofFileName(history), lastWriteMillis(archive, history)));
        }
        for (ArchiveFile file : archive.allManifests()) {
            try {
                max = Math.max(max, Manifest.read(file).lineage().sequence());
            } catch (CorruptBackupException
                    | ArchiveKeyException
                    | NoSuchFileException e) { // must not prevent new backups
                max = Math.max(max, Moments.ofFileName(file.name()));
            }
        }
        return max;
    }

    /** A new history must start after this time, or it would seem to overlap one whose server's clock was ahead. */
    private static long lastWriteMillis(Archive archive, String history) throws IOException {
        List<ArchiveFile> parts = archive.partFiles(history);
        try {
            return parts.isEmpty()
                    ? 0
                    : archive.part(history, parts.get(parts.size() - 1)).lastMillis();
        } catch (CorruptBackupException | ArchiveKeyException | NoSuchFileException e) {
            return 0; // such a part is in no timeline
        }
    }

    /** The parts are listed first: a prune deletes the latest one only after a base backup has covered it. */
    @Override
    public boolean hasLost(Progress known) throws IOException {
        Archive archive = archive();
        boolean hasLastPart = !known.end().isChained()
                || archive.partFiles(known.history()).stream()
                        .anyMatch(file ->
                                LogPart.checksumOf(file).equals(known.end().checksum()));
        long baseOffset = readableBases(archive).stream()
                .filter(base -> base.history().equals(known.history()))
                .mapToLong(Manifest::offset)
                .max()
                .orElse(-1);
        if (baseOffset < known.baseOffset()
                && archive.lockedManifests().stream()
                        .anyMatch(file -> Moments.ofFileName(file.name()) == known.baseMillis())) {
            baseOffset = known.baseOffset(); // its key has left the key file, but may be kept elsewhere
        }
        return (known.baseMillis() != 0 && baseOffset < 0) || (!hasLastPart && baseOffset < known.position());
    }

    private static List<Manifest> readableBases(Archive archive) throws IOException {
        List<Manifest> bases = new ArrayList<>();
        for (ArchiveFile file : archive.manifests()) {
            try {
                bases.add(archive.base(file));
            } catch (CorruptBackupException | NoSuchFileException e) {
                // It has been pruned, or verify reports it. Neither must prevent new backups.
            }
        }
        return bases;
    }
}
