package io.cairn.bench.largedata;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RequestSource;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * Generates the requests of a workload mix. Keys are named as in {@link KeyLoader}.
 *
 * <p><i>Confined to one thread.</i>
 */
final class Requests implements RequestSource {
    /** The maximum number of keys in a scan. */
    static final int MAX_SCANNED = 100;

    private static final int TEXT_BYTES = 4 << 20;

    private final Mix mix;
    private final Distribution.Chooser chooser;
    private final SplittableRandom random;
    private final int valueBytes;
    private final byte[] text;
    private long keys;

    /**
     * @param keys the number of existing keys
     * @param valueBytes the size of written values
     */
    Requests(Mix mix, Distribution distribution, long keys, int valueBytes, long seed) {
        this.mix = mix;
        this.random = new SplittableRandom(seed);
        this.chooser = distribution.over(keys, random);
        this.keys = keys;
        this.valueBytes = valueBytes;
        this.text = new byte[TEXT_BYTES + valueBytes];
        for (int i = 0; i < text.length; i++) {
            text[i] = (byte) ('0' + random.nextInt(64)); // As incompressible as the loaded values.
        }
    }

    /** Returns the current number of keys. */
    long keys() {
        return keys;
    }

    @Override
    public int maxBytes() {
        return Math.max(valueBytes + 100, MAX_SCANNED * 32);
    }

    @Override
    public long next(ByteBuffer out) {
        Mix.Kind kind = mix.kind(random.nextInt(100));
        long key = kind == Mix.Kind.INSERT ? keys++ : chooser.next(keys);
        switch (kind) {
            case READ, READ_THEN_UPDATE -> ascii(out, "*2\r\n$3\r\nGET\r\n" + bulk(key));
            case EXISTS -> ascii(out, "*2\r\n$6\r\nEXISTS\r\n" + bulk(key));
            case EXPIRE -> ascii(out, "*3\r\n$6\r\nEXPIRE\r\n" + bulk(key) + "$5\r\n86400\r\n");
            case UPDATE, INSERT -> set(out, key);
            case SCAN -> scan(out, key, 1 + random.nextInt(MAX_SCANNED));
        }
        return kind == Mix.Kind.READ_THEN_UPDATE ? key : -1;
    }

    @Override
    public void followUp(ByteBuffer out, long key) {
        set(out, key);
    }

    private void set(ByteBuffer out, long key) {
        ascii(out, "*3\r\n$3\r\nSET\r\n" + bulk(key) + "$" + valueBytes + "\r\n");
        out.put(text, random.nextInt(TEXT_BYTES), valueBytes).put((byte) '\r').put((byte) '\n');
    }

    private void scan(ByteBuffer out, long from, int count) {
        long to = Math.min(keys, from + count);
        ascii(out, "*" + (to - from + 1) + "\r\n$4\r\nMGET\r\n");
        for (long key = from; key < to; key++) {
            ascii(out, bulk(key));
        }
    }

    private static String bulk(long key) {
        return "$16\r\n" + KeyLoader.name("key:", key) + "\r\n";
    }

    private static void ascii(ByteBuffer out, String words) {
        out.put(words.getBytes(StandardCharsets.US_ASCII));
    }
}
