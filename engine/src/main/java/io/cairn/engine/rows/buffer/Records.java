package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Rows in the order in which they came, in {@link Chunks}, where they cost the garbage collector nothing.
 *
 * <pre>
 *   record, at a multiple of 4:  changes(4) kind(1) key length(3) row length(4), -1 = deleted, room(4) key room
 *   kind                         bits 0-2: family, bit 3: new, bit 4: range, bit 5: held
 *   what a seal gives            number of the first held row(4) their count(4) (length(4) row)* record*
 * </pre>
 *
 * <ul>
 *   <li>A record is known by its <i>place</i>: the number of its chunk, and where it stands there.
 *   <li>A long row is not copied but <i>held</i> in the heap; its room has its number.
 *   <li>A record may be changed in place until it is {@linkplain #seal sealed}, so a hot row takes room once. Its count of changes is odd
 *       meanwhile, and a reader tries again.
 *   <li>Chunks go back when the records are {@linkplain #retire retired} and the last reader has left.
 * </ul>
 *
 * <p>One thread writes at a time, any number read. <i>Thread-safe.</i>
 */
public final class Records {
    /** So many bytes in the heap are enough for a flush: they survive collections of garbage, and everybody waits while they are copied. */
    public static final long HEAP_BYTES_MAX =
            Math.max(1 << 20, Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64));

    /** Of a kind: what is behind these records has no row of that key. */
    static final int NEW = 8;

    /** Of a kind: all rows are deleted from the key to what stands for the row. */
    static final int RANGE = 16;

    private static final int HELD = 32;
    private static final int FAMILY_MASK = 7;
    private static final Family[] FAMILIES = Family.values();
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int KIND_AT = 4;
    private static final int LENGTH_AT = 8;
    private static final int ROOM_AT = 12;
    private static final int KEY_AT = 16;
    private static final int KIND_SHIFT = 24;
    private static final int NO_ROW = -1;
    private static final int CHUNK_SHIFT = Integer.numberOfTrailingZeros(Chunks.BYTES / Integer.BYTES);
    private static final int LINE_BYTES = 64;
    private static final int RETIRED = Integer.MIN_VALUE;
    private static final int COPIED_MAX = 128 << 10;

    /** Where the chunk is in the heap, too. */
    private static final int COPIED_IN_HEAP_MAX = 256;

    /** Is shown the records of a seal. */
    @FunctionalInterface
    interface Visitor {
        /** The namespace counts for META alone. */
        void record(Family family, boolean isRange, int namespace, byte[] key, byte[] row);
    }

    private final long directBytesMax;
    private final AtomicInteger readers = new AtomicInteger();
    private volatile ByteBuffer[] chunks = {};
    private volatile byte[][] held = {};

    // For the writer.
    private final List<ByteBuffer> unsealed = new ArrayList<>(); // of chunks that are full
    private int end; // in the last chunk, as the next one
    private int sealedEnd;
    private int sealedPlace;
    private int heldCount;
    private int sealedHeld;
    private long bytes;
    private long sealedBytes;
    private long heapBytes;

    /** Records of which about so many bytes stand outside the heap, and the rest in it. */
    public Records(long directBytesMax) {
        this.directBytesMax = directBytesMax;
    }

    // ---- the writer

    /** Bytes of all records and held rows. */
    public long bytes() {
        return bytes;
    }

    /** Those of them that take room in the heap. */
    public long heapBytes() {
        return heapBytes;
    }

    long unsealedBytes() {
        return bytes - sealedBytes;
    }

    /** Adds a record, with room for a row that is {@code spare} bytes longer; returns its place. */
    int append(Family family, int kind, int namespace, byte[] key, byte[] row, int spare) {
        int nameAt = KEY_AT + (family == Family.META ? MetaKey.NAMESPACE_BYTES : 0);
        int rowAt = nameAt + key.length;
        boolean holds = row.length > (bytes < directBytesMax ? COPIED_MAX : COPIED_IN_HEAP_MAX);
        int size = rowAt + (holds ? Integer.BYTES : row.length + spare) + 3 & ~3;
        ByteBuffer[] all = chunks;
        if (all.length == 0 || size > all[all.length - 1].capacity() - end) {
            all = grow(size);
        }
        ByteBuffer chunk = all[all.length - 1];
        int at = end;
        chunk.putLong(at, (family.id() | kind | (holds ? HELD : 0)) << KIND_SHIFT | rowAt - KEY_AT);
        chunk.putInt(at + LENGTH_AT, row == RowChanges.DELETED ? NO_ROW : row.length);
        chunk.putInt(at + ROOM_AT, size - rowAt);
        if (family == Family.META) {
            chunk.putInt(at + KEY_AT, namespace);
        }
        chunk.put(at + nameAt, key);
        if (holds) {
            chunk.putInt(at + rowAt, hold(row));
        } else {
            chunk.put(at + rowAt, row);
        }
        end += size;
        bytes += size;
        return all.length - 1 << CHUNK_SHIFT | at / Integer.BYTES;
    }

    private ByteBuffer[] grow(int size) {
        ByteBuffer next = size <= Chunks.BYTES && bytes < directBytesMax ? Chunks.take() : null;
        if (next == null) {
            next = ByteBuffer.allocate(Math.max(size, Chunks.BYTES / 4));
            heapBytes += next.capacity();
        }
        cut();
        end = 0;
        sealedEnd = 0;
        ByteBuffer[] more = Arrays.copyOf(chunks, chunks.length + 1);
        more[more.length - 1] = next;
        chunks = more;
        return more;
    }

    private void cut() {
        if (end > sealedEnd) {
            unsealed.add(chunks[chunks.length - 1].slice(sealedEnd, end - sealedEnd));
            sealedEnd = end;
        }
    }

    private int hold(byte[] row) {
        if (heldCount == held.length) {
            held = Arrays.copyOf(held, 2 * heldCount + 1);
        }
        held[heldCount] = row;
        bytes += row.length;
        heapBytes += row.length;
        return heldCount++;
    }

    /** Changes the row of a record in place; false if that is sealed, or has no room for it. */
    boolean replace(int place, byte[] row) {
        ByteBuffer chunk = chunk(place);
        int at = offset(place);
        boolean holds = (kind(chunk, at) & HELD) != 0;
        if (place < sealedPlace || (holds ? row == RowChanges.DELETED : row.length > chunk.getInt(at + ROOM_AT))) {
            return false;
        }
        int changes = chunk.getInt(at);
        chunk.putInt(at, changes + 1);
        VarHandle.storeStoreFence();
        if (holds) {
            long more = (long) row.length - chunk.getInt(at + LENGTH_AT);
            bytes += Math.max(0, more);
            heapBytes += more;
            held[chunk.getInt(rowAt(chunk, at))] = row;
        } else {
            chunk.put(rowAt(chunk, at), row);
        }
        chunk.putInt(at + LENGTH_AT, row == RowChanges.DELETED ? NO_ROW : row.length);
        VarHandle.releaseFence();
        chunk.putInt(at, changes + 2);
        return true;
    }

    /** What was added since the last call, which stays as it is from now on, in parts. */
    List<ByteBuffer> seal() {
        List<ByteBuffer> parts = new ArrayList<>();
        parts.add(number(sealedHeld));
        parts.add(number(heldCount - sealedHeld));
        for (; sealedHeld < heldCount; sealedHeld++) {
            parts.add(number(held[sealedHeld].length));
            parts.add(ByteBuffer.wrap(held[sealedHeld]));
        }
        cut();
        parts.addAll(unsealed);
        unsealed.clear();
        sealedPlace = (Math.max(0, chunks.length - 1) << CHUNK_SHIFT) + Math.min(end, Chunks.BYTES) / Integer.BYTES;
        sealedBytes = bytes;
        return parts;
    }

    private static ByteBuffer number(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(0, number);
    }

    /** Shows the records of a seal whose parts stand one behind the other. */
    static void visit(ByteBuffer sealed, Visitor visitor) {
        int first = sealed.getInt();
        byte[][] rows = new byte[sealed.getInt()][];
        for (int i = 0; i < rows.length; i++) {
            rows[i] = new byte[sealed.getInt()];
            sealed.get(rows[i]);
        }
        for (int at = sealed.position(); at < sealed.limit(); at = rowAt(sealed, at) + sealed.getInt(at + ROOM_AT)) {
            int kind = kind(sealed, at);
            Family family = FAMILIES[kind & FAMILY_MASK];
            int nameAt = at + KEY_AT + (family == Family.META ? MetaKey.NAMESPACE_BYTES : 0);
            int rowAt = rowAt(sealed, at);
            visitor.record(
                    family,
                    (kind & RANGE) != 0,
                    family == Family.META ? sealed.getInt(at + KEY_AT) : 0,
                    copy(sealed, nameAt, rowAt - nameAt),
                    (kind & HELD) != 0
                            ? rows[sealed.getInt(rowAt) - first]
                            : copy(sealed, rowAt, sealed.getInt(at + LENGTH_AT)));
        }
    }

    // ---- how long they last

    /** Keeps the records until {@link #leave}; false if they are retired. */
    boolean enter() {
        return readers.getAndUpdate(count -> count < 0 ? count : count + 1) >= 0;
    }

    void leave() {
        if (readers.decrementAndGet() == RETIRED) {
            giveBack();
        }
    }

    /** Lets no reader in any more. Nothing is added afterwards. */
    public void retire() {
        if (readers.getAndUpdate(count -> count | RETIRED) == 0) {
            giveBack();
        }
    }

    private void giveBack() {
        Arrays.stream(chunks).filter(ByteBuffer::isDirect).forEach(Chunks::giveBack);
    }

    // ---- readers

    private ByteBuffer chunk(int place) {
        return chunks[place >>> CHUNK_SHIFT];
    }

    private static int offset(int place) {
        return place * Integer.BYTES & Chunks.BYTES - 1;
    }

    private static int kind(ByteBuffer chunk, int at) {
        return chunk.get(at + KIND_AT);
    }

    private static int keyLength(ByteBuffer chunk, int at) {
        return chunk.getInt(at + KIND_AT) & (1 << KIND_SHIFT) - 1;
    }

    private static int rowAt(ByteBuffer chunk, int at) {
        return at + KEY_AT + keyLength(chunk, at);
    }

    private static byte[] copy(ByteBuffer chunk, int from, int length) {
        if (length == NO_ROW) {
            return RowChanges.DELETED;
        }
        byte[] bytes = new byte[length];
        chunk.get(from, bytes);
        return bytes;
    }

    boolean isNew(int place) {
        return (kind(chunk(place), offset(place)) & NEW) != 0;
    }

    int keyLength(int place) {
        return keyLength(chunk(place), offset(place));
    }

    /** Length of the row; negative if the record deletes it. */
    int rowLength(int place) {
        return chunk(place).getInt(offset(place) + LENGTH_AT);
    }

    /** The whole key. */
    byte[] key(int place) {
        return copy(chunk(place), offset(place) + KEY_AT, keyLength(place));
    }

    /** The row, or {@link RowChanges#DELETED}. */
    @SuppressWarnings("ThreadPriorityCheck") // the writer is about to finish, if it only gets to run
    byte[] row(int place) {
        ByteBuffer chunk = chunk(place);
        int at = offset(place);
        int rowAt = rowAt(chunk, at);
        while (true) {
            int changes = chunk.getInt(at);
            VarHandle.acquireFence();
            byte[] row = (kind(chunk, at) & HELD) != 0
                    ? held[chunk.getInt(rowAt)]
                    : copy(chunk, rowAt, chunk.getInt(at + LENGTH_AT));
            VarHandle.acquireFence();
            if ((changes & 1) == 0 && chunk.getInt(at) == changes) {
                return row;
            }
            Thread.yield();
        }
    }

    /** Makes two buffers hold key and row of a record that changes no more. */
    void copy(int place, ByteBuffer key, ByteBuffer row) {
        ByteBuffer chunk = chunk(place);
        int at = offset(place);
        int keyLength = keyLength(chunk, at);
        int rowLength = chunk.getInt(at + LENGTH_AT);
        key.limit(keyLength).position(0).put(0, chunk, at + KEY_AT, keyLength);
        row.limit(rowLength).position(0);
        if ((kind(chunk, at) & HELD) != 0) {
            row.put(0, held[chunk.getInt(at + KEY_AT + keyLength)]);
        } else {
            row.put(0, chunk, at + KEY_AT + keyLength, rowLength);
        }
    }

    /** Looks at the beginning of a record, so that it comes from main memory beside others; the result means nothing. */
    int touch(int place, int lines) {
        ByteBuffer chunk = chunk(place);
        int seen = 0;
        for (int i = 0; i < lines; i++) {
            seen += chunk.get(Math.min(offset(place) + i * LINE_BYTES, chunk.capacity() - 1));
        }
        return seen;
    }

    /** Eight bytes of the key from {@code from} on, as a number; what lies behind its end counts as zero. */
    long word(int place, int from) {
        ByteBuffer chunk = chunk(place);
        int at = offset(place);
        int length = keyLength(chunk, at);
        if (length - from >= Long.BYTES) {
            return chunk.getLong(at + KEY_AT + from);
        }
        // What ends with the key may begin in the header.
        return from >= length ? 0 : chunk.getLong(at + KEY_AT + length - Long.BYTES) << Byte.SIZE * (from - length);
    }

    /** Compares the keys of two records, which are known to be equal before {@code from}. */
    int compare(int left, int right, int from) {
        int leftLength = keyLength(left);
        int rightLength = keyLength(right);
        for (int i = from; i < leftLength && i < rightLength; i += Long.BYTES) {
            int order = Long.compareUnsigned(word(left, i), word(right, i));
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(leftLength, rightLength);
    }

    /** Compares a record's key, from one of its bytes on, with another key. */
    int compare(int place, int from, byte[] key) {
        ByteBuffer chunk = chunk(place);
        int at = offset(place) + KEY_AT + from;
        int length = keyLength(chunk, offset(place)) - from;
        int common = Math.min(length, key.length);
        int i = 0;
        while (i <= common - Long.BYTES && chunk.getLong(at + i) == (long) LONG.get(key, i)) {
            i += Long.BYTES;
        }
        while (i < common && chunk.get(at + i) == key[i]) {
            i++;
        }
        return i < common ? Byte.compareUnsigned(chunk.get(at + i), key[i]) : Integer.compare(length, key.length);
    }
}
