package io.cairn.server.command.streams;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.Numbers;

/**
 * Logs the changes to a consumer group as the commands that Redis propagates for them.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class StreamEffects {
    /** How {@link #claim} is logged. */
    static final String CLAIMED =
            "XCLAIM key group consumer 0 id TIME unix-time-milliseconds RETRYCOUNT count FORCE JUSTID " + "LASTID id";

    /** How {@link #lastId} is logged. */
    static final String POSITION = "XGROUP SETID key group id ENTRIESREAD count";

    /** How {@link #consumer} is logged. */
    static final String CONSUMER = "XGROUP CREATECONSUMER key group consumer";

    private static final byte[] XCLAIM = ascii("XCLAIM");
    private static final byte[] XGROUP = ascii("XGROUP");
    private static final byte[] SETID = ascii("SETID");
    private static final byte[] CREATECONSUMER = ascii("CREATECONSUMER");
    private static final byte[] ENTRIESREAD = ascii("ENTRIESREAD");
    private static final byte[] NO_IDLE_TIME = ascii("0");
    private static final byte[] TIME = ascii("TIME");
    private static final byte[] RETRYCOUNT = ascii("RETRYCOUNT");
    private static final byte[] FORCE = ascii("FORCE");
    private static final byte[] JUSTID = ascii("JUSTID");
    private static final byte[] LASTID = ascii("LASTID");

    private final Call call;
    private final byte[] key;
    private final StreamGroup group;

    StreamEffects(Call call, byte[] key, StreamGroup group) {
        this.call = call;
        this.key = key;
        this.group = group;
    }

    /** Logs that an entry is pending for a consumer or, if the entry was deleted, that it is no longer pending. */
    void claim(byte[] id, byte[] consumer, long deliveredMillis, long deliveries) {
        call.propagateElements(
                XCLAIM,
                key,
                group.name(),
                consumer,
                NO_IDLE_TIME,
                id,
                TIME,
                Numbers.bytes(deliveredMillis),
                RETRYCOUNT,
                Numbers.bytes(deliveries),
                FORCE,
                JUSTID,
                LASTID,
                group.lastId().text());
    }

    /** Logs the last delivered ID of the group. */
    void lastId() {
        call.propagate(
                XGROUP,
                SETID,
                key,
                group.name(),
                group.lastId().text(),
                ENTRIESREAD,
                Numbers.bytes(group.entriesRead()));
    }

    /** Logs the creation of a consumer. */
    void consumer(StreamConsumer consumer) {
        call.propagate(XGROUP, CREATECONSUMER, key, group.name(), consumer.name());
    }
}
