package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Journal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at a store's directory before RocksDB opens it: a damaged one, or one whose column families are unknown, is left as it is.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDirectory.class);

    private RocksDirectory() {}

    /**
     * Makes the directory if there is none.
     *
     * @throws CorruptStoreException if RocksDB would take a damaged store for a new one
     * @throws StorageException if a newer version made it
     */
    public static void requireWhole(Path directory) {
        if (!Files.exists(directory)) {
            createDirectories(directory);
            return;
        }
        if (!Files.exists(directory.resolve("CURRENT"))) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "{*.sst,MANIFEST-*}")) {
                for (Path file : files) {
                    throw new CorruptStoreException("row store " + directory + " has " + file.getFileName()
                            + " but no file CURRENT, which names the manifest" + CorruptStoreException.ADVICE);
                }
            } catch (IOException e) {
                throw new StorageException("row store directory could not be read: " + directory, e);
            }
            return;
        }
        requireKnownFamilies(directory);
    }

    /**
     * Opens a store, and keeps its {@link Journal} only if that is as this program left it. Nobody syncs the journal, so it is whole only as long as
     * the kernel runs that took it. It may be ahead of the log in a copy of the directory, and behind the rows if a version without one has run there.
     * So a file beside it names the kernel's boot, and the file CURRENT, which RocksDB replaces whenever it is opened.
     */
    public static RocksDatabase open(Path directory, RocksOptions options, String bootId) {
        requireWhole(directory);
        Path boot = directory.resolve("BOOT");
        RocksDatabase database = null;
        try {
            boolean isAsLeft = Files.exists(boot) && Arrays.equals(Files.readAllBytes(boot), life(directory, bootId));
            deleteLog(directory);
            database = RocksDatabase.open(directory, options);
            if (!isAsLeft) {
                Journal.delete(directory);
            }
        } catch (IOException e) {
            if (database != null) {
                database.close();
            }
            throw RocksFailures.of("delete what another boot has left in " + directory, e);
        }
        try {
            Files.write(boot, life(directory, bootId));
        } catch (IOException e) {
            LOG.warn("the next start will have more of the log to run reason=\"{}\"", e.toString());
        }
        return database;
    }

    /** RocksDB's own log has rows only if an earlier version has written it. The write-ahead log leads on from what that had flushed. */
    private static void deleteLog(Path directory) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "[0-9]*.log")) {
            for (Path file : files) {
                if (Files.size(file) > 0) {
                    Files.delete(file);
                }
            }
        }
    }

    private static byte[] life(Path directory, String bootId) throws IOException {
        Path current = directory.resolve("CURRENT");
        if (!Files.exists(current)) {
            return new byte[] {0};
        }
        // Another in each copy, however it is made, and the same when the directory is moved.
        Map<String, Object> place = Files.readAttributes(current, "unix:ino,ctime");
        String manifest = Files.readString(current, StandardCharsets.ISO_8859_1);
        return (bootId + " " + place.get("ino") + " " + place.get("ctime") + " " + manifest)
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Deletes the files whose names match a pattern. */
    static void delete(Path directory, String glob) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }

    private static void requireKnownFamilies(Path directory) {
        RocksDB.loadLibrary();
        Set<String> unknown = new TreeSet<>();
        try (Options plain = new Options()) {
            for (byte[] name : RocksDB.listColumnFamilies(plain, directory.toString())) {
                unknown.add(new String(name, StandardCharsets.UTF_8));
            }
        } catch (RocksDBException e) {
            throw RocksFailures.of("open " + directory, e);
        }
        for (Family family : Family.values()) {
            unknown.remove(family.columnFamily());
        }
        if (!unknown.isEmpty()) {
            throw new StorageException(
                    "row store " + directory + " has column families that this version does not know: " + unknown
                            + "; use the newer version that made them");
        }
    }

    private static void createDirectories(Path directory) {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new StorageException("row store directory could not be made: " + directory, e);
        }
    }
}
