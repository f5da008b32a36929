package io.cairn.engine.types.set;

import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.CanonicalInteger;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.ElementVisitor;
import io.cairn.engine.types.element.Integers;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedEdit;
import org.jspecify.annotations.Nullable;

/**
 * Operations on sets, which have three layouts:
 *
 * <ul>
 *   <li>Only integers, up to {@link #PACKED_INTEGERS_MAX} of them: {@link Integers} in the meta row.
 *   <li>Up to {@link #PACKED_MEMBERS_MAX} members and {@link ElementRows#packedBytesMax} bytes: {@link Packed} in the
 *       meta row. They are in insertion order until one exceeds {@link #LISTPACK_MEMBER_BYTES_MAX} bytes. From then on,
 *       the set also moves to rows if it is {@linkplain CommandBatch#countUpdate updated very often}.
 *   <li>Anything else: one row per member.
 * </ul>
 *
 * <p>The encoding is {@code intset} for up to {@code set-max-intset-entries} integers, regardless of the layout, and
 * {@code hashtable} otherwise. A set only moves down this list and from intset to hashtable, never back. Reads take the
 * meta row returned by {@link CommandBatch#read}, and changes go through a {@link SetEdit}.
 *
 * <p><i>Immutable.</i>
 */
public final class Sets {
    /**
     * The most members that a set of strings keeps in its meta row. Redis 7.0 has no compact encoding for such sets and
     * hence no directive. The value matches the sorted set limit and {@code set-max-listpack-entries} of later
     * versions.
     */
    static final int PACKED_MEMBERS_MAX = 128;

    /** The most integers that a set keeps in its meta row, for a payload of at most 4 KiB. */
    static final int PACKED_INTEGERS_MAX = 512;

    /** The longest member, in bytes, of a set that is reported as a listpack. */
    static final int LISTPACK_MEMBER_BYTES_MAX = 64;

    private Sets() {}

    /** Number of members. */
    public static long count(byte[] row) {
        if (MetaRow.inRows(row)) {
            return ElementRows.count(row);
        }
        return isIntegers(row) ? Integers.count(row) : new Packed(row, MetaRow.payloadStart(row)).count();
    }

    /** Returns whether the set contains the member. */
    public static boolean contains(CommandBatch batch, byte[] row, byte[] member) {
        if (MetaRow.inRows(row)) {
            return batch.rows().get(Family.ROWS, ElementRows.key(MetaRow.version(row), member)) != null;
        }
        if (isIntegers(row)) {
            return CanonicalInteger.isCanonical(member) && Integers.contains(row, CanonicalInteger.parse(member));
        }
        Packed packed = new Packed(row, MetaRow.payloadStart(row));
        while (packed.next()) {
            if (packed.is(member)) {
                return true;
            }
        }
        return false;
    }

    /** A cursor over all members. */
    public static ElementCursor cursor(CommandBatch batch, byte[] row) {
        if (MetaRow.inRows(row)) {
            return ElementCursor.members(batch, row);
        }
        return isIntegers(row) ? ElementCursor.integers(row) : ElementCursor.packed(row, 1);
    }

    /**
     * Visits at least {@code count} members, or all members of a packed set.
     *
     * @param cursor 0, or the result of the previous call
     * @return the cursor at which to resume, or 0 at the end
     */
    public static long scan(CommandBatch batch, byte[] row, long cursor, long count, ElementVisitor visitor) {
        if (MetaRow.inRows(row)) {
            return ElementRows.scan(batch, row, cursor, count, visitor);
        }
        try (ElementCursor all = cursor(batch, row)) {
            while (all.next()) {
                visitor.visit(all.element());
            }
        }
        return 0;
    }

    /** Starts modifying a set, given the meta row from {@link CommandBatch#write} or null for a new set. */
    public static SetEdit edit(CommandBatch batch, int db, byte[] key, byte @Nullable [] row) {
        return new SetEdit(batch, db, key, row);
    }

    /**
     * Replaces the key's value with a set of these members and no TTL, or deletes the key if there are none. The result
     * is an intset only if {@code members} always qualified as one.
     */
    public static void store(CommandBatch batch, int db, byte[] key, MemberSet members) {
        if (members.size() == 0) {
            batch.set(db, key, null);
            return;
        }
        try (NewRows rows = new NewRows(batch, members.size())) {
            SetBuilder builder = new SetBuilder(
                    rows::newVersion,
                    (rowKey, value) -> rows.put(Family.ROWS, rowKey, value),
                    members.size(),
                    batch.limits(),
                    members.wasAlwaysIntset(batch.limits()));
            for (byte[] member : members) {
                builder.add(member);
            }
            rows.finish();
            batch.set(db, key, builder.row(MetaRow.NO_EXPIRY));
        }
    }

    static boolean isIntegers(byte[] row) {
        return MetaRow.encoding(row) == Encoding.INTSET;
    }

    /** Returns the encoding of a packed set of strings after adding a member. */
    static Encoding withMember(Encoding encoding, byte[] member) {
        return member.length > LISTPACK_MEMBER_BYTES_MAX ? Encoding.PACKED_HASHTABLE : encoding;
    }

    /** Returns whether a set of strings may stay packed after adding a member, which gives it that encoding. */
    static boolean fitsPacked(Limits limits, PackedEdit members, Encoding encoding, byte[] another) {
        // Rows would lose the insertion order of short members, so no setting moves those earlier.
        int maxBytes =
                encoding.isPackedBySize() ? ElementRows.packedBytesMax(limits, encoding) : ElementRows.PACKED_BYTES_MAX;
        return members.count() < PACKED_MEMBERS_MAX && Packed.elementBytes(another) < maxBytes - members.payloadBytes();
    }
}
