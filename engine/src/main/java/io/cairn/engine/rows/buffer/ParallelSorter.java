package io.cairn.engine.rows.buffer;

import java.util.Arrays;

/**
 * Sorts the entries of a {@link Table} with several threads. A sample of the keys divides them into ranges of about the
 * same size, and a {@link KeySorter} sorts each range.
 *
 * <p><i>Confined to one call.</i>
 */
final class ParallelSorter {
    /** With this many samples, the size of a range typically deviates by a tenth. */
    private static final int SAMPLES_PER_RANGE = 100;

    private final Records records;
    private final int[] addresses;
    private final int[] entries;
    private final int threads;

    private ParallelSorter(Records records, int[] addresses, int[] entries, int threads) {
        this.records = records;
        this.addresses = addresses;
        this.entries = entries;
        this.threads = threads;
    }

    /** Like {@link KeySorter#of}, with at most 127 threads. The records must no longer change. */
    static int[] of(Records records, int[] addresses, int[] entries, int threads) {
        if (threads == 1 || entries.length < threads * SAMPLES_PER_RANGE) {
            return KeySorter.of(records, addresses, entries);
        }
        new ParallelSorter(records, addresses, entries, threads).sort();
        return entries;
    }

    private void sort() {
        int[] bounds = bounds();
        byte[] ranges = new byte[entries.length];
        FlushThreads.run(threads, slice -> {
            for (int i = start(slice), end = start(slice + 1); i < end; i++) {
                ranges[i] = range(bounds, addresses[entries[i]]);
            }
        });
        int[][] byRange = group(ranges);
        FlushThreads.run(threads, range -> KeySorter.of(records, addresses, byRange[range]));
        int at = 0;
        for (int[] sorted : byRange) {
            System.arraycopy(sorted, 0, entries, at, sorted.length);
            at += sorted.length;
        }
    }

    private int start(int slice) {
        return (int) ((long) entries.length * slice / threads);
    }

    /** Returns the addresses of the first keys of all ranges but the first. */
    private int[] bounds() {
        int[] sample = new int[threads * SAMPLES_PER_RANGE];
        Arrays.setAll(sample, i -> entries[(int) ((long) entries.length * i / sample.length)]);
        KeySorter.of(records, addresses, sample);
        int[] bounds = new int[threads - 1];
        Arrays.setAll(bounds, i -> addresses[sample[(i + 1) * SAMPLES_PER_RANGE]]);
        return bounds;
    }

    /** Returns the number of bounds that are not above a record's key. */
    private byte range(int[] bounds, int address) {
        int low = 0;
        int high = bounds.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (records.compare(bounds[middle], address, 0) <= 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return (byte) low;
    }

    /** Returns the entries of each range. They keep their order, so keys that were written in order need no sort. */
    private int[][] group(byte[] ranges) {
        int[] sizes = new int[threads];
        for (byte range : ranges) {
            sizes[range]++;
        }
        int[][] byRange = new int[threads][];
        Arrays.setAll(byRange, range -> new int[sizes[range]]);
        for (int i = entries.length - 1; i >= 0; i--) {
            byRange[ranges[i]][--sizes[ranges[i]]] = entries[i];
        }
        return byRange;
    }
}
