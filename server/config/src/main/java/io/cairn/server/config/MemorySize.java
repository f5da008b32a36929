package io.cairn.server.config;

import java.util.Locale;

/**
 * The syntax of memory sizes. As in Redis, {@code 1gb} is 1024-based and {@code 1g} is 1000-based.
 *
 * <p><i>Immutable.</i>
 */
public final class MemorySize {
    private MemorySize() {}

    /** Parses a memory size such as {@code 1gb} into bytes, or throws a {@link ConfigException}. */
    public static long parse(String word) {
        int digits = 0;
        while (digits < word.length() && Character.isDigit(word.charAt(digits))) {
            digits++;
        }
        long unit = switch (word.substring(digits).toLowerCase(Locale.ROOT)) {
            case "", "b" -> 1L;
            case "k" -> 1000L;
            case "kb" -> 1L << 10;
            case "m" -> 1_000_000L;
            case "mb" -> 1L << 20;
            case "g" -> 1_000_000_000L;
            case "gb" -> 1L << 30;
            default -> 0L;
        };
        if (digits == 0 || unit == 0) {
            throw new ConfigException("argument must be a memory value");
        }
        try {
            return Math.multiplyExact(Long.parseLong(word.substring(0, digits)), unit);
        } catch (NumberFormatException | ArithmeticException e) {
            throw new ConfigException("argument must be a memory value");
        }
    }
}
