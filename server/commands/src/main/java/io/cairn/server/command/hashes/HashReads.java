package io.cairn.server.command.hashes;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.RandomElements;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Draws;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/**
 * The commands that read hashes.
 *
 * <p><i>Immutable.</i>
 */
final class HashReads {
    private HashReads() {}

    static Reply hget(Call call) {
        byte[] row = call.read(1, ValueType.HASH);
        return row == null ? Reply.NULL : value(call, row, 2);
    }

    static Reply hmget(Call call) {
        byte[] row = call.read(1, ValueType.HASH);
        Parts values = call.parts(call.count() - 2);
        for (int at = 2; at < call.count(); at++) {
            values.add(row == null ? Reply.NULL : value(call, row, at));
        }
        return Reply.array(values.list());
    }

    private static Reply value(Call call, byte[] row, int field) {
        byte[] value = Hashes.get(call.batch(), row, call.arg(field));
        return value == null ? Reply.NULL : Reply.bulk(value);
    }

    static Reply hexists(Call call) {
        byte[] row = call.read(1, ValueType.HASH);
        return Reply.integer(row != null && Hashes.valueBytes(call.batch(), row, call.arg(2)) >= 0);
    }

    static Reply hlen(Call call) {
        byte[] row = call.read(1, ValueType.HASH);
        return Reply.integer(row == null ? 0 : Hashes.count(row));
    }

    static Reply hstrlen(Call call) {
        byte[] row = call.read(1, ValueType.HASH);
        return Reply.integer(row == null ? 0 : Math.max(0, Hashes.valueBytes(call.batch(), row, call.arg(2))));
    }

    static Reply hgetall(Call call) {
        return new Reply.Pairs(all(call, true, true));
    }

    static Reply hkeys(Call call) {
        return Reply.array(all(call, true, false));
    }

    static Reply hvals(Call call) {
        return Reply.array(all(call, false, true));
    }

    private static List<Reply> all(Call call, boolean fields, boolean values) {
        byte[] row = call.read(1, ValueType.HASH);
        if (row == null) {
            return List.of();
        }
        Parts found = call.parts(Hashes.count(row) * (fields && values ? 2 : 1));
        call.batch().countScan(call.db(), call.arg(1), row);
        try (ElementCursor cursor = values ? Hashes.cursor(call.batch(), row) : Hashes.names(call.batch(), row)) {
            while (cursor.next()) {
                Element element = cursor.element();
                if (fields) {
                    found.add(field(element));
                }
                if (values) {
                    found.add(value(element));
                }
            }
        }
        return found.list();
    }

    static Reply hscan(Call call) {
        long cursor = ElementScan.cursor(call, 2);
        byte[] row = call.read(1, ValueType.HASH);
        if (row == null) {
            return ElementScan.nothing();
        }
        ElementScan scan = ElementScan.options(call, 3, "novalues");
        Parts found = call.parts(0);
        Predicate<Element> matches = element -> scan.matchesAll() || scan.matches(element.member());
        long next = Hashes.scan(call.batch(), row, cursor, scan.count(), matches, !scan.namesOnly(), element -> {
            found.add(field(element));
            if (!scan.namesOnly()) {
                found.add(value(element));
            }
        });
        return ElementScan.reply(next, found);
    }

    static Reply hrandfield(Call call) {
        if (call.count() == 2) {
            byte[] row = call.read(1, ValueType.HASH);
            if (row == null) {
                return Reply.NULL;
            }
            RandomElements sample = sample(call, row, false);
            return sample.isEmpty() ? Reply.NULL : field(sample.one());
        }
        long count = Draws.count(call, 2);
        boolean withValues = call.count() == 4 && call.is(3, "withvalues");
        if (call.count() > (withValues ? 4 : 3)) {
            throw CommandException.syntax();
        }
        if (withValues && (count < -Long.MAX_VALUE / 2 || count > Long.MAX_VALUE / 2)) {
            throw new CommandException("ERR value is out of range");
        }
        byte[] row = call.read(1, ValueType.HASH);
        if (row == null || count == 0) {
            return Reply.EMPTY_ARRAY;
        }
        RandomElements sample = sample(call, row, withValues);
        if (sample.isEmpty()) {
            return Reply.EMPTY_ARRAY;
        }
        List<Element> drawn = count > 0 ? sample.distinct(count) : sample.repeated(Draws.repeats(count));
        return Reply.array(shape(drawn, withValues, call.isResp3()));
    }

    private static RandomElements sample(Call call, byte[] row, boolean withValues) {
        return withValues
                ? RandomElements.of(call.batch(), row, ThreadLocalRandom.current())
                : RandomElements.ofFields(call.batch(), row, ThreadLocalRandom.current());
    }

    /** With values, RESP2 alternates fields and values, and RESP3 has one nested array per field. */
    private static List<Reply> shape(List<Element> drawn, boolean withValues, boolean nested) {
        List<Reply> items = new ArrayList<>(drawn.size() * (withValues && !nested ? 2 : 1));
        for (Element element : drawn) {
            if (withValues && nested) {
                items.add(Reply.array(List.of(field(element), value(element))));
            } else {
                items.add(field(element));
                if (withValues) {
                    items.add(value(element));
                }
            }
        }
        return items;
    }

    private static Reply field(Element element) {
        return new Reply.Bulk(element.bytes(), element.start(), element.end());
    }

    private static Reply value(Element element) {
        if (element.end() - element.start() > LongMemberKey.HEAD_BYTES) {
            return Reply.bulk(element.value()); // A slice would keep the rest of the long field on the heap.
        }
        return new Reply.Bulk(element.valueBytes(), element.valueStart(), element.valueEnd());
    }
}
