package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.engine.keyspace.state.Keyspace;
import java.util.Arrays;

/**
 * Touches the meta rows of keys, which loads them into the CPU caches. They are read together so that their cache misses
 * overlap. This is only a hint, and no result depends on it.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class RowToucher {
    private static final int MAX_KEYS = 32;
    private static final byte[] NO_KEY = new byte[0];

    private final EngineContext context;
    private Keyspace keyspace;
    private int db;
    private int namespace; // of the last key
    private final int[] hashes = new int[MAX_KEYS];
    private int count;
    private byte[] last = NO_KEY;
    private boolean anyLocks;
    private int seen; // keeps the JIT from eliminating the reads

    /** Creates an empty set for the current keyspace. */
    public RowToucher(EngineContext context) {
        this.context = context;
        this.keyspace = context.keyspace();
    }

    /** Starts an empty set of keys in the given database. */
    public void begin(int db) {
        keyspace = context.keyspace();
        this.db = db;
        count = 0;
        last = NO_KEY;
        anyLocks = false;
    }

    /** Sets the database of the keys that follow. */
    public void select(int next) {
        if (next != db) {
            run();
            db = next;
            last = NO_KEY;
        }
    }

    /**
     * Adds a key. An immediate repeat is skipped, since it is already cached.
     *
     * @param locks whether its command takes the stripe; the reads after such a command usually do so too
     */
    public void add(byte[] key, boolean locks) {
        anyLocks |= locks;
        if (Arrays.equals(key, last)) {
            return;
        }
        if (count == MAX_KEYS) {
            run();
        }
        last = key;
        namespace = keyspace.state().namespace(db, key);
        hashes[count++] = KeyHash.of(namespace, key);
    }

    /** Touches the stripes and rows of the keys added so far. */
    public void run() {
        if (count > 1) {
            for (int i = 0; anyLocks && i < count; i++) {
                seen += context.stripes.owner(Stripes.of(hashes[i]));
            }
            seen += keyspace.store().touchMetas(namespace, hashes, count);
        }
        count = 0;
    }

    @Override
    public String toString() {
        return "RowToucher " + seen;
    }
}
