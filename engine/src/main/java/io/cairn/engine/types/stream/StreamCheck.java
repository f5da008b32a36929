package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.MultisetHash;
import io.cairn.engine.types.element.Packed;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Checks a stream in one pass over its {@link StreamRows}: its length and ID range, the counts of its groups and
 * consumers, and that the indexes of pending entries and of idempotent producers agree with each other.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StreamCheck {
    private final StreamPart.State state;
    private final MultisetHash counts = new MultisetHash(); // the stored counts minus the rows that they count
    private final MultisetHash claims = new MultisetHash();
    private final MultisetHash messages = new MultisetHash();
    private long entries;
    private long groups;
    private long producers;

    private StreamCheck(StreamPart.State state) {
        this.state = state;
    }

    /** Checks the stream with the given meta row. */
    static void check(byte[] meta, CheckedRows rows) {
        StreamCheck check = new StreamCheck(StreamMeta.state(meta));
        try (RowCursor cursor = rows.cursor(Family.ROWS)) {
            for (; cursor.valid(); cursor.next()) {
                check.row(cursor.key(), cursor);
            }
        }
        CheckedRows.requireCount("length", check.state.length(), check.entries);
        CheckedRows.requireCount("number of consumer groups", check.state.groups(), check.groups);
        CheckedRows.require(
                check.claims.isEmpty(), "the pending entries of a group do not match those of its consumers");
        CheckedRows.require(
                check.counts.isEmpty(), "a consumer group has a wrong count of consumers or of pending entries");
        CheckedRows.require(
                check.messages.isEmpty()
                        && check.producers <= StreamMeta.producers(meta).producers(),
                "the messages of an idempotent producer do not match their index");
        rows.expectNone(Family.SCORES);
    }

    private void row(byte[] key, RowCursor cursor) {
        switch (key[StreamRows.KIND_AT]) {
            case StreamRows.ENTRY -> {
                entries++;
                StreamId id = StreamRows.id(key);
                if (id.isBefore(state.firstId()) || id.isAfter(state.lastId())) {
                    throw new CorruptStoreException("entry " + id + " is outside the ID range that the key records");
                }
            }
            case StreamRows.GROUP -> {
                groups++;
                ByteBuffer value = ByteBuffer.wrap(cursor.value()).position(StreamRows.ID_BYTES + Long.BYTES);
                counts.add(value.getLong(), StreamRows.PENDING, StreamRows.groupName(key));
                counts.add(value.getLong(), StreamRows.CONSUMER, StreamRows.groupName(key));
            }
            case StreamRows.PRODUCER -> {
                producers++;
                ByteBuffer value = ByteBuffer.wrap(cursor.value());
                messages.add(
                        value.getLong(Long.BYTES) - value.getLong(0), StreamRows.PRODUCER, StreamRows.groupName(key));
            }
            default ->
                scopedRow(
                        key[StreamRows.KIND_AT],
                        StreamRows.scopeName(key),
                        Arrays.copyOfRange(key, StreamRows.scopeEnd(key), key.length),
                        cursor.value());
        }
    }

    /** Handles a row of the group or producer {@code scope}, whose key continues with {@code rest}. */
    private void scopedRow(byte kind, byte[] scope, byte[] rest, byte[] value) {
        switch (kind) {
            case StreamRows.CONSUMER -> {
                counts.add(-1, StreamRows.CONSUMER, scope);
                counts.add(ByteBuffer.wrap(value).getLong(Long.BYTES), StreamRows.CLAIMED, scope, rest);
            }
            case StreamRows.PENDING -> {
                counts.add(-1, StreamRows.PENDING, scope);
                if (StreamRows.isNamed(value)) {
                    claims.add(1, StreamRows.CLAIMED, scope, StreamRows.consumerOf(value), rest);
                } else {
                    claims.add(1, StreamRows.OWNER, scope, rest);
                }
            }
            case StreamRows.OWNER -> {
                claims.add(-1, StreamRows.OWNER, scope, rest);
                claims.add(1, StreamRows.CLAIMED, scope, value, rest);
            }
            case StreamRows.NACKED -> {
                claims.add(-1, StreamRows.OWNER, scope, rest);
                claims.add(1, StreamRows.QUEUED, scope, value, rest);
            }
            case StreamRows.QUEUED ->
                claims.add(
                        -1,
                        StreamRows.QUEUED,
                        scope,
                        Arrays.copyOf(rest, Long.BYTES),
                        Arrays.copyOfRange(rest, Long.BYTES, rest.length));
            case StreamRows.CLAIMED -> {
                int idStart = rest.length - StreamRows.ID_BYTES;
                byte[] consumer = Arrays.copyOfRange(rest, idStart - new Packed(rest, 0).count(), idStart);
                counts.add(-1, StreamRows.CLAIMED, scope, consumer);
                claims.add(-1, StreamRows.CLAIMED, scope, consumer, Arrays.copyOfRange(rest, idStart, rest.length));
            }
            case StreamRows.MESSAGE ->
                messages.add(1, StreamRows.MESSAGE, scope, StreamProducers.order(StreamRows.id(value), rest));
            case StreamRows.ORDER -> {
                messages.add(-1, StreamRows.MESSAGE, scope, value);
                messages.add(-1, StreamRows.PRODUCER, scope);
            }
            default -> throw new CorruptStoreException("a row has the unknown kind " + kind);
        }
    }
}
