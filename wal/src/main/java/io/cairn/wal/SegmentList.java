package io.cairn.wal;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write list of the WAL's segments, oldest first: sealed segments, then any rolled ones, then the active one.
 *
 * <p><i>Thread-safe.</i>
 */
final class SegmentList {
    private volatile Segment[] all; // replaced only while holding this object's monitor

    SegmentList(List<Segment> segments) {
        all = segments.toArray(new Segment[0]);
    }

    /** The current segments. The caller must not modify the array. */
    Segment[] all() {
        return all;
    }

    Segment active() {
        Segment[] now = all;
        return now[now.length - 1];
    }

    /** Adds a new active segment. */
    synchronized void add(Segment next) {
        Segment[] longer = Arrays.copyOf(all, all.length + 1);
        longer[all.length] = next;
        all = longer;
    }

    /** Removes and returns the segments that end at or before {@code position}, except the active one. */
    synchronized List<Segment> removeBefore(long position) {
        int first = 0;
        while (first < all.length - 1 && all[first].end() <= position) {
            first++;
        }
        List<Segment> removed = List.of(Arrays.copyOf(all, first));
        all = Arrays.copyOfRange(all, first, all.length);
        return removed;
    }

    /** The number of full segments that are not yet sealed. */
    int rolled() {
        return rolled(all);
    }

    static int rolled(Segment[] segments) {
        int count = 0;
        for (int i = segments.length - 2; i >= 0 && !segments[i].sealed(); i--) {
            count++;
        }
        return count;
    }

    /**
     * The segment that contains the byte after {@code position}, which is the last one whose base is not greater than
     * it. Returns null if that segment was deleted.
     */
    @Nullable
    Segment containing(long position) {
        Segment[] now = all;
        int low = 0;
        int high = now.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (now[middle].base() <= position) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high < 0 ? null : now[high];
    }
}
