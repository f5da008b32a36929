package io.cairn.server.command.lists;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.list.Lists;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Timeouts;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The blocking list commands. They are logged as their non-blocking equivalents.
 *
 * <p><i>Immutable.</i>
 */
final class BlockingLists {
    private static final byte[] LMOVE = "LMOVE".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] RPOPLPUSH = "RPOPLPUSH".getBytes(StandardCharsets.US_ASCII);

    private BlockingLists() {}

    static List<Command> commands() {
        KeySpec popped = KeySpec.range(1, -2, 1, RW, ACCESS, DELETE);
        KeySpec source = KeySpec.one(1, RW, ACCESS, DELETE);
        KeySpec target = KeySpec.one(2, RW, INSERT);
        return List.of(
                ListCalls.declare("blpop", -3, call -> pop(call, true), Flag.WRITE, Flag.BLOCKING)
                        .logs("LPOP key")
                        .keys(popped)
                        .build(),
                ListCalls.declare("brpop", -3, call -> pop(call, false), Flag.WRITE, Flag.BLOCKING)
                        .logs("RPOP key")
                        .keys(popped)
                        .build(),
                ListCalls.declare("blmove", 6, BlockingLists::blmove, Flag.WRITE, Flag.DENYOOM, Flag.BLOCKING)
                        .logs("LMOVE source destination from to")
                        .keys(source, target)
                        .build(),
                ListCalls.declare("brpoplpush", 4, BlockingLists::brpoplpush, Flag.WRITE, Flag.DENYOOM, Flag.BLOCKING)
                        .logs("RPOPLPUSH source destination")
                        .keys(source, target)
                        .build(),
                ListCalls.declare("blmpop", -5, BlockingLists::blmpop, Flag.WRITE, Flag.BLOCKING, Flag.MOVABLEKEYS)
                        .logs("LPOP key count", "RPOP key count")
                        .keys(KeySpec.count(2, RW, ACCESS, DELETE))
                        .build());
    }

    private static Reply pop(Call call, boolean atHead) {
        long millis = Timeouts.seconds(call, call.count() - 1);
        return BlockRequest.popFirst(call, ValueType.LIST, millis, (key, row) -> popOne(call, key, row, atHead));
    }

    private static Reply popOne(Call call, byte[] key, byte[] row, boolean atHead) {
        byte[] item = Lists.pop(call.batch(), call.db(), key, row, atHead, 1).get(0);
        ListEnds.notifyPopped(call, atHead, key);
        call.propagate(atHead ? ListEnds.LPOP : ListEnds.RPOP, key);
        return Reply.array(List.of(Reply.bulk(key), Reply.bulk(item)));
    }

    private static Reply blmpop(Call call) {
        ListEnds.MultiPop pop = ListEnds.MultiPop.parse(call, 2);
        long millis = Timeouts.seconds(call, 1);
        Reply reply = pop.run(call);
        return reply != null
                ? reply
                : call.await(BlockRequest.of(call, ValueType.LIST, pop.keys(), millis), Reply.NULL_ARRAY);
    }

    private static Reply blmove(Call call) {
        boolean fromHead = ListCalls.isHead(call, 3);
        boolean toHead = ListCalls.isHead(call, 4);
        long millis = Timeouts.seconds(call, 5);
        return move(call, fromHead, toHead, millis, LMOVE, call.arg(1), call.arg(2), call.arg(3), call.arg(4));
    }

    private static Reply brpoplpush(Call call) {
        long millis = Timeouts.seconds(call, 3);
        return move(call, false, true, millis, RPOPLPUSH, call.arg(1), call.arg(2));
    }

    private static Reply move(Call call, boolean fromHead, boolean toHead, long millis, byte[]... effect) {
        if (call.write(1, ValueType.LIST) == null) {
            return call.await(BlockRequest.of(call, ValueType.LIST, List.of(call.arg(1)), millis), Reply.NULL);
        }
        Reply reply = ListEnds.move(call, fromHead, toHead);
        call.propagate(effect);
        return reply;
    }
}
