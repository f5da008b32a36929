package io.cairn.server.search.query;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A set of terms that is described by a wildcard pattern or by an edit distance.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface TermPattern {
    /** Returns the bytes with which all matching terms begin. */
    String prefix();

    /** Returns whether a term matches. */
    boolean matches(byte[] term, int from, int to);

    /** A byte string in which {@link #ANY} and {@link #ONE} are wildcards. */
    record Wildcard(String pattern) implements TermPattern {
        /** Stands for any number of characters. */
        static final char ANY = 0x100;

        /** Stands for one character. */
        static final char ONE = 0x101;

        @Override
        public String prefix() {
            return pattern.substring(
                    0, (int) pattern.chars().takeWhile(c -> c < ANY).count());
        }

        @Override
        public boolean matches(byte[] term, int from, int to) {
            int next = 0;
            int afterAny = -1;
            int retryAt = from;
            for (int at = from; at < to; ) {
                int wanted = next < pattern.length() ? pattern.charAt(next) : -1;
                if (wanted == ANY) {
                    afterAny = ++next;
                    retryAt = at;
                } else if (wanted == ONE || wanted == (term[at] & 0xFF)) {
                    at = wanted == ONE ? afterCharacter(term, at, to) : at + 1;
                    next++;
                } else if (afterAny < 0) {
                    return false;
                } else {
                    retryAt = afterCharacter(term, retryAt, to);
                    at = retryAt;
                    next = afterAny;
                }
            }
            while (next < pattern.length() && pattern.charAt(next) == ANY) {
                next++;
            }
            return next == pattern.length();
        }

        private static int afterCharacter(byte[] term, int start, int to) {
            int at = start + 1;
            while (at < to && (term[at] & 0xC0) == 0x80) {
                at++;
            }
            return at;
        }
    }

    /** The terms within a Levenshtein distance of a word, which is ordinary text rather than a byte string. */
    record Fuzzy(String word, int maxEdits) implements TermPattern {
        /** Replaces the bytes that are not valid UTF-8. A term that has any is similar to no word. */
        private static final char INVALID = 0xFFFD;

        @Override
        public String prefix() {
            return "";
        }

        @Override
        public boolean matches(byte[] term, int from, int to) {
            String text = new String(term, from, to - from, StandardCharsets.UTF_8);
            int[] other = codePoints(text);
            int[] wanted = codePoints(word);
            if (Math.abs(other.length - wanted.length) > maxEdits || text.indexOf(INVALID) >= 0) {
                return false;
            }
            int[] edits = new int[wanted.length + 1];
            Arrays.setAll(edits, i -> i);
            for (int row = 0; row < other.length; row++) {
                int diagonal = edits[0]++;
                int fewest = edits[0];
                for (int i = 1; i < edits.length; i++) {
                    int replaced = diagonal + (wanted[i - 1] == other[row] ? 0 : 1);
                    diagonal = edits[i];
                    edits[i] = Math.min(replaced, Math.min(diagonal, edits[i - 1]) + 1);
                    fewest = Math.min(fewest, edits[i]);
                }
                if (fewest > maxEdits) {
                    return false;
                }
            }
            return edits[wanted.length] <= maxEdits;
        }

        private static int[] codePoints(String text) {
            int[] points = new int[text.codePointCount(0, text.length())];
            int at = 0;
            for (int i = 0; i < points.length; i++) {
                points[i] = text.codePointAt(at);
                at += Character.charCount(points[i]);
            }
            return points;
        }
    }
}
