package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * Matches one pattern with one text, as Lua 5.1 does: both ways and captures are the same, and a pattern ends at its first zero.
 *
 * <p>Each way that is tried counts as work, so a {@link Watch} can end a match that would take for ever.
 */
final class Match {
    private static final int COUNTED = 1024; // letters that are passed before they count as steps
    private static final int LONG_SET = 64;
    private static final int MOST_DEPTH = 5500; // levels of Java's stack: an item may take one
    private static final int MOST_CAPTURES = 32;
    private static final int OPEN = -1;
    private static final int PLACE = -2;
    private static final int NONE = -1;

    private final Lua lua;
    private final byte[] text;
    private final byte[] pattern;
    private final int end; // of the pattern
    private final int[] starts = new int[MOST_CAPTURES];
    private final int[] lengths = new int[MOST_CAPTURES];
    private int captures;
    private int depth;

    Match(Lua lua, LuaString text, LuaString pattern) {
        this.lua = lua;
        this.text = text.bytes();
        this.pattern = pattern.bytes();
        int zero = 0;
        while (zero < this.pattern.length && this.pattern[zero] != 0) {
            zero++;
        }
        end = zero;
    }

    /** Where a match ends that begins at that place of the text, with the pattern from there on; -1 if there is none. */
    int from(int at, int patternFrom) {
        captures = 0;
        depth = 0;
        return match(at, patternFrom);
    }

    private int sign(int at) {
        return at < end ? pattern[at] & 0xFF : 0;
    }

    private int match(int start, int patternStart) {
        if (++depth > MOST_DEPTH) {
            throw lua.error("pattern too complex");
        }
        int found = matched(start, patternStart);
        depth--;
        return found;
    }

    private int matched(int start, int patternStart) {
        int s = start;
        int p = patternStart;
        while (true) {
            lua.work(1);
            if (p >= end) {
                return s;
            }
            switch (sign(p)) {
                case '(' -> {
                    return sign(p + 1) == ')' ? open(s, p + 2, PLACE) : open(s, p + 1, OPEN);
                }
                case ')' -> {
                    return close(s, p + 1);
                }
                case '%' -> {
                    int kind = sign(p + 1);
                    if (kind == 'b') {
                        s = balanced(s, p + 2);
                        if (s == NONE) {
                            return NONE;
                        }
                        p += 4;
                        continue;
                    } else if (kind == 'f') {
                        p += 2;
                        if (sign(p) != '[') {
                            throw lua.error("missing '[' after '%f' in pattern");
                        }
                        int behind = itemEnd(p);
                        int before = s == 0 ? 0 : text[s - 1] & 0xFF;
                        int here = s < text.length ? text[s] & 0xFF : 0;
                        if (isInSet(before, p, behind - 1) || !isInSet(here, p, behind - 1)) {
                            return NONE;
                        }
                        p = behind;
                        continue;
                    } else if (kind >= '0' && kind <= '9') {
                        s = again(s, kind);
                        if (s == NONE) {
                            return NONE;
                        }
                        p += 2;
                        continue;
                    }
                }
                case '$' -> {
                    if (p + 1 == end) {
                        return s == text.length ? s : NONE;
                    }
                }
                default -> {}
            }
            int behind = itemEnd(p);
            boolean fits = s < text.length && isOne(text[s] & 0xFF, p, behind);
            switch (sign(behind)) {
                case '?' -> {
                    if (fits) {
                        int found = match(s + 1, behind + 1);
                        if (found != NONE) {
                            return found;
                        }
                    }
                    p = behind + 1;
                }
                case '*' -> {
                    return longest(s, p, behind);
                }
                case '+' -> {
                    return fits ? longest(s + 1, p, behind) : NONE;
                }
                case '-' -> {
                    return shortest(s, p, behind);
                }
                default -> {
                    if (!fits) {
                        return NONE;
                    }
                    s++;
                    p = behind;
                }
            }
        }
    }

    private int longest(int s, int p, int behind) {
        int count = 0;
        while (s + count < text.length && isOne(text[s + count] & 0xFF, p, behind)) {
            count++;
            if (count % COUNTED == 0) {
                lua.work(COUNTED >> 2);
            }
        }
        lua.work(count % COUNTED >> 2);
        for (; count >= 0; count--) {
            int found = match(s + count, behind + 1);
            if (found != NONE) {
                return found;
            }
        }
        return NONE;
    }

    private int shortest(int start, int p, int behind) {
        int s = start;
        while (true) {
            int found = match(s, behind + 1);
            if (found != NONE) {
                return found;
            } else if (s < text.length && isOne(text[s] & 0xFF, p, behind)) {
                s++;
            } else {
                return NONE;
            }
        }
    }

    private int open(int s, int p, int kind) {
        if (captures >= MOST_CAPTURES) {
            throw lua.error("too many captures");
        }
        starts[captures] = s;
        lengths[captures] = kind;
        captures++;
        int found = match(s, p);
        if (found == NONE) {
            captures--;
        }
        return found;
    }

    private int close(int s, int p) {
        int last = captures - 1;
        while (last >= 0 && lengths[last] != OPEN) {
            last--;
        }
        if (last < 0) {
            throw lua.error("invalid pattern capture");
        }
        lengths[last] = s - starts[last];
        int found = match(s, p);
        if (found == NONE) {
            lengths[last] = OPEN;
        }
        return found;
    }

