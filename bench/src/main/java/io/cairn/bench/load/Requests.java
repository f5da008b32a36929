package io.cairn.bench.load;

import static io.cairn.server.command.TextBytes.ascii;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/**
 * Generates the requests of a workload mix. Keys are named as in {@link KeyLoader}.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class Requests implements RequestSource {
    /** The maximum number of keys in a scan. */
    private static final int MAX_SCANNED = 100;

    private static final int TEXT_BYTES = 4 << 20;
    private static final String KEY = "key:" + Template.NUMBER;
    private static final Template GET = Template.of("GET", KEY);
    private static final Template EXISTS = Template.of("EXISTS", KEY);
    private static final Template EXPIRE = Template.of("EXPIRE", KEY, "86400");
    private static final Template ARGUMENT = new Template(Template.bulks(KEY));

    private final Mix mix;
    private final Distribution.Chooser chooser;
    private final SplittableRandom random;
    private final int valueBytes;
    private final byte[] text;
    private final Template setUpToValue;
    private long keys;

    /**
     * @param keys the number of existing keys
     * @param valueBytes the size of written values
     */
    public Requests(Mix mix, Distribution distribution, long keys, int valueBytes, long seed) {
        this.mix = mix;
        this.random = new SplittableRandom(seed);
        this.chooser = distribution.over(keys, random);
        this.keys = keys;
        this.valueBytes = valueBytes;
        this.setUpToValue = new Template("*3\r\n" + Template.bulks("SET", KEY) + "$" + valueBytes + "\r\n");
        this.text = new byte[TEXT_BYTES + valueBytes];
        for (int i = 0; i < text.length; i++) {
            text[i] = (byte) ('0' + random.nextInt(64)); // As incompressible as the loaded values.
        }
    }

    /** Returns the current number of keys. */
    public long keys() {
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
            case READ, READ_THEN_UPDATE -> GET.write(out, key);
            case EXISTS -> EXISTS.write(out, key);
            case EXPIRE -> EXPIRE.write(out, key);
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
        setUpToValue.write(out, key);
        out.put(text, random.nextInt(TEXT_BYTES), valueBytes).put((byte) '\r').put((byte) '\n');
    }

    private void scan(ByteBuffer out, long from, int count) {
        long to = Math.min(keys, from + count);
        out.put(ascii("*" + (to - from + 1) + "\r\n" + Template.bulks("MGET")));
        for (long key = from; key < to; key++) {
            ARGUMENT.write(out, key);
        }
    }
}
