package io.cairn.engine.resp;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/**
 * Encodes commands as RESP arrays of bulk strings, the format that {@link RequestDecoder} reads.
 *
 * <p><i>Immutable.</i>
 */
public final class RequestEncoder {
    /** The maximum length of a header: the type, ten digits and CRLF. */
    public static final int MAX_HEADER_BYTES = 13;

    private RequestEncoder() {}

    /** Returns the encoding of a command whose arguments are text, in UTF-8. */
    public static byte[] encode(String... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            writeHeader(out, '*', args.length);
            for (String arg : args) {
                writeArgument(out, arg.getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // A ByteArrayOutputStream does not fail.
        }
        return out.toByteArray();
    }

    /** Writes a command. */
    public static void write(OutputStream out, byte[]... args) throws IOException {
        writeHeader(out, '*', args.length);
        for (byte[] arg : args) {
            writeArgument(out, arg);
        }
    }

    /** Writes one argument as a bulk string. */
    public static void writeArgument(OutputStream out, byte[] arg) throws IOException {
        writeHeader(out, '$', arg.length);
        out.write(arg);
        out.write('\r');
        out.write('\n');
    }

    /** Writes the header of an array ({@code *}) or of a bulk string ({@code $}). */
    public static void writeHeader(OutputStream out, char type, int length) throws IOException {
        byte[] header = new byte[MAX_HEADER_BYTES];
        out.write(header, 0, putHeader(header, 0, type, length));
    }

    /** Stores a header at index {@code at}, without allocating, and returns the index after it. */
    public static int putHeader(byte[] to, int at, char type, int length) {
        int end = at + 2;
        for (int rest = length / 10; rest > 0; rest /= 10) {
            end++;
        }
        to[at] = (byte) type;
        for (int i = end - 1, rest = length; i > at; i--, rest /= 10) {
            to[i] = (byte) ('0' + rest % 10);
        }
        to[end] = '\r';
        to[end + 1] = '\n';
        return end + 2;
    }
}
