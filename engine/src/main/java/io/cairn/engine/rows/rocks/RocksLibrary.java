package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. {@link RocksDB#loadLibrary()} alone hides the cause of a failure from later calls,
 * and with {@value #DIRECTORY} it unpacks the library under one name for all processes, which then load each other's
 * incomplete files.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksLibrary {
    private static final String DIRECTORY = "ROCKSDB_SHAREDLIB_DIR";

    private static boolean isLoaded;

    private RocksLibrary() {}

    /** @throws StorageException if there is no library for this system, or if it cannot be unpacked or loaded */
    static synchronized void load() {
        if (isLoaded) {
            return;
        }
        try {
            NativeLibraryLoader.getInstance().loadLibrary(privateDirectory());
        } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
            throw new StorageException(
                    "cannot load RocksDB's native library on " + System.getProperty("os.name") + " "
                            + System.getProperty("os.arch") + " (" + e + "): if the temporary directory is full,"
                            + " read-only or mounted noexec, name another one in the environment variable " + DIRECTORY
                            + "; engine memory does not need the library",
                    e);
        }
        RocksDB.loadLibrary();
        isLoaded = true;
    }

    /** Returns the version of RocksDB, which loads the library. */
    public static String version() {
        load();
        return RocksDB.rocksdbVersion().toString();
    }

    /** Returns null if RocksDB should create a temporary file. */
    private static @Nullable String privateDirectory() throws IOException {
        String shared = System.getenv(DIRECTORY);
        if (shared == null || shared.isEmpty()) {
            return null;
        }
        Path directory = Files.createTempDirectory(Path.of(shared), "cairn-");
        directory.toFile().deleteOnExit(); // after the library, which RocksDB registers later
        return directory.toString();
    }
}
