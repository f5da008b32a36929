package io.cairn.engine.keyspace.batch;

/**
 * The keyspace hits and misses of a batch since they were last collected.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class KeyLookups {
    private int hits;
    private int misses;

    /** Receives the counts. */
    @FunctionalInterface
    public interface Counter {
        /** Adds to the counts. */
        void lookedUp(int hits, int misses);
    }

    /** Counts one lookup. */
    public void add(boolean found) {
        if (found) {
            hits++;
        } else {
            misses++;
        }
    }

    /** Passes the counts to {@code to} and resets them. */
    public void countInto(Counter to) {
        to.lookedUp(hits, misses);
        clear();
    }

    /** Resets the counts, for a command that will be retried. */
    public void clear() {
        hits = 0;
        misses = 0;
    }
}
