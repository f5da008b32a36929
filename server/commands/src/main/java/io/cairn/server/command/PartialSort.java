package io.cairn.server.command;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A quicksort that skips partitions outside the requested range. It follows Bentley and McIlroy ("Engineering a Sort
 * Function", 1993): the pivot is a median of three or nine, and partitioning collects items equal to the pivot at both
 * ends.
 *
 * <p>The sort is not stable. The order of equal items is visible to Redis clients, so every step must match the
 * published algorithm.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class PartialSort<T> {
    private static final int INSERTION_BELOW = 7;
    private static final int NINTHER_ABOVE = 40;

    private final List<T> items;
    private final int first;
    private final int last;
    private final Comparator<? super T> order;

    private PartialSort(List<T> items, int first, int last, Comparator<? super T> order) {
        this.items = items;
        this.first = first;
        this.last = last;
        this.order = order;
    }

    /** Sorts the list far enough that positions {@code first} to {@code last}, inclusive, hold their final items. */
    public static <T> void sort(List<T> items, int first, int last, Comparator<? super T> order) {
        new PartialSort<>(items, first, last, order).sort(0, items.size());
    }

    /** Whether any of the items from {@code from} (inclusive) to {@code end} (exclusive) is wanted. */
    private boolean overlapsRange(int from, int end) {
        return first < end && last >= from;
    }

    private void sort(int from, int end) {
        int start = from;
        int size = end - start;
        while (size >= INSERTION_BELOW) {
            Collections.swap(items, start, pivot(start, size));
            int equalLow = start + 1;
            int low = equalLow;
            int high = start + size - 1;
            int equalHigh = high;
            while (true) {
                for (int order; low <= high && (order = compare(low, start)) <= 0; low++) {
                    if (order == 0) {
                        Collections.swap(items, equalLow++, low);
                    }
                }
                for (int order; low <= high && (order = compare(high, start)) >= 0; high--) {
                    if (order == 0) {
                        Collections.swap(items, high, equalHigh--);
                    }
                }
                if (low > high) {
                    break;
                }
                Collections.swap(items, low++, high--);
            }
            int after = start + size;
            int below = low - equalLow;
            int above = equalHigh - high;
            swapRuns(start, low, Math.min(equalLow - start, below));
            swapRuns(low, after, Math.min(above, after - equalHigh - 1));
            if (below > 1 && overlapsRange(start, start + below)) {
                sort(start, start + below);
            }
            if (above <= 1 || !overlapsRange(after - above, after)) {
                return;
            }
            start = after - above;
            size = above;
        }
        for (int next = start + 1; next < start + size; next++) {
            for (int at = next; at > start && compare(at - 1, at) > 0; at--) {
                Collections.swap(items, at, at - 1);
            }
        }
    }

    private int pivot(int start, int size) {
        int middle = start + size / 2;
        if (size == INSERTION_BELOW) {
            return middle;
        }
        int first = start;
        int last = start + size - 1;
        if (size > NINTHER_ABOVE) {
            int eighth = size / 8;
            first = median(first, first + eighth, first + 2 * eighth);
            middle = median(middle - eighth, middle, middle + eighth);
            last = median(last - 2 * eighth, last - eighth, last);
        }
        return median(first, middle, last);
    }

    private int median(int one, int two, int three) {
        if (compare(one, two) < 0) {
            return compare(two, three) < 0 ? two : compare(one, three) < 0 ? three : one;
        }
        return compare(two, three) > 0 ? two : compare(one, three) < 0 ? one : three;
    }

    /** Swaps the {@code count} items that start at {@code first} with those that precede {@code end}. */
    private void swapRuns(int first, int end, int count) {
        for (int i = 0; i < count; i++) {
            Collections.swap(items, first + i, end - count + i);
        }
    }

    private int compare(int one, int other) {
        return order.compare(items.get(one), items.get(other));
    }
}
