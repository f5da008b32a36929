package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.stream.EntryCursor;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Helpers shared by the stream commands for key lookup, argument parsing and replies.
 *
 * <p><i>Immutable.</i>
 */
final class StreamCalls {
    private static final long NONE = Long.MIN_VALUE + 1;

    private StreamCalls() {}

    static Command.Builder declare(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler).flags(flags).group("stream");
    }

    /** The stream at a key argument for reading, or null. */
    static @Nullable StoredStream read(Call call, int index) {
        return read(call, call.arg(index));
    }

    /** The stream at a key for reading, or null. */
    static @Nullable StoredStream read(Call call, byte[] key) {
        return stream(call, call.batch().read(call.db(), key));
    }

    /** The stream at a key argument for writing, or null. */
    static @Nullable StoredStream write(Call call, int index) {
        return write(call, call.arg(index));
    }

    /** The stream at a key for writing, or null. */
    static @Nullable StoredStream write(Call call, byte[] key) {
        return stream(call, call.batch().write(call.db(), key));
    }

    private static @Nullable StoredStream stream(Call call, byte @Nullable [] row) {
        Call.require(row, ValueType.STREAM);
        return row == null ? null : StoredStream.of(call.batch(), row);
    }

    /** The consumer of that name, created if necessary, and marked as seen now. The caller stores the group. */
    static StreamConsumer seenConsumer(Call call, byte[] key, StreamGroup group, byte[] name) {
        long now = call.batch().nowMillis();
        StreamConsumer consumer = group.consumer(name);
        if (consumer == null) {
            consumer = group.createConsumer(name, now);
            call.notify(Event.STREAM, "xgroup-createconsumer", key);
        }
        consumer.seen(now);
        return consumer;
    }

    /** An integer argument, or an error with this text. */
    static long integer(Call call, int index, String error) {
        long value = Numbers.parseLongOr(call.arg(index), NONE);
        if (value == NONE && Numbers.parseLongOr(call.arg(index), 0) != NONE) {
            throw new CommandException("ERR " + error);
        }
        return value;
    }

    /** A name as Redis prints it in error messages: truncated at the first zero byte. */
    static String text(byte[] name) {
        int end = 0;
        while (end < name.length && name[end] != 0) {
            end++;
        }
        return new String(name, 0, end, StandardCharsets.UTF_8);
    }

    /** The ID as a reply. */
    static Reply id(StreamId id) {
        return Reply.bulk(id.text());
    }

    /** An entry as a reply: its ID, its fields and values, and any additional elements. */
    static Reply entry(StreamId id, Packed fields, Reply... more) {
        LargeRows.reading(fields.count() * StreamPart.Entry.WORD_BYTES); // The caller counts the reply only afterwards.
        List<Reply> items = new ArrayList<>(2 * fields.count());
        while (fields.next()) {
            items.add(new Reply.Bulk(fields.bytes(), fields.start(), fields.end()));
        }
        List<Reply> entry = new ArrayList<>(2 + more.length);
        entry.add(id(id));
        entry.add(Reply.array(items));
        Collections.addAll(entry, more);
        return Reply.array(entry);
    }

    /** The error for a subcommand with arguments that it does not take. */
    static CommandException subcommand(Call call, String container) {
        return new CommandException("ERR unknown subcommand or wrong number of arguments for '" + call.text(1)
                + "'. Try " + container + " HELP.");
    }

    /** The entries between two IDs, at most {@code count} if that is positive. */
    static List<Reply> entries(
            Call call, StoredStream stream, StreamId start, StreamId end, boolean reverse, long count) {
        Parts entries = call.parts(0);
        // The usual request for the newest entry needs no cursor, which is slowest in reverse.
        StreamId last = stream.lastId();
        Packed newest =
                reverse && count == 1 && !last.isBefore(start) && !last.isAfter(end) ? stream.words(last) : null;
        if (newest != null) {
            entries.add(entry(last, newest));
            return entries.list();
        }
        try (EntryCursor cursor = stream.range(start, end, reverse)) {
            while ((count <= 0 || entries.size() < count) && cursor.next()) {
                entries.add(entry(cursor.id(), cursor.words()));
            }
        }
        return entries.list();
    }

    /** The error for a missing key or group. {@code where} is appended to the message. */
    static CommandException noGroup(byte[] key, byte[] group, String where) {
        return new CommandException(
                "NOGROUP No such key '" + text(key) + "' or consumer group '" + text(group) + "'" + where);
    }
}
