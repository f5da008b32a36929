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
 * disabled. Once half of its keys are deleted it can be {@linkplain #isOutdated outdated}, and is built again.
 *
 * <p>Only {@link #provesAbsent}, {@link #touch} and {@link #maxKeys} may be called without the lock that commits hold.
 * A reader sees every key that was added before the read began.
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
    private AtomicLongArray[] layers = DISABLED; // newest first
    private volatile AtomicLongArray[] published = DISABLED; // the layers, once they have all keys
    private boolean isComplete;
    private long remainingCapacity; // number of keys that the newest layer can still take
    private long bytes;
    private long addedKeys;
    private long deletedKeys;
    private long keysWhenCompleted;

    /** Creates a filter with a memory limit. {@code isComplete} means that the store has no keys yet. */
    public KeyFilter(long bytesMax, boolean isComplete) {
        this.bytesMax = bytesMax;
        this.isComplete = isComplete;
        grow(FIRST_WORDS);
    }

    /**
     * Whether the filter has outgrown its first layer and half of its keys have been deleted. It must also have doubled
     * since it was completed, so that building it again costs a constant amount per added key.
     */
    public boolean isOutdated() {
        return isComplete
                && addedKeys > Math.max(FIRST_WORDS * KEYS_PER_WORD, 2 * keysWhenCompleted)
                && deletedKeys >= addedKeys / 2;
    }

    /** The number of keys that fit into the memory limit. */
    public long maxKeys() {
        return bytesMax / Long.BYTES * KEYS_PER_WORD;
    }

    /** Forgets all keys. The filter proves nothing until it is {@linkplain #complete complete} again. */
    public void clear() {
        isComplete = false;
        addedKeys = 0;
        deletedKeys = 0;
        disable();
        grow(FIRST_WORDS);
    }

    /** Signals that a whole namespace, with an unknown number of keys, was deleted. */
    public void namespaceDropped() {
        deletedKeys = addedKeys;
    }

    /** Whether the filter has exceeded its memory limit or lacks keys. */
    public boolean isDisabled() {
        return layers.length == 0;
    }

    /**
     * Signals that no more existing keys will be {@linkplain #add added}. A filter that lacks some is disabled, but still
     * counts keys, so that it can become outdated.
     */
    public void complete(boolean hasAllKeys) {
        if (!hasAllKeys && !isComplete) {
            disable();
        }
        isComplete = true;
        keysWhenCompleted = addedKeys;
        published = layers;
    }

    private void disable() {
        layers = DISABLED;
        published = DISABLED;
        bytes = 0;
    }

    /** Whether the filter proves that no key with this hash exists. */
    public boolean provesAbsent(int hash) {
        return lacks(published, hash);
    }

    /** Prefetches what {@link #provesAbsent} reads. The result is meaningless. */
    public int touch(int hash) {
        int seen = 0;
        for (AtomicLongArray layer : published) {
            seen += (int) layer.getPlain(word(layer, hash));
        }
        return seen;
    }

    private static boolean lacks(AtomicLongArray[] now, int hash) {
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
        if (isComplete || !isDisabled()) {
            batch.of(Family.META).visit(this);
        }
    }

    @Override
    public void put(int hash, int namespace, byte[] key, byte[] row) {
        add(hash);
    }

    /** Adds the hash of a key. */
    public void add(int hash) {
        if (!isDisabled() && !lacks(layers, hash)) {
            return;
        }
        addedKeys++;
        if (!isDisabled() && remainingCapacity == 0) {
            grow(layers[0].length() * (long) GROWTH);
        }
        if (isDisabled()) {
            return;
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
        deletedKeys++; // the bits stay set, because other keys may share them
    }

    /** Adds a layer, which is smaller than wanted if it takes the rest of the memory. */
    private void grow(long wantedWords) {
        long words = Math.min(Math.min(wantedWords, Integer.MAX_VALUE / 2), (bytesMax - bytes) / Long.BYTES);
        if (words < FIRST_WORDS) {
            disable();
            return;
        }
        AtomicLongArray[] more = new AtomicLongArray[layers.length + 1];
        System.arraycopy(layers, 0, more, 1, layers.length);
        more[0] = new AtomicLongArray((int) words);
        remainingCapacity = words * KEYS_PER_WORD;
        bytes += words * Long.BYTES;
        layers = more;
        if (isComplete) {
            published = more;
        }
    }

    private static int word(AtomicLongArray layer, int hash) {
        return word(layer.length(), hash);
    }

    static int word(int words, int hash) {
        return (int) (((hash & 0xFFFFFFFFL) * words) >>> 32);
    }

    /** Four bits, chosen from other parts of the hash than those that select the word. */
    static long bits(int hash) {
        long mixed = hash * MULTIPLIER;
        return 1L << (mixed >>> 58) | 1L << (mixed >>> 52) | 1L << (mixed >>> 46) | 1L << (mixed >>> 40);
    }
}
