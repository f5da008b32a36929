package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * Matches a pattern against a string as Lua 5.1 does, with the same backtracking and captures. A pattern ends at its
 * first zero byte.
 *
 * <p>Every attempt counts as work, so a {@link Watch} can abort a match that would run indefinitely.
 */
final class Match {
    private static final int COUNTED = 1024; // characters scanned before they are counted as steps
    private static final int LONG_SET = 64;
    private static final int MAX_DEPTH = 5500; // Java stack frames; each pattern item may take one
    private static final int MAX_CAPTURES = 32;
    private static final int OPEN = -1;
    private static final int POSITION = -2;
    private static final int NONE = -1;

    private final Lua lua;
    private final byte[] text;
    private final byte[] pattern;
    private final int end; // the end of the pattern
    private final int[] starts = new int[MAX_CAPTURES];
    private final int[] lengths = new int[MAX_CAPTURES];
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

    /** Matches at position {@code at}, starting from {@code patternFrom}. Returns the end of the match, or -1. */
    int from(int at, int patternFrom) {
        captures = 0;
        depth = 0;
        return match(at, patternFrom);
    }

    private int patternChar(int at) {
        return at < end ? pattern[at] & 0xFF : 0;
    }

    private int match(int start, int patternStart) {
        if (++depth > MAX_DEPTH) {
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
            switch (patternChar(p)) {
                case '(' -> {
                    return patternChar(p + 1) == ')' ? open(s, p + 2, POSITION) : open(s, p + 1, OPEN);
                }
                case ')' -> {
                    return close(s, p + 1);
                }
                case '%' -> {
                    int kind = patternChar(p + 1);
                    if (kind == 'b') {
                        s = balanced(s, p + 2);
                        if (s == NONE) {
                            return NONE;
                        }
                        p += 4;
                        continue;
                    } else if (kind == 'f') {
                        p += 2;
                        if (patternChar(p) != '[') {
                            throw lua.error("missing '[' after '%f' in pattern");
                        }
                        int itemEnd = itemEnd(p);
                        int before = s == 0 ? 0 : text[s - 1] & 0xFF;
                        int here = s < text.length ? text[s] & 0xFF : 0;
                        if (isInSet(before, p, itemEnd - 1) || !isInSet(here, p, itemEnd - 1)) {
                            return NONE;
                        }
                        p = itemEnd;
                        continue;
                    } else if (kind >= '0' && kind <= '9') {
                        s = backReference(s, kind);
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
            int itemEnd = itemEnd(p);
            boolean fits = s < text.length && isOne(text[s] & 0xFF, p, itemEnd);
            switch (patternChar(itemEnd)) {
                case '?' -> {
                    if (fits) {
                        int found = match(s + 1, itemEnd + 1);
                        if (found != NONE) {
                            return found;
                        }
                    }
                    p = itemEnd + 1;
                }
                case '*' -> {
                    return longest(s, p, itemEnd);
                }
                case '+' -> {
                    return fits ? longest(s + 1, p, itemEnd) : NONE;
                }
                case '-' -> {
                    return shortest(s, p, itemEnd);
                }
                default -> {
                    if (!fits) {
                        return NONE;
                    }
                    s++;
                    p = itemEnd;
                }
            }
        }
    }

    private int longest(int s, int p, int itemEnd) {
        int count = 0;
        while (s + count < text.length && isOne(text[s + count] & 0xFF, p, itemEnd)) {
            count++;
            if (count % COUNTED == 0) {
                lua.work(COUNTED >> 2);
            }
        }
        lua.work(count % COUNTED >> 2);
        for (; count >= 0; count--) {
            int found = match(s + count, itemEnd + 1);
            if (found != NONE) {
                return found;
            }
        }
        return NONE;
    }

    private int shortest(int start, int p, int itemEnd) {
        int s = start;
        while (true) {
            int found = match(s, itemEnd + 1);
            if (found != NONE) {
                return found;
            } else if (s < text.length && isOne(text[s] & 0xFF, p, itemEnd)) {
                s++;
            } else {
                return NONE;
            }
        }
    }

    private int open(int s, int p, int kind) {
        if (captures >= MAX_CAPTURES) {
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
        if (s >= text.length || (text[s] & 0xFF) != patternChar(p)) {
            return NONE;
        }
        int depth = 1;
        for (int i = s + 1; i < text.length; i++) {
            int ch = text[i] & 0xFF;
            if ((i & 0xFF) == 0) {
                lua.work(64);
            }
            if (ch == patternChar(p + 1)) {
                if (--depth == 0) {
                    return i + 1;
                }
            } else if (ch == patternChar(p)) {
                depth++;
            }
        }
        return NONE;
    }

    /** Matches a back-reference to a capture. */
    private int backReference(int s, int digit) {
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

    // ---- single characters

    private int itemEnd(int p) {
        int at = p + 1;
        if (patternChar(p) == '%') {
            if (at >= end) {
                throw lua.error("malformed pattern (ends with '%')");
            }
            return at + 1;
        } else if (patternChar(p) != '[') {
            return at;
        }
        if (patternChar(at) == '^') {
            at++;
        }
        do {
            if (at >= end) {
                throw lua.error("malformed pattern (missing ']')");
            }
            if (patternChar(at++) == '%' && at < end) {
                at++;
            }
        } while (patternChar(at) != ']');
        return at + 1;
    }

    private boolean isOne(int ch, int p, int itemEnd) {
        return switch (patternChar(p)) {
            case '.' -> true;
            case '%' -> isOfClass(ch, patternChar(p + 1));
            case '[' -> isInSet(ch, p, itemEnd - 1);
            default -> patternChar(p) == ch;
        };
    }

    private boolean isInSet(int ch, int opening, int closing) {
        if (closing - opening > LONG_SET) {
            lua.work((closing - opening) >> 2);
        }
        int p = opening;
        boolean found = true;
        if (patternChar(p + 1) == '^') {
            found = false;
            p++;
        }
        while (++p < closing) {
            if (patternChar(p) == '%') {
                p++;
                if (isOfClass(ch, patternChar(p))) {
                    return found;
                }
            } else if (patternChar(p + 1) == '-' && p + 2 < closing) {
                p += 2;
                if (patternChar(p - 2) <= ch && ch <= patternChar(p)) {
                    return found;
                }
            } else if (patternChar(p) == ch) {
                return found;
            }
        }
        return !found;
    }

    private static boolean isOfClass(int ch, int name) {
        boolean isUpper = name >= 'A' && name <= 'Z';
        boolean is;
        switch (name | 0x20) {
            case 'a' -> is = isAlphabetic(ch);
            case 'c' -> is = ch < 32 || ch == 127;
            case 'd' -> is = ch >= '0' && ch <= '9';
            case 'l' -> is = ch >= 'a' && ch <= 'z';
            case 'p' -> is = ch > 32 && ch < 127 && !isAlphabetic(ch) && !(ch >= '0' && ch <= '9');
            case 's' -> is = Conversions.isSpace(ch);
            case 'u' -> is = ch >= 'A' && ch <= 'Z';
            case 'w' -> is = isAlphabetic(ch) || (ch >= '0' && ch <= '9');
            case 'x' -> is = ch < 128 && Character.digit(ch, 16) >= 0;
            case 'z' -> is = ch == 0;
            default -> {
                return name == ch;
            }
        }
        if (name < 'A') {
            return name == ch;
        }
        return is != isUpper;
    }

    private static boolean isAlphabetic(int ch) {
        return (ch >= 'a' && ch <= 'z') || (ch >= 'A' && ch <= 'Z');
    }

    // ---- captures

    /** A capture, or the entire match if the pattern has no captures. */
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
        return length == POSITION
                ? (Object) (double) (starts[number] + 1)
                : part(starts[number], starts[number] + length);
    }

    LuaString whole(int from, int to) {
        return part(from, to);
    }

    private LuaString part(int from, int to) {
        lua.memory.addString(to - from);
        return LuaString.of(java.util.Arrays.copyOfRange(text, from, to));
    }

    /** All captures, after {@code offset} empty slots. If there are none and {@code orAll} is set, the entire match. */
    @Nullable
    Object[] captures(int offset, int from, int to, boolean orAll) {
        int count = captures == 0 && orAll ? 1 : captures;
        Object[] all = new Object[offset + count];
        for (int i = 0; i < count; i++) {
            all[offset + i] = capture(i, from, to);
        }
        return all;
    }
}
