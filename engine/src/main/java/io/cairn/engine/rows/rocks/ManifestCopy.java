package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.OpenFile;
import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a second copy of the manifest of an open database, in the file {@code copy-of-MANIFEST-N}. Without a manifest
 * no file of the database can be used, and RocksDB's Java API has no call that writes a new one.
 *
 * <p>A manifest is append-only, and only verified records are copied. The intact beginning of the copy, followed by the
 * rest of the manifest, is therefore always a complete manifest, however old the copy is.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ManifestCopy {
    private static final Logger LOG = LoggerFactory.getLogger(ManifestCopy.class);
    private static final String MANIFEST = "MANIFEST-";
    private static final String PREFIX = "copy-of-";
    private static final String CURRENT = "CURRENT";

    private final RocksDatabase database;
    private final Path directory;
    private final Directory files;

    // Guarded by this.
    private String name = "";
    private long liveBytes;
    private long copiedBytes;
    private boolean isFailing;

    public ManifestCopy(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
        this.files = FsDirectory.existing(directory);
    }

    /** Copies the records that were appended since the last call. After an I/O error, the next call repeats that. */
    public synchronized void update() {
        try {
            if (name.isEmpty() || directory.resolve(name).toFile().length() != copiedBytes) {
                refresh();
                copyNewRecords();
            }
            isFailing = false;
        } catch (IOException e) {
            if (!isFailing) {
                LOG.warn("cannot update the copy of the manifest; will retry reason=\"{}\"", e.toString());
            }
            isFailing = true;
        }
    }

    private void refresh() {
        database.work("list its files", db -> {
            RocksDB.LiveFiles live = db.getLiveFiles(false);
            String current = live.files.stream()
                    .map(file -> file.substring(file.lastIndexOf('/') + 1))
                    .filter(file -> file.startsWith(MANIFEST))
                    .findFirst()
                    .orElseThrow();
            copiedBytes = current.equals(name) ? copiedBytes : 0;
            name = current;
            liveBytes = live.manifestFileSize;
        });
    }

    private void copyNewRecords() throws IOException {
        long intact = ManifestFile.intactEnd(files, name, copiedBytes, liveBytes);
        if (intact == copiedBytes) {
            return;
        }
        if (copiedBytes == 0) {
            for (String file : files.list()) {
                if (file.startsWith(PREFIX)) {
                    Files.delete(directory.resolve(file));
                }
            }
        }
        try (OpenFile manifest = files.openRead(name);
                OpenFile copy = copiedBytes == 0 ? files.create(PREFIX + name) : files.openWrite(PREFIX + name)) {
            manifest.copyTo(copy, copiedBytes, intact);
        }
        copiedBytes = intact;
    }

    /**
     * Verifies the manifest, its copy and the file CURRENT on the disk, and returns the names of those that it has
     * rewritten. A manifest that the copy cannot restore is reported as corrupt.
     */
    public synchronized List<String> scrub() {
        update();
        refresh();
        List<String> rewritten = new ArrayList<>();
        try {
            scrubManifest(rewritten);
            byte[] current = (name + "\n").getBytes(StandardCharsets.US_ASCII);
            if (!LocalFiles.hasContent(directory.resolve(CURRENT), current) && isStillCurrent()) {
                new StateFile(directory.resolve(CURRENT), ".tmp").write(name + "\n");
                rewritten.add(CURRENT);
            }
        } catch (IOException e) {
            throw RocksFailures.of("verify its manifest", e);
        }
        return rewritten;
    }

    /** RocksDB starts a new manifest when one has grown large. */
    private boolean isStillCurrent() {
        String before = name;
        refresh();
        return name.equals(before);
    }

    private void scrubManifest(List<String> rewritten) throws IOException {
        Directory disk = FsDirectory.uncached(directory);
        long bytes = liveBytes;
        long intact = ManifestFile.intactEnd(disk, name, 0, bytes);
        long intactCopy = ManifestFile.intactEnd(disk, PREFIX + name, 0, copiedBytes);
        if (intact < intactCopy && Files.exists(directory.resolve(name))) {
            // In place, because RocksDB has the file open. It only appends, after these bytes.
            try (OpenFile copy = disk.openRead(PREFIX + name);
                    OpenFile manifest = files.openWrite(name)) {
                copy.copyTo(manifest, intact, intactCopy);
                manifest.sync();
            }
            rewritten.add(name);
            intact = ManifestFile.intactEnd(disk, name, 0, bytes);
        }
        if (intact < bytes) {
            if (isStillCurrent()) {
                database.corruption().report(name, "a record at file offset " + intact + " is corrupt or missing");
            }
            return;
        }
        database.corruption().forget(List.of(name));
        if (intactCopy < copiedBytes) {
            copiedBytes = 0;
            copyNewRecords();
            rewritten.add(PREFIX + name);
        }
    }

    /**
     * Makes sure that a checkpoint can be opened with the manifest.
     *
     * @throws CorruptStoreException if the manifest is corrupt and cannot be restored
     */
    public synchronized void requireIntact() {
        refresh();
        try {
            if (ManifestFile.intactEnd(files, name, 0, liveBytes) < liveBytes) {
                scrub().forEach(file -> LOG.error("rewrote a corrupt file file={}", file));
            }
        } catch (IOException e) {
            throw RocksFailures.of("verify its manifest", e);
        }
        String problem = database.corruption().files().get(name);
        if (problem != null) {
            throw new CorruptStoreException(directory.resolve(name) + ": " + problem + CorruptStoreException.ADVICE);
        }
    }

    /**
     * Refuses a stopped store whose manifest has a corrupt record that its copy has intact. RocksDB could take that for
     * a torn tail, open an older version and delete the newer files.
     */
    static void requireNotBehindCopy(Path store) {
        try {
            Directory files = FsDirectory.existing(store);
            String name = currentName(store, files.list());
            long copied = ManifestFile.intactEnd(
                    files, PREFIX + name, 0, store.resolve(name).toFile().length());
            long intact = ManifestFile.intactEnd(files, name, 0, copied);
            if (intact < copied) {
                throw new CorruptStoreException(store.resolve(name) + ": a record at file offset " + intact
                        + " is corrupt" + CorruptStoreException.ADVICE);
            }
        } catch (IOException e) {
            throw RocksFailures.of("verify its manifest", e);
        }
    }

    /** Writes the manifest of a stopped store and a file CURRENT to another directory, as intact as the copy allows. */
    static void restore(Path store, Path target) throws IOException {
        Directory source = FsDirectory.existing(store);
        String name = currentName(store, source.list());
        long copied = ManifestFile.intactEnd(source, PREFIX + name, 0, Long.MAX_VALUE);
        try (OpenFile restored = FsDirectory.existing(target).create(name)) {
            if (copied > 0) {
                try (OpenFile copy = source.openRead(PREFIX + name)) {
                    copy.copyTo(restored, 0, copied);
                }
            }
            if (store.resolve(name).toFile().length() > copied) {
                try (OpenFile manifest = source.openRead(name)) {
                    manifest.copyTo(restored, copied, manifest.size());
                }
            }
        }
        Files.writeString(target.resolve(CURRENT), name + "\n");
    }

    /** The manifest that CURRENT names, or the newest one if that file is corrupt or missing. */
    private static String currentName(Path store, List<String> names) throws IOException {
        List<String> manifests = names.stream()
                .map(file -> file.startsWith(PREFIX) ? file.substring(PREFIX.length()) : file)
                .filter(file -> file.matches(MANIFEST + "[0-9]+"))
                .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                .toList();
        if (manifests.isEmpty()) {
            throw new IOException("row store " + store + " has no manifest: restore a backup");
        }
        for (String manifest : manifests) {
            if (LocalFiles.hasContent(store.resolve(CURRENT), (manifest + "\n").getBytes(StandardCharsets.US_ASCII))) {
                return manifest;
            }
        }
        return manifests.get(manifests.size() - 1);
    }
}
