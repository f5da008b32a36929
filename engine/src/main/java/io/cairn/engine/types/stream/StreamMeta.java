package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;

/**
 * The meta row of a stream. The stream's other rows are stored under its version (see {@link StreamRows}).
 *
 * <pre>
 *   payload   := version(8) length(8) last(16) first(16) deleted(16) added(8) groups(8) widest(4) [producers]
 *   producers := duration(8) most(8) count(8) added(8) duplicates(8)                  {@link ProducerState}
 * </pre>
 *
 * <ul>
 *   <li>{@code last}: the last generated ID.
 *   <li>{@code first}: the first entry's ID, or zero if there is none. It lets a cursor skip the tombstones of trimmed
 *       entries, so a continuously trimmed stream does not slow down.
 *   <li>{@code deleted}: the greatest ID that XDEL has removed.
 *   <li>{@code added}: the number of entries ever added.
 *   <li>{@code widest}: the size of the largest entry ever added, from which a snapshot determines how many entries it
 *       can pack together.
 *   <li>{@code producers}: omitted if it equals {@link ProducerState#NONE}, as in streams written before idempotent
 *       producers existed. The duplicate count is updated without a WAL record.
 * </ul>
 *
 * <p><i>Immutable.</i>
 */
final class StreamMeta {
    private static final int LENGTH = 8;
    private static final int LAST = 16;
    private static final int FIRST = 32;
    private static final int DELETED = 48;
    private static final int ADDED = 64;
    private static final int GROUPS = 72;
    private static final int WIDEST = 80;
    private static final int PRODUCERS = 84;
    private static final int PRODUCERS_BYTES = 40;

    private StreamMeta() {}

    static byte[] row(
            long version, long expireAtMillis, StreamPart.State state, int widestBytes, ProducerState producers) {
        boolean plain = producers.equals(ProducerState.NONE);
        int bytes = PRODUCERS + (plain ? 0 : PRODUCERS_BYTES);
        byte[] row = MetaRow.allocate(ValueType.STREAM, Encoding.STREAM, true, expireAtMillis, bytes);
        MetaRow.payloadLong(row, 0, version);
        MetaRow.payloadLong(row, LENGTH, state.length());
        put(row, LAST, state.lastId());
        put(row, FIRST, state.firstId());
        put(row, DELETED, state.maxDeletedId());
        MetaRow.payloadLong(row, ADDED, state.entriesAdded());
        MetaRow.payloadLong(row, GROUPS, state.groups());
        int at = MetaRow.payloadStart(row) + WIDEST;
        for (int i = 0; i < Integer.BYTES; i++) {
            row[at + i] = (byte) (widestBytes >>> (24 - 8 * i));
        }
        if (!plain) {
            MetaRow.payloadLong(row, PRODUCERS, producers.durationSeconds());
            MetaRow.payloadLong(row, PRODUCERS + 8, producers.max());
            MetaRow.payloadLong(row, PRODUCERS + 16, producers.producers());
            MetaRow.payloadLong(row, PRODUCERS + 24, producers.added());
            MetaRow.payloadLong(row, PRODUCERS + 32, producers.duplicates());
        }
        return row;
    }

    static StreamPart.State state(byte[] row) {
        return new StreamPart.State(
                MetaRow.payloadLong(row, LENGTH),
                id(row, LAST),
                id(row, FIRST),
                id(row, DELETED),
                MetaRow.payloadLong(row, ADDED),
                MetaRow.payloadLong(row, GROUPS));
    }

    static ProducerState producers(byte[] row) {
        if (row.length - MetaRow.payloadStart(row) == PRODUCERS) {
            return ProducerState.NONE;
        }
        return new ProducerState(
                MetaRow.payloadLong(row, PRODUCERS),
                MetaRow.payloadLong(row, PRODUCERS + 8),
                MetaRow.payloadLong(row, PRODUCERS + 16),
                MetaRow.payloadLong(row, PRODUCERS + 24),
                MetaRow.payloadLong(row, PRODUCERS + 32));
    }

    static int widestBytes(byte[] row) {
        return (int) MetaRow.payloadLong(row, WIDEST - Integer.BYTES);
    }

    private static StreamId id(byte[] row, int at) {
        return new StreamId(MetaRow.payloadLong(row, at), MetaRow.payloadLong(row, at + Long.BYTES));
    }

    private static void put(byte[] row, int at, StreamId id) {
        MetaRow.payloadLong(row, at, id.millis());
        MetaRow.payloadLong(row, at + Long.BYTES, id.sequence());
    }
}
