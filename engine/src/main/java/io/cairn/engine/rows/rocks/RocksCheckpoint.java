package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Hard links to the files of a RocksDB, opened read-only with a small cache of its own, so that reading all of it leaves
 * the live store's cache alone. Closed, it removes its links. Or a store that is only looked at.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksCheckpoint implements RowView {
    private final RocksDatabase database;
    private final Path directory;
    private final boolean links;

    private RocksCheckpoint(RocksDatabase database, Path directory, boolean links) {
        this.database = database;
        this.directory = directory;
        this.links = links;
    }

    /**
     * Opens the files in a directory.
     *
     * @param links whether these are links that were made for this, to be removed at the end
     */
    public static RocksCheckpoint open(Path directory, RocksOptions options, boolean links) {
        RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.CHECKPOINT);
        if (!links) {
            // What is flushed: the log that an earlier version has left in a store is left alone, and not found
            // elsewhere.
            tuning.databaseOptions().setWalDir(directory.resolve("..").toString());
        }
        try {
            return new RocksCheckpoint(RocksDatabase.open(directory, tuning, true), directory, links);
        } catch (StorageException e) {
            if (links) {
                remove(directory);
            }
            throw e;
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadOptions mode) {
        return database.get(family, key, mode);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadOptions mode) {
        return database.get(Family.META, MetaKey.of(namespace, key), mode);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        return database.cursor(family, from, to, mode);
    }

    @Override
    public void close() {
        if (database.close() && links) {
            remove(directory);
        }
    }

    /** Removes a flat directory of links. */
    static void remove(Path directory) {
        try {
            RocksDirectory.delete(directory, "*");
            Files.delete(directory);
        } catch (IOException e) {
            throw new StorageException("checkpoint could not be removed, do it by hand: " + directory, e);
        }
    }
}
