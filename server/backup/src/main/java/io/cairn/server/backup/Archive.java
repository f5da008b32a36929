package io.cairn.server.backup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A directory of backups.
 *
 * <pre>
 *   CAIRN-BACKUP                          'cairn backup 1' LF
 *   bases/TIME-CHECKSUM                   the {@link Manifest} of a base backup
 *   rows/SHA-256                          a data file of one or more base backups
 *   log/HISTORY/OFFSET-CHECKSUM.log.lz4   a {@link LogPart}
 *   pending/SEQUENCE                      announces a base backup that is sent by archive-command,
 *                                         which cannot take the lock
 *   LOCK                                  locked while a base backup is written or the archive is pruned
 * </pre>
 *
 * <p>A name identifies the contents of its file, so a destination that overwrites files loses nothing. Names of format
 * version 1 lack the checksum. Files with any other name, such as the temporary files of rsync, are neither read nor
 * deleted.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Archive {
    static final String BASES = "bases";
    static final String ROWS = "rows";
    static final String LOG = "log";
    static final String PENDING = "pending";

    static final String MARK = "CAIRN-BACKUP";
    private static final String KIND = "cairn backup";
    private static final int VERSION = 1;
    private static final String LOCK = "LOCK";

    /** The contents of the file {@link #MARK}. */
    static final String MARK_TEXT = KIND + " " + VERSION + "\n";

    /** The suffix of a file that is still being written. */
    static final String UNFINISHED = ".unfinished";

    private static final Pattern BASE_NAME = Pattern.compile(Moments.FILE_NAME_REGEX + "(-[0-9a-f]{8})?");
    private static final Pattern HISTORY_NAME = Pattern.compile(Moments.FILE_NAME_REGEX + "-[0-9a-f]{8}");
    private static final Pattern ROWS_NAME = Pattern.compile("[0-9a-f]{64}");
    private static final Pattern PENDING_NAME = Pattern.compile("[0-9]{1,18}");

    private final Path root;

    private Archive(Path root) {
        this.root = root;
    }

    /** Opens an existing archive. */
    public static Archive open(Path root) throws IOException {
        Path mark = root.resolve(MARK);
        if (!exists(mark)) {
            throw new IOException("directory " + root
                    + (Files.exists(root) ? " holds no backups: it has no file " + MARK : " does not exist"));
        }
        String text = Files.readString(mark, StandardCharsets.ISO_8859_1); // decodes corrupt bytes too
        Lines.parse(mark, text, KIND, VERSION);
        if (!text.equals(MARK_TEXT)) {
            throw new CorruptBackupException(mark, "is damaged");
        }
        return new Archive(root);
    }

    /** Opens an archive, or creates one in a directory that is empty apart from hidden files. */
    public static Archive make(Path root) throws IOException {
        if (!exists(root.resolve(MARK))) {
            Files.createDirectories(root);
            if (!list(root, name -> !name.matches("[.].*|lost[+]found|" + MARK + Progress.NEXT))
                    .isEmpty()) {
                throw new IOException("directory " + root + " is not empty, and holds no backups: choose another one");
            }
            Progress.write(root.resolve(MARK), MARK_TEXT);
        }
        return open(root);
    }

    /** Unlike {@link Files#exists}, this does not mistake a permission or I/O error for a missing file. */
    static boolean exists(Path file) throws IOException {
        try {
            Files.readAttributes(file, BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** The directory. */
    public Path root() {
        return root;
    }

    // ---- names

    Path manifest(String base) {
        return root.resolve(BASES).resolve(base);
    }

    Path rows(Manifest.RowFile file) {
        return root.resolve(ROWS).resolve(file.sum());
    }

    static String manifestName(Manifest base) {
        return BASES + "/" + base.name();
    }

    static String rowsName(String sum) {
        return ROWS + "/" + sum;
    }

    static String partName(LogPart part) {
        return partName(part.history(), part.from(), part.checksum());
    }

    static String partName(String history, long from, String checksum) {
        return LOG + "/" + history + "/" + LogPart.fileName(from, checksum);
    }

    static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    // ---- listings, sorted by name

    List<Path> manifests() throws IOException {
        return list(root.resolve(BASES), BASE_NAME.asMatchPredicate());
    }

    List<Path> rowFiles() throws IOException {
        return list(root.resolve(ROWS), ROWS_NAME.asMatchPredicate());
    }

    /** Data files whose copy is in progress or was interrupted. */
    List<Path> unfinishedRowFiles() throws IOException {
        return list(root.resolve(ROWS), name -> name.matches(ROWS_NAME.pattern() + Pattern.quote(UNFINISHED)));
    }

    List<Path> pending() throws IOException {
        return list(root.resolve(PENDING), PENDING_NAME.asMatchPredicate());
    }

    List<String> histories() throws IOException {
        return list(root.resolve(LOG), HISTORY_NAME.asMatchPredicate()).stream()
                .map(Archive::name)
                .toList();
    }

    List<Path> partFiles(String history) throws IOException {
        return list(root.resolve(LOG).resolve(history), LogPart.NAME.asMatchPredicate());
    }

    /** The files in the archive's subdirectories that are not part of it. */
    List<Path> strayFiles() throws IOException {
        List<Path> stray = new ArrayList<>();
        stray.addAll(list(root.resolve(BASES), BASE_NAME.asMatchPredicate().negate()));
        stray.addAll(list(root.resolve(ROWS), ROWS_NAME.asMatchPredicate().negate()));
        stray.addAll(list(root.resolve(LOG), HISTORY_NAME.asMatchPredicate().negate()));
        for (String history : histories()) {
            stray.addAll(list(
                    root.resolve(LOG).resolve(history),
                    LogPart.NAME.asMatchPredicate().negate()));
        }
        stray.removeIf(file -> name(file).endsWith(UNFINISHED));
        return stray;
    }

    private static List<Path> list(Path directory, Predicate<String> names) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> names.test(name(file))).sorted().toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    // ---- reading

    /** Reads a manifest and checks that it has the right name. */
    Manifest base(Path manifest) throws IOException {
        Manifest base = Manifest.read(manifest);
        if (!base.name().equals(name(manifest))) {
            throw new CorruptBackupException(manifest, "has the wrong contents: it describes " + base.name());
        }
        return base;
    }

    /** Reads the header of a WAL part and checks that it has the right name. */
    LogPart part(String history, Path file) throws IOException {
        LogPart part = LogPart.read(file, LogPart.checksumOf(file));
        if (!part.history().equals(history) || part.from() != LogPart.fromOf(file)) {
            throw new CorruptBackupException(
                    file, "has the wrong contents: it holds history " + part.history() + " from offset " + part.from());
        }
        return part;
    }

    /** Checks that the data files of a base backup exist. */
    void requireFiles(Manifest base) throws IOException {
        for (Manifest.RowFile file : base.files()) {
            if (!exists(rows(file))) {
                throw missing(file, base);
            }
        }
    }

    CorruptBackupException missing(Manifest.RowFile file, Manifest base) {
        return new CorruptBackupException(rows(file), "is missing: base backup " + base.name() + " needs it");
    }

    /**
     * Locks the archive against base backups and pruning.
     *
     * @throws IOException if it is locked already, or is not writable
     */
    Closeable lock() throws IOException {
        FileChannel channel = FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        @Nullable FileLock lock = null;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            // locked by this process; reported below
        } finally {
            if (lock == null) {
                channel.close();
            }
        }
        if (lock == null) {
            throw new IOException("directory " + root + " is in use: a base backup or a prune is in progress");
        }
        return channel;
    }
}
