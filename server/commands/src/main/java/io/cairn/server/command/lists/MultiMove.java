package io.cairn.server.command.lists;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.list.Lists;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Timeouts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * LMOVEM and BLMOVEM, which move several elements from an end of one list to an end of another. They are logged as a
 * pop and pushes, because replicas before Redis 8.10 know neither command.
 *
 * <p><i>Immutable.</i>
 *
 * @param min the length that the source must have for anything to move
 * @param max the maximum number of elements to move
 * @param keepsOrder whether the elements keep their order (BULK), instead of being pushed as they were popped (OBO)
 */
record MultiMove(boolean fromHead, boolean toHead, long min, long max, boolean keepsOrder) {
    /** An element is on the heap in the reply, in its new row and in the WAL record. */
    private static final long COPIES = 3;

    /** Keeps a logged push far below the limit of a replica on the number of arguments. */
    private static final int MAX_PUSHED = 1024;

    static List<Command> commands() {
        KeySpec[] keys = {KeySpec.one(1, RW, ACCESS, DELETE), KeySpec.one(2, RW, INSERT)};
        String[] logged = {
            "LPOP source count", "RPOP source count", "LPUSH destination element ...", "RPUSH destination element ..."
        };
        return List.of(
                ListCalls.declare("lmovem", -5, MultiMove::lmovem, Flag.WRITE, Flag.DENYOOM)
                        .logs(logged)
                        .keys(keys)
                        .build(),
                ListCalls.declare("blmovem", -6, MultiMove::blmovem, Flag.WRITE, Flag.DENYOOM, Flag.BLOCKING)
                        .logs(logged)
                        .keys(keys)
                        .build());
    }

    private static Reply lmovem(Call call) {
        Reply reply = parse(call, 5).run(call);
        return reply != null ? reply : Reply.NULL_ARRAY;
    }

    private static Reply blmovem(Call call) {
        MultiMove move = parse(call, 6);
        long millis = Timeouts.seconds(call, 5);
        Reply reply = move.run(call);
        return reply != null
                ? reply
                : call.await(BlockRequest.of(call, ValueType.LIST, List.of(call.arg(1)), millis), Reply.NULL_ARRAY);
    }

    /** Parses the directions, and the options that start at an index. */
    private static MultiMove parse(Call call, int at) {
        boolean fromHead = ListCalls.isHead(call, 3);
        boolean toHead = ListCalls.isHead(call, 4);
        if (call.count() == at) {
            return new MultiMove(fromHead, toHead, 1, 1, true);
        }
        boolean isExact = call.is(at, "exactly");
        if (call.count() != at + 3 || !(isExact || call.is(at, "count"))) {
            throw CommandException.syntax();
        }
        long count = call.atLeast(at + 1, 1, "count should be greater than 0");
        boolean keepsOrder = call.is(at + 2, "bulk");
        if (!keepsOrder && !call.is(at + 2, "obo")) {
            throw CommandException.syntax();
        }
        return new MultiMove(fromHead, toHead, isExact ? count : 1, count, keepsOrder);
    }

    /** Returns the moved elements in their new order, or null if the source has too few. */
    private @Nullable Reply run(Call call) {
        byte[] source = call.write(1, ValueType.LIST);
        if (source == null || Lists.size(source) < min) {
            return null;
        }
        call.write(2, ValueType.LIST);
        List<byte[]> items = read(call, source);
        if (!keepsOrder && fromHead == toHead) {
            Collections.reverse(items);
        }
        if (items.size() == Lists.size(source) && Arrays.equals(call.arg(1), call.arg(2))) {
            // Popping first would delete the key, and its expiry with it.
            push(call, items);
            pop(call, !toHead, items.size());
        } else {
            pop(call, fromHead, items.size());
            push(call, items);
        }
        call.notify(Event.LIST, ListEnds.pushed(toHead), call.arg(2));
        ListEnds.notifyPopped(call, fromHead, call.arg(1));
        call.changed(items.size());
        return ListCalls.bulks(items);
    }

    private List<byte[]> read(Call call, byte[] source) {
        long count = Math.min(max, Lists.size(source));
        long first = fromHead ? 0 : Lists.size(source) - count;
        HeapReservation heap = call.batch().needs().gather(count);
        List<byte[]> items = new ArrayList<>();
        Lists.visit(call.batch(), source, first, first + count - 1, (bytes, start, end) -> {
            heap.addNew(COPIES * (end - start));
            items.add(Arrays.copyOfRange(bytes, start, end));
        });
        return items;
    }

    private static void pop(Call call, boolean atHead, int count) {
        byte[] row = Objects.requireNonNull(call.write(1, ValueType.LIST));
        long last = Lists.size(row) - 1;
        Lists.trim(call.batch(), call.db(), call.arg(1), row, atHead ? count : 0, atHead ? last : last - count);
        call.propagate(atHead ? ListEnds.LPOP : ListEnds.RPOP, call.arg(1), Numbers.bytes(count));
    }

    private void push(Call call, List<byte[]> items) {
        List<byte[]> ordered = new ArrayList<>(items);
        if (toHead) {
            Collections.reverse(ordered);
        }
        for (int from = 0; from < ordered.size(); from += MAX_PUSHED) {
            List<byte[]> part = ordered.subList(from, Math.min(from + MAX_PUSHED, ordered.size()));
            byte[][] push = new ValueCommands(call.arg(2)).of(toHead ? "LPUSH" : "RPUSH", part);
            Lists.push(call.batch(), call.db(), call.arg(2), call.write(2, ValueType.LIST), toHead, push, 2);
            call.propagate(push);
        }
    }
}
