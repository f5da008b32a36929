package io.cairn.server.search.query;

import java.util.List;

/**
 * The options SLOP and INORDER.
 *
 * <p><i>Immutable.</i>
 *
 * @param slop how many other words may be between the wanted ones in total, or -1 for any number
 */
public record Closeness(int slop, boolean isOrdered) {
    /** Allows any positions. */
    public static final Closeness ANY = new Closeness(-1, false);

    static final Closeness PHRASE = new Closeness(0, true);

    /** Returns whether one position can be chosen from each of several sorted arrays, none of which is empty. */
    boolean admits(List<long[]> parts, Runnable step) {
        long maxSpan = slop < 0 ? Long.MAX_VALUE : (long) slop + parts.size() - 1;
        int[] next = new int[parts.size()];
        while (true) {
            step.run();
            int first = 0;
            long last = Long.MIN_VALUE;
            for (int i = 0; i < next.length; i++) {
                long[] positions = parts.get(i);
                while (isOrdered && next[i] < positions.length && positions[next[i]] < last) {
                    next[i]++;
                }
                if (next[i] == positions.length) {
                    return false;
                }
                last = Math.max(last, positions[next[i]]);
                first = positions[next[i]] < parts.get(first)[next[first]] ? i : first;
            }
            // As in Redis, one occurrence can serve several parts, but all of them only with INORDER.
            long span = last - parts.get(first)[next[first]];
            if (span <= maxSpan && (isOrdered || span > 0)) {
                return true;
            }
            next[first]++;
        }
    }
}
