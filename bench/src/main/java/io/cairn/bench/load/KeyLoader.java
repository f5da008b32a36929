package io.cairn.bench.load;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Random;

/**
 * Loads string keys over one connection, in pipelines of {@value #BATCH} requests. Keys are named as in
 * {@code redis-benchmark} ({@code key:000000000042}).
 *
 * <p>Values are random letters and digits, so that compression does not distort the results.
 *
 * <p><i>Immutable.</i>
 */
public final class KeyLoader {
    private static final int BATCH = 1000;

    /**
     * The number of offsets at which values are cut from one random text. With too few, the values in a block would
     * overlap and compress to a third of their size.
     */
    private static final int PLACES = 4 << 20;

    private final int valueBytes;
    private final long seed;
    private final byte[] text;

    public KeyLoader(int valueBytes, long seed) {
        this.valueBytes = valueBytes;
        this.seed = seed;
        this.text = letters(new Random(seed), valueBytes + PLACES);
    }

    /** Sets the keys numbered {@code from} (inclusive) to {@code to} (exclusive). Returns the bytes sent. */
    public long load(String host, int port, long from, long to) throws IOException {
        return load(host, port, "key:", from, to);
    }

    /** Does the same with a different key prefix. */
    public long load(String host, int port, String prefix, long from, long to) throws IOException {
        try (Socket socket = new Socket(host, port)) {
            socket.setTcpNoDelay(true);
            OutputStream out = socket.getOutputStream();
            InputStream in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
            Random random = new Random(seed);
            ByteArrayOutputStream batch = new ByteArrayOutputStream(BATCH * (valueBytes + 64));
            long sent = 0;
            long awaited = 0;
            for (long next = from; next < to; ) {
                batch.reset();
                int count = 0;
                for (; count < BATCH && next < to; count++, next++) {
                    append(batch, name(prefix, next), random.nextInt(PLACES));
                }
                batch.writeTo(out);
                sent += batch.size();
                // One batch stays in flight while the next is built.
                expectOk(in, awaited);
                awaited = count;
            }
            expectOk(in, awaited);
            return sent;
        }
    }

    /** Returns the name of a numbered key. */
    public static String name(String prefix, long number) {
        String digits = Long.toString(number);
        return prefix + "0".repeat(12 - digits.length()) + digits;
    }

    private void append(ByteArrayOutputStream batch, String key, int from) {
        batch.writeBytes(("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + valueBytes + "\r\n")
                .getBytes(StandardCharsets.ISO_8859_1));
        batch.write(text, from, valueBytes);
        batch.write('\r');
        batch.write('\n');
    }

    private static void expectOk(InputStream in, long replies) throws IOException {
        for (long i = 0; i < replies; i++) {
            int first = in.read();
            StringBuilder rest = new StringBuilder();
            for (int c = in.read(); c != '\n'; c = in.read()) {
                if (c < 0) {
                    throw new EOFException("the server closed the connection");
                }
                rest.append((char) c);
            }
            if (first != '+') {
                throw new IOException("the server answered " + (char) first + rest);
            }
        }
    }

    private static byte[] letters(Random random, int count) {
        byte[] text = new byte[count];
        random.nextBytes(text);
        for (int i = 0; i < count; i++) {
            text[i] = (byte) "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_".charAt(text[i] & 63);
        }
        return text;
    }
}
