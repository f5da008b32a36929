package io.cairn.server.command.streams;

import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.engine.types.stream.StreamProducers;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Stream commands that add and delete entries.
 *
 * <p><i>Immutable.</i>
 */
final class EntryWrites {
    private EntryWrites() {}

    static List<Command> commands() {
        return List.of(
                StreamCalls.declare("xadd", -5, EntryWrites::xadd, Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .logs(
                                Command.AS_CALLED,
                                "XADD key [NOMKSTREAM] [ACKED] [IDMP producer id] [MAXLEN|MINID [=] threshold [LIMIT count]] id field value "
                                        + "...",
                                "XIDMPRECORD key producer id entry",
                                "XTRIM key MAXLEN = count [ACKED]",
                                Deletion.ACKNOWLEDGED)
                        .logs(Production.SETTINGS)
                        .build(),
                StreamCalls.declare("xdel", -3, EntryWrites::xdel, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .build(),
                StreamCalls.declare("xdelex", -5, Deletion::xdelex, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .logs(Deletion.ACKNOWLEDGED, Deletion.DELETED_ENTRIES)
                        .build(),
                StreamCalls.declare("xtrim", -4, EntryWrites::xtrim, Flag.WRITE)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .logs(
                                Command.AS_CALLED,
                                "XTRIM key MAXLEN|MINID = threshold [LIMIT count] [ACKED]",
                                Deletion.ACKNOWLEDGED)
                        .build(),
                StreamCalls.declare("xcfgset", -2, Production::xcfgset, Flag.WRITE, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .build(),
                StreamCalls.declare("xidmprecord", 5, Production::xidmprecord, Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .build(),
                StreamCalls.declare("xsetid", -3, EntryWrites::xsetid, Flag.WRITE, Flag.DENYOOM, Flag.FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .logs(Command.AS_CALLED, StreamEffects.POSITION)
                        .build());
    }

    private static Reply xadd(Call call) {
        Trim trim = Trim.parse(call, true);
        int idAt = trim.end();
        boolean any = idAt < call.count() && call.is(idAt, "*");
        Production production = trim.production();
        boolean effect = call.caller() == null;
        if (production != null && !any && !effect && idAt < call.count()) {
            throw new CommandException("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        }
        int fields = call.count() - idAt - 1;
        if (fields < 2 || fields % 2 != 0) {
            throw new CommandException(
                    "ERR wrong number of arguments for '" + call.text(0).toLowerCase(Locale.ROOT) + "' command");
        }
        Long millis = any ? null : Ids.millisOfAny(call.arg(idAt));
        StreamId given = any || millis != null ? null : Ids.strict(call.arg(idAt));
        if (given != null && given.isZero()) {
            throw new CommandException("ERR The ID specified in XADD must be greater than 0-0");
        }
        StoredStream stream = StreamCalls.write(call, 1);
        boolean isConfigured = false;
        if (stream == null) {
            if (trim.existing()) {
                return Reply.NULL;
            }
            stream = StoredStream.create(call.batch());
            isConfigured = Production.logSettings(call, call.arg(1), stream);
        }
        StreamId last = stream.lastId();
        StreamProducers producers = new StreamProducers(stream, call.batch().nowMillis());
        if (production != null && any) {
            StreamId before = production.before(producers, call.args(), idAt + 1);
            // Redis logs a duplicate verbatim, and an added entry with its ID.
            if (before != null && !effect) {
                producers.startExpiry(production.producer(), production.message(call.args(), idAt + 1));
            }
            if (before != null || effect) {
                return duplicate(call, stream, producers, before == null ? last : before);
            }
        }
        if (last.isLast()) {
            throw new CommandException("ERR The stream has exhausted the last possible ID, unable to add more items");
        }
        StreamId id = given != null ? given : millis != null ? within(millis, last) : nextAutoId(call, last);
        if (!id.isAfter(last)) {
            throw new CommandException(
                    "ERR The ID specified in XADD is equal or smaller than the target stream top item");
        }
        stream.append(id, call.args(), idAt + 1);
        byte[] message = production == null ? null : production.message(call.args(), idAt + 1);
        if (production != null && message != null) {
            producers.add(production.producer(), message, id);
        }
        boolean trimmed = trim.trims() && trim.apply(stream) > 0;
        stream.store(call.db(), call.arg(1));
        call.notify(Event.STREAM, "xadd", call.arg(1));
        if (trimmed) {
            call.notify(Event.STREAM, "xtrim", call.arg(1));
        }
        if (production != null && message != null) {
            production.log(call, idAt, id, message);
            trim.logSeparately(stream, trimmed);
        } else if (given != null && trim.isPlain() && !isConfigured) {
            call.changed();
        } else {
            byte[][] exact = call.args().clone();
            exact[idAt] = given != null ? exact[idAt] : id.text();
            trim.log(exact, stream, trimmed);
        }
        return StreamCalls.id(id);
    }

    /**
     * Only counts the duplicate. It is not logged, because a replica whose clock is ahead may have expired the
     * idempotent ID and would add an entry.
     */
    private static Reply duplicate(Call call, StoredStream stream, StreamProducers producers, StreamId id) {
        producers.duplicate();
        stream.amend(call.db(), call.arg(1));
        return StreamCalls.id(id);
    }

    /** The next ID of a millisecond. An exhausted sequence wraps to 0, which the caller refuses as too small. */
    private static StreamId within(long millis, StreamId last) {
        return new StreamId(millis, last.millis() == millis ? last.sequence() + 1 : 0);
    }

    private static StreamId nextAutoId(Call call, StreamId last) {
        long now = call.batch().nowMillis();
        return Long.compareUnsigned(now, last.millis()) > 0 ? new StreamId(now, 0) : last.next();
    }

    private static Reply xdel(Call call) {
        StoredStream stream = StreamCalls.write(call, 1);
        if (stream == null) {
            return Reply.ZERO;
        }
        StreamId[] ids = new StreamId[call.count() - 2];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = Ids.strict(call.arg(i + 2));
        }
        long deleted = 0;
        for (StreamId id : ids) {
            deleted += stream.delete(id) ? 1 : 0;
        }
        if (deleted > 0) {
            stream.store(call.db(), call.arg(1));
            call.notify(Event.STREAM, "xdel", call.arg(1));
            call.changed(deleted);
        }
        return Reply.integer(deleted);
    }

    private static Reply xtrim(Call call) {
        Trim trim = Trim.parse(call, false);
        StoredStream stream = StreamCalls.write(call, 1);
        if (stream == null) {
            return Reply.ZERO;
        }
        long deleted = trim.apply(stream);
        if (deleted > 0) {
            stream.store(call.db(), call.arg(1));
            call.notify(Event.STREAM, "xtrim", call.arg(1));
            if (!trim.isPlain()) {
                trim.log(call.args().clone(), stream, true);
            }
            call.changed(deleted);
        }
        return Reply.integer(deleted);
    }

    private static Reply xsetid(Call call) {
        StreamId id = Ids.strict(call.arg(2));
        long added = -1;
        StreamId deleted = StreamId.ZERO;
        for (int i = 3; i < call.count(); i += 2) {
            boolean more = i + 1 < call.count();
            if (more && call.is(i, "entriesadded")) {
                added = call.integer(i + 1);
                if (added < 0) {
                    throw new CommandException("ERR entries_added must be positive");
                }
            } else if (more && call.is(i, "maxdeletedid")) {
                deleted = Ids.strict(call.arg(i + 1));
                if (id.isBefore(deleted)) {
                    throw new CommandException(
                            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                }
            } else {
                throw CommandException.syntax();
            }
        }
        StoredStream stream = StreamCalls.write(call, 1);
        if (stream == null) {
            throw new CommandException("ERR no such key");
        }
        StreamPart.State state = stream.state();
        // Redis 7.0 and earlier versions of Cairn accepted and logged such an ID.
        if (id.isBefore(state.maxDeletedId()) && !call.batch().mode().isStreaming()) {
            throw new CommandException("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
        }
        if (stream.length() > 0) {
            if (id.isBefore(stream.lastEntryId())) {
                throw new CommandException("ERR The ID specified in XSETID is smaller than the target stream top item");
            }
            if (added != -1 && stream.length() > added) {
                throw new CommandException(
                        "ERR The entries_added specified in XSETID is smaller than the target stream length");
            }
        }
        stream.adjust(
                id, added == -1 ? state.entriesAdded() : added, deleted.isZero() ? state.maxDeletedId() : deleted);
        stream.amend(call.db(), call.arg(1));
        call.notify(Event.STREAM, "xsetid", call.arg(1));
        call.propagate(call.args());
        if (added != -1 && !call.batch().mode().isStreaming()) {
            limitEntriesRead(call, stream);
        }
        return Reply.OK;
    }

    /**
     * Lowers the counts of the groups that have read more entries than now count as added. That is logged separately, because
     * XSETID leaves the groups unchanged in Redis 8.8, and in a WAL of Cairn 1.5.
     */
    private static void limitEntriesRead(Call call, StoredStream stream) {
        StreamPart.State state = stream.state();
        List<StreamGroup> ahead = new ArrayList<>();
        stream.visitGroups(group -> {
            if (state.atMostAdded(group.entriesRead()) != group.entriesRead()) {
                call.keep(group.name());
                ahead.add(group);
            }
        });
        for (StreamGroup group : ahead) {
            group.lastId(group.lastId(), state.entriesAdded());
            group.store();
            new StreamEffects(call, call.arg(1), group).lastId();
        }
    }
}
