package io.cairn.server.command.streams;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.stream.PendingEntry;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The commands on pending entries: XACK, XPENDING, and the declarations of XACKDEL, XNACK, XCLAIM and XAUTOCLAIM.
 *
 * <p><i>Immutable.</i>
 */
final class PendingCommands {
    private PendingCommands() {}

    static List<Command> commands() {
        return List.of(
                StreamCalls.declare("xack", -4, PendingCommands::xack, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .build(),
                StreamCalls.declare("xackdel", -6, Deletion::xackdel, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE, DELETE))
                        .logs(Deletion.ACKNOWLEDGED, Deletion.DELETED_ENTRIES)
                        .build(),
                StreamCalls.declare("xnack", -7, Nacks::xnack, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .build(),
                StreamCalls.declare("xpending", -3, PendingCommands::xpending, Flag.READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .build(),
                StreamCalls.declare("xclaim", -6, Claims::xclaim, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .logs(StreamEffects.CLAIMED, StreamEffects.POSITION, StreamEffects.CONSUMER)
                        .build(),
                StreamCalls.declare("xautoclaim", -6, Claims::xautoclaim, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .logs(StreamEffects.CLAIMED, StreamEffects.CONSUMER)
                        .build());
    }

    private static Reply xack(Call call) {
        StoredStream stream = StreamCalls.read(call, 1);
        StreamGroup group = stream == null ? null : stream.group(call.arg(2));
        if (stream == null || group == null) {
            return Reply.ZERO;
        }
        StreamId[] ids = new StreamId[call.count() - 3];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = Ids.strict(call.arg(i + 3));
        }
        long acknowledged = 0;
        for (StreamId id : ids) {
            PendingEntry entry = group.pending(id);
            if (entry != null) {
                group.release(entry);
                acknowledged++;
            }
        }
        if (acknowledged > 0) {
            group.store();
            call.changed(acknowledged);
        }
        return Reply.integer(acknowledged);
    }

    private static Reply xpending(Call call) {
        if (call.count() == 3) {
            return summary(call, group(call));
        }
        if (call.count() < 6 || call.count() > 9) {
            throw CommandException.syntax();
        }
        int at = 3;
        long minIdle = 0;
        if (call.is(3, "idle")) {
            minIdle = call.integer(4);
            if (call.count() < 8) {
                throw CommandException.syntax();
            }
            at = 5;
        }
        long count = Math.max(0, call.integer(at + 2));
        StreamId start = Ids.start(call.arg(at));
        StreamId end = Ids.end(call.arg(at + 1));
        byte[] consumer = at + 3 < call.count() ? call.arg(at + 3) : null;
        return list(call, group(call), start, end, count, minIdle, consumer);
    }

    private static StreamGroup group(Call call) {
        StoredStream stream = StreamCalls.read(call, 1);
        StreamGroup group = stream == null ? null : stream.group(call.arg(2));
        if (group == null) {
            throw StreamCalls.noGroup(call.arg(1), call.arg(2), "");
        }
        return group;
    }

    private static Reply summary(Call call, StreamGroup group) {
        if (group.pending() == 0) {
            return Reply.array(List.of(Reply.ZERO, Reply.NULL, Reply.NULL, Reply.NULL_ARRAY));
        }
        Parts consumers = call.parts(0);
        group.visitConsumers(consumer -> {
            if (consumer.pending() > 0) {
                consumers.addNamed(Reply.array(
                        List.of(Reply.bulk(consumer.name()), Reply.bulk(Numbers.bytes(consumer.pending())))));
            }
        });
        return Reply.array(List.of(
                Reply.integer(group.pending()),
                StreamCalls.id(group.edge(false)),
                StreamCalls.id(group.edge(true)),
                Reply.array(consumers.list())));
    }

    private static Reply list(
            Call call,
            StreamGroup group,
            StreamId start,
            StreamId end,
            long count,
            long minIdle,
            byte @Nullable [] name) {
        StreamConsumer consumer = name == null ? null : group.consumer(name);
        Parts found = call.parts(0);
        if (count == 0 || (name != null && consumer == null)) {
            return Reply.array(found.list());
        }
        long now = call.batch().nowMillis();
        Predicate<PendingEntry> visitor = entry -> {
            long idle = now - entry.deliveredMillis();
            if (minIdle == 0 || entry.isNacked() || idle >= minIdle) {
                found.addNamed(Reply.array(List.of(
                        StreamCalls.id(entry.id()),
                        Reply.bulk(entry.consumer()),
                        Reply.integer(entry.isNacked() ? -1 : Math.max(0, idle)),
                        Reply.integer(entry.deliveries()))));
            }
            return found.size() < count;
        };
        if (consumer == null) {
            group.visitPending(start, end, visitor);
        } else {
            group.visitClaimed(consumer, start, end, visitor);
        }
        return Reply.array(found.list());
    }
}
