package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.element.ElementRows;
import java.util.Arrays;

/**
 * The decoded key of a stream's row, for listeners that are notified of written rows.
 *
 * <p><i>Immutable.</i>
 *
 * @param group the group's name, or empty for an entry
 * @param consumer the consumer's name, or empty unless this is a consumer row
 * @param id the ID of the entry or pending entry, otherwise zero
 */
public record StreamRow(Kind kind, byte[] group, byte[] consumer, StreamId id) {
    /** The kinds of rows. */
    public enum Kind {
        ENTRY,
        GROUP,
        CONSUMER,
        PENDING,
        /** A tracked message, which {@link StreamProducers#message(byte[])} decodes. */
        MESSAGE,
        /** A redundant row that is always written together with one of the other kinds. */
        OTHER
    }

    private static final byte[] NONE = ElementRows.NOTHING;

    /** Reads the key of a row. */
    public static StreamRow of(byte[] key) {
        return switch (key[StreamRows.KIND_AT]) {
            case StreamRows.ENTRY -> new StreamRow(Kind.ENTRY, NONE, NONE, StreamRows.id(key));
            case StreamRows.GROUP -> new StreamRow(Kind.GROUP, StreamRows.groupName(key), NONE, StreamId.ZERO);
            case StreamRows.CONSUMER -> {
                byte[] group = StreamRows.scopeName(key);
                byte[] consumer = Arrays.copyOfRange(key, StreamRows.scopeEnd(key), key.length);
                yield new StreamRow(Kind.CONSUMER, group, consumer, StreamId.ZERO);
            }
            case StreamRows.PENDING -> new StreamRow(Kind.PENDING, StreamRows.scopeName(key), NONE, StreamRows.id(key));
            case StreamRows.ORDER -> new StreamRow(Kind.MESSAGE, NONE, NONE, StreamId.ZERO);
            default -> new StreamRow(Kind.OTHER, NONE, NONE, StreamId.ZERO);
        };
    }
}
