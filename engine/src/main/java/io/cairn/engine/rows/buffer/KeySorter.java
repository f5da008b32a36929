package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.StorageException;
import java.util.Arrays;

/**
 * Sorts the entries of a {@link Table} by key.
 *
 * <p>For each range it skips the prefix that all keys share, loads the next eight bytes of each key once, and
 * radix-sorts on them, skipping byte positions that do not differ. Keys that are equal in those eight bytes are then
 * sorted recursively. Comparing the keys in place would cost two cache misses per comparison.
 *
 * <p><i>Confined to one call.</i>
 */
final class KeySorter {
    private static final int INSERTION_SORT_MAX = 48;
    private static final int VALUES = 256;

    /** Limits the recursion depth, because keys can be crafted so that each level separates only one key. */
    private static final int LEVELS_MAX = 32;

    private final Records records;
    private final int[] addresses;
    private final int[] entries;
    private final long[] words;
    private int[] otherEntries = {};
    private long[] otherWords = {};
    private int[] counts = {};

    private KeySorter(Records records, int[] addresses, int[] entries) {
        this.records = records;
        this.addresses = addresses;
        this.entries = entries;
        this.words = new long[entries.length];
    }

    /**
     * Sorts entry numbers by key, in place, and returns them.
     *
     * @throws StorageException if a key occurs twice
     */
    static int[] of(Records records, int[] addresses, int[] entries) {
        for (int i = 1; i < entries.length; i++) {
            if (records.compare(addresses[entries[i - 1]], addresses[entries[i]], 0) >= 0) {
                new KeySorter(records, addresses, entries).sort(0, entries.length, 0, 0);
                break;
            }
        }
        return entries;
    }

    private void sort(int from, int to, int knownCommon, int level) {
        int depth = knownCommon + common(from, to, knownCommon);
        for (int i = from; i < to; i++) {
            words[i] = records.word(addresses[entries[i]], depth);
        }
        if (to - from <= INSERTION_SORT_MAX) {
            insertionSort(from, to);
        } else {
            radixSort(from, to);
        }
        if (words[from] == words[to - 1] || level == LEVELS_MAX) {
            compareAll(from, to, depth); // padding makes a short key look like one that continues with zeros
            return;
        }
        int first = from;
        for (int i = from + 1; i <= to; i++) {
            if (i == to || words[i] != words[first]) {
                if (i - first > 1) {
                    sort(first, i, depth + Long.BYTES, level + 1);
                }
                first = i;
            }
        }
    }

    /** The length of the prefix, from {@code depth} onwards, that all keys share; at most the rest of the first key. */
    private int common(int from, int to, int depth) {
        int first = addresses[entries[from]];
        int common = Math.max(0, records.keyLength(first) - depth);
        for (int i = from + 1; i < to && common > 0; i++) {
            int address = addresses[entries[i]];
            for (int at = 0; at < common; at += Long.BYTES) {
                long difference = records.word(first, depth + at) ^ records.word(address, depth + at);
                if (difference != 0) {
                    common = Math.min(common, at + Long.numberOfLeadingZeros(difference) / Byte.SIZE);
                }
            }
        }
        return common;
    }

    private void insertionSort(int from, int to) {
        for (int i = from + 1; i < to; i++) {
            long word = words[i];
            int entry = entries[i];
            int at = i;
            for (; at > from && Long.compareUnsigned(words[at - 1], word) > 0; at--) {
                words[at] = words[at - 1];
                entries[at] = entries[at - 1];
            }
            words[at] = word;
            entries[at] = entry;
        }
    }

    private void radixSort(int from, int to) {
        if (counts.length == 0) {
            counts = new int[VALUES];
            otherEntries = new int[entries.length];
            otherWords = new long[entries.length];
        }
        long differing = 0;
        for (int i = from; i < to; i++) {
            differing |= words[i] ^ words[from];
        }
        boolean isInScratch = false;
        for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
            if ((differing >>> shift & 0xFF) != 0) {
                radixPass(from, to, shift, isInScratch);
                isInScratch = !isInScratch;
            }
        }
        if (isInScratch) {
            System.arraycopy(otherWords, from, words, from, to - from);
            System.arraycopy(otherEntries, from, entries, from, to - from);
        }
    }

    /** One radix pass: moves a range to or from the scratch arrays, ordered by one byte of its words. */
    private void radixPass(int from, int to, int shift, boolean back) {
        long[] fromWords = back ? otherWords : words;
        long[] toWords = back ? words : otherWords;
        int[] fromEntries = back ? otherEntries : entries;
        int[] toEntries = back ? entries : otherEntries;
        int[] next = counts;
        Arrays.fill(next, 0);
        for (int i = from; i < to; i++) {
            next[(int) (fromWords[i] >>> shift) & 0xFF]++;
        }
        for (int value = 0, at = from; value < VALUES; value++) {
            int ofValue = next[value];
            next[value] = at;
            at += ofValue;
        }
        for (int i = from; i < to; i++) {
            int at = next[(int) (fromWords[i] >>> shift) & 0xFF]++;
            toWords[at] = fromWords[i];
            toEntries[at] = fromEntries[i];
        }
    }

    private void compareAll(int from, int to, int depth) {
        Integer[] sorted = new Integer[to - from];
        Arrays.setAll(sorted, i -> entries[from + i]);
        Arrays.sort(sorted, (left, right) -> {
            int order = records.compare(addresses[left], addresses[right], depth);
            if (order == 0) {
                throw new StorageException("the loaded data contains a duplicate key or collection element");
            }
            return order;
        });
        for (int i = from; i < to; i++) {
            entries[i] = sorted[i - from];
        }
    }
}
