package io.cairn.engine.rows;

import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Picks a random key from ordered rows without counting them. It serves where there is no sample of the keys.
 *
 * <p>It descends byte by byte, as in a trie: it looks up the first and last key with the current prefix, extends the
 * prefix by the bytes that they share, and draws the next byte at random between theirs. Where keys differ in digits,
 * each digit is therefore equally likely. A byte that matches no key is redrawn a few times, and then the next matching
 * byte is used. The result is uniform for regular key names; for others, every key can still be picked.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RandomProbe {
    private static final int DRAWS = 8;

    private final RowCursor cursor;
    private final byte[] root;
    private final RandomGenerator random;

    /** Creates a probe over a cursor whose keys all start with {@code root}. */
    public RandomProbe(RowCursor cursor, byte[] root, RandomGenerator random) {
        this.cursor = cursor;
        this.root = root;
        this.random = random;
    }

    /** Picks a key, or returns null if there is none. */
    public RowCursor.@Nullable Pick pick() {
        return descend() ? new RowCursor.Pick(1, cursor.key(), cursor.value()) : null;
    }

    /** Moves the cursor to a random key; returns false if there is none. */
    private boolean descend() {
        byte[] prefix = root;
        while (true) {
            byte[] first = first(prefix);
            if (first == null) {
                return false;
            }
            byte[] last = last(prefix);
            if (last == null
                    || Arrays.compareUnsigned(first, last) >= 0) { // greater if the keys have just been deleted
                cursor.seek(first);
                return cursor.valid();
            }
            int shared = Arrays.mismatch(first, last);
            if (first.length == shared) {
                // The first key is a prefix of all the others, so it counts as a branch of its own.
                if (random.nextInt(1 + (last[shared] & 0xFF)) == 0) {
                    cursor.seek(first);
                    return cursor.valid();
                }
                prefix = branch(first, shared, 0, last[shared] & 0xFF);
            } else {
                prefix = branch(first, shared, first[shared] & 0xFF, last[shared] & 0xFF);
            }
        }
    }

    private byte @Nullable [] first(byte[] prefix) {
        cursor.seek(prefix);
        return cursor.valid() ? cursor.key() : null;
    }

    /** The last key with the prefix, found by seeking to just before the prefix's upper bound. */
    private byte @Nullable [] last(byte[] prefix) {
        byte[] end = prefix.clone();
        int at = end.length - 1;
        while (at >= 0 && end[at] == -1) {
            at--;
        }
        if (at < 0) {
            cursor.seekToLast();
        } else {
            end = Arrays.copyOf(end, at + 1);
            end[at]++;
            cursor.seekForPrev(end);
            if (cursor.valid() && Arrays.equals(cursor.key(), end)) {
                cursor.prev();
            }
        }
        return cursor.valid() ? cursor.key() : null;
    }

    /**
     * Extends the shared bytes by one random byte from {@code low} to {@code high} with which at least one key starts.
     */
    private byte[] branch(byte[] key, int shared, int low, int high) {
        byte[] prefix = Arrays.copyOf(key, shared + 1);
        for (int draw = 0; draw < DRAWS; draw++) {
            prefix[shared] = (byte) random.nextInt(low, high + 1);
            byte[] found = first(prefix);
            boolean exact = found != null && found.length > shared && found[shared] == prefix[shared];
            if (exact) {
                return prefix;
            }
            if (draw == DRAWS - 1 && found != null) {
                prefix[shared] = found[shared];
            }
        }
        return prefix;
    }
}
