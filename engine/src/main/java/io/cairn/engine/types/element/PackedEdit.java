package io.cairn.engine.types.element;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import java.util.Arrays;

/**
 * A mutable packed set or hash: the elements of {@link Packed} in a buffer with spare capacity.
 *
 * <p>{@code stride} is the number of elements per entry: one for a set member, two for a hash pair. A position is the
 * index of an element's length prefix and is valid until the next change.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class PackedEdit {
    private static final int SPARE_BYTES = 64;

    private final int stride;
    private byte[] bytes;
    private int size;
    private int count;

    /** An empty collection. */
    public PackedEdit(int stride) {
        this.stride = stride;
        this.bytes = new byte[SPARE_BYTES];
    }

    /** Copies the packed payload that starts at index {@code from} of {@code row}. */
    public PackedEdit(int stride, byte[] row, int from) {
        this.stride = stride;
        this.count = new Packed(row, from).count();
        int first = from + Packed.varintBytes(count);
        this.size = row.length - first;
        this.bytes = new byte[size + SPARE_BYTES];
        System.arraycopy(row, first, bytes, 0, size);
    }

    /** Number of members or pairs. */
    public int count() {
        return count;
    }

    /** Returns the position of the member or field, or -1 if it is absent. */
    public int find(byte[] member) {
        int at = 0;
        while (at < size) {
            int start = contentStart(at);
            int length = contentLength(at);
            if (length == member.length && Arrays.equals(bytes, start, start + length, member, 0, length)) {
                return at;
            }
            at = start + length;
            for (int skipped = 1; skipped < stride; skipped++) {
                at = endOf(at);
            }
        }
        return -1;
    }

    /** Position of the value of the field at {@code field}. */
    public int valueOf(int field) {
        return endOf(field);
    }

    /** A copy of the element at {@code at}. */
    public byte[] copy(int at) {
        int start = contentStart(at);
        return Arrays.copyOfRange(bytes, start, start + contentLength(at));
    }

    /** Adds a member (or a field, whose value must follow with {@link #appendValue}) at the end. */
    public void append(byte[] member) {
        appendValue(member);
        count++;
    }

    /** Adds the value of the field that was added last. */
    public void appendValue(byte[] value) {
        open(size, Packed.elementBytes(value));
        Packed.putElement(bytes, size - Packed.elementBytes(value), value);
    }

    /** Replaces the element at {@code at}. */
    public void replace(int at, byte[] element) {
        int before = endOf(at) - at;
        int after = Packed.elementBytes(element);
        if (after > before) {
            open(at, after - before);
        } else {
            close(at, before - after);
        }
        Packed.putElement(bytes, at, element);
    }

    /** Removes the member, or field and value, at {@code at}. */
    public void remove(int at) {
        close(at, entryEnd(at) - at);
        count--;
    }

    private int entryEnd(int at) {
        int end = at;
        for (int i = 0; i < stride; i++) {
            end = endOf(end);
        }
        return end;
    }

    /** Bytes of the payload. */
    public int payloadBytes() {
        return Packed.varintBytes(count) + size;
    }

    /** Returns the meta row. */
    public byte[] row(ValueType type, Encoding encoding, long expireAtMillis) {
        byte[] row = MetaRow.allocate(type, encoding, false, expireAtMillis, payloadBytes());
        if (encoding.isPackedBySize()) {
            writeInRowOrder(row);
        } else {
            writeTo(row);
        }
        return row;
    }

    /** Like {@link #writeTo}, in the order of {@link ElementRows}, so that replies and DUMP are the same in rows. */
    private void writeInRowOrder(byte[] row) {
        long[] entries = new long[count]; // the hash of each member, and its position
        for (int i = 0, at = 0; i < count; i++, at = entryEnd(at)) {
            long entry = (long) MemberHash.of(bytes, contentStart(at), endOf(at)) << Integer.SIZE | at;
            int place = i; // an insertion sort, because only the new entries are out of order
            for (; place > 0 && precedes(entry, entries[place - 1]); place--) {
                entries[place] = entries[place - 1];
            }
            entries[place] = entry;
        }
        int to = Packed.putVarint(row, row.length - payloadBytes(), count);
        for (long entry : entries) {
            int at = (int) entry;
            int length = entryEnd(at) - at;
            System.arraycopy(bytes, at, row, to, length);
            to += length;
        }
    }

    private boolean precedes(long entry, long other) {
        if (entry >>> Integer.SIZE != other >>> Integer.SIZE) {
            return Long.compareUnsigned(entry, other) < 0;
        }
        return Arrays.compareUnsigned(LongMemberKey.name(copy((int) entry)), LongMemberKey.name(copy((int) other))) < 0;
    }

    /** Writes the payload to the end of {@code row}. */
    private void writeTo(byte[] row) {
        int at = Packed.putVarint(row, row.length - payloadBytes(), count);
        System.arraycopy(bytes, 0, row, at, size);
    }

    /** Returns a reader over a copy of the payload, which later changes do not affect. */
    public Packed reader() {
        byte[] payload = new byte[payloadBytes()];
        writeTo(payload);
        return new Packed(payload, 0);
    }

    /** Inserts a gap of {@code gap} bytes before position {@code at}. */
    private void open(int at, int gap) {
        if (size + gap > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(size + gap, size * 2));
        }
        System.arraycopy(bytes, at, bytes, at + gap, size - at);
        size += gap;
    }

    private void close(int at, int gap) {
        System.arraycopy(bytes, at + gap, bytes, at, size - at - gap);
        size -= gap;
    }

    private int endOf(int at) {
        return contentStart(at) + contentLength(at);
    }

    private int contentStart(int at) {
        int start = at;
        while (bytes[start] < 0) {
            start++;
        }
        return start + 1;
    }

    private int contentLength(int at) {
        int length = 0;
        int index = at;
        for (int shift = 0; ; shift += 7) {
            byte b = bytes[index++];
            length |= (b & 0x7F) << shift;
            if (b >= 0) {
                return length;
            }
        }
    }
}
