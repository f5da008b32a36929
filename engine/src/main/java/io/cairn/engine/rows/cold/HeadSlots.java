package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.NativeMemory;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.cold.Fingerprints.Print;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap hash table from fingerprints to {@link HeadAttributes}, which may refuse or forget any key.
 *
 * <pre>
 *   narrow slot   fingerprint(8)                       the attributes are PLAIN
 *   wide slot     fingerprint xor attributes(8), attributes(8)
 * </pre>
 *
 * <p>A key has two buckets of eight slots in one segment. A segment without memory holds no keys. Readers take no lock: they
 * can miss an entry that is being moved. If they read the two words of a wide slot from different entries, the XOR matches no key.
 *
 * <p><i>Thread-safe.</i> Only one thread at a time may change it.
 */
final class HeadSlots {
    /** At this load, fewer than one key in a hundred finds its buckets full. */
    private static final double LOAD = 0.94;

    private static final int WAYS = 8;

    private final boolean isWide;
    private final int segmentBytes;
    private final int slotBytes;
    private final int bucketBytes;
    private final int bucketMask;
    private final AtomicReferenceArray<@Nullable ByteBuffer> segments;
    private final Deque<NativeMemory> memory = new ArrayDeque<>(); // of the segments, in their order
    private volatile int allocated;

    /**
     * Creates a table without memory.
     *
     * @param segmentBytes a power of two, and at least 128
     */
    HeadSlots(boolean isWide, int segments, int segmentBytes) {
        this.isWide = isWide;
        this.segmentBytes = segmentBytes;
        this.slotBytes = slotBytes(isWide);
        this.bucketBytes = WAYS * slotBytes;
        this.bucketMask = segmentBytes / bucketBytes - 1;
        this.segments = new AtomicReferenceArray<>(segments);
    }

    private static int slotBytes(boolean isWide) {
        return isWide ? 2 * Long.BYTES : Long.BYTES;
    }

    /** The number of segments for some keys, which is at least one. */
    static int segmentsFor(boolean isWide, double keys, int segmentBytes) {
        return 1 + (int) (keys * slotBytes(isWide) / LOAD / segmentBytes);
    }

    int segments() {
        return segments.length();
    }

    /** The number of segments that have memory. */
    int allocated() {
        return allocated;
    }

    /** The number of slots in those segments. */
    long capacity() {
        return (long) allocated * (segmentBytes / slotBytes);
    }

    /** Gives memory to one more segment, which is empty. */
    void grow() {
        int next = allocated;
        memory.add(new NativeMemory(segmentBytes));
        segments.set(next, memory.getLast().slice(0, segmentBytes));
        allocated = next + 1;
    }

    /** Frees one segment, and so forgets its keys. */
    void shrink() {
        int last = allocated - 1;
        segments.set(last, null);
        memory.removeLast().close();
        allocated = last;
    }

    long find(Print print) {
        ByteBuffer segment = segment(print);
        if (segment == null) {
            return HeadAttributes.NONE;
        }
        int first = firstBucket(print);
        try {
            long attributes = find(segment, first, print.id());
            return attributes != HeadAttributes.NONE
                    ? attributes
                    : find(segment, otherBucket(first, print.id()), print.id());
        } catch (IllegalStateException segmentWasFreed) {
            NativeMemory.readFailed();
            return HeadAttributes.NONE;
        }
    }

    private long find(ByteBuffer segment, int bucket, long id) {
        for (int at = bucket; at < bucket + bucketBytes; at += slotBytes) {
            long second = secondWord(segment, at); // read once, so that the result is the word that was compared
            if ((segment.getLong(at) ^ second) == id) {
                return isWide ? second : HeadAttributes.PLAIN;
            }
        }
        return HeadAttributes.NONE;
    }

    /** Loads both buckets of a key into the CPU caches. The result is meaningless. */
    long touch(Print print) {
        ByteBuffer segment = segment(print);
        int first = firstBucket(print);
        return segment == null ? 0 : segment.getLong(first) + segment.getLong(otherBucket(first, print.id()));
    }

    /** Sets the attributes of a key, or removes it if it has none. Returns false if its buckets are full. */
    boolean put(Print print, long attributes) {
        ByteBuffer segment = segment(print);
        if (segment == null) {
            return true;
        }
        int first = firstBucket(print);
        int other = otherBucket(first, print.id());
        int at = slotOf(segment, first, print.id());
        at = at < 0 ? slotOf(segment, other, print.id()) : at;
        if (attributes == HeadAttributes.NONE) {
            if (at >= 0) {
                write(segment, at, 0, 0);
            }
            return true;
        }
        at = at < 0 ? vacate(segment, first, other) : at;
        if (at >= 0) {
            write(segment, at, print.id(), isWide ? attributes : 0);
        }
        return at >= 0;
    }

    private int slotOf(ByteBuffer segment, int bucket, long id) {
        for (int at = bucket; at < bucket + bucketBytes; at += slotBytes) {
            if (id(segment, at) == id) {
                return at;
            }
        }
        return -1;
    }

    /** Returns a slot of the emptier bucket that may be overwritten. If both are full, it tries to move an entry. */
    private int vacate(ByteBuffer segment, int first, int other) {
        int free = freeSlots(segment, first);
        int otherFree = freeSlots(segment, other);
        if ((free | otherFree) != 0) {
            return Integer.bitCount(free) >= Integer.bitCount(otherFree) ? slot(first, free) : slot(other, otherFree);
        }
        int at = moveOne(segment, first);
        return at >= 0 ? at : moveOne(segment, other);
    }

    private int moveOne(ByteBuffer segment, int bucket) {
        for (int at = bucket; at < bucket + bucketBytes; at += slotBytes) {
            long id = id(segment, at);
            int target = otherBucket(bucket, id);
            int free = freeSlots(segment, target);
            if (free != 0) {
                write(segment, slot(target, free), id, secondWord(segment, at));
                return at;
            }
        }
        return -1;
    }

    /** Returns a bit for each free slot of a bucket. */
    private int freeSlots(ByteBuffer segment, int bucket) {
        int free = 0;
        for (int way = 0; way < WAYS; way++) {
            free |= (id(segment, bucket + way * slotBytes) == 0 ? 1 : 0) << way;
        }
        return free;
    }

    private int slot(int bucket, int free) {
        return bucket + Integer.numberOfTrailingZeros(free) * slotBytes;
    }

    private long id(ByteBuffer segment, int at) {
        return segment.getLong(at) ^ secondWord(segment, at);
    }

    private long secondWord(ByteBuffer segment, int at) {
        return isWide ? segment.getLong(at + Long.BYTES) : 0;
    }

    private void write(ByteBuffer segment, int at, long id, long second) {
        segment.putLong(at, id ^ second);
        if (isWide) {
            segment.putLong(at + Long.BYTES, second);
        }
    }

    private @Nullable ByteBuffer segment(Print print) {
        return segments.get((int) (((print.place() >>> Integer.SIZE) * segments.length()) >>> Integer.SIZE));
    }

    private int firstBucket(Print print) {
        return ((int) print.place() & bucketMask) * bucketBytes;
    }

    /** Each of a key's buckets follows from the other and the fingerprint, so an entry can be moved without its key. */
    private int otherBucket(int bucket, long id) {
        return bucket ^ (((int) id & bucketMask) * bucketBytes);
    }
}
