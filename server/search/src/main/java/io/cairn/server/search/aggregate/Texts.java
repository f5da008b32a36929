package io.cairn.server.search.aggregate;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.search.schema.SearchErrors;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;

/** The string functions of expressions. As in Redis, offsets and lengths count bytes. */
final class Texts {
    /** Redis silently drops any further elements. */
    private static final int MAX_ELEMENTS = 1024;

    /** The longest string that an expression builds or converts, so that one evaluation takes little time and heap. */
    private static final int MAX_TEXT_BYTES = 64 << 10;

    private Texts() {}

    /** Returns the text, or throws the error reply if it is too long for an expression. */
    static <T extends CharSequence> T limited(T text) {
        if (text.length() > MAX_TEXT_BYTES) {
            throw SearchErrors.of(
                    "A parameter of an expression, and a string that a function builds or splits, are limited to "
                            + MAX_TEXT_BYTES + " bytes");
        }
        return text;
    }

    static String upper(String text) {
        int[] letters =
                ByteText.display(text).codePoints().map(Character::toUpperCase).toArray();
        return ByteText.of(new String(letters, 0, letters.length).getBytes(StandardCharsets.UTF_8));
    }

    /** A negative offset counts from the end, and a negative length omits that many bytes at the end. */
    static String substring(String text, int offset, int length) {
        int from = offset < 0 ? Math.max(0, text.length() + offset) : Math.min(offset, text.length());
        int to = length < 0 ? Math.max(from, text.length() + length) : from + Math.min(length, text.length() - from);
        return text.substring(from, to);
    }

    /** Counts occurrences, also overlapping ones, in linear time by the algorithm of Knuth, Morris and Pratt. */
    static int occurrences(String text, String part) {
        if (part.isEmpty()) {
            return text.length() + 1;
        }
        int[] borders = new int[part.length() + 1];
        for (int i = 1; i < part.length(); i++) {
            borders[i + 1] = extend(part, borders, borders[i], part.charAt(i));
        }
        int count = 0;
        int matched = 0;
        for (int i = 0; i < text.length(); i++) {
            matched = extend(part, borders, matched, text.charAt(i));
            count += matched == part.length() ? 1 : 0;
        }
        return count;
    }

    private static int extend(String part, int[] borders, int matched, char next) {
        int length = matched;
        while (length > 0 && (length == part.length() || part.charAt(length) != next)) {
            length = borders[length];
        }
        return part.charAt(length) == next ? length + 1 : 0;
    }

    /** Splits at any of the separators, strips any of some bytes from each element, and drops the empty ones. */
    static List<String> split(String text, String separators, String stripped) {
        BitSet splits = bytes(separators);
        BitSet strips = bytes(stripped);
        List<String> elements = new ArrayList<>();
        int start = -1;
        int end = 0;
        for (int at = 0; at <= text.length(); at++) {
            if (at == text.length() || splits.get(text.charAt(at))) {
                if (start >= 0 && elements.add(text.substring(start, end)) && elements.size() > MAX_ELEMENTS) {
                    throw SearchErrors.of("The result of split is limited to " + MAX_ELEMENTS + " elements");
                }
                start = -1;
            } else if (!strips.get(text.charAt(at))) {
                start = start < 0 ? at : start;
                end = at + 1;
            }
        }
        return elements;
    }

    private static BitSet bytes(String text) {
        BitSet set = new BitSet();
        text.chars().forEach(set::set);
        return set;
    }

    /** Replaces each {@code %s} by the next argument, and {@code %%} by a percent sign. */
    static String format(String pattern, Iterator<Expression> arguments, Row row) {
        StringBuilder result = new StringBuilder();
        int at = 0;
        for (int percent; (percent = pattern.indexOf('%', at)) >= 0; at = percent + 2) {
            result.append(pattern, at, percent);
            if (pattern.startsWith("%%", percent)) {
                result.append('%');
            } else if (!pattern.startsWith("%s", percent)) {
                throw SearchErrors.of(
                        percent + 1 == pattern.length() ? "Bad format string!" : "Unknown format specifier passed");
            } else if (!arguments.hasNext()) {
                throw SearchErrors.of("Not enough arguments for format");
            } else {
                Object value = arguments.next().of(row);
                limited(result.append(value == null ? "(null)" : limited(Values.text(value))));
            }
        }
        return limited(result.append(pattern, at, pattern.length())).toString();
    }
}
