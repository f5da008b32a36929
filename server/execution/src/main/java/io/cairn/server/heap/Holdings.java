package io.cairn.server.heap;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a group of clients holds in the heap without having asked, and who has to go when it is too much for all of them together.
 *
 * <p><i>Guarded by the room.</i>
 */
final class Holdings {
    private record Candidate(HeapShare share, boolean goesFirst, long bytes) {}

    private final Set<HeapShare> holders = new HashSet<>();
    private long bytes; // beyond what the holders have asked for
    private long mostBytes;

    void resize(long most) {
        mostBytes = most;
    }

    long bytes() {
        return bytes;
    }

    /** Whether it is more than half of what it may be. */
    boolean isTight() {
        return bytes > mostBytes / 2;
    }

    /** Whether a client holds enough for others to mind. */
    boolean isMuch(HeapShare share) {
        return excess(share) > mostBytes / 32;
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

    /** A large request is counted once: by what it asked for, or by what it is in the end. */
    private static long excess(HeapShare share) {
        return Math.max(0, share.heldBytes - share.bytes);
    }

    /** Dismisses those who hold the most if all together hold too much; of many who hold little a few more, not to be asked for each of them. */
    void dismissLargest() {
        if (bytes <= mostBytes) {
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
            if (bytes <= mostBytes - mostBytes / 16) {
                return;
            }
        }
    }
}
