package io.cairn.bench.load;

import static io.cairn.server.command.TextBytes.ascii;

import java.nio.ByteBuffer;

/**
 * An encoded request, or a part of one, in which the number of a key is filled in without allocating memory.
 *
 * <p><i>Immutable.</i>
 */
public final class Template {
    /** The placeholder for a number, with as many digits as {@link KeyLoader#name} uses. */
    public static final String NUMBER = "############";

    private final byte[] bytes;
    private final int numberAt;

    /** Creates a template from text in RESP, which contains {@link #NUMBER} at most once. */
    Template(String text) {
        this.bytes = ascii(text);
        this.numberAt = text.indexOf(NUMBER);
    }

    /** Encodes a command. */
    public static Template of(String... words) {
        return new Template("*" + words.length + "\r\n" + bulks(words));
    }

    /** Encodes arguments without the header of the request. */
    static String bulks(String... words) {
        StringBuilder text = new StringBuilder();
        for (String word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    /** Returns the encoded size. */
    public int bytes() {
        return bytes.length;
    }

    /** Appends the request, with the number in place of the placeholder if there is one. */
    public void write(ByteBuffer out, long number) {
        int start = out.position();
        out.put(bytes);
        for (int digit = NUMBER.length() - 1; numberAt >= 0 && digit >= 0; digit--, number /= 10) {
            out.put(start + numberAt + digit, (byte) ('0' + number % 10));
        }
    }
}
