package io.cairn.server.command.keys;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.ValueBuilder;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.list.Lists;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.PartialSort;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * SORT and SORT_RO.
 *
 * <p>The keys that BY and GET read depend on the elements, so each is locked when it is encountered. Strings are
 * compared byte by byte, as Redis does in the C locale. Elements with equal BY values keep their input order or, with
 * LIMIT, the order that {@link PartialSort} produces.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Sort implements SortPattern.Values {
    /** The logged form of a stored result whose order a replica could not reproduce from the command. */
    static final String STORED = "RPUSH key item ...";

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] RPUSH = "RPUSH".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HDEL = "HDEL".getBytes(StandardCharsets.US_ASCII);
    private static final int ITEMS_PER_EFFECT = 1024;

    /** An element and its sort key: a number, or a string that is null if it is missing. */
    private record Item(byte[] element, double number, byte @Nullable [] text) {}

    private final Call call;
    private final HeapReservation reservation;
    private final List<SortPattern> gets = new ArrayList<>();
    private boolean descending;
    private boolean alpha;
    private boolean sorts = true;
    // Hexadecimal, empty or padded: not every replica would parse it.
    private boolean hasEmptyNumber;
    private long limitStart;
    private long limitCount = -1;
    private @Nullable SortPattern by;
    private byte @Nullable [] store;

    private Sort(Call call) {
        this.call = call;
        this.reservation = call.batch().needs().gather(0);
    }

    static Reply sort(Call call) {
        Sort sort = new Sort(call);
        sort.parse(true);
        return sort.run();
    }

    static Reply sortRo(Call call) {
        Sort sort = new Sort(call);
        sort.parse(false);
        return sort.run();
    }

    /** Reports the STORE key. The keys that a BY or GET pattern refers to are not known in advance. */
    static boolean otherKeys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        boolean all = true;
        for (int at = 2; at + 1 < args.length; at++) {
            if (Call.is(args[at], "store")) {
                each.accept(args[++at], db);
            } else if (Call.is(args[at], "by") || Call.is(args[at], "get")) {
                all &= !new SortPattern(args[++at]).varies();
            } else if (Call.is(args[at], "limit")) {
                at += 2;
            }
        }
        return all;
    }

    private void parse(boolean mayStore) {
        for (int at = 2; at < call.count(); at++) {
            int left = call.count() - at - 1;
            if (call.is(at, "asc")) {
                descending = false;
            } else if (call.is(at, "desc")) {
                descending = true;
            } else if (call.is(at, "alpha")) {
                alpha = true;
            } else if (call.is(at, "limit") && left >= 2) {
                limitStart = call.integer(++at);
                limitCount = call.integer(++at);
            } else if (mayStore && call.is(at, "store") && left >= 1) {
                store = call.arg(++at);
            } else if (call.is(at, "by") && left >= 1) {
                by = new SortPattern(call.arg(++at));
                sorts &= by.varies();
                if (by.varies()) {
                    requireAccess("BY", by, mayStore);
                }
            } else if (call.is(at, "get") && left >= 1) {
                SortPattern get = new SortPattern(call.arg(++at));
                requireAccess("GET", get, mayStore);
                gets.add(get);
            } else {
                throw CommandException.syntax();
            }
        }
    }

    /** Refuses a pattern whose keys may be in another slot, or may be keys that the client is not allowed to read. */
    private void requireAccess(String option, SortPattern pattern, boolean mayStore) {
        if (call.batch().hasSlots() && !pattern.staysIn(KeySlot.of(call.arg(1)))) {
            throw new CommandException(
                    "ERR " + option + " option of SORT denied in Cluster mode when keys formed by the"
                            + " pattern may be in different slots.");
        }
        Caller caller = call.caller();
        if (caller != null && !caller.readsAllKeys(mayStore ? "sort" : "sort_ro", call.args())) {
            throw new CommandException("ERR " + option + " option of SORT denied due to insufficient ACL permissions.");
        }
    }

    private Reply run() {
        byte[] row = row(call.arg(1));
        ValueType type = row == null ? ValueType.LIST : MetaRow.type(row);
        if (type != ValueType.LIST && type != ValueType.SET && type != ValueType.ZSET) {
            throw CommandException.wrongType();
        }
        Caller caller = call.caller();
        boolean scripted = caller != null && caller.isScript();
        if (!sorts && type == ValueType.SET && (store != null || scripted)) {
            // A stored result or a script's input must not depend on the internal order of a set.
            sorts = true;
            alpha = true;
            by = null;
        }
        int size = row == null ? 0 : Math.toIntExact(DataTypes.count(row));
        int start = (int) Math.min(Math.max(limitStart, 0), size);
        int end = (int) Math.min(limitCount < 0 ? size : limitCount, size - start) + start;
        long read = sorts ? size : end - start;
        call.batch().needs().expectRows(read * (1L + gets.size()));
        List<byte[]> elements = List.of();
        if (row != null && (sorts || start < end)) {
            elements = sorts ? sorted(elements(type, row, 0, size), start, end) : elements(type, row, start, end);
        }
        List<byte @Nullable []> output = output(elements);
        return store == null ? reply(output) : store(store, output, type);
    }

    /**
     * Returns the meta row of a key. SORT with STORE is logged verbatim, so it must delete an expired key and not just
     * hide it: a server that replays the WAL would treat the key as live.
     */
    @Override
    public byte @Nullable [] row(byte[] key) {
        call.batch().needs().require(call.db(), key);
        if (store == null) {
            return call.batch().read(call.db(), key);
        }
        reservation.addNew(key.length); // The batch keeps an entry even for a missing key.
        return call.source(key);
    }

    /** Returns a hash field. An expired field is deleted for the same reason as an expired key. */
    @Override
    public byte @Nullable [] field(byte[] key, byte[] row, byte[] field) {
        CommandBatch batch = call.batch();
        if (store == null || batch.mode().isStreaming()) {
            return Hashes.get(batch, row, field);
        }
        HashEdit hash = Hashes.edit(batch, call.db(), key, row);
        if (!hash.removeIfExpired(field, batch.mode().expiryClockMillis())) {
            return hash.get(field);
        }
        hash.store();
        batch.effect(call.db(), HDEL, key, field);
        call.notifyTaken(Event.HASH, "hexpired", key);
        return null;
    }

    /**
     * The elements from {@code start} (inclusive) to {@code end} (exclusive) in storage order. If no sorting follows,
     * lists and sorted sets are read in the requested direction.
     */
    private List<byte[]> elements(ValueType type, byte[] row, int start, int end) {
        CommandBatch batch = call.batch();
        boolean reverse = !sorts && descending;
        int size = Math.toIntExact(DataTypes.count(row));
        int first = reverse ? size - end : start;
        int last = (reverse ? size - start : end) - 1;
        List<byte[]> elements = new ArrayList<>();
        if (type == ValueType.LIST) {
            Lists.visit(batch, row, first, last, (bytes, from, to) -> {
                reservation.add(to - from);
                elements.add(Arrays.copyOfRange(bytes, from, to));
            });
            if (reverse) {
                Collections.reverse(elements);
            }
        } else if (type == ValueType.SET) {
            try (ElementCursor members = Sets.cursor(batch, row)) {
                for (int at = 0; at < end && members.next(); at++) {
                    if (at >= start) {
                        reservation.add(members.element().member().length);
                        elements.add(members.element().member());
                    }
                }
            }
        } else {
            try (ScoredCursor members = SortedSets.byRank(batch, row, first, last, reverse)) {
                while (members.next()) {
                    reservation.add(members.current().member().length);
                    elements.add(members.current().member());
                }
            }
        }
        return elements;
    }

    /** Sorts the elements and returns those from {@code start} (inclusive) to {@code end} (exclusive). */
    private List<byte[]> sorted(List<byte[]> elements, int start, int end) {
        List<Item> items = new ArrayList<>(elements.size());
        for (byte[] element : elements) {
            byte[] value = by == null ? element : by.lookup(call.batch(), this, element);
            if (alpha && by != null) {
                call.keep(value);
            }
            items.add(new Item(element, alpha || value == null ? 0 : number(value), alpha ? value : null));
        }
        Comparator<Item> order = descending ? order().reversed() : order();
        if (by == null || end - start == items.size()) {
            items.sort(order);
        } else {
            PartialSort.sort(items, start, end - 1, order);
        }
        return items.subList(start, end).stream().map(Item::element).toList();
    }

    private Comparator<Item> order() {
        if (alpha) {
            return Comparator.comparing(Item::text, Comparator.nullsFirst(Arrays::compareUnsigned));
        }
        return Comparator.comparingDouble((Item item) -> item.number() + 0.0)
                .thenComparing(Item::element, Arrays::compareUnsigned);
    }

    /**
     * Parses a number as strtod does: leading whitespace is skipped, a zero byte ends the text, and empty text is 0.
     * As in Redis 8.6, a client gets an error for leading whitespace and for hexadecimal numbers. Redis 7.0 and earlier
     * versions of Cairn accepted both, so they remain valid in a replication stream.
     */
    private double number(byte[] value) {
        int end = 0;
        while (end < value.length && value[end] != 0) {
            end++;
        }
        int start = 0;
        while (start < end && (value[start] == ' ' || (value[start] >= '\t' && value[start] <= '\r'))) {
            start++;
        }
        double number = end == 0 ? 0 : Doubles.parseOrNan(Arrays.copyOfRange(value, start, end));
        boolean subnormal = number != 0 && Math.abs(number) < Double.MIN_NORMAL; // ERANGE in strtod
        boolean isAccepted = Doubles.isDecimal(value, 0) || call.batch().mode().isStreaming();
        if (Double.isNaN(number) || subnormal || !isAccepted) {
            throw new CommandException("ERR One or more scores can't be converted into double");
        }
        hasEmptyNumber |= end == 0; // A Valkey 9.1 replica would reject it.
        return number;
    }

    private List<byte @Nullable []> output(List<byte[]> elements) {
        List<byte @Nullable []> output = new ArrayList<>();
        for (byte[] element : elements) {
            if (gets.isEmpty()) {
                output.add(element);
            }
            for (SortPattern get : gets) {
                byte[] found = get.lookup(call.batch(), this, element);
                reservation.add(found == null ? 0 : found.length);
                output.add(found);
            }
        }
        return output;
    }

    private static Reply reply(List<byte @Nullable []> output) {
        List<Reply> replies = new ArrayList<>(output.size());
        for (byte[] value : output) {
            replies.add(value == null ? Reply.NULL : Reply.bulk(value));
        }
        return Reply.array(replies);
    }

    /** Stores the output as a list. A value that GET did not find becomes an empty string. */
    private Reply store(byte[] key, List<byte @Nullable []> output, ValueType type) {
        CommandBatch batch = call.batch();
        boolean exists = batch.write(call.db(), key) != null;
        if (output.isEmpty()) {
            if (exists) {
                batch.set(call.db(), key, null);
                call.notifyDeleted(key);
                call.changed();
            }
            return Reply.ZERO;
        }
        List<byte[]> items = output.stream()
                .map(value -> value == null ? new byte[0] : value)
                .toList();
        call.notifyOverwriting(key, ValueType.LIST);
        try (ValueBuilder list = new ValueBuilder(batch, 0)) {
            list.begin(ValueType.LIST, items.size());
            items.forEach(list::element);
            list.end();
            batch.set(call.db(), key, list.row());
        }
        call.notify(Event.LIST, "sortstore", key);
        // Redis 7.0 refuses patterns in cluster mode, also from its primary.
        boolean hasPatternInCluster = batch.hasSlots() && (by != null || !gets.isEmpty());
        if ((sorts && alpha && by != null && type != ValueType.LIST) || hasPatternInCluster || hasEmptyNumber) {
            propagate(key, exists, items);
        }
        call.changed(items.size());
        return Reply.integer(items.size());
    }

    /**
     * Logs the stored list itself. Members with equal or missing sort keys keep the internal order of the set, which
     * differs on a replica.
     */
    private void propagate(byte[] key, boolean replaces, List<byte[]> items) {
        if (replaces) {
            call.propagate(DEL, key);
        }
        for (int from = 0; from < items.size(); from += ITEMS_PER_EFFECT) {
            List<byte[]> push = new ArrayList<>(List.of(RPUSH, key));
            push.addAll(items.subList(from, Math.min(from + ITEMS_PER_EFFECT, items.size())));
            call.propagateElements(push.toArray(byte[][]::new));
        }
    }
}
