package io.cairn.server.backup.archive;

import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.backup.storage.DurableFiles;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.backup.storage.Storage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Base backups and archived WAL, in a directory or on object storage.
 *
 * <pre>
 *   CAIRN-BACKUP                          'cairn backup 1' LF; version 2 once it has encrypted files
 *   ARCHIVE-ID                            the {@link ArchiveId} of an encrypted archive
 *   OWNER                                 the server that writes to it; readers ignore it
 *   PROBE                                 asks that server whether it is still running; readers ignore it
 *   bases/TIME-CHECKSUM                   the {@link Manifest} of a base backup
 *   rows/SHA-256                          a data file of one or more base backups
 *   log/HISTORY/OFFSET-CHECKSUM.log.lz4   a {@link LogPart}
 *   heartbeats/HISTORY                    the latest {@link Heartbeat} of a history
 *   settings/SEQUENCE-CHECKSUM            the {@link ArchivedSettings}
 *   pending/SEQUENCE                      announces a base backup whose writer cannot take the lock:
 *                                         archive-command, or a server that writes to a bucket
 *   LOCK                                  locked while a base backup is written or the archive is pruned
 * </pre>
 *
 * <p>The name of a base backup, a data file or a part identifies its contents, so a destination that overwrites files loses nothing. Names of format
 * version 1 lack the checksum. Files with any other name, such as the temporary files of rsync, are neither read nor
 * deleted.
 *
 * <p>A manifest, data file, part, heartbeat or settings file may be an {@link EncryptedFile}, whose name the {@link Encryptor}
 * derives from the one above. The other files say nothing about the data. The version of the mark only keeps out servers without
 * a key, and earlier releases: readers do not trust it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Archive {
    public static final String BASES = "bases";
    static final String ROWS = "rows";
    static final String LOG = "log";
    static final String PENDING = "pending";
    private static final String HEARTBEATS = "heartbeats";

    /** The command that makes a server the owner of an archive, which errors name as their remedy. */
    public static final String CLAIM_COMMAND = "cairn backup claim";

    public static final String MARK = "CAIRN-BACKUP";
    private static final String KIND = "cairn backup";
    private static final int VERSION = 1;
    private static final int ENCRYPTED_VERSION = 2;
    private static final String LOCK = "LOCK";

    /** The contents of the file {@link #MARK}. */
    public static final String MARK_TEXT = KIND + " " + VERSION + "\n";

    /** The contents of that file in an encrypted archive. */
    public static final String ENCRYPTED_MARK_TEXT = KIND + " " + ENCRYPTED_VERSION + "\n";

    /** The contents of an announcement. */
    public static final String PENDING_TEXT = "cairn pending 1\n";

    private static final Pattern BASE_NAME =
            Pattern.compile(Moments.FILE_NAME_REGEX + "(-[0-9a-f]{8})?" + KeySuffix.OPTIONAL_REGEX);
    private static final Pattern HISTORY_NAME = Pattern.compile(Moments.FILE_NAME_REGEX + "-[0-9a-f]{8}");
    private static final Pattern ROWS_NAME = Pattern.compile("[0-9a-f]{64}" + KeySuffix.OPTIONAL_REGEX);
    private static final Pattern HEARTBEAT_NAME = Pattern.compile(HISTORY_NAME.pattern() + KeySuffix.OPTIONAL_REGEX);
    private static final Pattern PENDING_NAME = Pattern.compile("[0-9]{1,18}");

    private final Storage storage;
    private final ArchiveKeys keys;
    private final boolean isEncrypted;
    private final ArchiveId id;
    private final EncryptedFile decoder;

    private Archive(Storage storage, ArchiveKeys keys, boolean isEncrypted) {
        this.storage = storage;
        this.keys = keys;
        this.isEncrypted = isEncrypted;
        this.id = new ArchiveId(storage);
        this.decoder = new EncryptedFile(keys, id);
    }

    /** Opens an existing archive, given its directory or URL. */
    public static Archive open(String location) throws IOException {
        return open(location, ArchiveKeys.NONE);
    }

    public static Archive open(String location, ArchiveKeys keys) throws IOException {
        return open(Locations.ofTool(location), keys);
    }

    public static Archive open(Storage storage, ArchiveKeys keys) throws IOException {
        return open(storage, keys, "check the location of the archive");
    }

    /** @param remedy the advice if there is no archive */
    public static Archive open(Storage storage, ArchiveKeys keys, String remedy) throws IOException {
        String mark = mark(storage);
        if (mark == null) {
            boolean exists = storage.isRemote() || new ArchiveFile(storage, "").exists();
            throw new IOException(storage.describe("")
                    + (exists ? " holds no backups: it has no file " + MARK : " does not exist")
                    + "; " + remedy);
        }
        return new Archive(storage, keys, mark.equals(ENCRYPTED_MARK_TEXT));
    }

    /** Returns whether a storage holds an archive. */
    public static boolean exists(Storage storage) throws IOException {
        return mark(storage) != null;
    }

    /** Opens an archive, or creates one at a location that is empty apart from hidden files. */
    public static Archive make(String location) throws IOException {
        return make(Locations.ofTool(location));
    }

    public static Archive make(Storage storage) throws IOException {
        if (mark(storage) == null) {
            storage.create();
            if (!storage.list("").stream()
                    .allMatch(entry -> entry.name().matches("[.].*|lost[+]found|" + MARK + DurableFiles.NEXT))) {
                throw new IOException(storage.describe("") + " is not empty, and holds no backups: choose another one");
            }
            storage.putIfAbsent(MARK_TEXT, MARK); // another server may have marked it as encrypted meanwhile
        }
        return open(storage, ArchiveKeys.NONE);
    }

    /** The contents of the file {@link #MARK}, or null if it does not exist. Fails if it is corrupt or of a newer version. */
    private static @Nullable String mark(Storage storage) throws IOException {
        ArchiveFile mark = new ArchiveFile(storage, MARK);
        String text;
        try {
            text = mark.text();
        } catch (NoSuchFileException e) {
            return null;
        }
        Lines.parse(mark, text, KIND, ENCRYPTED_VERSION);
        if (!text.equals(MARK_TEXT) && !text.equals(ENCRYPTED_MARK_TEXT)) {
            throw new CorruptBackupException(mark, "is damaged");
        }
        return text;
    }

    /** The absolute path or the URL. */
    public String location() {
        return storage.locate("");
    }

    public Storage storage() {
        return storage;
    }

    // ---- encryption

    public ArchiveKeys keys() {
        return keys;
    }

    /**
     * Prepares the archive for files that are encrypted with the first key. Calls must not overlap.
     *
     * @return null if there are no keys
     * @throws ArchiveKeyException if there are none, but the archive is encrypted
     */
    public @Nullable Encryptor encryptor() throws IOException {
        if (keys.isEmpty()) {
            if (isEncrypted) {
                throw withoutKey(location());
            }
            return null;
        }
        if (!isEncrypted) {
            storage.put(ENCRYPTED_MARK_TEXT, MARK);
        }
        return new Encryptor(keys, id.readOrCreate(this::allManifests));
    }

    /** Fails if a writer without keys would add plain files to encrypted ones, even if the mark has been replaced. */
    public void requireKeyIfEncrypted() throws IOException {
        if (keys.isEmpty() && (isEncrypted || !lockedManifests().isEmpty())) {
            throw withoutKey(location());
        }
    }

    /** The error for a server without a key. */
    public static ArchiveKeyException withoutKey(String archive) {
        return new ArchiveKeyException(
                "the archive " + archive + " is encrypted, and this server has no archive-key-file:"
                        + " set it or, to stop encrypting, name a new archive");
    }

    // ---- names

    public ArchiveFile file(String name) {
        return decoded(new ArchiveFile(storage, name));
    }

    private ArchiveFile decoded(ArchiveFile stored) {
        return KeySuffix.idOf(stored).isEmpty() ? stored : stored.decodedBy(decoder);
    }

    public ArchiveFile manifest(Manifest base) {
        return file(manifestName(base));
    }

    ArchiveFile rows(Manifest.RowFile rows) {
        return file(rowsName(rows.stored()));
    }

    /** The end of a history's name, which the successive histories of one server share. */
    public static String writerOf(String history) {
        return history.substring(history.lastIndexOf('-') + 1);
    }

    public static String pendingName(long sequence) {
        return PENDING + "/" + sequence;
    }

    public static String heartbeatName(String history) {
        return HEARTBEATS + "/" + history;
    }

    public static String manifestName(Manifest base) {
        return BASES + "/" + base.name() + KeySuffix.of(base.keyId());
    }

    public static String rowsName(String sum) {
        return ROWS + "/" + sum;
    }

    public static String partName(LogPart part) {
        return partName(part.history(), part.from(), part.checksum());
    }

    static String partName(String history, long from, String checksum) {
        return LOG + "/" + history + "/" + LogPart.fileName(from, checksum);
    }

    // ---- listings, sorted by name

    /** The manifests that are plain or whose key is known. */
    public List<ArchiveFile> manifests() throws IOException {
        return allManifests().stream().filter(file -> !keys.lacksKeyOf(file)).toList();
    }

    /** The other manifests. */
    public List<ArchiveFile> lockedManifests() throws IOException {
        return allManifests().stream().filter(keys::lacksKeyOf).toList();
    }

    public List<ArchiveFile> allManifests() throws IOException {
        return list(BASES, BASE_NAME.asMatchPredicate());
    }

    List<ArchiveFile> rowFiles() throws IOException {
        return list(ROWS, ROWS_NAME.asMatchPredicate());
    }

    /** Data files whose copy is in progress or was interrupted. */
    List<ArchiveFile> unfinishedRowFiles() throws IOException {
        return list(ROWS, name -> name.matches(ROWS_NAME.pattern() + Pattern.quote(Storage.UNFINISHED)));
    }

    public List<ArchiveFile> pending() throws IOException {
        return list(PENDING, PENDING_NAME.asMatchPredicate());
    }

    List<ArchiveFile> heartbeats() throws IOException {
        return list(HEARTBEATS, HEARTBEAT_NAME.asMatchPredicate());
    }

    public List<String> histories() throws IOException {
        return list(LOG, HISTORY_NAME.asMatchPredicate()).stream()
                .map(ArchiveFile::name)
                .toList();
    }

    public List<ArchiveFile> partFiles(String history) throws IOException {
        return list(LOG + "/" + history, LogPart.NAME.asMatchPredicate());
    }

    /** The files in the archive's subdirectories that are not part of it. */
    public List<ArchiveFile> strayFiles() throws IOException {
        List<ArchiveFile> stray = new ArrayList<>();
        stray.addAll(list(BASES, BASE_NAME.asMatchPredicate().negate()));
        stray.addAll(list(ROWS, ROWS_NAME.asMatchPredicate().negate()));
        stray.addAll(list(LOG, HISTORY_NAME.asMatchPredicate().negate()));
        for (String history : histories()) {
            stray.addAll(
                    list(LOG + "/" + history, LogPart.NAME.asMatchPredicate().negate()));
        }
        stray.removeIf(file -> file.name().endsWith(Storage.UNFINISHED));
        return stray;
    }

    List<ArchiveFile> list(String directory, Predicate<String> names) throws IOException {
        return storage.list(directory).stream()
                .map(entry -> decoded(new ArchiveFile(storage, entry)))
                .filter(file -> names.test(file.name()))
                .sorted(Comparator.comparing(ArchiveFile::name))
                .toList();
    }

    // ---- reading

    /** Reads a manifest and checks that it has the right name. */
    public Manifest base(ArchiveFile manifest) throws IOException {
        Manifest base = Manifest.read(manifest);
        if (!manifestName(base).equals(manifest.path())) {
            throw new CorruptBackupException(manifest, "has the wrong contents: it describes " + base.name());
        }
        return base;
    }

    /** Reads the header of a WAL part and checks that it has the right name. */
    public LogPart part(String history, ArchiveFile file) throws IOException {
        LogPart part = LogPart.read(file, LogPart.checksumOf(file));
        if (!part.history().equals(history) || part.from() != LogPart.fromOf(file)) {
            throw new CorruptBackupException(
                    file, "has the wrong contents: it holds history " + part.history() + " from offset " + part.from());
        }
        return part;
    }

    /** Checks that the data files of a base backup exist; returns them by name. */
    public Map<String, ArchiveFile> requireFiles(Manifest base) throws IOException {
        Map<String, ArchiveFile> stored = new HashMap<>();
        list(ROWS, name -> true).forEach(file -> stored.put(file.name(), file));
        for (Manifest.RowFile file : base.files()) {
            if (!stored.containsKey(file.stored())) {
                throw missing(file, base);
            }
        }
        return stored;
    }

    /** Checks that the data files of a base backup exist and have the right sizes. */
    public void requireComplete(Manifest base) throws IOException {
        Map<String, ArchiveFile> stored = requireFiles(base);
        for (Manifest.RowFile file : base.files()) {
            long bytes = Objects.requireNonNull(stored.get(file.stored())).size();
            if (bytes != file.bytes()) {
                throw new CorruptBackupException(
                        rows(file),
                        "is damaged: it has " + bytes + " bytes, and base backup " + base.name() + " needs "
                                + file.bytes());
            }
        }
    }

    CorruptBackupException missing(Manifest.RowFile file, Manifest base) {
        return new CorruptBackupException(rows(file), "is missing: base backup " + base.name() + " needs it");
    }

    /**
     * Locks the archive against base backups and pruning; returns null if its storage has no locks.
     *
     * @throws IOException if it is locked already, or is not writable
     */
    @Nullable
    public Closeable lock() throws IOException {
        return storage.lock(LOCK);
    }
}
