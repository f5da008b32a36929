package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A Bloom filter over the hashes of all keys in META, which proves most new keys to be new without a RocksDB lookup. If
 * the store had keys when it was opened, the filter proves nothing until all of them were added and it is marked
 * {@linkplain #complete complete}.
 *
 * <p>All bits of a key are in one word. When a layer reaches its capacity, a larger layer takes further keys. A deleted
 * key keeps its bits, which costs one lookup if it is created again. When the memory limit is reached, the filter is
 * disabled.
 *
 * <p>One thread adds keys at a time. A reader sees every key that was added before the read began.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyFilter implements CommitListener, RowChanges.Visitor {
    private static final int FIRST_WORDS = 1 << 17;
    private static final int GROWTH = 4;
    private static final int KEYS_PER_WORD = 4;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final AtomicLongArray[] DISABLED = {};

    private final long bytesMax;
    private volatile AtomicLongArray[] layers; // newest and largest first
    private volatile boolean isComplete;
    private long remainingCapacity; // number of keys that the newest layer can still take
    private long bytes;

    /** Creates a filter with a memory limit. {@code isComplete} means that the store has no keys yet. */
    public KeyFilter(long bytesMax, boolean isComplete) {
        this.bytesMax = bytesMax;
        this.isComplete = isComplete;
        layers = DISABLED;
        grow(FIRST_WORDS);
    }

    /** Signals that all of the store's existing keys were {@linkplain #add added}. */
    public void complete() {
        isComplete = true;
    }

    /** Signals that no more existing keys will be added. Disables the filter unless it is complete. */
    public void abandon() {
        if (!isComplete) {
            layers = DISABLED;
        }
    }

    /** Whether the filter proves that no key with this hash was ever written. */
    public boolean provesAbsent(int hash) {
        return isComplete && lacks(hash);
    }

    private boolean lacks(int hash) {
        AtomicLongArray[] now = layers;
        long bits = bits(hash);
        for (AtomicLongArray layer : now) {
            if ((layer.get(word(layer, hash)) & bits) == bits) {
                return false;
            }
        }
        return now.length > 0;
    }

    @Override
    public void committed(BatchRows batch) {
        if (layers.length > 0) {
            batch.of(Family.META).visit(this);
        }
    }

    @Override
    public void put(int hash, int namespace, byte[] key, byte[] row) {
        add(hash);
    }

    /** Adds the hash of a key. */
    public void add(int hash) {
        if (layers.length == 0 || !lacks(hash)) {
            return;
        }
        if (remainingCapacity == 0) {
            grow(layers[0].length() * (long) GROWTH);
            if (layers.length == 0) {
                return;
            }
        }
        remainingCapacity--;
        AtomicLongArray newest = layers[0];
        int word = word(newest, hash);
        newest.setRelease(word, newest.getPlain(word) | bits(hash));
    }

    @Override
    public void replace(int hash, int namespace, byte[] key, byte[] row) {
        assert !provesAbsent(hash) : "replaced a key that was never written";
    }

    @Override
    public void delete(int hash, int namespace, byte[] key) {
        // The bits stay set, because other keys may share them.
    }

    private void grow(long words) {
        if (bytes + words * Long.BYTES > bytesMax || words > Integer.MAX_VALUE / 2) {
            layers = DISABLED;
            bytes = 0;
            return;
        }
        AtomicLongArray[] more = new AtomicLongArray[layers.length + 1];
        System.arraycopy(layers, 0, more, 1, layers.length);
        more[0] = new AtomicLongArray((int) words);
        remainingCapacity = words * KEYS_PER_WORD;
        bytes += words * Long.BYTES;
        layers = more;
    }

    private static int word(AtomicLongArray layer, int hash) {
        return (int) ((hash & 0xFFFFFFFFL) * layer.length() >>> 32);
    }

    /** Four bits, chosen from other parts of the hash than those that select the word. */
    private static long bits(int hash) {
        long mixed = hash * MULTIPLIER;
        return 1L << (mixed >>> 58) | 1L << (mixed >>> 52) | 1L << (mixed >>> 46) | 1L << (mixed >>> 40);
    }
}
