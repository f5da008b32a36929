package io.cairn.server.admin;

import static io.cairn.server.command.Reply.addField;

import io.cairn.engine.directory.NameRange;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.FileSample;
import io.cairn.engine.sizing.PrefixScan;
import io.cairn.engine.sizing.SegmentSizes;
import io.cairn.engine.sizing.SpaceSample;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * SPACESAMPLE with a prefix. It scans the range of the prefix, and falls back to a sample of the files if half of the
 * time is not enough for that.
 *
 * <p>Beyond about 6,000 segments, the smallest count only for the total.
 *
 * <p><i>Confined to the command's thread.</i>
 *
 * @param isReadable the keys that the user may read, or null for all
 */
record PrefixSpace(byte[] prefix, @Nullable Predicate<byte[]> isReadable) {
    /** @param sampler takes a sample within a time, or throws; it is null if the store has no files */
    Reply measure(
            Keyspace keyspace,
            long maxNanos,
            BooleanSupplier isCancelled,
            @Nullable LongFunction<SpaceSample> sampler) {
        NameRange range = new NameRange(prefix, true);
        Predicate<byte[]> isCounted = isReadable == null ? name -> true : isReadable;
        long begunNanos = Stopwatch.nanos();
        long scanNanos = sampler == null ? maxNanos : maxNanos / 2;
        SegmentSizes sizes = PrefixScan.take(
                keyspace.store(),
                keyspace.state(),
                range,
                isCounted,
                () -> Stopwatch.nanos() - begunNanos > scanNanos || isCancelled.getAsBoolean());
        if (sizes != null) {
            return reply(sizes, false);
        }
        if (sampler == null) {
            throw new CommandException("ERR the prefix has too many keys for this DURATION");
        }
        // A name that the sample has shortened could match a rule that its key does not.
        Predicate<byte[]> isShown =
                name -> isReadable == null || (name.length < FileSample.NAME_BYTES && isReadable.test(name));
        return reply(SegmentSizes.of(sampler.apply(maxNanos - scanNanos), range, isShown), true);
    }

    private Reply reply(SegmentSizes sizes, boolean isSampled) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "sampled", isSampled ? 1 : 0);
        addField(fields, "restricted", isReadable == null ? 0 : 1);
        addField(fields, "other-keys", sizes.rest().keys());
        addField(fields, "other-bytes", sizes.rest().bytes());
        addField(
                fields,
                "segments",
                Reply.array(sizes.segments()
                        .<Reply>map(entry -> Reply.array(List.of(
                                Reply.bulk(entry.getKey().bytes()),
                                Reply.integer(entry.getKey().db()),
                                Reply.integer(entry.getValue().keys()),
                                Reply.integer(entry.getValue().bytes()),
                                Reply.integer(entry.getValue().errorBytes()))))
                        .toList()));
        return new Reply.Pairs(fields);
    }
}
