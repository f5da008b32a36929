package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.NativeMemory;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The storage of the row cache: records appended to a ring of off-heap segments, where they cost the garbage collector
 * nothing.
 *
 * <pre>
 *   record (8-byte aligned)  version(4) hash(4) namespace(4) key length(2) row length(2, -1 = known to be absent)
 *                            shape(2) key row
 *   shape                    the record's size, a multiple of 8, plus its kind
 * </pre>
 *
 * <p>Positions only increase, and a record is in segment {@code position / SEGMENT_BYTES} modulo the ring size. One
 * thread writes at a time, under the cache's lock. Readers take no lock. A record's version works as a seqlock and is
 * odd during an in-place update, and records before {@link #tail} may be overwritten. A reader that sees either
 * condition, before or after copying, discards what it read.
 *
 * <p>Segments come from {@link CacheMemory}, one in advance. It may free one as soon as the tail has passed it. A reader
 * of that segment then gets an exception, and also discards what it read.
 *
 * <p><i>Thread-safe.</i>
 */
final class RowLog {
    static final int SEGMENT_BYTES = CacheMemory.SEGMENT_BYTES;

    /** The lengths in a record of this size fit into 15 bits, and its size into 16. */
    static final int RECORD_MAX = SEGMENT_BYTES / 8;

    /** The result of a read that found another key's record. */
    static final byte[] OTHER = new byte[0];

    /** The result of a read during which the record changed. */
    static final byte[] TORN = new byte[0];

    private static final VarHandle INT = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final VarHandle SHORT =
            MethodHandles.byteBufferViewVarHandle(short[].class, ByteOrder.nativeOrder());
    private static final VarHandle LONG_OF_BUFFER =
            MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final VarHandle LONG_OF_ARRAY =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int HASH_AT = 4;
    private static final int NAMESPACE_AT = 8;
    private static final int KEY_LENGTH_AT = 12;
    private static final int ROW_LENGTH_AT = 14;
    private static final int SHAPE_AT = 16;
    private static final int HEADER_BYTES = 18;
    private static final int NO_ROW = -1;
    private static final int KIND_MASK = 7;

    /** The newest segments, up to this many and an eighth of the log, hold records that count as just inserted. */
    private static final int RECENT_SEGMENTS_MAX = 8;

    /** The size of a CPU cache line. */
    private static final int LINE_BYTES = 64;

    /** Position 0 is reserved to mean "no record". */
    private static final int FIRST_POSITION = 8;

    private static final VarHandle SEGMENTS = MethodHandles.arrayElementVarHandle(ByteBuffer[].class);

    /** The ring, whose length is a power of two. It holds exactly one empty segment, which follows the newest. */
    private final @Nullable ByteBuffer[] segments;

    /** The end offset of each segment's records. Writer only, like the next four fields. */
    private final int[] filled;

    private int count;
    private long headSegment;
    private int headOffset;
    private long tailSegment;

    private volatile long tail;
    private volatile long recentFrom;

    /** Creates a log that starts with two segments and can grow to {@code maxSegments}. */
    RowLog(int maxSegments, ByteBuffer first, ByteBuffer second) {
        segments = new ByteBuffer[2 * Integer.highestOneBit(maxSegments)];
        filled = new int[segments.length];
        segments[0] = first;
        segments[1] = second;
        count = 2;
        headOffset = FIRST_POSITION;
    }

    static int recordBytes(byte[] key, byte @Nullable [] row) {
        return (HEADER_BYTES + key.length + (row == null ? 0 : row.length) + 7) & ~7;
    }

    /** Whether a record was appended so recently that reading it does not show that it is hot. */
    boolean isRecent(long position) {
        return position >= recentFrom;
    }

    /** The current number of segments. */
    int segments() {
        return count;
    }

    // ---- readers

    /**
     * Returns up to {@code maxBytes} of the row at a position, or {@link RowChanges#DELETED} if it is known to be absent.
     * Returns {@link #OTHER} or {@link #TORN} if the record belongs to another key or changed during the read.
     */
    byte[] read(long position, int kind, int hash, int namespace, byte[] key, int maxBytes) {
        ByteBuffer segment = segmentOrNull(position);
        if (segment == null) {
            return TORN;
        }
        try {
            int at = offset(position);
            int version = (int) INT.getAcquire(segment, at);
            if ((version & 1) != 0) {
                return TORN;
            }
            if (!isFor(segment, at, kind, hash, namespace, key)) {
                return isTorn(segment, at, version, position) ? TORN : OTHER;
            }
            int length = (short) SHORT.get(segment, at + ROW_LENGTH_AT);
            int rowAt = at + HEADER_BYTES + key.length;
            if (length < NO_ROW || length > SEGMENT_BYTES - rowAt) {
                return TORN;
            }
            byte[] row = RowChanges.DELETED;
            if (length != NO_ROW) {
                row = new byte[Math.min(length, maxBytes)];
                segment.get(rowAt, row);
            }
            return isTorn(segment, at, version, position) ? TORN : row;
        } catch (IllegalStateException e) {
            requireEvicted(position, e);
            return TORN;
        }
    }

    /**
     * Like {@link #read}, but returns what {@code reader} extracts from the row. An absent row is {@link #OTHER}. The reader may see
     * arbitrary bytes, in which case its result is discarded.
     */
    byte[] readInPlace(
            long position, int kind, int hash, int namespace, byte[] key, Function<ByteBuffer, byte[]> reader) {
        ByteBuffer segment = segmentOrNull(position);
        if (segment == null) {
            return TORN;
        }
        try {
            int at = offset(position);
            int version = (int) INT.getAcquire(segment, at);
            if ((version & 1) != 0) {
                return TORN;
            }
            try {
                byte[] result = isFor(segment, at, kind, hash, namespace, key)
                                && (short) SHORT.get(segment, at + ROW_LENGTH_AT) != NO_ROW
                        ? reader.apply(row(segment, at))
                        : OTHER;
                return isTorn(segment, at, version, position) ? TORN : result;
            } catch (IndexOutOfBoundsException e) {
                if (isTorn(segment, at, version, position)) {
                    return TORN;
                }
                throw e;
            }
        } catch (IllegalStateException e) {
            requireEvicted(position, e);
            return TORN;
        }
    }

    /** Whether the record at a position is certain to be a row of the key, and to have other bytes than a value. */
    boolean differs(long position, int kind, int hash, byte[] key, ByteBuffer value) {
        byte[] result = readInPlace(position, kind, hash, 0, key, row -> row.equals(value) ? OTHER : key);
        return result == key;
    }

    private static ByteBuffer row(ByteBuffer segment, int at) {
        int keyLength = (short) SHORT.get(segment, at + KEY_LENGTH_AT);
        return segment.slice(at + HEADER_BYTES + keyLength, (short) SHORT.get(segment, at + ROW_LENGTH_AT));
    }

    /** A view of an existing row for the writer, which may change it only within {@link #edit}. */
    ByteBuffer row(long position) {
        return row(segment(position), offset(position));
    }

    /**
     * Returns the row at a position if it belongs to a collection version; null if it does not or changed during the
     * read.
     */
    RowCursor.@Nullable Pick pick(long position, int kind, long version) {
        ByteBuffer segment = segmentOrNull(position);
        if (segment == null) {
            return null;
        }
        try {
            int at = offset(position);
            int change = (int) INT.getAcquire(segment, at);
            int keyLength = (short) SHORT.get(segment, at + KEY_LENGTH_AT);
            int length = (short) SHORT.get(segment, at + ROW_LENGTH_AT);
            int keyAt = at + HEADER_BYTES;
            int remaining = SEGMENT_BYTES - keyAt;
            if ((change & 1) != 0
                    || kind(segment, at) != kind
                    || keyLength < Long.BYTES
                    || keyLength > remaining
                    || length < 0
                    || length > remaining - keyLength
                    || Long.reverseBytes((long) LONG_OF_BUFFER.get(segment, keyAt)) != version) {
                return null;
            }
            byte[] key = new byte[keyLength];
            byte[] row = new byte[length];
            segment.get(keyAt, key);
            segment.get(keyAt + keyLength, row);
            return isTorn(segment, at, change, position) ? null : new RowCursor.Pick(1, key, row);
        } catch (IllegalStateException e) {
            requireEvicted(position, e);
            return null;
        }
    }

    /** Receives the kind and the hash of a record. */
    @FunctionalInterface
    interface Identity {
        void accept(int kind, int hash);
    }

    /** Passes on the kind and the hash of the record at a position, unless it has been evicted. */
    void identify(long position, Identity to) {
        ByteBuffer segment = segmentOrNull(position);
        try {
            if (segment != null) {
                int at = offset(position);
                int version = (int) INT.getAcquire(segment, at);
                int kind = kind(segment, at);
                int hash = (int) INT.get(segment, at + HASH_AT);
                if (!isTorn(segment, at, version, position)) {
                    to.accept(kind, hash);
                }
            }
        } catch (IllegalStateException e) {
            requireEvicted(position, e);
        }
    }

    /** Touches the first two cache lines of each record. The records may already be evicted. */
    int touch(long[] positions, int count) {
        int seen = 0;
        for (int i = 0; i < count; i++) {
            seen += word(positions[i], offset(positions[i]));
        }
        for (int i = 0; i < count; i++) {
            seen += word(positions[i], Math.min(offset(positions[i]) + LINE_BYTES, SEGMENT_BYTES - Integer.BYTES));
        }
        return seen;
    }

    private int word(long position, int at) {
        ByteBuffer segment = segmentOrNull(position);
        try {
            return segment == null ? 0 : (int) INT.get(segment, at);
        } catch (IllegalStateException e) {
            requireEvicted(position, e);
            return 0;
        }
    }

    /** Rethrows the failure of a read, unless the record has been evicted and its memory may therefore have been freed. */
    private void requireEvicted(long position, IllegalStateException failure) {
        if (position >= tail) {
            throw failure;
        }
        NativeMemory.readFailed();
    }

    private boolean isTorn(ByteBuffer segment, int at, int version, long position) {
        VarHandle.acquireFence();
        return (int) INT.getOpaque(segment, at) != version || position < tail;
    }

    private static boolean isFor(ByteBuffer segment, int at, int kind, int hash, int namespace, byte[] key) {
        return (int) INT.get(segment, at + HASH_AT) == hash
                && (int) INT.get(segment, at + NAMESPACE_AT) == namespace
                && kind(segment, at) == kind
                && (short) SHORT.get(segment, at + KEY_LENGTH_AT) == key.length
                && key.length <= SEGMENT_BYTES - HEADER_BYTES - at
                && sameKey(segment, at + HEADER_BYTES, key);
    }

    private static boolean sameKey(ByteBuffer segment, int from, byte[] key) {
        int i = 0;
        for (; i <= key.length - 8; i += 8) {
            if ((long) LONG_OF_BUFFER.get(segment, from + i) != (long) LONG_OF_ARRAY.get(key, i)) {
                return false;
            }
        }
        for (; i < key.length; i++) {
            if (segment.get(from + i) != key[i]) {
                return false;
            }
        }
        return true;
    }

    // ---- the writer

    /** Whether the record at a position belongs to the key. */
    boolean holds(long position, int kind, int hash, int namespace, byte[] key) {
        return isFor(segment(position), offset(position), kind, hash, namespace, key);
    }

    /** Updates a row in place; returns false if it does not fit. */
    boolean replace(long position, byte[] key, byte @Nullable [] row) {
        ByteBuffer segment = segment(position);
        int at = offset(position);
        if (recordBytes(key, row) > size(segment, at)) {
            return false;
        }
        int version = (int) INT.get(segment, at);
        INT.setOpaque(segment, at, version + 1);
        VarHandle.storeStoreFence();
        put(segment, at, key.length, row);
        INT.setRelease(segment, at, version + 2);
        return true;
    }

    /** Runs a change of a {@link #row} that readers must not see in part, and returns its result. */
    boolean edit(long position, BooleanSupplier change) {
        ByteBuffer segment = segment(position);
        int at = offset(position);
        int version = (int) INT.get(segment, at);
        INT.setOpaque(segment, at, version + 1);
        VarHandle.storeStoreFence();
        boolean result = change.getAsBoolean();
        INT.setRelease(segment, at, version + 2);
        return result;
    }

    private static void put(ByteBuffer segment, int at, int keyLength, byte @Nullable [] row) {
        SHORT.set(segment, at + ROW_LENGTH_AT, (short) (row == null ? NO_ROW : row.length));
        if (row != null) {
            segment.put(at + HEADER_BYTES + keyLength, row);
        }
    }

    /** Whether a record of this size fits into the current segment. */
    boolean hasSpace(int recordBytes) {
        return SEGMENT_BYTES - headOffset >= recordBytes;
    }

    /** Advances to the next segment. The caller must then call {@link #add}. */
    void nextSegment() {
        filled[slot(headSegment)] = headOffset;
        headSegment++;
        headOffset = 0;
        recentFrom = (headSegment - Math.min(RECENT_SEGMENTS_MAX, count / 8)) * SEGMENT_BYTES;
    }

    /** Adds the empty segment that follows the newest one. */
    void add(ByteBuffer segment) {
        SEGMENTS.setRelease(segments, slot(headSegment + 1), segment);
        count++;
    }

    /** Whether the position space is used up, so that the log must be replaced. */
    boolean isExhausted() {
        return headSegment >= RowIndex.POSITIONS / SEGMENT_BYTES - 2;
    }

    /** Appends a record, which must fit, and returns its position. */
    long append(int kind, int hash, int namespace, byte[] key, byte @Nullable [] row) {
        long position = headPosition();
        ByteBuffer segment = segment(position);
        int at = headOffset;
        int size = recordBytes(key, row);
        INT.set(segment, at, 0);
        INT.set(segment, at + HASH_AT, hash);
        INT.set(segment, at + NAMESPACE_AT, namespace);
        SHORT.set(segment, at + KEY_LENGTH_AT, (short) key.length);
        SHORT.set(segment, at + SHAPE_AT, (short) (size | kind));
        segment.put(at + HEADER_BYTES, key);
        put(segment, at, key.length, row);
        headOffset += size;
        return position;
    }

    /** Appends a copy of a record, which must fit, and returns its position. */
    long copy(long from) {
        long position = headPosition();
        int size = size(from);
        segment(position).put(headOffset, segment(from), offset(from), size);
        headOffset += size;
        return position;
    }

    /** The position of the next record. */
    long headPosition() {
        return headSegment * SEGMENT_BYTES + headOffset;
    }

    /** The position of the oldest record. */
    long oldest() {
        return tailSegment * SEGMENT_BYTES + (tailSegment == 0 ? FIRST_POSITION : 0);
    }

    /** The end position of the oldest segment's records. */
    long oldestEnd() {
        return tailSegment * SEGMENT_BYTES + filled[slot(tailSegment)];
    }

    /** Releases the oldest segment for reuse. */
    ByteBuffer releaseOldest() {
        ByteBuffer segment = segment(tailSegment * SEGMENT_BYTES);
        SEGMENTS.setRelease(segments, slot(tailSegment), null);
        count--;
        tailSegment++;
        tail = tailSegment * SEGMENT_BYTES;
        // Readers must see the new tail before they can see the segment being overwritten.
        VarHandle.fullFence();
        return segment;
    }

    /** Releases all segments. Concurrent readers then miss. */
    List<ByteBuffer> releaseAll() {
        List<ByteBuffer> all = new ArrayList<>();
        tail = Long.MAX_VALUE;
        VarHandle.fullFence();
        for (int i = 0; i < segments.length; i++) {
            ByteBuffer segment = segments[i];
            if (segment != null) {
                all.add(segment);
            }
        }
        return all;
    }

    int size(long position) {
        return size(segment(position), offset(position));
    }

    private static int size(ByteBuffer segment, int at) {
        return Short.toUnsignedInt((short) SHORT.get(segment, at + SHAPE_AT)) & ~KIND_MASK;
    }

    int kind(long position) {
        return kind(segment(position), offset(position));
    }

    private static int kind(ByteBuffer segment, int at) {
        return (short) SHORT.get(segment, at + SHAPE_AT) & KIND_MASK;
    }

    int hash(long position) {
        return (int) INT.get(segment(position), offset(position) + HASH_AT);
    }

    int namespace(long position) {
        return (int) INT.get(segment(position), offset(position) + NAMESPACE_AT);
    }

    /** Whether the record marks its row as absent. */
    boolean isAbsent(long position) {
        return (short) SHORT.get(segment(position), offset(position) + ROW_LENGTH_AT) == NO_ROW;
    }

    byte[] key(long position) {
        ByteBuffer segment = segment(position);
        int at = offset(position);
        byte[] key = new byte[(short) SHORT.get(segment, at + KEY_LENGTH_AT)];
        segment.get(at + HEADER_BYTES, key);
        return key;
    }

    private int slot(long segment) {
        return (int) segment & (segments.length - 1);
    }

    /** The segment of a position that the writer knows to be valid. */
    private ByteBuffer segment(long position) {
        ByteBuffer segment = segmentOrNull(position);
        if (segment == null) {
            throw new IllegalStateException("no segment at " + position);
        }
        return segment;
    }

    /** The segment of a position, or null if it has been released. */
    private @Nullable ByteBuffer segmentOrNull(long position) {
        return (ByteBuffer) SEGMENTS.getAcquire(segments, slot(position / SEGMENT_BYTES));
    }

    private static int offset(long position) {
        return (int) position & (SEGMENT_BYTES - 1);
    }
}
