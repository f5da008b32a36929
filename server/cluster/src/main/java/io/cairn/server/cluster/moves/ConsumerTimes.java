package io.cairn.server.cluster.moves;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.Numbers;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The message with which a source gives a Cairn target the idle times of a stream's consumer:
 *
 * <pre>
 *   CLUSTER SYNCSLOTS CAPA consumer-times key group consumer seen-unix-ms active-unix-ms
 * </pre>
 *
 * <p>A target that does not know a capability ignores it. No command of the WAL carries these times, so the replicas of the target
 * count from the import, as they count from the time at which they apply a claim.
 *
 * <p><i>Immutable.</i>
 */
final class ConsumerTimes {
    private static final String NAME = "consumer-times";
    private static final int ARGUMENTS = 9;

    private final byte[] key;
    private final byte[] group;
    private final byte[] consumer;
    private final long seenMillis;
    private final long activeMillis;

    private ConsumerTimes(byte[][] args) {
        key = args[4];
        group = args[5];
        consumer = args[6];
        seenMillis = Numbers.parseLong(args[7]);
        activeMillis = Numbers.parseLong(args[8]);
    }

    static byte[][] encode(byte[] key, byte[] group, StreamPart.Consumer consumer) {
        return new byte[][] {
            ascii("CLUSTER"),
            ascii("SYNCSLOTS"),
            ascii("CAPA"),
            ascii(NAME),
            key,
            group,
            consumer.name(),
            Numbers.bytes(consumer.seenMillis()),
            Numbers.bytes(consumer.activeMillis())
        };
    }

    /** Parses a message of CLUSTER SYNCSLOTS, or returns null if it is another one. */
    static @Nullable ConsumerTimes parse(byte[][] args) {
        return args.length == ARGUMENTS && Call.is(args[2], "capa") && Call.is(args[3], NAME)
                ? new ConsumerTimes(args)
                : null;
    }

    /** Returns the command that stands for this message in the checks of the import, and in the WAL. */
    byte[][] command() {
        return new byte[][] {ascii("XGROUP"), ascii("CREATECONSUMER"), key, group, consumer};
    }

    /** Sets the times, in the batch that has just executed the {@link #command}. */
    void apply(CommandBatch batch, int db) {
        StoredStream stream = StoredStream.of(batch, Objects.requireNonNull(batch.write(db, key)));
        StreamGroup storedGroup = Objects.requireNonNull(stream.group(group));
        StreamConsumer stored = Objects.requireNonNull(storedGroup.consumer(consumer));
        stored.seen(seenMillis);
        stored.active(activeMillis);
        storedGroup.store();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(US_ASCII);
    }
}
