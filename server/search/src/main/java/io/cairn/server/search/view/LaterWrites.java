package io.cairn.server.search.view;

import io.cairn.server.search.index.Index;
import io.cairn.server.search.index.PendingWrites;
import io.cairn.server.search.index.WriteChain;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The keys that have been written since a view was opened. Beyond the first ones it keeps only hash codes, to bound its heap. */
final class LaterWrites {
    private static final int MAX_EXACT_KEYS = 1024;
    private static final int MAX_EXACT_KEY_BYTES = 256;
    private static final int HASH_BITS = 20;

    private final PendingWrites pending;
    private final Set<String> keys = new HashSet<>();
    private final BitSet hashes = new BitSet();
    private WriteChain last;

    LaterWrites(Index.Reading reading) {
        pending = reading.pending();
        last = reading.snapshot().last();
    }

    /** Takes note of the new writes, which can then be garbage-collected. */
    void follow() {
        for (WriteChain next = last.next(); next != null; next = last.next()) {
            if (keys.size() < MAX_EXACT_KEYS && next.key().length() <= MAX_EXACT_KEY_BYTES) {
                keys.add(next.key());
            } else {
                hashes.set(hash(next.key()));
            }
            last = next;
        }
    }

    private static int hash(String key) {
        return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - HASH_BITS);
    }

    /** Returns whether writes are no longer tracked, because the index is being reopened. */
    boolean isUnknown() {
        return pending.isOutdated();
    }

    /**
     * Returns false if a key has certainly not been written.
     *
     * @throws ConflictException if that {@link #isUnknown}
     */
    boolean mayInclude(String key) {
        follow();
        if (isUnknown()) {
            throw new ConflictException(List.of());
        }
        return keys.contains(key) || hashes.get(hash(key));
    }
}
