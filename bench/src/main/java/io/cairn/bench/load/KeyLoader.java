package io.cairn.bench.load;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.server.peers.PeerConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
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
    private static final byte[] SET = ascii("SET");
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
        try (PeerConnection connection = PeerConnection.connect(host, port, Long.MAX_VALUE)) {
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
                batch.writeTo(connection.output());
                connection.flush();
                sent += batch.size();
                // One batch stays in flight while the next is built.
                expectOk(connection, awaited);
                awaited = count;
            }
            expectOk(connection, awaited);
            return sent;
        }
    }

    /** Returns the name of a numbered key. */
    public static String name(String prefix, long number) {
        String digits = Long.toString(number);
        return prefix + "0".repeat(12 - digits.length()) + digits;
    }

    private void append(ByteArrayOutputStream batch, String key, int from) throws IOException {
        RequestEncoder.write(batch, SET, ascii(key), Arrays.copyOfRange(text, from, from + valueBytes));
    }

    private static void expectOk(PeerConnection connection, long replies) throws IOException {
        for (long i = 0; i < replies; i++) {
            String line = connection.line();
            if (!line.startsWith("+")) {
                throw new IOException("the server answered " + line);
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
