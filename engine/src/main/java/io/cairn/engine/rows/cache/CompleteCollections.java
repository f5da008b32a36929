package io.cairn.engine.rows.cache;

import io.cairn.platform.heap.HeapLimit;
import java.util.Arrays;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the collection versions for which a row cache holds every row, apart from a few recorded exceptions. For
 * these, a cache miss proves that the row does not exist.
 *
 * <p>A new version starts empty and all its writes pass through the cache, so it is complete from the start. An older
 * version becomes complete once all its rows were added. When the cache evicts or declines a row of such a version, the
 * row's hash must be recorded before a reader can miss it. The hash stays recorded even if the row returns, which costs
 * at most a read from the underlying store. A version with too many exceptions is no longer tracked.
 *
 * <p>Without this class, checking for a new element and adding it to a set of a million takes three times as much CPU
 * time. {@link RangeCache} is no substitute: a range proves absence only while all its rows are on the heap.
 *
 * <p><i>Thread-safe for one writer, under the cache's lock, and any number of readers.</i>
 */
final class CompleteCollections {
    private static final int VERSION_BYTES = 8;
    private static final int[] NONE = {};

    /** Limits the tracked versions, which take 64 bytes each. */
    private static final long VERSIONS_MAX = HeapLimit.COMPLETE_COLLECTIONS.bytes() / 64;

    /** The maximum number of exceptions per version. */
    static final int MAX_UNCACHED_PER_VERSION = 1 << 10;

    /** The maximum number of exceptions for all versions together. */
    private static final int MAX_UNCACHED_TOTAL = 1 << 16;

    /** For each tracked version, the sorted hashes of the rows that may exist although they are not cached. */
    private final ConcurrentHashMap<Long, int[]> uncached = new ConcurrentHashMap<>();

    private volatile boolean any;
    private volatile long learning = -1;
    private volatile int learnedCount;
    private int uncachedTotal;
    private boolean disabled;

    /** Whether a cache miss for this key proves that its row does not exist. */
    boolean provesAbsent(int hash, byte[] key) {
        if (!any || key.length < VERSION_BYTES) {
            return false;
        }
        long version = version(key);
        int[] hashes = uncached.get(version);
        return hashes != null && version != learning && (hashes.length == 0 || Arrays.binarySearch(hashes, hash) < 0);
    }

    /** Whether the key's version is tracked. */
    boolean has(byte[] key) {
        return any && key.length >= VERSION_BYTES && uncached.containsKey(version(key));
    }

    /** Whether the cache has all rows of a version, without exceptions. */
    boolean lacksNone(long version) {
        int[] hashes = any ? uncached.get(version) : null;
        return hashes != null && hashes.length == 0 && version != learning;
    }

    /** Whether the cache has all rows of a version, apart from its exceptions. */
    boolean lacksFew(long version) {
        return any && uncached.containsKey(version) && version != learning;
    }

    /** Whether any version is tracked. */
    boolean any() {
        return any;
    }

    /** Starts tracking a new, empty version. */
    void begins(long version) {
        if (!disabled && uncached.size() < VERSIONS_MAX) {
            uncached.putIfAbsent(version, NONE);
            any = true;
        }
    }

    /** Starts loading the rows of an existing version, which is complete once {@link #learned} is called. */
    void learns(long version) {
        // The other half is reserved for new versions.
        if (uncached.size() < VERSIONS_MAX / 2 && !uncached.containsKey(version)) {
            learning = version;
            begins(version);
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // there is only one writer
    void learned() {
        learnedCount++;
        learning = -1;
    }

    /**
     * A reader must compare this before and after its lookup, because a row that it missed may have been loaded
     * meanwhile.
     */
    int learnedCount() {
        return learnedCount;
    }

    /** Records that a key's row is not cached, or is about to be evicted. */
    void lacks(int hash, byte[] key) {
        if (!any || key.length < VERSION_BYTES) {
            return;
        }
        long version = version(key);
        int[] hashes = uncached.get(version);
        if (hashes == null) {
            return;
        }
        int at = Arrays.binarySearch(hashes, hash);
        if (at >= 0) {
            return;
        }
        if (hashes.length == MAX_UNCACHED_PER_VERSION || uncachedTotal == MAX_UNCACHED_TOTAL) {
            ends(version);
            return;
        }
        int[] more = new int[hashes.length + 1];
        System.arraycopy(hashes, 0, more, 0, ~at);
        more[~at] = hash;
        System.arraycopy(hashes, ~at, more, ~at + 1, hashes.length - ~at);
        uncached.put(version, more);
        uncachedTotal++;
    }

    /** Stops tracking a version. */
    void ends(long version) {
        int[] hashes = any ? uncached.remove(version) : null;
        if (hashes != null) {
            uncachedTotal -= hashes.length;
            any = !uncached.isEmpty();
        }
    }

    /** Permanently stops all tracking, because rows of any version may be missing from the cache. */
    void abandon() {
        disabled = true;
        any = false;
        uncached.clear();
    }

    /** The number of tracked versions. */
    long size() {
        return uncached.size();
    }

    private static long version(byte[] key) {
        long version = 0;
        for (int i = 0; i < VERSION_BYTES; i++) {
            version = version << 8 | (key[i] & 0xFF);
        }
        return version;
    }
}
