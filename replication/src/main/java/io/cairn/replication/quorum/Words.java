package io.cairn.replication.quorum;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the parts of this package's text encodings. Invalid text causes an {@link IllegalArgumentException}. */
final class Words {
    /** Stands for an absent value. */
    static final String ABSENT = "-";

    private static final Pattern ID = Pattern.compile("\\w{1,64}");
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

    private Words() {}

    /** Splits text into at least {@code min} parts. A later version may append more. */
    static String[] split(String text, String separator, int min) {
        String[] parts = text.split(separator, -1);
        if (parts.length < min) {
            throw new IllegalArgumentException("expected " + min + " fields, found " + parts.length);
        }
        return parts;
    }

    static String id(String word) {
        if (!ID.matcher(word).matches()) {
            throw new IllegalArgumentException("invalid ID");
        }
        return word;
    }

    static @Nullable String optionalId(String word) {
        return word.equals(ABSENT) ? null : id(word);
    }

    static long number(String word) {
        if (!NUMBER.matcher(word).matches()) {
            throw new IllegalArgumentException("invalid number");
        }
        return Long.parseLong(word);
    }

    static boolean flag(String word) {
        if (!word.equals("0") && !word.equals("1")) {
            throw new IllegalArgumentException("invalid flag");
        }
        return word.equals("1");
    }

    static <E extends Enum<E>> E constant(Class<E> type, String word) {
        for (E constant : type.getEnumConstants()) {
            if (code(constant).equals(word)) {
                return constant;
            }
        }
        throw new IllegalArgumentException("invalid " + type.getSimpleName());
    }

    static String code(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
