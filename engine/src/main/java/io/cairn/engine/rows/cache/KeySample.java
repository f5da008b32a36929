package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Draws keys of one namespace at random, each with the same probability, though RocksDB only has them in order.
 *
 * <p>Every key whose hash ends in {@link #bits} zero bits is a <b>landmark</b>, and landmarks are kept in memory. Each begins a
 * stretch of 2^bits keys on average, up to the next one; the start of the namespace begins one, too. A draw takes one of the
 * landmarks and a number below {@link #LONGEST} times that average, and the key that has so many before it in the stretch; if the
 * stretch is shorter, it draws again. So each key is as likely as any other, wherever it stands. (But for stretches that are
 * longer than that: one in ten million.) How long stretches were when they were last walked is remembered, so most numbers
 * that are too high cost nothing.
 *
 * <p>Keys that were there before the first draw are learned by walking over all keys once, a piece with each
 * draw ({@link #learn}).
 *
 * <p>(Rejected: keys in rows by their hash, which each new key would pay for.)
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeySample implements RowChanges.Visitor {
    /** Keys of a stretch that are drawn from, in average stretches. */
    private static final int LONGEST = 16;

    private static final int BITS_LEAST = 3;
    private static final int LANDMARKS_MAX = 1 << 16;
    private static final int UNKNOWN = -1;

    /** Draws in a row that find nothing, after which nearly all keys must be gone. */
    private static final int DRAWS_MAX = 1000;

    /** Keys that are walked over with one draw: some hundredths of a second. */
    private static final int LEARNED_AT_ONCE = 50_000;

    private final int namespace;
    private final byte[] start;
    private final List<byte[]> keys = new ArrayList<>(); // 0 is the start of the namespace
    private int[] lengths = new int[64]; // of their stretches, or UNKNOWN
    private final Map<ByteBuffer, Integer> places = new HashMap<>();
    private volatile int bits = BITS_LEAST;

    private final ReentrantLock learning = new ReentrantLock();
    private volatile byte @Nullable [] learnedTo; // null when all is

    /** A sample of a namespace that has about so many keys. */
    public KeySample(int namespace, long count) {
        this.namespace = namespace;
        this.start = MetaKey.of(namespace, new byte[0]);
        this.learnedTo = start;
        this.bits = bitsFor(count);
        keys.add(start);
        lengths[0] = UNKNOWN;
    }

    private static int bitsFor(long count) {
        int bits = BITS_LEAST;
        while (count >> bits > LANDMARKS_MAX / 2) {
            bits++;
        }
        return bits;
    }

    /** Whether these are the landmarks of a namespace that has about so many keys; after many are gone others are needed. */
    public boolean areOf(int space, long count) {
        return namespace == space && bits < bitsFor(count) + BITS_LEAST;
    }

    /** Whether these are landmarks of the namespace. */
    public boolean areOf(int space) {
        return namespace == space;
    }

    // ---- what was there before

    /**
     * Goes on over keys that were there before, if no other thread does; returns whether all are known by now.
     *
     * @param opener opens a cursor from a key to the end of the namespace that sees what was written before the call
     */
    public boolean learn(Function<byte[], RowCursor> opener) {
        if (learnedTo == null || !learning.tryLock()) {
            return learnedTo == null;
        }
        try {
            byte[] from = learnedTo;
            if (from != null) {
                learnedTo = walk(from, opener);
            }
            return learnedTo == null;
        } finally {
            learning.unlock();
        }
    }

    /** Returns where to go on, null if there is nothing left. */
    private byte @Nullable [] walk(byte[] from, Function<byte[], RowCursor> opener) {
        try (RowCursor cursor = opener.apply(from)) {
            Draw stretch = null;
            int length = 0;
            int walked = 0;
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                int hash = hash(key);
                if (concerns(hash)) {
                    if (stretch != null) {
                        measured(stretch, length, true);
                    }
                    if (walked >= LEARNED_AT_ONCE) {
                        return key;
                    }
                    put(hash, key);
                    stretch = new Draw(key, 0, bits);
                    length = 0;
                }
                length++;
                walked++;
            }
            return null;
        }
    }

    /** Whether all keys are known that were there before. */
    public boolean areAll() {
        return learnedTo == null;
    }

    // ---- what is written

    private static boolean isLandmark(int hash, int bits) {
        return Integer.numberOfTrailingZeros(hash) >= bits;
    }

    /** Whether the key may be a landmark; most are not. */
    private boolean concerns(int hash) {
        return isLandmark(hash, bits);
    }

    @Override
    public void put(int metaHash, int space, byte[] key, byte[] row) {
        if (space == namespace) {
            int hash = RowHash.of(key);
            if (concerns(hash)) {
                put(hash, MetaKey.of(space, key));
            }
        }
    }

    @Override
    public void delete(int metaHash, int space, byte[] key) {
        if (space == namespace && concerns(RowHash.of(key))) {
            delete(MetaKey.of(space, key));
        }
    }

    private synchronized void put(int hash, byte[] fullKey) {
        if (!isLandmark(hash, bits) || places.containsKey(ByteBuffer.wrap(fullKey))) {
            return;
        }
        add(fullKey, UNKNOWN);
        if (keys.size() > LANDMARKS_MAX) {
            thinOut();
        }
    }

    private void add(byte[] fullKey, int length) {
        int place = keys.size();
        if (place == lengths.length) {
            lengths = Arrays.copyOf(lengths, 2 * place);
        }
        keys.add(fullKey);
        lengths[place] = length;
        places.put(ByteBuffer.wrap(fullKey), place);
    }

    /** Half of the landmarks are enough. */
    private void thinOut() {
        int more = bits + 1;
        bits = more;
        List<byte[]> all = new ArrayList<>(keys.subList(1, keys.size()));
        keys.subList(1, keys.size()).clear();
        places.clear();
        lengths[0] = UNKNOWN;
        for (byte[] key : all) {
            if (isLandmark(hash(key), more)) {
                add(key, UNKNOWN);
            }
        }
    }

    private synchronized void delete(byte[] fullKey) {
        Integer place = places.remove(ByteBuffer.wrap(fullKey));
        if (place != null) {
            int last = keys.size() - 1;
            byte[] moved = keys.remove(last);
            if (place != last) {
                keys.set(place, moved);
                lengths[place] = lengths[last];
                places.put(ByteBuffer.wrap(moved), place);
            }
        }
    }

    private static int hash(byte[] fullKey) {
        return RowHash.of(MetaKey.name(fullKey));
    }

    // ---- draws

    /** A stretch in which to look for the key that has so many before it. */
    private record Draw(byte[] landmark, int index, int bits) {}

    private synchronized Draw next(RandomGenerator random) {
        while (true) {
            int place = random.nextInt(keys.size());
            int index = random.nextInt(LONGEST << bits);
            int length = lengths[place];
            // It may have grown since.
            if (length == UNKNOWN || index < length + length / 2 + (1 << bits) / 2) {
                return new Draw(keys.get(place), index, bits);
            }
        }
    }

    /** Draws a key, with a cursor over the namespace; null if there is none, or hardly any. */
    public RowCursor.@Nullable Pick draw(RowCursor cursor, RandomGenerator random) {
        for (int draws = 0; draws < DRAWS_MAX; draws++) {
            Draw draw = next(random);
            RowCursor.Pick pick = pick(cursor, draw);
            if (pick != null) {
                return pick;
            }
        }
        return null;
    }

    private RowCursor.@Nullable Pick pick(RowCursor cursor, Draw draw) {
        byte[] landmark = draw.landmark();
        boolean isStart = landmark == start;
        cursor.seek(landmark);
        if (!isStart && !(cursor.valid() && Arrays.equals(cursor.key(), landmark))) {
            delete(landmark); // it was learned while it was deleted
            return null;
        }
        int length = 0;
        for (; cursor.valid(); cursor.next()) {
            byte[] key = cursor.key();
            if ((length > 0 || isStart) && isLandmark(hash(key), draw.bits())) {
                break;
            }
            if (length == draw.index()) {
                measured(draw, length + 1, false);
                return new RowCursor.Pick(length + 1, key, cursor.value());
            }
            length++;
        }
        measured(draw, length, true);
        return null;
    }

    /** Notes how long a stretch is, or at least is. */
    private synchronized void measured(Draw draw, int length, boolean whole) {
        Integer place = draw.landmark() == start ? Integer.valueOf(0) : places.get(ByteBuffer.wrap(draw.landmark()));
        if (place != null && bits == draw.bits() && (whole || lengths[place] != UNKNOWN && lengths[place] < length)) {
            lengths[place] = length;
        }
    }
}
