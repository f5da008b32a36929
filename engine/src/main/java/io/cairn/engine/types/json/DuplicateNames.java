package io.cairn.engine.types.json;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the members of an object that share a name, as Redis does: the last value takes the first one's place.
 *
 * <p><i>Immutable.</i>
 */
final class DuplicateNames {
    /** The heap that this class and its caller need for each member. */
    static final int BYTES_PER_MEMBER = 16;

    /** A random multiplier keeps clients from crafting collisions. The result does not depend on it. */
    private static final long MULTIPLIER = ThreadLocalRandom.current().nextLong() | 1;

    private DuplicateNames() {}

    /**
     * Returns the members without duplicates, or null if there are none.
     *
     * @param starts has the index of each member's name in the text, from {@code first} to {@code end} (exclusive)
     * @param to the end of the last member
     */
    static @Nullable TextBuffer resolve(byte[] text, int[] starts, int first, int end, int to) {
        long[] byHash = new long[end - first];
        for (int i = first; i < end; i++) {
            byHash[i - first] = hash(text, starts[i]) << Integer.SIZE | i;
        }
        Arrays.sort(byHash);
        int[] replacements = null; // For each member: 0 to keep it, -1 to drop it, or the member that replaces it.
        for (int i = 1, run = 0; i < byHash.length; i++) {
            run = byHash[i] >> Integer.SIZE == byHash[run] >> Integer.SIZE ? run : i;
            for (int earlier = run; earlier < i; earlier++) {
                if (haveSameName(text, starts[(int) byHash[earlier]], starts[(int) byHash[i]], to)) {
                    replacements = replacements == null ? new int[byHash.length] : replacements;
                    replacements[(int) byHash[earlier] - first] = (int) byHash[i];
                    replacements[(int) byHash[i] - first] = -1;
                    break;
                }
            }
        }
        if (replacements == null) {
            return null;
        }
        TextBuffer members = new TextBuffer(to - starts[first]);
        for (int i = first; i < end; i++) {
            int member = replacements[i - first] == 0 ? i : replacements[i - first];
            if (member >= 0) {
                if (i > first) {
                    members.add(',');
                }
                members.add(text, starts[member], member + 1 < end ? starts[member + 1] - 1 : to);
            }
        }
        return members;
    }

    private static long hash(byte[] text, int start) {
        long hash = 0;
        for (int at = start + 1; text[at] != '"'; at++) {
            at += text[at] == '\\' ? 1 : 0;
            hash = (Long.rotateLeft(hash, 29) + text[at]) * MULTIPLIER;
        }
        return hash >>> Integer.SIZE;
    }

    private static boolean haveSameName(byte[] text, int one, int other, int to) {
        return Arrays.equals(
                text, one, JsonText.skipString(text, one, to), text, other, JsonText.skipString(text, other, to));
    }
}
