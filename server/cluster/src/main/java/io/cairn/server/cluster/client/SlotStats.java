package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * CLUSTER SLOT-STATS: the number of keys in each slot of this shard. Redis and Valkey collect further statistics only
 * with {@code cluster-slot-stats-enabled}; Cairn does not collect them.
 *
 * <p><i>Immutable.</i>
 */
final class SlotStats {
    private static final Reply KEY_COUNT = Reply.bulk("key-count");

    private record Slot(int number, long keys) {}

    private SlotStats() {}

    static Reply of(Call call, Topology topology) {
        if (call.is(2, "slotsrange") && call.count() == 5) {
            int first = SlotArguments.slot(call.arg(3));
            int last = SlotArguments.slot(call.arg(4));
            if (first > last) {
                throw new CommandException(
                        "ERR Start slot number " + first + " is greater than end slot number " + last);
            }
            return reply(slots(call.batch(), topology, first, last));
        }
        if (call.is(2, "orderby")) {
            return ordered(call, topology);
        }
        throw SlotArguments.wrong(call);
    }

    private static List<Slot> slots(CommandBatch batch, Topology topology, int first, int last) {
        ClusterNode myself = topology.myself();
        return IntStream.rangeClosed(first, last)
                .filter(slot -> {
                    ClusterNode owner = topology.owner(slot);
                    return owner != null
                            && (topology.isMyself(owner) || owner.id().equals(myself.primaryId()));
                })
                .mapToObj(slot -> new Slot(slot, batch.whole().keysInSlot(slot)))
                .toList();
    }

    private static Reply ordered(Call call, Topology topology) {
        if (!call.is(3, "key-count")) {
            throw new CommandException("ERR Unrecognized sort metric for ORDERBY.");
        }
        long limit = 0;
        String order = "";
        for (int at = 4; at < call.count(); at++) {
            boolean isLimit = call.is(at, "limit") && at + 1 < call.count();
            if (!isLimit && !call.is(at, "asc") && !call.is(at, "desc")) {
                throw CommandException.syntax();
            }
            if (isLimit ? limit > 0 : !order.isEmpty()) {
                throw new CommandException("ERR Multiple filters of the same type are disallowed.");
            }
            if (!isLimit) {
                order = call.is(at, "asc") ? "asc" : "desc";
                continue;
            }
            limit = Numbers.parseLongOr(call.arg(++at), 0);
            if (limit < 1 || limit > Topology.SLOTS) {
                throw new CommandException("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
            }
        }
        Comparator<Slot> byKeys = Comparator.comparingLong(Slot::keys);
        return reply(slots(call.batch(), topology, 0, Topology.SLOTS - 1).stream()
                .sorted(order.equals("asc") ? byKeys : byKeys.reversed())
                .limit(limit == 0 ? Topology.SLOTS : limit)
                .toList());
    }

    private static Reply reply(List<Slot> slots) {
        return Reply.array(slots.stream()
                .map(slot -> Reply.array(List.of(
                        Reply.integer(slot.number()), new Reply.Pairs(List.of(KEY_COUNT, Reply.integer(slot.keys()))))))
                .toList());
    }
}
