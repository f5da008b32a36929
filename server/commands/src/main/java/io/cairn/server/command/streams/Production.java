package io.cairn.server.command.streams;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.ProducerState;
import io.cairn.engine.types.StoredStream;
import io.cairn.engine.types.StreamProducers;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import org.jspecify.annotations.Nullable;

/**
 * The producer of an entry, as XADD names it with IDMP or IDMPAUTO, so that an entry that is sent again is not added again.
 *
 * <p><i>Immutable.</i>
 *
 * @param message the producer's name for the entry; null if its fields and values stand for it
 */
record Production(byte[] producer, byte @Nullable [] message) {
    /** How new streams are logged that have other settings than the usual ones. */
    static final String[] SETTINGS = {
        "XGROUP CREATE key group $ MKSTREAM",
        "XGROUP DESTROY key group",
        "XCFGSET key IDMP-DURATION seconds IDMP-MAXSIZE messages"
    };

    private static final long SECONDS_MAX = 86_400;
    private static final long MESSAGES_MAX = 10_000;
    private static final long NOT_GIVEN = -1;

    /** Reads the option at an index, which has all of its arguments. */
    static Production parse(Call call, int index) {
        boolean named = call.is(index, "idmp");
        String option = named ? "IDMP" : "IDMPAUTO";
        if (call.arg(index + 1).length == 0) {
            throw new CommandException("ERR syntax error, " + option + " requires a non-empty producer ID");
        }
        if (named && call.arg(index + 2).length == 0) {
            throw new CommandException("ERR syntax error, IDMP requires a non-empty idempotent ID");
        }
        return new Production(call.arg(index + 1), named ? call.arg(index + 2) : null);
    }

    /** The entry's name: as it was given, or the one that stands for its fields and values. */
    byte[] message(byte[][] args, int from) {
        byte[] given = message;
        return given == null ? ContentNames.of(args, from) : given;
    }

    /** The entry that this one was when it came before, or null if it has not. */
    @Nullable
    StreamId before(StreamProducers producers, byte[][] args, int from) {
        StreamId before = producers.find(producer, message(args, from));
        return before == null && message == null ? producers.find(producer, ContentNames.former(args, from)) : before;
    }

    /** Remembers an entry that is there, as Redis has it in append-only files. */
    static Reply xidmprecord(Call call) {
        StreamId id = Ids.strict(call.arg(4));
        byte[] producer = call.arg(2);
        byte[] message = call.arg(3);
        if (producer.length == 0 || message.length == 0) {
            throw new CommandException(
                    "ERR " + (producer.length == 0 ? "producer" : "idempotent") + " ID must be non-empty");
        }
        StoredStream stream = StreamCalls.write(call, 1);
        if (stream == null) {
            throw new CommandException("ERR no such key");
        }
        if (!stream.contains(id)) {
            throw new CommandException("ERR No such message in stream");
        }
        StreamProducers producers = new StreamProducers(stream, call.batch().nowMillis());
        StreamId before = producers.find(producer, message);
        if (before != null && !before.equals(id)) {
            throw new CommandException("ERR IID already exists for this producer with a different stream ID");
        }
        if (before == null) {
            producers.add(producer, message, id);
            stream.store(call.db(), call.arg(1));
            call.changed();
        }
        return Reply.OK;
    }

    /**
     * Logs that there is a new stream with settings that are not the usual ones, before what is done with it; returns whether it has them.
     * Other servers know no command that makes an empty stream but this, which makes a group, too.
     */
    static boolean logSettings(Call call, byte[] key, StoredStream stream) {
        ProducerState state = stream.producers();
        if (state.equals(ProducerState.NONE)) {
            return false;
        }
        byte[] group = ascii("settings");
        call.propagate(ascii("XGROUP"), ascii("CREATE"), key, group, ascii("$"), ascii("MKSTREAM"));
        call.propagate(ascii("XGROUP"), ascii("DESTROY"), key, group);
        call.propagate(
                ascii("XCFGSET"),
                key,
                ascii("IDMP-DURATION"),
                Numbers.bytes(state.durationSeconds()),
                ascii("IDMP-MAXSIZE"),
                Numbers.bytes(state.most()));
        return true;
    }

    static Reply xcfgset(Call call) {
        StoredStream stream = StreamCalls.write(call, 1);
        if (stream == null) {
            throw new CommandException("ERR no such key");
        }
        long seconds = NOT_GIVEN;
        long most = NOT_GIVEN;
        for (int i = 2; i < call.count(); i += 2) {
            boolean more = i + 1 < call.count();
            if (more && call.is(i, "idmp-duration")) {
                seconds = once(call, i, seconds, "IDMP-DURATION", SECONDS_MAX, "seconds");
            } else if (more && call.is(i, "idmp-maxsize")) {
                most = once(call, i, most, "IDMP-MAXSIZE", MESSAGES_MAX, "entries");
            } else {
                throw CommandException.syntax();
            }
        }
        if (seconds == NOT_GIVEN && most == NOT_GIVEN) {
            throw new CommandException("ERR At least one parameter must be specified");
        }
        ProducerState before = stream.producers();
        StreamProducers producers = new StreamProducers(stream, call.batch().nowMillis());
        if (producers.configure(
                seconds == NOT_GIVEN ? before.durationSeconds() : seconds, most == NOT_GIVEN ? before.most() : most)) {
            stream.store(call.db(), call.arg(1));
            call.changed();
        }
        return Reply.OK;
    }

    private static long once(Call call, int index, long before, String name, long greatest, String unit) {
        if (before != NOT_GIVEN) {
            throw new CommandException("ERR " + name + " specified multiple times");
        }
        long value = call.integer(index + 1);
        if (value < 1 || value > greatest) {
            throw new CommandException("ERR " + name + " must be between 1 and " + greatest + " " + unit);
        }
        return value;
    }
}
