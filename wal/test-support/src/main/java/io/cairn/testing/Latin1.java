package io.cairn.testing;

import java.nio.charset.StandardCharsets;

/**
 * Lets tests write arbitrary bytes as string literals, with one character per byte.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Latin1 {
    private Latin1() {}

    /** Returns the ISO 8859-1 encoding of the text. */
    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The inverse of {@link #bytes}. */
    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
