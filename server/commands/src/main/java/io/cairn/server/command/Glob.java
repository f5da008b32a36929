package io.cairn.server.command;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The glob patterns of KEYS, SCAN, PSUBSCRIBE and CONFIG GET, matched byte by byte as in Redis.
 *
 * <pre>
 *   ?        any byte                  *       zero or more bytes
 *   [abc]    one of these              [a-c]   one of this range (in either order)
 *   [^abc]   none of these             \x      literal x, also in brackets
 * </pre>
 *
 * <p>An unclosed bracket extends to the end of the pattern, and a trailing backslash is a literal. Ranges compare bytes
 * as signed values. The empty string matches only the empty pattern.
 *
 * <p><i>Immutable.</i>
 */
public final class Glob {
    private final byte[] pattern;

    /** Creates a pattern. The array must not be modified afterwards. */
    public Glob(byte[] pattern) {
        this.pattern = pattern;
    }

    /** Whether everything matches. */
    public boolean matchesAll() {
        return pattern.length == 1 && pattern[0] == '*';
    }

    /** The bytes that every match begins with. */
    public byte[] prefix() {
        byte[] prefix = new byte[pattern.length];
        int length = 0;
        for (int at = 0; at < pattern.length; at++) {
            byte b = pattern[at];
            if (b == '*' || b == '?' || b == '[') {
                break;
            }
            if (b == '\\' && at + 1 < pattern.length) {
                at++;
            }
            prefix[length++] = pattern[at];
        }
        return Arrays.copyOf(prefix, length);
    }

    /** The runs of literal bytes, each of which every match contains. */
    List<byte[]> literals() {
        List<byte[]> runs = new ArrayList<>();
        ByteArrayOutputStream run = new ByteArrayOutputStream();
        for (int at = 0; at <= pattern.length; ) {
            if (at < pattern.length && pattern[at] != '*' && pattern[at] != '?' && pattern[at] != '[') {
                at += pattern[at] == '\\' && at + 1 < pattern.length ? 1 : 0;
                run.write(pattern[at++]);
                continue;
            }
            if (run.size() > 0) {
                runs.add(run.toByteArray());
                run.reset();
            }
            at = at < pattern.length && pattern[at] == '[' ? bracketEnd(at + 1) : at + 1;
        }
        return runs;
    }

    /** The index after a bracket whose content begins at an index. It takes the steps of {@link #matchBracket}. */
    private int bracketEnd(int from) {
        int p = from < pattern.length && pattern[from] == '^' ? from + 1 : from;
        while (p < pattern.length && pattern[p] != ']') {
            boolean isEscape = pattern[p] == '\\' && p + 1 < pattern.length;
            p += isEscape ? 2 : p + 2 < pattern.length && pattern[p + 1] == '-' ? 3 : 1;
        }
        return Math.min(p + 1, pattern.length);
    }

    /** Whether {@code text} as a whole matches. */
    public boolean matches(byte[] text) {
        return matches(text, false);
    }

    /** Like {@link #matches(byte[])}, but ignores the case of ASCII letters. */
    public boolean matchesIgnoringCase(byte[] text) {
        return matches(text, true);
    }

    /**
     * Matches with a single backtracking point: on a mismatch, the most recent star consumes one more byte. Earlier
     * stars never need to backtrack, because the most recent one can consume anything that they could.
     */
    private boolean matches(byte[] text, boolean ignoreCase) {
        if (text.length == 0) {
            return pattern.length == 0;
        }
        int p = 0;
        int t = 0;
        int starPattern = -1;
        int starText = 0;
        while (true) {
            if (p < pattern.length && pattern[p] == '*') {
                starPattern = ++p;
                starText = t;
                continue;
            }
            int next = p < pattern.length && t < text.length ? matchOne(p, text[t], ignoreCase) : -1;
            if (next >= 0) {
                p = next;
                t++;
            } else if (p >= pattern.length && t == text.length) {
                return true;
            } else if (starPattern >= 0 && starText < text.length) {
                p = starPattern;
                t = ++starText;
            } else {
                return false;
            }
        }
    }

    /** The index after the pattern element at {@code p} if it matches the byte, or else -1. */
    private int matchOne(int p, byte b, boolean ignoreCase) {
        return switch (pattern[p]) {
            case '?' -> p + 1;
            case '[' -> matchBracket(p + 1, b, ignoreCase);
            case '\\' -> matchLiteral(p + 1 < pattern.length ? p + 1 : p, b, ignoreCase);
            default -> matchLiteral(p, b, ignoreCase);
        };
    }

    private int matchLiteral(int p, byte b, boolean ignoreCase) {
        return fold(pattern[p], ignoreCase) == fold(b, ignoreCase) ? p + 1 : -1;
    }

    private int matchBracket(int from, byte b, boolean ignoreCase) {
        int p = from;
        boolean negated = p < pattern.length && pattern[p] == '^';
        if (negated) {
            p++;
        }
        int c = fold(b, ignoreCase);
        boolean found = false;
        while (p < pattern.length && pattern[p] != ']') {
            if (pattern[p] == '\\' && p + 1 < pattern.length) {
                found |= pattern[p + 1] == b;
                p += 2;
            } else if (p + 2 < pattern.length && pattern[p + 1] == '-') {
                int low = fold(pattern[p], ignoreCase);
                int high = fold(pattern[p + 2], ignoreCase);
                found |= Math.min(low, high) <= c && c <= Math.max(low, high);
                p += 3;
            } else {
                found |= fold(pattern[p], ignoreCase) == c;
                p++;
            }
        }
        int end = Math.min(p + 1, pattern.length);
        return found != negated ? end : -1;
    }

    private static int fold(byte b, boolean ignoreCase) {
        int c = b;
        return ignoreCase && c >= 'A' && c <= 'Z' ? c + 32 : c;
    }
}
