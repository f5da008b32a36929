package io.cairn.engine.types.element;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * The layout of large sets and hashes: one row per element, ordered by the element's hash.
 *
 * <pre>
 *   meta payload := version(8) count(8)
 *   ROWS key     := version(8) hash(4) name    hash: the member's {@link MemberHash}
 *                                              name: the member or its stub, see {@link LongMemberKey}
 *   ROWS value   := the hash field's value, empty for sets; with a stub, followed by the rest of the member
 * </pre>
 *
 * <p>Integers are big-endian, so rows sort by unsigned hash. A scan can therefore resume from a hash without any other
 * state, and a random hash leads to a random element.
 *
 * <p><i>Immutable.</i>
 */
public final class ElementRows {
    /** The index of the member's hash in a row key, after the version. */
    public static final int HASH_START = 8;

    /** Index in a row's key at which the member begins. */
    public static final int MEMBER_START = 12;

    /**
     * The packed payload size above which a collection moves to rows regardless of its element count. Every change
     * rewrites the whole payload, whereas the cost of a row is constant. (Changing one of 500 fields, 18 KiB when
     * packed, was measured to be 25 times faster in rows.)
     */
    public static final int PACKED_BYTES_MAX = 4096;

    /** The same limit for a collection that is {@linkplain Encoding#isPackedBySize packed by size}. */
    public static final int PACKED_BY_SIZE_BYTES_MAX = 2048;

    /** The empty row value. */
    public static final byte[] NOTHING = new byte[0];

    /** The number of distinct hashes. */
    public static final long HASHES = 1L << 32;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final int COUNT_AT = 8;

    private ElementRows() {}

    /** Returns the largest payload that stays packed in an encoding. */
    public static int packedBytesMax(Limits limits, Encoding encoding) {
        return Math.min(
                limits.collectionMaxPackedBytes(),
                encoding.isPackedBySize() ? PACKED_BY_SIZE_BYTES_MAX : PACKED_BYTES_MAX);
    }

    /** The meta row of a collection in rows. */
    public static byte[] meta(ValueType type, Encoding encoding, long expireAtMillis, long version, long count) {
        byte[] row = MetaRow.allocate(type, encoding, true, expireAtMillis, 16);
        MetaRow.payloadLong(row, 0, version);
        MetaRow.payloadLong(row, COUNT_AT, count);
        return row;
    }

    /** Returns the element count from the meta row of a collection in rows. */
    public static long count(byte[] meta) {
        return MetaRow.payloadLong(meta, COUNT_AT);
    }

    /** Key of the row of an element. */
    public static byte[] key(long version, byte[] member) {
        return key(version, MemberHash.of(member), LongMemberKey.name(member));
    }

    /** Key of the row of an element that has this hash and this name. */
    public static byte[] key(long version, int hash, byte[] name) {
        byte[] key = new byte[MEMBER_START + name.length];
        LONG.set(key, 0, version);
        INT.set(key, 8, hash);
        System.arraycopy(name, 0, key, MEMBER_START, name.length);
        return key;
    }

    /** The key of the same element's row in another collection. */
    public static byte[] withVersion(long version, byte[] key) {
        byte[] other = key.clone();
        LONG.set(other, 0, version);
        return other;
    }

    /** The lowest key that an element with this hash (0 to 2^32 - 1) can have. */
    public static byte[] bound(long version, long hash) {
        byte[] key = new byte[MEMBER_START];
        LONG.set(key, 0, version);
        INT.set(key, 8, (int) hash);
        return key;
    }

    /** The hash in a row's key, 0 to 2^32 - 1. */
    static long hash(byte[] key) {
        return (int) INT.get(key, 8) & 0xFFFF_FFFFL;
    }

    /** The lowest key after all elements of the version. */
    public static byte[] end(long version) {
        byte[] key = new byte[8];
        LONG.set(key, 0, version + 1);
        return key;
    }

    /** Returns whether the row key holds a stub rather than the complete member. */
    public static boolean isStub(byte[] key) {
        return LongMemberKey.isIn(key, MEMBER_START);
    }

    /** Decodes a row into its member and value. */
    public static Element element(byte[] key, byte[] value) {
        if (!isStub(key)) {
            return new Element(key, MEMBER_START, key.length, value, 0, value.length);
        }
        byte[] member = LongMemberKey.member(key, MEMBER_START, value);
        return new Element(member, 0, member.length, value, LongMemberKey.ownStart(), LongMemberKey.tailStart(value));
    }

    /** Returns the set member at the cursor. The row's value is read only if the key holds a stub. */
    public static Element member(RowCursor cursor, byte[] key) {
        return isStub(key) ? element(key, cursor.value()) : new Element(key, MEMBER_START, key.length, NOTHING, 0, 0);
    }

    /** Returns the element's own value, without the tail of a long member. */
    public static byte[] own(byte[] key, byte[] value) {
        return isStub(key)
                ? Arrays.copyOfRange(value, LongMemberKey.ownStart(), LongMemberKey.tailStart(value))
                : value;
    }

    /** A cursor over all elements of the collection as the batch sees them. */
    public static RowCursor cursor(CommandBatch batch, byte[] meta) {
        long version = MetaRow.version(meta);
        return batch.rows().cursor(Family.ROWS, bound(version, 0), end(version));
    }

    /** Like {@link #cursor}, for a caller that reads most of the elements. */
    public static RowCursor wholeCursor(CommandBatch batch, byte[] meta, CollectionPart part) {
        long version = MetaRow.version(meta);
        return batch.rows().wholeCursor(part, bound(version, 0), end(version), count(meta));
    }

    /**
     * Visits {@code count} elements starting at a hash, plus any others that share the last hash, so that equal hashes
     * are never split between two calls.
     *
     * @return the hash at which to resume, or 0 at the end
     */
    public static long scan(CommandBatch batch, byte[] meta, long fromHash, long count, ElementVisitor visitor) {
        return scan(batch, meta, fromHash, count, member -> true, true, visitor);
    }

    /**
     * A scan that visits only some of those elements, and reads no other values.
     *
     * @param filter selects the elements; it must not use their values
     * @param withValues whether the visitor uses the values
     */
    public static long scan(
            CommandBatch batch,
            byte[] meta,
            long fromHash,
            long count,
            Predicate<Element> filter,
            boolean withValues,
            ElementVisitor visitor) {
        if (fromHash < 0 || fromHash >= HASHES) {
            return 0;
        }
        try (RowCursor cursor = cursor(batch, meta)) {
            cursor.seek(bound(MetaRow.version(meta), fromHash));
            long last = -1;
            for (long visited = 0; cursor.valid(); visited++, cursor.next()) {
                byte[] key = cursor.key();
                long hash = hash(key);
                if (visited >= count && hash != last) {
                    return hash;
                }
                Element member = member(cursor, key);
                if (filter.test(member)) {
                    visitor.visit(withValues && !isStub(key) ? element(key, cursor.value()) : member);
                }
                last = hash;
            }
        }
        return 0;
    }
}
