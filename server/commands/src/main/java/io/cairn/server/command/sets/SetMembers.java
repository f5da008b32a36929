package io.cairn.server.command.sets;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.server.command.Call;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The commands on named members of a set or on all of its members.
 *
 * <p><i>Immutable.</i>
 */
final class SetMembers {
    private SetMembers() {}

    static Reply sadd(Call call) {
        SetEdit set = SetCalls.edit(call, 1, call.write(1, ValueType.SET));
        long added = 0;
        for (int at = 2; at < call.count(); at++) {
            if (set.add(call.arg(at))) {
                added++;
            }
        }
        if (added > 0) {
            set.store();
            call.notify(Event.SET, "sadd", call.arg(1));
            call.changed(added);
        }
        return Reply.integer(added);
    }

    static Reply srem(Call call) {
        byte[] row = call.write(1, ValueType.SET);
        if (row == null) {
            return Reply.ZERO;
        }
        SetEdit set = SetCalls.edit(call, 1, row);
        long removed = 0;
        for (int at = 2; at < call.count() && set.count() > 0; at++) {
            if (set.remove(call.arg(at))) {
                removed++;
            }
        }
        if (removed > 0) {
            set.store();
            call.notifyTaken(Event.SET, "srem", call.arg(1));
            call.changed(removed);
        }
        return Reply.integer(removed);
    }

    static Reply smove(Call call) {
        byte[] sourceRow = call.batch().write(call.db(), call.arg(1));
        byte[] targetRow = call.batch().write(call.db(), call.arg(2));
        if (sourceRow == null) {
            return Reply.ZERO;
        }
        Call.require(sourceRow, ValueType.SET);
        Call.require(targetRow, ValueType.SET);
        byte[] member = call.arg(3);
        if (Arrays.equals(call.arg(1), call.arg(2))) {
            return Reply.integer(Sets.contains(call.batch(), sourceRow, member));
        }
        SetEdit source = SetCalls.edit(call, 1, sourceRow);
        if (!source.remove(member)) {
            return Reply.ZERO;
        }
        source.store();
        call.notifyTaken(Event.SET, "srem", call.arg(1));
        SetEdit target = SetCalls.edit(call, 2, targetRow);
        boolean added = target.add(member);
        target.store();
        if (added) {
            call.notify(Event.SET, "sadd", call.arg(2));
        }
        call.changed(added ? 2 : 1);
        return Reply.ONE;
    }

    static Reply sismember(Call call) {
        byte[] row = call.read(1, ValueType.SET);
        return Reply.integer(row != null && Sets.contains(call.batch(), row, call.arg(2)));
    }

    static Reply smismember(Call call) {
        byte[] row = call.read(1, ValueType.SET);
        List<Reply> found = new ArrayList<>(call.count() - 2);
        for (int at = 2; at < call.count(); at++) {
            found.add(Reply.integer(row != null && Sets.contains(call.batch(), row, call.arg(at))));
        }
        return Reply.array(found);
    }

    static Reply scard(Call call) {
        byte[] row = call.read(1, ValueType.SET);
        return Reply.integer(row == null ? 0 : Sets.count(row));
    }

    static Reply smembers(Call call) {
        byte[] row = call.read(1, ValueType.SET);
        if (row == null) {
            return new Reply.Members(List.of());
        }
        call.batch().countScan(call.db(), call.arg(1), row);
        return new Reply.Members(members(call, row));
    }

    /** All members of a set. */
    static List<Reply> members(Call call, byte[] row) {
        Parts members = call.parts(Sets.count(row));
        try (ElementCursor cursor = Sets.cursor(call.batch(), row)) {
            while (cursor.next()) {
                members.add(SetCalls.reply(cursor.element()));
            }
        }
        return members.list();
    }

    static Reply sscan(Call call) {
        long cursor = ElementScan.cursor(call, 2);
        byte[] row = call.read(1, ValueType.SET);
        if (row == null) {
            return ElementScan.nothing();
        }
        ElementScan scan = ElementScan.options(call, 3);
        Parts found = call.parts(0);
        long next = Sets.scan(call.batch(), row, cursor, scan.count(), element -> {
            if (scan.matchesAll() || scan.matches(element.member())) {
                found.add(SetCalls.reply(element));
            }
        });
        return ElementScan.reply(next, found);
    }
}
