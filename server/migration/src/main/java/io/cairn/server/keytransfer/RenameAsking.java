package io.cairn.server.keytransfer;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.engine.types.stream.StreamProducers;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.KeySpec.Access;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * RENAME-ASKING, the last step of a chunked transfer: atomically gives the assembled value its key name and expiry
 * time. Only Cairn nodes send it; replicas receive equivalent standard commands.
 *
 * <p><i>Immutable.</i>
 */
final class RenameAsking {
    static final byte[] NAME = "RENAME-ASKING".getBytes(StandardCharsets.US_ASCII);
    static final String BUSY = "BUSYKEY Target key name already exists.";

    private static final int COUNTS = 2; // Arguments for the producer counters.
    private static final int TIMES = 4; // Arguments per consumer.

    private RenameAsking() {}

    /** Builds the command's arguments. */
    static byte[][] words(byte[] name, byte[] key, long due, boolean replaces, List<byte[]> extraState) {
        List<byte[]> words = new ArrayList<>(List.of(NAME, name, key, Numbers.bytes(due)));
        if (replaces) {
            words.add(ascii("REPLACE"));
        }
        if (!extraState.isEmpty()) {
            words.add(ascii("STREAM"));
            words.addAll(extraState);
        }
        return words.toArray(byte[][]::new);
    }

    static Command command() {
        return Command.of("rename-asking", -4, RenameAsking::arrive)
                .logs("RENAME key newkey", "PEXPIREAT key unix-time-milliseconds", "PERSIST key")
                .flags(Flag.WRITE, Flag.ASKING, Flag.FAST)
                .keys(KeySpec.one(1, Access.RW, Access.ACCESS, Access.DELETE), KeySpec.one(2, Access.OW, Access.UPDATE))
                .categories("keyspace", "dangerous")
                .group("server")
                .build();
    }

    private static Reply arrive(Call call) {
        CommandBatch batch = call.batch();
        byte[] name = call.arg(1);
        byte[] key = call.arg(2);
        long due = call.integer(3);
        boolean replaces = call.count() > 4 && call.is(4, "replace");
        int at = replaces ? 5 : 4;
        boolean hasMetadata = call.count() > at + COUNTS && call.is(at, "stream");
        if (hasMetadata ? (call.count() - at - 1 - COUNTS) % TIMES != 0 : call.count() > at) {
            throw CommandException.syntax();
        }
        if (due < MetaRow.NO_EXPIRY) {
            throw new CommandException("ERR invalid expire time in 'rename-asking' command");
        }
        byte[] row = batch.write(call.db(), name);
        if (row == null) {
            throw new CommandException("ERR no such key");
        }
        if (batch.write(call.db(), key) != null && !replaces) {
            throw new CommandException(BUSY);
        }
        if (hasMetadata) {
            row = restoreMetadata(call, row, at + 1);
        }
        batch.set(call.db(), name, null);
        batch.set(call.db(), key, null); // Makes it a new key, even if it replaces one.
        batch.set(call.db(), key, MetaRow.withExpiry(row, due));
        call.notify(Event.GENERIC, "restore", key);
        call.propagate(ascii("RENAME"), name, key);
        if (due == MetaRow.NO_EXPIRY) {
            call.propagate(ascii("PERSIST"), key);
        } else {
            call.propagate(ascii("PEXPIREAT"), key, Numbers.bytes(due));
        }
        return Reply.OK;
    }

    /** Restores a stream's producer counters and consumer activity times. These are not replicated. */
    private static byte[] restoreMetadata(Call call, byte[] row, int from) {
        Call.require(row, ValueType.STREAM);
        StoredStream stream = StoredStream.of(call.batch(), row);
        new StreamProducers(stream, call.batch().nowMillis()).counts(call.integer(from), call.integer(from + 1));
        for (int i = from + COUNTS; i < call.count(); i += TIMES) {
            StreamGroup group = stream.group(call.arg(i));
            StreamConsumer consumer = group == null ? null : group.consumer(call.arg(i + 1));
            if (group == null || consumer == null) {
                throw new CommandException("ERR no such consumer");
            }
            consumer.seen(call.integer(i + 2));
            consumer.active(call.integer(i + 3));
            group.store();
        }
        stream.store(call.db(), call.arg(1));
        return Objects.requireNonNull(call.batch().write(call.db(), call.arg(1)));
    }
}
