package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Timeouts;
import java.util.List;

/**
 * The blocking commands that pop the members with the lowest or highest scores. They are logged as their non-blocking
 * equivalents.
 *
 * <p><i>Immutable.</i>
 */
final class BlockingPops {
    private BlockingPops() {}

    static List<Command> commands() {
        KeySpec popped = KeySpec.range(1, -2, 1, RW, ACCESS, DELETE);
        return List.of(
                SortedSetCalls.declare("bzpopmin", -3, call -> pop(call, false), Flag.WRITE, Flag.FAST, Flag.BLOCKING)
                        .logs("ZPOPMIN key")
                        .keys(popped)
                        .build(),
                SortedSetCalls.declare("bzpopmax", -3, call -> pop(call, true), Flag.WRITE, Flag.FAST, Flag.BLOCKING)
                        .logs("ZPOPMAX key")
                        .keys(popped)
                        .build(),
                SortedSetCalls.declare("bzmpop", -5, BlockingPops::bzmpop, Flag.WRITE, Flag.BLOCKING, Flag.MOVABLEKEYS)
                        .logs("ZPOPMIN key count", "ZPOPMAX key count")
                        .keys(KeySpec.count(2, RW, ACCESS, DELETE))
                        .build());
    }

    private static Reply pop(Call call, boolean highest) {
        long millis = Timeouts.seconds(call, call.count() - 1);
        return BlockRequest.popFirst(call, ValueType.ZSET, millis, (key, row) -> popOne(call, key, row, highest));
    }

    private static Reply popOne(Call call, byte[] key, byte[] row, boolean highest) {
        Scored popped = Pops.remove(call, key, row, highest, 1).get(0);
        call.propagate(highest ? Pops.ZPOPMAX : Pops.ZPOPMIN, key);
        return Reply.array(List.of(Reply.bulk(key), SortedSetCalls.bulk(popped), Reply.real(popped.score())));
    }

    private static Reply bzmpop(Call call) {
        Pops.MultiPop pop = Pops.MultiPop.parse(call, 2);
        long millis = Timeouts.seconds(call, 1);
        Reply reply = pop.run(call);
        return reply != null
                ? reply
                : call.await(BlockRequest.of(call, ValueType.ZSET, pop.keys(), millis), Reply.NULL_ARRAY);
    }
}
