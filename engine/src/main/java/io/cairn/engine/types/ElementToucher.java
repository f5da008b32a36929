package io.cairn.engine.types;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.types.element.ElementRows;
import java.util.Arrays;

/**
 * Touches the element rows of sets, hashes and sorted sets, which loads them into the CPU caches. The elements of one collection are
 * touched together so that their cache misses overlap. This is only a hint, and no result depends on it.
 *
 * <p>An element's location depends on the key's meta row, so the keys should have been touched first.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class ElementToucher {
    private static final int MAX_ELEMENTS = 64;

    /** The length of the meta row prefix that contains the version and the element count. */
    private static final int META_BYTES = 40;

    /** The rows of a smaller collection that is in use are already in the CPU caches. */
    private static final int MIN_COLLECTION_SIZE = 4096;

    /** Hashing a longer element would cost more than the touch saves. */
    private static final int MAX_ELEMENT_BYTES = 256;

    private static final byte[] NO_KEY = new byte[0];

    private final EngineContext context;
    private final byte[][] elements = new byte[MAX_ELEMENTS][];
    private final int[] hashes = new int[MAX_ELEMENTS];
    private int db;
    private byte[] key = NO_KEY;
    private int count;
    private int seen; // keeps the JIT from eliminating the reads

    /** Creates an empty set for the current keyspace. */
    public ElementToucher(EngineContext context) {
        this.context = context;
    }

    /** Starts an empty set of elements in the given database. */
    public void begin(int db) {
        this.db = db;
        key = NO_KEY;
        count = 0;
    }

    /** Sets the database of the collections that follow. */
    public void select(int next) {
        if (next != db) {
            run();
            db = next;
        }
    }

    /** Adds an element of the collection at a key. */
    public void add(byte[] collection, byte[] element) {
        if (element.length > MAX_ELEMENT_BYTES) {
            return;
        }
        if (count == MAX_ELEMENTS || !Arrays.equals(key, collection)) {
            run();
            key = collection;
        }
        elements[count++] = element;
    }

    /** Touches the rows of the elements added so far. */
    public void run() {
        if (count > 1) {
            touch();
        }
        count = 0;
        key = NO_KEY;
    }

    private void touch() {
        Keyspace keyspace = context.keyspace();
        RowStore store = keyspace.store();
        int namespace = keyspace.state().namespace(db, key);
        byte[] meta = store.peekPrefix(KeyHash.of(namespace, key), namespace, key, META_BYTES);
        if (meta == null) {
            return;
        }
        long version = MetaRow.versionOfElements(meta);
        if (version < 0 || ElementRows.count(meta) < MIN_COLLECTION_SIZE) {
            return;
        }
        for (int i = 0; i < count; i++) {
            hashes[i] = RowHash.of(ElementRows.key(version, elements[i]));
        }
        seen += store.touchElements(version, hashes, count);
    }

    @Override
    public String toString() {
        return "ElementToucher " + seen;
    }
}
