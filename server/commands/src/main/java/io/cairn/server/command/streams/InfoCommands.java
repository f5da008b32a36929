package io.cairn.server.command.streams;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.Reply.addField;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.engine.types.stream.StreamProducers;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * The XINFO command, which describes streams, consumer groups and consumers.
 *
 * <p>Redis reports the number of keys and nodes in the radix tree of a stream. Cairn has no such tree and counts each
 * entry as one key.
 *
 * <p><i>Immutable.</i>
 */
final class InfoCommands {
    private static final int FULL_COUNT = 10;

    private InfoCommands() {}

    static List<Command> commands() {
        return List.of(Command.container("xinfo")
                .group("stream")
                .sub(sub("stream", -3, InfoCommands::stream))
                .sub(sub("groups", 3, InfoCommands::groups))
                .sub(sub("consumers", 4, InfoCommands::consumers))
                .sub(
                        Help.of(
                                "xinfo",
                                "stream",
                                "CONSUMERS <key> <group>",
                                "    List each consumer with its pending count and idle times.",
                                "GROUPS <key>",
                                "    List each group with its read position, pending count and lag.",
                                "STREAM <key> [FULL [COUNT <count>]]",
                                "    Describe the length and IDs. FULL adds the groups and up to <count> entries (default: 10)."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return StreamCalls.declare(name, arity, handler, Flag.READONLY).keys(KeySpec.one(2, RO, ACCESS));
    }

    private static StoredStream existing(Call call) {
        StoredStream stream = StreamCalls.read(call, 2);
        if (stream == null) {
            throw new CommandException("ERR no such key");
        }
        return stream;
    }

    private static Reply stream(Call call) {
        StoredStream stream = existing(call);
        long count = call.count() > 3 ? fullCount(call) : -1;
        StreamPart.State state = stream.state();
        List<Reply> fields = new ArrayList<>();
        addField(fields, "length", Reply.integer(state.length()));
        addField(fields, "radix-tree-keys", Reply.integer(state.length()));
        addField(fields, "radix-tree-nodes", Reply.integer(state.length() + 1));
        addField(fields, "last-generated-id", StreamCalls.id(state.lastId()));
        addField(fields, "max-deleted-entry-id", StreamCalls.id(state.maxDeletedId()));
        addField(fields, "entries-added", Reply.integer(state.entriesAdded()));
        addField(fields, "recorded-first-entry-id", StreamCalls.id(state.firstId()));
        StreamProducers.Tracked tracked =
                new StreamProducers(stream, call.batch().nowMillis()).tracked();
        addField(fields, "idmp-duration", Reply.integer(stream.producers().durationSeconds()));
        addField(fields, "idmp-maxsize", Reply.integer(stream.producers().max()));
        addField(fields, "pids-tracked", Reply.integer(tracked.producers()));
        addField(fields, "iids-tracked", Reply.integer(tracked.messages()));
        addField(fields, "iids-added", Reply.integer(stream.producers().added()));
        addField(fields, "iids-duplicates", Reply.integer(stream.producers().duplicates()));
        if (count < 0) {
            addField(fields, "groups", Reply.integer(state.groups()));
            addField(fields, "first-entry", edge(call, stream, false));
            addField(fields, "last-entry", edge(call, stream, true));
        } else {
            List<Reply> entries = StreamCalls.entries(call, stream, StreamId.ZERO, StreamId.LAST, false, count);
            addField(fields, "entries", Reply.array(entries));
            Parts groups = call.parts(0);
            stream.visitGroups(group -> addGroup(call, groups, state, group, count));
            addField(fields, "groups", Reply.array(groups.list()));
        }
        return new Reply.Pairs(fields);
    }

    private static long fullCount(Call call) {
        int options = call.count() - 3;
        if ((options != 1 && options != 3) || !call.is(3, "full") || (options == 3 && !call.is(4, "count"))) {
            throw StreamCalls.subcommand(call, "XINFO");
        }
        long count = options == 3 ? call.integer(5) : FULL_COUNT;
        return count < 0 ? FULL_COUNT : count;
    }

    private static Reply edge(Call call, StoredStream stream, boolean last) {
        List<Reply> entry = StreamCalls.entries(call, stream, StreamId.ZERO, StreamId.LAST, last, 1);
        return entry.isEmpty() ? Reply.NULL : entry.get(0);
    }

    /** The nested lists are added while they are empty, so that their elements are reserved only once. */
    private static void addGroup(Call call, Parts groups, StreamPart.State state, StreamGroup group, long count) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "name", Reply.bulk(group.name()));
        addField(fields, "last-delivered-id", StreamCalls.id(group.lastId()));
        addField(fields, "entries-read", orNull(group.entriesRead()));
        addField(fields, "lag", lag(state, group));
        addField(fields, "pel-count", Reply.integer(group.pending()));
        long[] owned = {0};
        group.visitConsumers(consumer -> owned[0] += consumer.pending());
        long nacked = group.pending() - owned[0];
        if (nacked > 0) { // clients written for Redis 8.6 may reject a field that they do not know
            addField(fields, "nacked-count", Reply.integer(nacked));
        }
        Parts pending = call.parts(0);
        Parts consumers = call.parts(0);
        addField(fields, "pending", Reply.array(pending.list()));
        addField(fields, "consumers", Reply.array(consumers.list()));
        groups.addNamed(new Reply.Pairs(fields));
        group.visitPending(StreamId.ZERO, StreamId.LAST, entry -> {
            pending.add(Reply.array(List.of(
                    StreamCalls.id(entry.id()),
                    Reply.bulk(entry.consumer()),
                    Reply.integer(entry.deliveredMillis()),
                    Reply.integer(entry.deliveries()))));
            return count == 0 || pending.size() < count;
        });
        group.visitConsumers(consumer -> addConsumer(call, consumers, group, consumer, count));
    }

    private static void addConsumer(
            Call call, Parts consumers, StreamGroup group, StreamConsumer consumer, long count) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "name", Reply.bulk(consumer.name()));
        addField(fields, "seen-time", Reply.integer(consumer.seenMillis()));
        addField(fields, "active-time", Reply.integer(consumer.activeMillis()));
        addField(fields, "pel-count", Reply.integer(consumer.pending()));
        Parts pending = call.parts(0);
        addField(fields, "pending", Reply.array(pending.list()));
        consumers.addNamed(new Reply.Pairs(fields));
        group.visitClaimed(consumer, StreamId.ZERO, StreamId.LAST, entry -> {
            pending.add(Reply.array(List.of(
                    StreamCalls.id(entry.id()),
                    Reply.integer(entry.deliveredMillis()),
                    Reply.integer(entry.deliveries()))));
            return count == 0 || pending.size() < count;
        });
    }

    private static Reply groups(Call call) {
        StoredStream stream = existing(call);
        Parts groups = call.parts(0);
        stream.visitGroups(group -> {
            List<Reply> fields = new ArrayList<>();
            addField(fields, "name", Reply.bulk(group.name()));
            addField(fields, "consumers", Reply.integer(group.consumerCount()));
            addField(fields, "pending", Reply.integer(group.pending()));
            addField(fields, "last-delivered-id", StreamCalls.id(group.lastId()));
            addField(fields, "entries-read", orNull(group.entriesRead()));
            addField(fields, "lag", lag(stream.state(), group));
            groups.addNamed(new Reply.Pairs(fields));
        });
        return Reply.array(groups.list());
    }

    private static Reply consumers(Call call) {
        StreamGroup group = existing(call).group(call.arg(3));
        if (group == null) {
            throw GroupCommands.noGroup(call);
        }
        Parts consumers = call.parts(0);
        group.visitConsumers(consumer -> {
            long idle = call.batch().nowMillis() - consumer.seenMillis();
            List<Reply> fields = new ArrayList<>();
            addField(fields, "name", Reply.bulk(consumer.name()));
            addField(fields, "pending", Reply.integer(consumer.pending()));
            addField(fields, "idle", Reply.integer(Math.max(0, idle)));
            long inactive = call.batch().nowMillis() - consumer.activeMillis();
            boolean never = consumer.activeMillis() == StreamPart.Consumer.NEVER;
            addField(fields, "inactive", Reply.integer(never ? -1 : Math.max(0, inactive)));
            consumers.addNamed(new Reply.Pairs(fields));
        });
        return Reply.array(consumers.list());
    }

    /** The number of entries that the group has not read, or a null reply if it cannot be determined. */
    private static Reply lag(StreamPart.State state, StreamGroup group) {
        return orNull(state.lag(group.lastId(), group.entriesRead()));
    }

    private static Reply orNull(long count) {
        return count == StreamPart.State.UNKNOWN ? Reply.NULL : Reply.integer(count);
    }
}
