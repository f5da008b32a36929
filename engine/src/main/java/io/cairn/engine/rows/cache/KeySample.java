package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.platform.heap.HeapLimit;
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
 * Samples keys of one namespace uniformly at random, although RocksDB offers only ordered access.
 *
 * <p>Every key whose hash ends in {@link #bits} zero bits is a <b>landmark</b>, and landmarks are kept in memory. Each
 * landmark, and the start of the namespace, begins an <b>interval</b> that extends to the next landmark and holds
 * 2^bits keys on average. A draw picks a landmark and an index below {@link #LONGEST} times that average, and returns
 * the key at that index in the interval; if the interval is too short, it draws again. Every key is thus equally
 * likely, except in longer intervals, which occur once in ten million. The last measured length of each interval is
 * remembered, so most indexes that are too high are rejected without a read. Landmarks become sparser whenever
 * their number or their total length exceeds a limit.
 *
 * <p>Keys that existed before the first draw are found by one full scan, of which each draw does a part
 * ({@link #learn}).
 *
 * <p>An index of keys by hash would be simpler, but every new key would pay for it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeySample implements RowChanges.Visitor {
    /** The number of keys of an interval that can be drawn, as a multiple of the average interval length. */
    private static final int LONGEST = 16;

    private static final int MIN_BITS = 3;
    private static final long LANDMARK_BYTES_MAX = HeapLimit.KEY_SAMPLE.bytes();
    private static final long LANDMARKS_MAX = LANDMARK_BYTES_MAX / 64;
    private static final int MAX_BITS = 24;
    private static final int UNKNOWN = -1;

    /** The number of consecutive failed draws after which nearly all keys must have been deleted. */
    private static final int DRAWS_MAX = 1000;

    /** The number of keys scanned per draw, which takes some tens of milliseconds. */
    private static final int SCAN_BATCH_KEYS = 50_000;

    private final int namespace;
    private final byte[] start;
    private final List<byte[]> keys = new ArrayList<>(); // index 0 is the start of the namespace
    private int[] lengths = new int[64]; // interval length per landmark, or UNKNOWN
    private final Map<ByteBuffer, Integer> indexes = new HashMap<>();
    private long landmarkBytes;
    private volatile int bits = MIN_BITS;
    private volatile int longNameBits; // the part of bits that is due to the limit on bytes

    private final ReentrantLock scanning = new ReentrantLock();
    private volatile byte @Nullable [] scannedTo; // null once the scan is complete

    /** Creates a sample for a namespace with about {@code count} keys. */
    public KeySample(int namespace, long count) {
        this.namespace = namespace;
        this.start = MetaKey.of(namespace, new byte[0]);
        this.scannedTo = start;
        this.bits = bitsFor(count);
        keys.add(start);
        lengths[0] = UNKNOWN;
    }

    private static int bitsFor(long count) {
        int bits = MIN_BITS;
        while (count >> bits > LANDMARKS_MAX / 2) {
            bits++;
        }
        return bits;
    }

    /**
     * Whether this sample suits a namespace with about {@code count} keys. After many deletions, denser landmarks are
     * needed.
     */
    public boolean isFor(int space, long count) {
        boolean hasEnoughKeys = longNameBits == 0 || count >> (bits - MIN_BITS) > 0;
        return namespace == space && hasEnoughKeys && bits - longNameBits < bitsFor(count) + MIN_BITS;
    }

    /** Whether this sample belongs to the namespace. */
    public boolean isFor(int space) {
        return namespace == space;
    }

    // ---- initial scan

    /**
     * Continues the initial scan, unless another thread is doing so. Returns whether the scan is complete.
     *
     * @param opener opens a cursor from a key to the end of the namespace that sees everything written before the call
     */
    public boolean learn(Function<byte[], RowCursor> opener) {
        if (scannedTo == null || !scanning.tryLock()) {
            return scannedTo == null;
        }
        try {
            byte[] from = scannedTo;
            if (from != null) {
                scannedTo = scan(from, opener);
            }
            return scannedTo == null;
        } finally {
            scanning.unlock();
        }
    }

    /** Scans the next part and returns the key at which to continue, or null at the end. */
    private byte @Nullable [] scan(byte[] from, Function<byte[], RowCursor> opener) {
        try (RowCursor cursor = opener.apply(from)) {
            Draw interval = null;
            int length = 0;
            int scanned = 0;
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                int hash = hash(key);
                if (mayBeLandmark(hash)) {
                    if (interval != null) {
                        measured(interval, length, true);
                    }
                    if (scanned >= SCAN_BATCH_KEYS) {
                        return key;
                    }
                    put(hash, key);
                    interval = new Draw(key, 0, bits);
                    length = 0;
                }
                length++;
                scanned++;
            }
            return null;
        }
    }

    /** Whether the initial scan is complete. */
    public boolean isScanComplete() {
        return scannedTo == null;
    }

    // ---- writes

    private static boolean isLandmark(int hash, int bits) {
        return Integer.numberOfTrailingZeros(hash) >= bits;
    }

    /** Whether a key with this hash may be a landmark; most are not. */
    private boolean mayBeLandmark(int hash) {
        return isLandmark(hash, bits);
    }

    @Override
    public void put(int metaHash, int space, byte[] key, byte[] row) {
        if (space == namespace) {
            int hash = RowHash.of(key);
            if (mayBeLandmark(hash)) {
                put(hash, MetaKey.of(space, key));
            }
        }
    }

    @Override
    public void delete(int metaHash, int space, byte[] key) {
        if (space == namespace && mayBeLandmark(RowHash.of(key))) {
            delete(MetaKey.of(space, key));
        }
    }

    private synchronized void put(int hash, byte[] fullKey) {
        if (!isLandmark(hash, bits) || indexes.containsKey(ByteBuffer.wrap(fullKey))) {
            return;
        }
        add(fullKey, UNKNOWN);
        if (keys.size() > LANDMARKS_MAX) {
            thinOut();
        }
        while (landmarkBytes > LANDMARK_BYTES_MAX && bits < MAX_BITS) {
            longNameBits++;
            thinOut();
        }
    }

    private void add(byte[] fullKey, int length) {
        int position = keys.size();
        if (position == lengths.length) {
            lengths = Arrays.copyOf(lengths, 2 * position);
        }
        keys.add(fullKey);
        landmarkBytes += fullKey.length;
        lengths[position] = length;
        indexes.put(ByteBuffer.wrap(fullKey), position);
    }

    /** Discards about half of the landmarks. */
    private void thinOut() {
        int more = bits + 1;
        bits = more;
        List<byte[]> all = new ArrayList<>(keys.subList(1, keys.size()));
        keys.subList(1, keys.size()).clear();
        indexes.clear();
        landmarkBytes = 0;
        lengths[0] = UNKNOWN;
        for (byte[] key : all) {
            if (isLandmark(hash(key), more)) {
                add(key, UNKNOWN);
            }
        }
    }

    private synchronized void delete(byte[] fullKey) {
        Integer position = indexes.remove(ByteBuffer.wrap(fullKey));
        if (position != null) {
            landmarkBytes -= fullKey.length;
            int last = keys.size() - 1;
            byte[] moved = keys.remove(last);
            if (position != last) {
                keys.set(position, moved);
                lengths[position] = lengths[last];
                indexes.put(ByteBuffer.wrap(moved), position);
            }
        }
    }

    /** The total length of the landmarks. */
    synchronized long landmarkBytes() {
        return landmarkBytes;
    }

    private static int hash(byte[] fullKey) {
        return RowHash.of(MetaKey.name(fullKey));
    }

    // ---- draws

    /** An interval and the index of the wanted key in it. */
    private record Draw(byte[] landmark, int index, int bits) {}

    private synchronized Draw next(RandomGenerator random) {
        while (true) {
            int position = random.nextInt(keys.size());
            int index = random.nextInt(LONGEST << bits);
            int length = lengths[position];
            // The margin allows for growth since the interval was measured.
            if (length == UNKNOWN || index < length + length / 2 + (1 << bits) / 2) {
                return new Draw(keys.get(position), index, bits);
            }
        }
    }

    /** Draws a key, using a cursor over the namespace. Returns null if the namespace is empty or nearly so. */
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
            delete(landmark); // it was deleted while the scan added it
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

    /** Records the length of an interval, which is a lower bound unless {@code isExact} is true. */
    private synchronized void measured(Draw draw, int length, boolean isExact) {
        Integer position =
                draw.landmark() == start ? Integer.valueOf(0) : indexes.get(ByteBuffer.wrap(draw.landmark()));
        if (position != null
                && bits == draw.bits()
                && (isExact || (lengths[position] != UNKNOWN && lengths[position] < length))) {
            lengths[position] = length;
        }
    }
}
