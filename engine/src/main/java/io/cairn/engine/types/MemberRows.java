package io.cairn.engine.types;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.FieldTimes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Maps a row of a large set, hash or sorted set back to its member, for listeners that are notified of written rows.
 *
 * <p><i>Immutable.</i>
 */
public final class MemberRows {
    private MemberRows() {}

    /**
     * Returns the ROWS key of the hash field that a SCORES expiry row refers to, or null for the redundant by-time row.
     */
    public static byte @Nullable [] ofTime(byte[] scoresKey) {
        return FieldTimes.rowOf(scoresKey);
    }

    /**
     * Returns the member with this ROWS key, or null if it has been deleted and is too long to recover from the key.
     */
    public static byte @Nullable [] member(CommandBatch batch, byte[] rowKey) {
        if (!ElementRows.isStub(rowKey)) {
            return Arrays.copyOfRange(rowKey, ElementRows.MEMBER_START, rowKey.length);
        }
        byte[] value = batch.rows().get(Family.ROWS, rowKey);
        return value == null ? null : ElementRows.element(rowKey, value).member();
    }
}
