package io.cairn.engine.keyspace.hint;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.SplitRow;
import io.cairn.platform.Switch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The complete meta row that a key had on the primary at a position of the WAL. The position is between two units, and
 * the later one has read the value in order to change it.
 *
 * <p><i>Immutable.</i>
 *
 * @param row is shared with others, so its position must not change either
 */
public record OldRow(long position, int db, byte[] key, ByteBuffer row) implements OldState {
    /** The limit for the key and the row together. Sending a longer row would cost about as much as reading it. */
    static final int MAX_BYTES = 9 << 10;

    /** What a node's own row says about an old row. */
    public enum Verdict {
        /** They agree, as far as they can be compared. */
        SAME,
        /** The node may have the same value in another layout. */
        OTHER_LAYOUT,
        /** The node does not have the primary's data. */
        CONTRADICTION
    }

    /** Returns whether a meta row is a short string or is split, so that it has no version, and is within the limit. */
    public static boolean isEligible(byte[] key, byte[] row) {
        return key.length + row.length <= MAX_BYTES
                && (SplitRow.isLong(row) ? !OldString.isHyperLogLog(row) : isShortString(row));
    }

    /** Returns whether the bytes are a valid row with a whole string that every node stores in that one row. */
    public static boolean isShortString(byte[] row) {
        return MetaRow.isCompleteString(row)
                && SplitRow.payloadBytes(row) <= SplitRow.INLINE_MAX_BYTES
                && !OldString.isHyperLogLog(row);
    }

    /** Returns whether a replay may use this row without reading its own head. */
    public boolean replacesHead() {
        return Switch.REPLAY_SHORT_ROWS.isOn()
                && row.remaining() <= SplitRow.HEAD_MAX_BYTES + SplitRow.INLINE_MAX_BYTES
                && isShortString(copy());
    }

    /** Returns a copy of the row. */
    public byte[] copy() {
        byte[] copy = new byte[row.remaining()];
        row.get(row.position(), copy);
        return copy;
    }

    /** Returns the head of the row, or null if the row is short or invalid. */
    public byte @Nullable [] head() {
        byte[] copy = copy();
        return SplitRow.isLong(copy) ? SplitRow.head(copy) : null;
    }

    /** Compares an eligible row of the primary with this node's head or complete row at the same position. */
    public static Verdict compare(byte[] ofPrimary, byte @Nullable [] own) {
        if (own == null || own[0] != ofPrimary[0] || MetaRow.expireAtMillis(own) != MetaRow.expireAtMillis(ofPrimary)) {
            return Verdict.CONTRADICTION; // the first byte has the type
        }
        if (isShortString(ofPrimary)) { // its encoding depends on how a node got it
            return isShortString(own) && Arrays.equals(MetaRow.payload(own), MetaRow.payload(ofPrimary))
                    ? Verdict.SAME
                    : Verdict.CONTRADICTION;
        }
        if (!SplitRow.hasSameHead(ofPrimary, own)) {
            return Verdict.OTHER_LAYOUT;
        }
        if (SplitRow.isHead(own) || Arrays.equals(own, ofPrimary)) {
            return Verdict.SAME;
        }
        return MetaRow.type(own) != ValueType.STRING && Arrays.equals(sorted(own), sorted(ofPrimary))
                ? Verdict.OTHER_LAYOUT // the order of elements depends on how a node got them
                : Verdict.CONTRADICTION;
    }

    private static byte[] sorted(byte[] bytes) {
        byte[] copy = bytes.clone();
        Arrays.sort(copy);
        return copy;
    }
}
