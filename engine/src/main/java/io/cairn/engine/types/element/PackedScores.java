package io.cairn.engine.types.element;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A packed sorted set with an index of its members' offsets. It reads the row in place and copies it on the first
 * change.
 *
 * <pre>
 *   packed := count member*                  count: varint
 *   member := score length bytes             score: 8 bytes, bits of the double, big endian; length: varint
 * </pre>
 *
 * <p>Members are ordered by (score, bytes). As in Redis, a skiplist keeps the sign of negative zero and a listpack does
 * not; see {@link #stored}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class PackedScores {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int SCORE_BYTES = 8;

    /** The members occupy {@code starts[0]} to {@code starts[count]}, and the bytes after that are free. */
    private byte[] bytes;

    private int[] starts;
    private int count;
    private boolean shared;

    /** The packed sorted set of a meta row. */
    public PackedScores(byte[] row) {
        Packed front = new Packed(row, MetaRow.payloadStart(row));
        bytes = row;
        count = front.count();
        starts = new int[count + 1];
        shared = true;
        int at = MetaRow.payloadStart(row) + Packed.varintBytes(count);
        for (int i = 0; i < count; i++) {
            starts[i] = at;
            at = memberEnd(row, at);
        }
        starts[count] = at;
    }

    /** Creates an empty set. */
    public PackedScores() {
        bytes = new byte[64];
        starts = new int[8];
    }

    public int count() {
        return count;
    }

    public static int count(byte[] row) {
        return new Packed(row, MetaRow.payloadStart(row)).count();
    }

    public Scored at(int index) {
        return new Scored(bytes, memberStart(index), starts[index + 1], score(index));
    }

    /** The member with its score as value. */
    Element element(int index) {
        return new Element(
                bytes, memberStart(index), starts[index + 1], bytes, starts[index], starts[index] + SCORE_BYTES);
    }

    public double score(int index) {
        return Double.longBitsToDouble((long) LONG.get(bytes, starts[index]));
    }

    /** Returns a member's score from a meta row, or NaN. Intended for single lookups, it does not build the index. */
    public static double score(byte[] row, byte[] member) {
        int start = MetaRow.payloadStart(row) + Packed.varintBytes(count(row));
        while (start < row.length) {
            int end = memberEnd(row, start);
            int from = end - member.length;
            if (from == memberStart(row, start) && Arrays.equals(row, from, end, member, 0, member.length)) {
                return Double.longBitsToDouble((long) LONG.get(row, start));
            }
            start = end;
        }
        return Double.NaN;
    }

    /** Index of a member, or -1. */
    public int find(byte[] member) {
        for (int i = 0; i < count; i++) {
            int end = starts[i + 1];
            int start = end - member.length;
            if (start == memberStart(i) && Arrays.equals(bytes, start, end, member, 0, member.length)) {
                return i;
            }
        }
        return -1;
    }

    /** Index of the first member at or above the range's lower bound, or count. */
    public int firstInside(ScoreRange range) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (range.isAtOrAboveMin(score(middle))) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Index after the last member at or below the range's upper bound, or 0. */
    public int endInside(ScoreRange range) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (range.isAtOrBelowMax(score(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    public boolean isAtOrAboveMin(int index, LexRange range) {
        return range.isAtOrAboveMin(bytes, memberStart(index), starts[index + 1]);
    }

    public boolean isAtOrBelowMax(int index, LexRange range) {
        return range.isAtOrBelowMax(bytes, memberStart(index), starts[index + 1]);
    }

    /** Normalizes a score as a listpack stores it: negative zero becomes zero. */
    public static double stored(double score) {
        return score == 0 ? 0 : score;
    }

    /** Applies {@link #stored} to all scores. */
    public void normalizeScores() {
        ensureCapacity(0);
        for (int i = 0; i < count; i++) {
            LONG.set(bytes, starts[i], Double.doubleToRawLongBits(stored(score(i))));
        }
    }

    /** Returns whether the member fits. Otherwise the set must move to rows. */
    public boolean hasSpaceFor(byte[] member, Limits limits, Encoding encoding) {
        long body = (long) starts[count] - starts[0] + SCORE_BYTES + Packed.elementBytes(member);
        return Packed.varintBytes(count + 1) + body <= ElementRows.packedBytesMax(limits, encoding);
    }

    /** Adds a member that is not yet in it. */
    public void insert(byte[] member, double score) {
        int index = place(member, score);
        int size = SCORE_BYTES + Packed.elementBytes(member);
        ensureCapacity(size);
        int start = starts[index];
        int end = starts[count];
        System.arraycopy(bytes, start, bytes, start + size, end - start);
        LONG.set(bytes, start, Double.doubleToRawLongBits(score));
        Packed.putElement(bytes, start + SCORE_BYTES, member);
        for (int i = count; i >= index; i--) {
            starts[i + 1] = starts[i] + size;
        }
        count++;
    }

    public void removeAt(int index) {
        ensureCapacity(0);
        int start = starts[index];
        int size = starts[index + 1] - start;
        System.arraycopy(bytes, start + size, bytes, start, starts[count] - start - size);
        for (int i = index + 1; i < count; i++) {
            starts[i] = starts[i + 1] - size;
        }
        count--;
    }

    /** The meta row. */
    public byte[] row(Encoding encoding, long expireAtMillis) {
        int body = starts[count] - starts[0];
        byte[] row =
                MetaRow.allocate(ValueType.ZSET, encoding, false, expireAtMillis, Packed.varintBytes(count) + body);
        int at = Packed.putVarint(row, MetaRow.payloadStart(row), count);
        System.arraycopy(bytes, starts[0], row, at, body);
        return row;
    }

    /** Index at which a member belongs. */
    private int place(byte[] member, double score) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            double other = score(middle);
            boolean before = other < score
                    || (other == score
                            && Arrays.compareUnsigned(
                                            bytes, memberStart(middle), starts[middle + 1], member, 0, member.length)
                                    < 0);
            if (before) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Ensures a private buffer with capacity for {@code more} additional bytes and one more member. */
    private void ensureCapacity(int more) {
        int length = starts[count] - starts[0];
        if (shared || starts[0] + length + more > bytes.length) {
            int from = starts[0];
            byte[] grown = new byte[length + more + (shared ? 64 : length)];
            System.arraycopy(bytes, from, grown, 0, length);
            for (int i = 0; i <= count; i++) {
                starts[i] -= from;
            }
            bytes = grown;
            shared = false;
        }
        if (count + 2 > starts.length) {
            starts = Arrays.copyOf(starts, count * 2 + 8);
        }
    }

    private int memberStart(int index) {
        return memberStart(bytes, starts[index]);
    }

    /** Start of the member's bytes, after its score and length. */
    private static int memberStart(byte[] bytes, int start) {
        int at = start + SCORE_BYTES;
        while (bytes[at] < 0) {
            at++;
        }
        return at + 1;
    }

    private static int memberEnd(byte[] bytes, int start) {
        int at = start + SCORE_BYTES;
        int length = 0;
        for (int shift = 0; ; shift += 7) {
            byte b = bytes[at++];
            length |= (b & 0x7F) << shift;
            if (b >= 0) {
                return at + length;
            }
        }
    }
}
