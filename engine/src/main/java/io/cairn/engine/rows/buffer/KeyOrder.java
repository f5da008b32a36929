package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.StorageException;
import java.util.Arrays;

/**
 * Puts entries of a {@link Table} into the order of their keys.
 *
 * <p>Bytes that all keys of a range have in common are skipped; then the range is sorted by the next eight bytes, which
 * are fetched once, with a radix sort that leaves out the bytes that do not differ. Keys that agree in these eight are a
 * range of their own. Comparing keys in place would cost two cache misses a comparison.
 *
 * <p><i>Confined to one call.</i>
 */
final class KeyOrder {
    private static final int FEW = 48;
    private static final int VALUES = 256;

    /** Of ranges within ranges: keys may be made so that each one loses a single key. */
    private static final int LEVELS_MAX = 32;

    private final Records records;
    private final int[] places;
    private final int[] entries;
    private final long[] words;
    private int[] otherEntries = {};
    private long[] otherWords = {};
    private int[] counts = {};

    private KeyOrder(Records records, int[] places, int[] entries) {
        this.records = records;
        this.places = places;
        this.entries = entries;
        this.words = new long[entries.length];
    }

    /**
     * The numbers from {@code from} to before {@code to}, in the order of the keys at their places.
     *
     * @throws StorageException if a key comes twice
     */
    static int[] of(Records records, int[] places, int from, int to) {
        int[] entries = new int[to - from];
        Arrays.setAll(entries, i -> from + i);
        for (int entry = from + 1; entry < to; entry++) {
            if (records.compare(places[entry - 1], places[entry], 0) >= 0) {
                new KeyOrder(records, places, entries).sort(0, entries.length, 0, 0);
                break;
            }
        }
        return entries;
    }

    private void sort(int from, int to, int knownCommon, int level) {
        int depth = knownCommon + common(from, to, knownCommon);
        for (int i = from; i < to; i++) {
            words[i] = records.word(places[entries[i]], depth);
        }
        if (to - from <= FEW) {
            insert(from, to);
        } else {
            radix(from, to);
        }
        if (words[from] == words[to - 1] || level == LEVELS_MAX) {
            compareAll(from, to, depth); // keys that end here stand among keys that go on with zeros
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

    /** Number of bytes from {@code depth} on in which all keys agree, as far as the first one goes. */
    private int common(int from, int to, int depth) {
        int first = places[entries[from]];
        int common = Math.max(0, records.keyLength(first) - depth);
        for (int i = from + 1; i < to && common > 0; i++) {
            int place = places[entries[i]];
            for (int at = 0; at < common; at += Long.BYTES) {
                long difference = records.word(first, depth + at) ^ records.word(place, depth + at);
                if (difference != 0) {
                    common = Math.min(common, at + Long.numberOfLeadingZeros(difference) / Byte.SIZE);
                }
            }
        }
        return common;
    }

    private void insert(int from, int to) {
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

    private void radix(int from, int to) {
        if (counts.length == 0) {
            counts = new int[VALUES];
            otherEntries = new int[entries.length];
            otherWords = new long[entries.length];
        }
        long differing = 0;
        for (int i = from; i < to; i++) {
            differing |= words[i] ^ words[from];
        }
        boolean isAside = false;
        for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
            if ((differing >>> shift & 0xFF) != 0) {
                spread(from, to, shift, isAside);
                isAside = !isAside;
            }
        }
        if (isAside) {
            System.arraycopy(otherWords, from, words, from, to - from);
            System.arraycopy(otherEntries, from, entries, from, to - from);
        }
    }

    /** Moves a range aside or back, in the order of one byte of its words. */
    private void spread(int from, int to, int shift, boolean back) {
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
            int order = records.compare(places[left], places[right], depth);
            if (order == 0) {
                throw new StorageException("a row comes twice in what is loaded: a key, or an element of a collection");
            }
            return order;
        });
        for (int i = from; i < to; i++) {
            entries[i] = sorted[i - from];
        }
    }
}
