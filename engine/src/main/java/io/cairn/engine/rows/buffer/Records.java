package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.platform.heap.HeapLimit;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An append-only arena of rows in off-heap {@link Chunks}, where they cost the garbage collector nothing.
 *
 * <pre>
 *   record (4-byte aligned)  changes(4) kind(1) key length(3) row length(4, -1 = deleted) capacity(4) key row
 *   kind                     bits 0-2: family, bit 3: new, bit 4: range, bit 5: held
 *   output of seal()         index of the first held row(4) held row count(4) (length(4) row)* record*
 * </pre>
 *
 * <ul>
 *   <li>A record is identified by its <i>address</i>, which combines the chunk number and the offset in the chunk.
 *   <li>A long row is not copied but <i>held</i> by reference on the heap, and the record stores its index.
 *   <li>A record may be updated in place until it is {@linkplain #seal sealed}, so a hot row takes space only once. The
 *       change counter works as a seqlock: it is odd during an update, and readers retry.
 *   <li>Chunks return to the pool when the records are {@linkplain #retire retired} and the last reader has left.
 * </ul>
 *
 * <p>Supports one writer at a time and any number of readers. <i>Thread-safe.</i>
 */
public final class Records {
    /**
     * The heap usage that triggers a flush. Held rows survive garbage collections, and copying them pauses all threads.
     */
    public static final long HEAP_BYTES_MAX = Math.max(1 << 20, HeapLimit.UNFLUSHED_ROWS.bytes());

    /** Kind flag: no older layer has a row for this key. */
    static final int NEW = 8;

    /** Kind flag: a range deletion from the key to the end key that is stored as the row. */
    static final int RANGE = 16;

    private static final int HELD = 32;
    private static final int FAMILY_MASK = 7;
    private static final Family[] FAMILIES = Family.values();
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int KIND_AT = 4;
    private static final int LENGTH_AT = 8;
    private static final int CAPACITY_AT = 12;
    private static final int KEY_AT = 16;
    private static final int KIND_SHIFT = 24;
    private static final int NO_ROW = -1;
    private static final int CHUNK_SHIFT = Integer.numberOfTrailingZeros(Chunks.BYTES / Integer.BYTES);
    private static final int LINE_BYTES = 64;
    private static final int RETIRED = Integer.MIN_VALUE;
    private static final int COPIED_MAX = 128 << 10;

    /** The longest row that is copied when the chunk itself is on the heap. */
    private static final int COPIED_IN_HEAP_MAX = 256;

    /** Receives the records of one sealed frame. */
    @FunctionalInterface
    interface Visitor {
        /** The namespace is meaningful only for META and VALUES. */
        void record(Family family, boolean isRange, int namespace, byte[] key, byte[] row);
    }

    private final long directBytesMax;
    private final AtomicInteger readers = new AtomicInteger();
    private volatile ByteBuffer[] chunks = {};
    private volatile byte[][] held = {};

    // Accessed only by the writer.
    private final List<ByteBuffer> unsealed = new ArrayList<>(); // unsealed parts of full chunks
    private int end; // offset in the last chunk, like sealedEnd
    private int sealedEnd;
    private int sealedAddress;
    private int heldCount;
    private int sealedHeld;
    private long bytes;
    private long sealedBytes;
    private long heapBytes;

    /** Creates an arena that keeps about {@code directBytesMax} bytes off-heap and the rest on the heap. */
    public Records(long directBytesMax) {
        this.directBytesMax = directBytesMax;
    }

    // ---- the writer

    /** The size of all records and held rows in bytes. */
    public long bytes() {
        return bytes;
    }

    /** The part of {@link #bytes} that is on the heap. */
    public long heapBytes() {
        return heapBytes;
    }

    long unsealedBytes() {
        return bytes - sealedBytes;
    }

    /** Appends a record with capacity for {@code spare} additional row bytes, and returns its address. */
    int append(Family family, int kind, int namespace, byte[] key, byte[] row, int spare) {
        int nameAt = KEY_AT + (family.hasNamespace() ? MetaKey.NAMESPACE_BYTES : 0);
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
        chunk.putInt(at + CAPACITY_AT, size - rowAt);
        if (family.hasNamespace()) {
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
        return (all.length - 1) << CHUNK_SHIFT | at / Integer.BYTES;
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

    /** Updates a record's row in place. Returns false if the record is sealed or its capacity is too small. */
    boolean replace(int address, byte[] row) {
        ByteBuffer chunk = chunk(address);
        int at = offset(address);
        boolean holds = (kind(chunk, at) & HELD) != 0;
        if (address < sealedAddress
                || (holds ? row == RowChanges.DELETED : row.length > chunk.getInt(at + CAPACITY_AT))) {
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

    /** Makes everything added since the last call immutable, and returns it as a list of buffers. */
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
        sealedAddress = (Math.max(0, chunks.length - 1) << CHUNK_SHIFT) + Math.min(end, Chunks.BYTES) / Integer.BYTES;
        sealedBytes = bytes;
        return parts;
    }

    private static ByteBuffer number(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(0, number);
    }

    /** Visits the records in the concatenated output of one {@link #seal} call. */
    static void visit(ByteBuffer sealed, Visitor visitor) {
        int first = sealed.getInt();
        byte[][] rows = new byte[sealed.getInt()][];
        for (int i = 0; i < rows.length; i++) {
            rows[i] = new byte[sealed.getInt()];
            sealed.get(rows[i]);
        }
        for (int at = sealed.position();
                at < sealed.limit();
                at = rowAt(sealed, at) + sealed.getInt(at + CAPACITY_AT)) {
            int kind = kind(sealed, at);
            Family family = FAMILIES[kind & FAMILY_MASK];
            int nameAt = at + KEY_AT + (family.hasNamespace() ? MetaKey.NAMESPACE_BYTES : 0);
            int rowAt = rowAt(sealed, at);
            visitor.record(
                    family,
                    (kind & RANGE) != 0,
                    family.hasNamespace() ? sealed.getInt(at + KEY_AT) : 0,
                    copy(sealed, nameAt, rowAt - nameAt),
                    (kind & HELD) != 0
                            ? rows[sealed.getInt(rowAt) - first]
                            : copy(sealed, rowAt, sealed.getInt(at + LENGTH_AT)));
        }
    }

    // ---- reference counting

    /** Keeps the records alive until {@link #leave}. Returns false if they are already retired. */
    boolean enter() {
        return readers.getAndUpdate(count -> count < 0 ? count : count + 1) >= 0;
    }

    void leave() {
        if (readers.decrementAndGet() == RETIRED) {
            recycle();
        }
    }

    /** Rejects new readers, and frees the chunks after the last reader leaves. Nothing may be added afterwards. */
    public void retire() {
        if (readers.getAndUpdate(count -> count | RETIRED) == 0) {
            recycle();
        }
    }

    /** Also releases the heap, because the journal refers to retired records until the next write. */
    private void recycle() {
        Arrays.stream(chunks).filter(ByteBuffer::isDirect).forEach(Chunks::recycle);
        chunks = new ByteBuffer[0];
        held = new byte[0][];
    }

    // ---- readers

    private ByteBuffer chunk(int address) {
        return chunks[address >>> CHUNK_SHIFT];
    }

    private static int offset(int address) {
        return address * Integer.BYTES & Chunks.BYTES - 1;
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

    boolean isNew(int address) {
        return (kind(chunk(address), offset(address)) & NEW) != 0;
    }

    int keyLength(int address) {
        return keyLength(chunk(address), offset(address));
    }

    /** The length of the row, or a negative number for a deletion. */
    int rowLength(int address) {
        return chunk(address).getInt(offset(address) + LENGTH_AT);
    }

    /** The full key, including the namespace if the family has one. */
    byte[] key(int address) {
        return copy(chunk(address), offset(address) + KEY_AT, keyLength(address));
    }

    /** The row, or {@link RowChanges#DELETED}. */
    @SuppressWarnings("ThreadPriorityCheck") // the writer needs only a moment of CPU time to finish
    byte[] row(int address) {
        ByteBuffer chunk = chunk(address);
        int at = offset(address);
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

    /** Copies the key and row of a record that no longer changes into two buffers. */
    void copy(int address, ByteBuffer key, ByteBuffer row) {
        ByteBuffer chunk = chunk(address);
        int at = offset(address);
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

    /** Touches the start of a record, so that several cache misses can overlap. The result is meaningless. */
    int touch(int address, int lines) {
        ByteBuffer chunk = chunk(address);
        int seen = 0;
        for (int i = 0; i < lines; i++) {
            seen += chunk.get(Math.min(offset(address) + i * LINE_BYTES, chunk.capacity() - 1));
        }
        return seen;
    }

    /**
     * Eight key bytes starting at {@code from}, as a big-endian number that is padded with zeros after the key's end.
     */
    long word(int address, int from) {
        ByteBuffer chunk = chunk(address);
        int at = offset(address);
        int length = keyLength(chunk, at);
        if (length - from >= Long.BYTES) {
            return chunk.getLong(at + KEY_AT + from);
        }
        // The word that ends at the key's end may start in the record header, which the shift discards.
        return from >= length ? 0 : chunk.getLong(at + KEY_AT + length - Long.BYTES) << (Byte.SIZE * (from - length));
    }

    /** Compares the keys of two records, which are known to be equal before offset {@code from}. */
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

    /** Compares a record's key, starting at offset {@code from}, with another key. */
    int compare(int address, int from, byte[] key) {
        ByteBuffer chunk = chunk(address);
        int at = offset(address) + KEY_AT + from;
        int length = keyLength(chunk, offset(address)) - from;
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
