package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A Bloom filter over the hashes of all keys that META has, so that most new keys are known to be new without a search through RocksDB. Of a store
 * that had keys when it was opened it proves nothing until it was {@linkplain #complete told} of all of them.
 *
 * <p>A key's bits stand in one word. When a layer has as many keys as it is made for, a larger one takes those that follow. A deleted key leaves
 * its bits behind: it costs a search if it comes again. When the memory is used up, the filter proves nothing any more.
 *
 * <p>One thread at a time adds; a key that was added before a reader began is known to it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyFilter implements CommitListener, RowChanges.Visitor {
    private static final int FIRST_WORDS = 1 << 17;
    private static final int GROWTH = 4;
    private static final int KEYS_PER_WORD = 4;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final AtomicLongArray[] NOTHING_PROVED = {};

    private final long bytesMax;
    private volatile AtomicLongArray[] layers; // the newest, which is the largest, first
    private volatile boolean isComplete;
    private long room; // keys that the newest layer still takes
    private long bytes;

    /** A filter that may take so many bytes; {@code isComplete}: the store has no keys yet. */
    public KeyFilter(long bytesMax, boolean isComplete) {
        this.bytesMax = bytesMax;
        this.isComplete = isComplete;
        layers = NOTHING_PROVED;
        grow(FIRST_WORDS);
    }

    /** All keys that the store had before were {@linkplain #add added}. */
    public void complete() {
        isComplete = true;
    }

    /** No more of them will be added: unless that were all, it is of no use. */
    public void giveUp() {
        if (!isComplete) {
            layers = NOTHING_PROVED;
        }
    }

    /** Whether no key with this hash was ever put. */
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
        if (room == 0) {
            grow(layers[0].length() * (long) GROWTH);
            if (layers.length == 0) {
                return;
            }
        }
        room--;
        AtomicLongArray newest = layers[0];
        int word = word(newest, hash);
        newest.setRelease(word, newest.getPlain(word) | bits(hash));
    }

    @Override
    public void replace(int hash, int namespace, byte[] key, byte[] row) {
        assert !provesAbsent(hash) : "a key is replaced that was never put";
    }

    @Override
    public void delete(int hash, int namespace, byte[] key) {
        // the bits may be other keys', too
    }

    private void grow(long words) {
        if (bytes + words * Long.BYTES > bytesMax || words > Integer.MAX_VALUE / 2) {
            layers = NOTHING_PROVED;
            bytes = 0;
            return;
        }
        AtomicLongArray[] more = new AtomicLongArray[layers.length + 1];
        System.arraycopy(layers, 0, more, 1, layers.length);
        more[0] = new AtomicLongArray((int) words);
        room = words * KEYS_PER_WORD;
        bytes += words * Long.BYTES;
        layers = more;
    }

    private static int word(AtomicLongArray layer, int hash) {
        return (int) ((hash & 0xFFFFFFFFL) * layer.length() >>> 32);
    }

    /** Four bits, drawn from other bits of the hash than decide on the word. */
    private static long bits(int hash) {
        long mixed = hash * MULTIPLIER;
        return 1L << (mixed >>> 58) | 1L << (mixed >>> 52) | 1L << (mixed >>> 46) | 1L << (mixed >>> 40);
    }
}
