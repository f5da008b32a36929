package io.cairn.engine.types;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.element.ElementRows;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects prefetch tasks for rows that commands will need and that are not in the row cache. Each task loads one row,
 * so the reads can run in parallel where the commands would issue them sequentially.
 *
 * <p>The tasks are only hints. Neither a command's result nor its error on an unreadable row depends on whether they
 * ran.
 *
 * <p><i>Confined to the owning thread; each task may run on any thread.</i>
 */
public final class RowReads {
    private final Keyspace keyspace;
    private final List<Runnable> reads = new ArrayList<>();

    /** Creates an empty list of reads for the current keyspace. */
    public RowReads(EngineContext context) {
        keyspace = context.keyspace();
    }

    /** Adds the meta row of a key. Unless {@code withValue}, the head of a long row is enough. */
    public void key(int db, byte[] key, boolean withValue) {
        RowStore store = keyspace.store();
        int namespace = keyspace.state().namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        byte[] cached = store.peekPrefix(hash, namespace, key, SplitRow.HEAD_MAX_BYTES);
        if (withValue && (cached == null || SplitRow.isHead(cached))) {
            reads.add(() -> store.prefetch(hash, namespace, key));
        } else if (cached == null) {
            reads.add(() -> store.head(hash, namespace, key, ReadOptions.DISK));
        }
    }

    /**
     * Adds the rows of the given elements if the set, hash or sorted set is stored in rows. This reads the key's meta
     * row.
     */
    public void elements(int db, byte[] key, List<byte[]> elements) {
        RowStore store = keyspace.store();
        int namespace = keyspace.state().namespace(db, key);
        byte[] meta = store.head(KeyHash.of(namespace, key), namespace, key, ReadOptions.DISK);
        if (meta != null && SplitRow.isHead(meta)) {
            key(db, key, true);
        }
        if (meta == null || !MetaRow.inRows(meta)) {
            return;
        }
        long version = MetaRow.version(meta);
        for (byte[] element : elements) {
            reads.add(() -> store.get(Family.ROWS, ElementRows.key(version, element), ReadOptions.DISK));
        }
    }

    /** Returns the tasks added so far. */
    public List<Runnable> all() {
        return reads;
    }
}
