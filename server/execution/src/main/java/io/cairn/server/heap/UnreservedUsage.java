package io.cairn.server.heap;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the unreserved heap usage of a group of clients, and selects clients to evict when the total exceeds the
 * limit.
 *
 * <p><i>Guarded by the budget.</i>
 */
final class UnreservedUsage {
    private record Candidate(HeapShare share, boolean goesFirst, long bytes) {}

    private final Set<HeapShare> holders = new HashSet<>();
    private long bytes; // in excess of the holders' reservations
    private long maxBytes;

    void resize(long max) {
        maxBytes = max;
    }

    long bytes() {
        return bytes;
    }

    /** Whether usage is above half of the limit. */
    boolean isTight() {
        return bytes > maxBytes / 2;
    }

    /** Whether a client holds enough memory to affect others. */
    boolean isMuch(HeapShare share) {
        return excess(share) > maxBytes / 32;
    }

    void add(HeapShare share) {
        if (share.heldBytes > 0) {
            bytes += excess(share);
            holders.add(share);
        }
    }

    void remove(HeapShare share) {
        if (holders.remove(share)) {
            bytes -= excess(share);
        }
    }

    /** A large request is counted once: by its reservation or by its actual size, whichever is larger. */
    private static long excess(HeapShare share) {
        return Math.max(0, share.heldBytes - share.bytes);
    }

    /**
     * Evicts the largest clients if the total exceeds the limit. It frees a margin below the limit, so that many small
     * clients do not cause one sort each.
     */
    void dismissLargest() {
        if (bytes <= maxBytes) {
            return;
        }
        List<Candidate> order = holders.stream()
                .map(share -> new Candidate(share, !share.isExempt() && isMuch(share), excess(share)))
                .sorted(Comparator.comparing(Candidate::goesFirst)
                        .thenComparingLong(Candidate::bytes)
                        .reversed())
                .toList();
        for (Candidate next : order) {
            remove(next.share());
            next.share().dismiss();
            if (bytes <= maxBytes - maxBytes / 16) {
                return;
            }
        }
    }
}
