package io.cairn.engine.rows.cache;

import java.util.Arrays;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The versions of which a row cache has every row, but for a few that are noted, so that any other row which it lacks is known
 * not to be there.
 *
 * <p>A version begins without rows, and all that are put under it pass by the cache. It counts from then on, an older one once all its rows were added. When the cache lets
 * go of one of its rows, or does not take one, the row's hash is noted: that is to be done before a reader can miss the row.
 * It stays noted even if the row comes back, and costs no more than a look behind the cache. A version that lacks too many
 * rows does not count any more.
 *
 * <p>Without this it takes three times as much processor time to look for a new element and add it to a set of a million. {@link RangeCache}
 * cannot answer instead: a range proves that a row is absent only while all of its rows stand in the heap.
 *
 * <p><i>Thread-safe for one writer, under the cache's lock, and any readers.</i>
 */
final class CompleteCollections {
    private static final int VERSION_BYTES = 8;
    private static final int VERSIONS_MAX = 1 << 16;
    private static final int[] NONE = {};

    /** Rows that one version may lack. */
    static final int LACKING_MAX = 1 << 10;

    /** Rows that all of them may lack. */
    private static final int LACKING_MAX_OF_ALL = 1 << 16;

    /** By version the hashes of rows that may be there though the cache lacks them, in ascending order. */
    private final ConcurrentHashMap<Long, int[]> lacking = new ConcurrentHashMap<>();

    private volatile boolean any;
    private volatile long learning = -1;
    private volatile int learnedCount;
    private int lackingOfAll;
    private boolean givenUp;

    /** Whether the key's row is not there if the cache lacks it. */
    boolean provesAbsent(int hash, byte[] key) {
        if (!any || key.length < VERSION_BYTES) {
            return false;
        }
        long version = version(key);
        int[] hashes = lacking.get(version);
        return hashes != null && version != learning && (hashes.length == 0 || Arrays.binarySearch(hashes, hash) < 0);
    }

    /** Whether the key's version counts. */
    boolean has(byte[] key) {
        return any && key.length >= VERSION_BYTES && lacking.containsKey(version(key));
    }

    /** Whether the cache has all rows of a version. */
    boolean lacksNone(long version) {
        int[] hashes = any ? lacking.get(version) : null;
        return hashes != null && hashes.length == 0 && version != learning;
    }

    /** Whether there are any. */
    boolean any() {
        return any;
    }

    /** A version begins, without rows. */
    void begins(long version) {
        if (!givenUp && lacking.size() < VERSIONS_MAX) {
            lacking.putIfAbsent(version, NONE);
            any = true;
        }
    }

    /** The rows that a version has are about to be added: it counts when they are {@link #learned}. */
    void learns(long version) {
        if (lacking.size() < VERSIONS_MAX / 2 && !lacking.containsKey(version)) { // the rest is for new ones
            learning = version;
            begins(version);
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    void learned() {
        learnedCount++;
        learning = -1;
    }

    /** A reader has to ask this first and last: a row that it has missed may have come in between. */
    int learnedCount() {
        return learnedCount;
    }

    /** The row of a key is not in the cache, or soon will not be. */
    void lacks(int hash, byte[] key) {
        if (!any || key.length < VERSION_BYTES) {
            return;
        }
        long version = version(key);
        int[] hashes = lacking.get(version);
        if (hashes == null) {
            return;
        }
        int at = Arrays.binarySearch(hashes, hash);
        if (at >= 0) {
            return;
        }
        if (hashes.length == LACKING_MAX || lackingOfAll == LACKING_MAX_OF_ALL) {
            ends(version);
            return;
        }
        int[] more = new int[hashes.length + 1];
        System.arraycopy(hashes, 0, more, 0, ~at);
        more[~at] = hash;
        System.arraycopy(hashes, ~at, more, ~at + 1, hashes.length - ~at);
        lacking.put(version, more);
        lackingOfAll++;
    }

    /** The version does not count any more. */
    void ends(long version) {
        int[] hashes = any ? lacking.remove(version) : null;
        if (hashes != null) {
            lackingOfAll -= hashes.length;
            any = !lacking.isEmpty();
        }
    }

    /** Rows of whatever versions may be missing, for good. */
    void giveUp() {
        givenUp = true;
        any = false;
        lacking.clear();
    }

    /** So many there are. */
    long size() {
        return lacking.size();
    }

    private static long version(byte[] key) {
        long version = 0;
        for (int i = 0; i < VERSION_BYTES; i++) {
            version = version << 8 | key[i] & 0xFF;
        }
        return version;
    }
}