    private int balanced(int s, int p) {
        if (p + 1 >= end) {
            throw lua.error("unbalanced pattern");
        }
        if (s >= text.length || (text[s] & 0xFF) != sign(p)) {
            return NONE;
        }
        int depth = 1;
        for (int i = s + 1; i < text.length; i++) {
            int letter = text[i] & 0xFF;
            if ((i & 0xFF) == 0) {
                lua.work(64);
            }
            if (letter == sign(p + 1)) {
                if (--depth == 0) {
                    return i + 1;
                }
            } else if (letter == sign(p)) {
                depth++;
            }
        }
        return NONE;
    }

    /** What a capture has matched, once more. */
    private int again(int s, int digit) {
        int number = digit - '1';
        if (number < 0 || number >= captures || lengths[number] == OPEN) {
            throw lua.error("invalid capture index");
        }
        int length = lengths[number];
        if (length < 0 || text.length - s < length) {
            return NONE;
        }
        lua.work(length >> 4);
        int from = starts[number];
        for (int i = 0; i < length; i++) {
            if (text[from + i] != text[s + i]) {
                return NONE;
            }
        }
        return s + length;
    }

    // ---- single letters

    private int itemEnd(int p) {
        int at = p + 1;
        if (sign(p) == '%') {
            if (at >= end) {
                throw lua.error("malformed pattern (ends with '%')");
            }
            return at + 1;
        } else if (sign(p) != '[') {
            return at;
        }
        if (sign(at) == '^') {
            at++;
        }
        do {
            if (at >= end) {
                throw lua.error("malformed pattern (missing ']')");
            }
            if (sign(at++) == '%' && at < end) {
                at++;
            }
        } while (sign(at) != ']');
        return at + 1;
    }

    private boolean isOne(int letter, int p, int behind) {
        return switch (sign(p)) {
            case '.' -> true;
            case '%' -> isOfClass(letter, sign(p + 1));
            case '[' -> isInSet(letter, p, behind - 1);
            default -> sign(p) == letter;
        };
    }

    private boolean isInSet(int letter, int opening, int closing) {
        if (closing - opening > LONG_SET) {
            lua.work(closing - opening >> 2);
        }
        int p = opening;
        boolean found = true;
        if (sign(p + 1) == '^') {
            found = false;
            p++;
        }
        while (++p < closing) {
            if (sign(p) == '%') {
                p++;
                if (isOfClass(letter, sign(p))) {
                    return found;
                }
            } else if (sign(p + 1) == '-' && p + 2 < closing) {
                p += 2;
                if (sign(p - 2) <= letter && letter <= sign(p)) {
                    return found;
                }
            } else if (sign(p) == letter) {
                return found;
            }
        }
        return !found;
    }

    private static boolean isOfClass(int letter, int name) {
        boolean isUpper = name >= 'A' && name <= 'Z';
        boolean is;
        switch (name | 0x20) {
            case 'a' -> is = isAlphabetic(letter);
            case 'c' -> is = letter < 32 || letter == 127;
            case 'd' -> is = letter >= '0' && letter <= '9';
            case 'l' -> is = letter >= 'a' && letter <= 'z';
            case 'p' -> is = letter > 32 && letter < 127 && !isAlphabetic(letter) && !(letter >= '0' && letter <= '9');
            case 's' -> is = Conversions.isSpace(letter);
            case 'u' -> is = letter >= 'A' && letter <= 'Z';
            case 'w' -> is = isAlphabetic(letter) || letter >= '0' && letter <= '9';
            case 'x' -> is = letter < 128 && Character.digit(letter, 16) >= 0;
            case 'z' -> is = letter == 0;
            default -> {
                return name == letter;
            }
        }
        if (name < 'A') {
            return name == letter;
        }
        return is != isUpper;
    }

    private static boolean isAlphabetic(int letter) {
        return letter >= 'a' && letter <= 'z' || letter >= 'A' && letter <= 'Z';
    }

    // ---- captures

    /** A capture, or all that was matched if there is none. */
    Object capture(int number, int from, int to) {
        if (number >= captures) {
            if (number != 0) {
                throw lua.error("invalid capture index");
            }
            return part(from, to);
        }
        int length = lengths[number];
        if (length == OPEN) {
            throw lua.error("unfinished capture");
        }
        return length == PLACE ? (Object) (double) (starts[number] + 1) : part(starts[number], starts[number] + length);
    }

    LuaString whole(int from, int to) {
        return part(from, to);
    }

    private LuaString part(int from, int to) {
        lua.memory.addString(to - from);
        return LuaString.of(java.util.Arrays.copyOfRange(text, from, to));
    }

    /** All captures, behind so many places; all that was matched instead, if there are none and {@code orAll}. */
    @Nullable
    Object[] captures(int places, int from, int to, boolean orAll) {
        int count = captures == 0 && orAll ? 1 : captures;
        Object[] all = new Object[places + count];
        for (int i = 0; i < count; i++) {
            all[places + i] = capture(i, from, to);
        }
        return all;
    }
}
