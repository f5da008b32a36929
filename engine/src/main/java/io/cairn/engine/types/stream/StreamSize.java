package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.nio.ByteBuffer;
import java.util.function.ToDoubleFunction;

/**
 * Estimates the size of a stream from the first {@link StreamRows} of each kind. The other groups and producers are assumed to
 * have as many consumers, pending entries and messages as the first ones.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class StreamSize {
    private final RowView view;
    private final long version;
    private final long samples;

    private StreamSize(RowView view, long version, long samples) {
        this.view = view;
        this.version = version;
        this.samples = samples;
    }

    /** Returns the bytes of the stream with a meta row, after reading at most {@code samples} rows of each kind. */
    public static long of(byte[] row, RowView view, long samples) {
        StreamSize size = new StreamSize(view, MetaRow.version(row), samples);
        StreamPart.State state = StreamMeta.state(row);
        return Math.round(size.bytes((double) state.length(), StreamRows.entryKey(size.version, state.firstId()))
                + size.groups((double) state.groups())
                + size.producers((double) StreamMeta.producers(row).producers()));
    }

    private double groups(double count) {
        byte[] first = start(StreamRows.GROUP);
        double pending = total(count, first, group -> number(group, StreamRows.ID_BYTES + Long.BYTES));
        double consumers = total(count, first, group -> number(group, StreamRows.ID_BYTES + 2 * Long.BYTES));
        return bytes(count, first)
                + bytes(consumers, start(StreamRows.CONSUMER))
                + bytes(pending, start(StreamRows.PENDING))
                + bytes(pending, start(StreamRows.CLAIMED));
    }

    private double producers(double count) {
        byte[] first = start(StreamRows.PRODUCER);
        double messages = total(count, first, producer -> number(producer, Long.BYTES) - number(producer, 0));
        return bytes(count, first)
                + bytes(messages, start(StreamRows.MESSAGE))
                + bytes(messages, start(StreamRows.ORDER));
    }

    private static long number(RowCursor row, int at) {
        return ByteBuffer.wrap(row.value()).getLong(at);
    }

    private byte[] start(byte kind) {
        return StreamRows.start(version, kind);
    }

    /** The version at the start of each key is left out, because the store compresses it away. */
    private double bytes(double count, byte[] first) {
        return total(count, first, row -> (double) row.key().length - StreamRows.KIND_AT + row.valueBytes());
    }

    /** Estimates the sum of a quantity over the rows of one kind, from the first row onwards. */
    private double total(double count, byte[] first, ToDoubleFunction<RowCursor> quantity) {
        if (count == 0) {
            return 0;
        }
        double sum = 0;
        long seen = 0;
        try (RowCursor rows =
                view.cursor(Family.ROWS, first, StreamRows.end(version, first[StreamRows.KIND_AT]), ReadMode.DISK)) {
            for (rows.seekToFirst(); seen < samples && rows.valid(); rows.next(), seen++) {
                sum += quantity.applyAsDouble(rows);
            }
        }
        return sum / Math.max(1, seen) * count;
    }
}
