package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.SplitRow;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which keys have recently been read from the SST files, so that a later write can tell whether it has caused a
 * disk read. The low half of a key's hash selects a slot, which stores the high half.
 *
 * <p><i>Thread-safe.</i> A race or a collision can make an answer wrong, which affects only performance.
 */
final class RecentReads {
    /** The keys whose values were read. */
    private final char[] values = new char[1 << Character.SIZE];

    /** The strings whose heads were read for commands that need no value. */
    private final char[] heads = new char[1 << Character.SIZE];

    /** Records that a meta row was read, unless it is only a head. */
    void addValue(int hash, byte @Nullable [] row) {
        if (row != null && !SplitRow.isHead(row)) {
            values[(char) hash] = (char) (hash >>> Character.SIZE);
        }
    }

    boolean hasValue(int hash) {
        return values[(char) hash] == hash >>> Character.SIZE;
    }

    /** Like {@link #hasValue}, but also forgets that read. */
    boolean takeValue(int hash) {
        boolean wasRead = hasValue(hash);
        if (wasRead) {
            values[(char) hash] = 0;
        }
        return wasRead;
    }

    /** Records that a row of META was read for a command that needs no value, if the head table could have saved that read. */
    void addHead(int hash, byte @Nullable [] row) {
        if (row != null && HeadAttributes.of(row) != HeadAttributes.NONE) {
            heads[(char) hash] = mark(hash);
        }
    }

    /** Returns whether {@link #addHead} has recently recorded a string with this hash, and forgets it. */
    boolean takeHead(int hash) {
        boolean wasRead = heads[(char) hash] == mark(hash);
        if (wasRead) {
            heads[(char) hash] = 0;
        }
        return wasRead;
    }

    private static char mark(int hash) {
        return (char) (hash >>> Character.SIZE | 1);
    }
}
