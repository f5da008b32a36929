package io.cairn.server.cluster.client;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.EXCLUSIVE;
import static io.cairn.server.command.Flag.NO_ASYNC_LOADING;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.Flag.WRITES_ALL_KEYS;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.rows.LargeRows;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER FLUSHSLOT and TRIMSLOTS, which delete the keys of slots. Valkey and Redis propagate them verbatim; Cairn
 * propagates DEL, which every replica supports.
 *
 * <p><i>Immutable.</i>
 */
public final class SlotRemoval {
    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final int KEYS_LOGGED = 1000;

    private SlotRemoval() {}

    /**
     * Returns the commands that may appear in such a server's replication stream, including {@code succession}, which
     * is also a CLUSTER subcommand.
     */
    public static List<Command> ofStreams(Succession succession) {
        Handler flush = call -> delete(call, flushed(call));
        Handler trim = call -> delete(call, trimmed(call));
        return List.of(
                Command.container("cluster")
                        .sub(flushSlot(flush))
                        .sub(SlotMigration.ofStream())
                        .sub(succession.ofStream())
                        .build(),
                trimSlots(trim).build());
    }

    static Command.Builder flushSlot(Handler handler) {
        return Command.of("flushslot", -3, handler)
                .flags(WRITE, ADMIN, NO_ASYNC_LOADING, EXCLUSIVE, WRITES_ALL_KEYS)
                .categories("keyspace")
                .logs("DEL key ...");
    }

    static Command.Builder trimSlots(Handler handler) {
        return Command.of("trimslots", -5, handler)
                .flags(WRITE, EXCLUSIVE, WRITES_ALL_KEYS)
                .categories("keyspace", "dangerous")
                .logs("DEL key ...")
                .group("server");
    }

    /** Parses the slot of CLUSTER FLUSHSLOT. */
    static BitSet flushed(Call call) {
        if (call.count() > 4) {
            throw SlotArguments.wrong(call);
        }
        BitSet slots = new BitSet(Topology.SLOTS);
        slots.set(SlotArguments.slot(call.arg(2)));
        if (call.count() == 4 && !call.is(3, "sync") && !call.is(3, "async")) {
            throw CommandException.syntax();
        }
        return slots;
    }

    /** Parses the slots of TRIMSLOTS. */
    static BitSet trimmed(Call call) {
        if (!call.is(1, "ranges")) {
            throw new CommandException("ERR missing ranges argument");
        }
        long ranges = Numbers.parseLongOr(call.arg(2), 0);
        if (ranges < 1 || ranges > Topology.SLOTS || call.count() != 3 + 2 * ranges) {
            throw new CommandException("ERR invalid number of ranges");
        }
        BitSet slots = new BitSet(Topology.SLOTS);
        for (int i = 3; i < call.count(); i += 2) {
            SlotArguments.range(slots, call.arg(i), call.arg(i + 1));
        }
        return slots;
    }

    static Reply delete(Call call, BitSet slots) {
        CommandBatch batch = call.batch();
        if (batch.mode().isStreaming()) {
            batch.whole().dropSlots(slots);
            return Reply.OK;
        }
        batch.needs()
                .expectRows(slots.stream()
                        .mapToLong(slot -> batch.whole().keysInSlot(slot))
                        .sum());
        batch.whole().withKeys(slots).stream().forEach(slot -> delete(call, slot));
        return Reply.OK;
    }

    private static void delete(Call call, int slot) {
        for (List<byte[]> keys = next(call, slot, null);
                !keys.isEmpty();
                keys = next(call, slot, keys.get(keys.size() - 1))) {
            for (byte[] key : keys) {
                call.batch().set(0, key, null);
                call.notifyDeleted(key);
            }
            call.propagate(Stream.concat(Stream.of(DEL), keys.stream()).toArray(byte[][]::new));
        }
    }

    /** Returns the keys for one command in the WAL. They are few, because only their deletion reserves heap. */
    private static List<byte[]> next(Call call, int slot, byte @Nullable [] after) {
        List<byte[]> keys = new ArrayList<>();
        try (KeyWalk walk = KeyWalk.ofSlot(call.batch(), slot)) {
            if (after == null) {
                walk.seekToFirst();
            } else {
                walk.seekAfter(after);
            }
            for (long bytes = 0;
                    walk.valid() && keys.size() < KEYS_LOGGED && bytes < LargeRows.THRESHOLD_BYTES;
                    walk.next()) {
                byte[] key = walk.key();
                keys.add(key);
                bytes += key.length;
            }
        }
        return keys;
    }
}
