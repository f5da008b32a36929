package io.cairn.engine.types;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowStore;
import java.util.ArrayList;
import java.util.List;

/**
 * Rows that commands will ask for and that the row cache does not have, each as a read of its own: running one brings the row into memory
 * then. So they can be read side by side, where the commands would read one after the other.
 *
 * <p>Hints: what a command finds does not depend on whether any was run, and neither does the error if a row cannot be read.
 *
 * <p><i>Confined to the owning thread; each read may run on any.</i>
 */
public final class RowReads {
    private final Keyspace keyspace;
    private final List<Runnable> reads = new ArrayList<>();

    /** No reads yet, of the keyspace in use. */
    public RowReads(EngineContext handle) {
        keyspace = handle.keyspace();
    }

    /** Adds the row of a key. */
    public void key(int db, byte[] key) {
        RowStore store = keyspace.store();
        int namespace = keyspace.state().namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        if (store.peekPrefix(hash, namespace, key, 1) == null) {
            reads.add(() -> store.meta(hash, namespace, key, ReadOptions.DISK));
        }
    }

    /** Adds the rows of elements of a set, a hash or a sorted set, if these have rows of their own; reads the row of the key for it. */
    public void elements(int db, byte[] key, List<byte[]> elements) {
        RowStore store = keyspace.store();
        int namespace = keyspace.state().namespace(db, key);
        byte[] meta = store.meta(KeyHash.of(namespace, key), namespace, key, ReadOptions.DISK);
        if (meta == null || !MetaRow.inRows(meta)) {
            return;
        }
        long version = MetaRow.version(meta);
        for (byte[] element : elements) {
            reads.add(() -> store.get(Family.ROWS, ElementRows.key(version, element), ReadOptions.DISK));
        }
    }

    /** What was added. */
    public List<Runnable> all() {
        return reads;
    }
}
