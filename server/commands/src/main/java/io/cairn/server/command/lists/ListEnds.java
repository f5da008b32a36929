package io.cairn.server.command.lists;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.list.Lists;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * List commands that work at the ends: push, pop, and move from one list to another.
 *
 * <p><i>Immutable.</i>
 */
final class ListEnds {
    static final byte[] LPOP = "LPOP".getBytes(StandardCharsets.US_ASCII);
    static final byte[] RPOP = "RPOP".getBytes(StandardCharsets.US_ASCII);

    /** A replayed pop of more items trims the list instead, which keeps none of them on the heap. */
    private static final int REPLAYED_MAX = 32;

    private ListEnds() {}

    static List<Command> commands() {
        KeySpec pushed = KeySpec.one(1, RW, INSERT);
        KeySpec popped = KeySpec.one(1, RW, ACCESS, DELETE);
        KeySpec target = KeySpec.one(2, RW, INSERT);
        return List.of(
                ListCalls.declare("lpush", -3, call -> push(call, true, false), Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(pushed)
                        .build(),
                ListCalls.declare("rpush", -3, call -> push(call, false, false), Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(pushed)
                        .build(),
                ListCalls.declare("lpushx", -3, call -> push(call, true, true), Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(pushed)
                        .build(),
                ListCalls.declare("rpushx", -3, call -> push(call, false, true), Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(pushed)
                        .build(),
                ListCalls.declare("lpop", -2, call -> pop(call, true), Flag.WRITE, Flag.FAST)
                        .keys(popped)
                        .build(),
                ListCalls.declare("rpop", -2, call -> pop(call, false), Flag.WRITE, Flag.FAST)
                        .keys(popped)
                        .build(),
                ListCalls.declare("lmove", 5, ListEnds::lmove, Flag.WRITE, Flag.DENYOOM)
                        .keys(popped, target)
                        .build(),
                ListCalls.declare("rpoplpush", 3, call -> move(call, false, true), Flag.WRITE, Flag.DENYOOM)
                        .keys(popped, target)
                        .build(),
                ListCalls.declare("lmpop", -4, ListEnds::lmpop, Flag.WRITE, Flag.MOVABLEKEYS)
                        .logs("LPOP key count", "RPOP key count")
                        .keys(KeySpec.count(1, RW, ACCESS, DELETE))
                        .build());
    }

    private static Reply push(Call call, boolean atHead, boolean onlyIfExists) {
        byte[] row = call.write(1, ValueType.LIST);
        if (row == null && onlyIfExists) {
            return Reply.ZERO;
        }
        long size = Lists.push(call.batch(), call.db(), call.arg(1), row, atHead, call.args(), 2);
        call.notify(Event.LIST, pushed(atHead), call.arg(1));
        call.changed(call.count() - 2);
        return Reply.integer(size);
    }

    static String pushed(boolean atHead) {
        return atHead ? "lpush" : "rpush";
    }

    /** Publishes the keyspace events for a pop. */
    static void notifyPopped(Call call, boolean atHead, byte[] key) {
        call.notifyTaken(Event.LIST, atHead ? "lpop" : "rpop", key);
    }

    private static Reply pop(Call call, boolean atHead) {
        if (call.count() > 3) {
            throw CommandException.arity(atHead ? "lpop" : "rpop");
        }
        boolean counted = call.count() == 3;
        long count = counted ? call.atLeast(2, 0, "value is out of range, must be positive") : 1;
        byte[] row = call.write(1, ValueType.LIST);
        if (row == null) {
            return counted ? Reply.NULL_ARRAY : Reply.NULL;
        }
        if (count == 0) {
            return Reply.EMPTY_ARRAY;
        }
        if (count > REPLAYED_MAX && !call.needsReply()) {
            return discard(call, row, atHead, count);
        }
        List<byte[]> items = Lists.pop(call.batch(), call.db(), call.arg(1), row, atHead, count);
        notifyPopped(call, atHead, call.arg(1));
        call.changed(items.size());
        return counted ? ListCalls.bulks(items) : Reply.bulk(items.get(0));
    }

    private static Reply discard(Call call, byte[] row, boolean atHead, long count) {
        long size = Lists.size(row);
        long taken = Math.min(count, size);
        Lists.trim(call.batch(), call.db(), call.arg(1), row, atHead ? taken : 0, size - 1 - (atHead ? 0 : taken));
        notifyPopped(call, atHead, call.arg(1));
        call.changed(taken);
        return Reply.EMPTY_ARRAY;
    }

    private static Reply lmove(Call call) {
        boolean fromHead = ListCalls.isHead(call, 3);
        boolean toHead = ListCalls.isHead(call, 4);
        return move(call, fromHead, toHead);
    }

    static Reply move(Call call, boolean fromHead, boolean toHead) {
        byte[] source = call.write(1, ValueType.LIST);
        if (source == null) {
            return Reply.NULL;
        }
        byte[] other = call.write(2, ValueType.LIST);
        if (other == source && Lists.size(source) == 1) {
            // Rotating a one-element list leaves it and its expiration unchanged. Redis still logs the command.
            call.batch().touch(call.db(), call.arg(1));
            call.notify(Event.LIST, pushed(toHead), call.arg(2));
            notifyPopped(call, fromHead, call.arg(1));
            call.changed();
            return Reply.bulk(Lists.get(call.batch(), source, 0));
        }
        byte[] item = Lists.pop(call.batch(), call.db(), call.arg(1), source, fromHead, 1)
                .get(0);
        // Read after the pop: source and target may be one list.
        byte[] target = call.write(2, ValueType.LIST);
        Lists.push(call.batch(), call.db(), call.arg(2), target, toHead, new byte[][] {item}, 0);
        call.notify(Event.LIST, pushed(toHead), call.arg(2));
        notifyPopped(call, fromHead, call.arg(1));
        call.changed();
        return Reply.bulk(item);
    }

    private static Reply lmpop(Call call) {
        Reply reply = MultiPop.parse(call, 1).run(call);
        return reply == null ? Reply.NULL_ARRAY : reply;
    }

    /** The arguments of LMPOP and BLMPOP: pop up to {@code count} elements from one end of the first non-empty list. */
    record MultiPop(List<byte[]> keys, boolean atHead, long count) {
        /** Parses the arguments starting at {@code numkeys}. */
        static MultiPop parse(Call call, int at) {
            long keys = call.atLeast(at, 1, "numkeys should be greater than 0");
            if (keys >= call.count() - at - 1) {
                throw CommandException.syntax();
            }
            int where = (int) keys + at + 1;
            boolean atHead = ListCalls.isHead(call, where);
            long count = 0;
            for (int i = where + 1; i < call.count(); i += 2) {
                if (count != 0 || !call.is(i, "count") || i + 1 == call.count()) {
                    throw CommandException.syntax();
                }
                count = call.atLeast(i + 1, 1, "count should be greater than 0");
            }
            return new MultiPop(Arrays.asList(call.args()).subList(at + 1, where), atHead, Math.max(count, 1));
        }

        /** Returns the reply, or null if none of the lists exists. */
        @Nullable
        Reply run(Call call) {
            for (byte[] key : keys) {
                byte[] row = Call.require(call.batch().write(call.db(), key), ValueType.LIST);
                if (row != null) {
                    return run(call, key, row);
                }
            }
            return null;
        }

        private Reply run(Call call, byte[] key, byte[] row) {
            List<byte[]> items = Lists.pop(call.batch(), call.db(), key, row, atHead, count);
            notifyPopped(call, atHead, key);
            call.propagate(atHead ? LPOP : RPOP, key, Numbers.bytes(items.size()));
            call.changed(items.size());
            return Reply.array(List.of(Reply.bulk(key), ListCalls.bulks(items)));
        }
    }
}
