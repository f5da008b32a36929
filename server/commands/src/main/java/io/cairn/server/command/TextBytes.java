package io.cairn.server.command;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * A lossless conversion between bytes and strings, even for invalid UTF-8. Scripts can put arbitrary bytes into error
 * and status replies.
 *
 * <p>Each byte that is not part of a valid sequence maps to a lone surrogate from {@code U+DC80} to {@code U+DCFF},
 * which valid UTF-8 never produces.
 *
 * <p><i>Immutable.</i>
 */
public final class TextBytes {
    private static final char UNKNOWN = '\uFFFD';
    private static final char STRAY = '\uDC00';

    private TextBytes() {}

    /** Decodes bytes. */
    public static String text(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return text.indexOf(UNKNOWN) < 0 ? text : decodeEscaping(bytes);
    }

    private static String decodeEscaping(byte[] bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder(); // reports malformed input
        ByteBuffer left = ByteBuffer.wrap(bytes);
        CharBuffer text = CharBuffer.allocate(bytes.length);
        for (CoderResult result = decoder.decode(left, text, true);
                result.isError();
                result = decoder.decode(left, text, true)) {
            for (int i = 0; i < result.length(); i++) {
                text.put((char) (STRAY + (left.get() & 0xFF)));
            }
        }
        return text.flip().toString();
    }

    /** Encodes text, restoring any invalid bytes. */
    public static byte[] bytes(String text) {
        int stray = nextStray(text, 0);
        if (stray == text.length()) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int from = 0;
        while (from < text.length()) {
            bytes.writeBytes(text.substring(from, stray).getBytes(StandardCharsets.UTF_8));
            if (stray < text.length()) {
                bytes.write(text.charAt(stray) - STRAY);
            }
            from = stray + 1;
            stray = nextStray(text, from);
        }
        return bytes.toByteArray();
    }

    /** Returns the bytes of an ASCII string, such as a command name or an option. */
    public static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static int nextStray(String text, int from) {
        int at = from;
        while (at < text.length()) {
            char c = text.charAt(at);
            if (c >= STRAY + 0x80 && c <= STRAY + 0xFF) {
                return at;
            }
            at += Character.isHighSurrogate(c) ? 2 : 1;
        }
        return text.length();
    }
}
