package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.StoreFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Turns a failed background compaction into a failure of the store, and keeps it from failing the next start.
 *
 * <p>RocksDB accepts no writes after a compaction has read a corrupt block, and repeats that compaction as soon as it
 * is opened again. A start needs to write. So the empty file {@code HOLD-COMPACTIONS} records such a failure, and
 * automatic compactions then wait until the store is in service.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BackgroundErrors {
    private static final String MARKER = "HOLD-COMPACTIONS";
    private static final String DISABLE = "disable_auto_compactions";

    private final RocksDatabase database;
    private final Path directory;
    private volatile boolean isHolding;
    private volatile boolean isInService;

    /** Watches a database that was opened with the {@link #startOptions} for these options. */
    public BackgroundErrors(RocksDatabase database, Path directory, RocksOptions options) {
        this.database = database;
        this.directory = directory;
        this.isHolding = mustHold(directory, options);
    }

    private static boolean mustHold(Path directory, RocksOptions options) {
        return Files.exists(directory.resolve(MARKER)) && !new OptionString(options.familyOptions()).has(DISABLE);
    }

    /** Returns the options with which a store is opened. */
    static RocksOptions startOptions(Path directory, RocksOptions options) {
        return mustHold(directory, options) ? options.withFamilyOption(DISABLE + "=true") : options;
    }

    /** Records that recovery has ended. */
    public void inService() {
        isInService = true;
    }

    /** Throws the error that has stopped RocksDB from accepting writes, if the store is in service. Call it periodically. */
    public void check() {
        if (!isInService) {
            return;
        }
        if (isHolding) {
            database.resumeCompactions();
            database.work("resume compactions", db -> Files.deleteIfExists(directory.resolve(MARKER)));
            isHolding = false;
        }
        if (database.property(Family.SYSTEM, "rocksdb.background-errors") > 0) {
            try {
                database.work("compact its files", BackgroundErrors::probe);
            } catch (CorruptStoreException e) {
                throw recorded(e);
            }
        }
    }

    /** RocksDB reveals a background error only to a writer. */
    private static void probe(RocksDB db) throws RocksDBException {
        try (WriteBatch nothing = new WriteBatch();
                WriteOptions probing = new WriteOptions().setDisableWAL(true).setNoSlowdown(true)) {
            db.write(probing, nothing);
        } catch (RocksDBException e) {
            // A write stall ends by itself, and RocksDB recovers from a full disk.
            if (!RocksFailures.isDeclined(e) && !(RocksFailures.of("write", e) instanceof StoreFullException)) {
                throw e;
            }
        }
    }

    /** Records for the next start that corruption has stopped the writes, and returns the failure. */
    public CorruptStoreException recorded(CorruptStoreException failure) {
        try {
            Files.write(directory.resolve(MARKER), new byte[0]);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
        return failure;
    }
}
