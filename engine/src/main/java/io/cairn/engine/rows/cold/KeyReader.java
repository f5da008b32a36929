package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.rocks.RocksDatabase;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@link KeyLookup}s through RocksDB on the calling thread, and repeats one that conflicts with a write.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyReader {
    private final RocksDatabase database;
    private final KeyLookup.Store store;

    KeyReader(RocksDatabase database, KeyLookup.Store store) {
        this.database = database;
        this.store = store;
    }

    /** Returns the meta row of a key, or null if the key does not exist. Unless the value is needed, it can be only a head. */
    @SuppressWarnings("ThreadPriorityCheck") // the writer needs only a moment of CPU time to finish
    byte @Nullable [] read(WantedKey key, int hash, ReadMode mode) {
        while (true) {
            KeyLookup lookup = KeyLookup.forCommand(store, key, hash);
            run(lookup, mode);
            byte[] row = lookup.result();
            if (row != null) {
                return row == RowChanges.DELETED ? null : row;
            }
            StorageException failure = store.buffer().failure();
            if (failure != null && lookup.bufferedValue() == RowChanges.DELETED) {
                throw failure; // the commit that deleted the value row will never finish
            }
            Thread.yield();
        }
    }

    /** Reads the rows that a lookup asks for, until it has ended. */
    void run(KeyLookup lookup, ReadMode mode) {
        for (Family family = lookup.family(); family != null; family = lookup.family()) {
            try {
                lookup.found(database.get(family, lookup.fullKey(), mode));
            } catch (CorruptStoreException e) {
                if (!lookup.isValueFirst()) {
                    throw e;
                }
                store.valueFirst()
                        .forget(); // the database has recorded the corruption, and the key may not need this block
                lookup.unanswered();
            }
        }
    }
}
