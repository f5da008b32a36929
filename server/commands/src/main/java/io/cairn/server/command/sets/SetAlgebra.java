package io.cairn.server.command.sets;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.MemberWalk;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.set.UnionCursor;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The intersection, union and difference of sets, which are returned, counted or stored.
 *
 * <p><i>Immutable.</i>
 */
final class SetAlgebra {
    private SetAlgebra() {}

    static Reply sinter(Call call) {
        return reply(intersection(call.batch(), sources(call, false), newResult(call)));
    }

    static Reply sunion(Call call) {
        return reply(union(call.batch(), sources(call, false), newResult(call)));
    }

    static Reply sdiff(Call call) {
        return reply(difference(call.batch(), sources(call, false), newResult(call)));
    }

    static Reply sinterstore(Call call) {
        return store(call, "sinterstore", intersection(call.batch(), sources(call, true), newResultToStore(call)));
    }

    static Reply sunionstore(Call call) {
        return store(call, "sunionstore", union(call.batch(), sources(call, true), newResultToStore(call)));
    }

    static Reply sdiffstore(Call call) {
        return store(call, "sdiffstore", difference(call.batch(), sources(call, true), newResultToStore(call)));
    }

    static Reply sintercard(Call call) {
        return count(call, false, (rows, found) -> intersect(call.batch(), rows, found));
    }

    /** APPROX permits an estimate, but the count is always exact. */
    static Reply sunioncard(Call call) {
        return count(call, true, (rows, found) -> unite(call, existing(rows), found));
    }

    static Reply sdiffcard(Call call) {
        return count(call, false, (rows, found) -> {
            byte[] first = rows.get(0);
            if (first != null) {
                subtractByProbing(call.batch(), first, existing(rows.subList(1, rows.size())), found);
            }
        });
    }

    /** Passes each member of a result to {@code found} until it returns false. */
    @FunctionalInterface
    private interface Operation {
        void run(List<byte @Nullable []> rows, Predicate<byte[]> found);
    }

    private static Reply count(Call call, boolean allowsApprox, Operation operation) {
        long keys = Numbers.parseLongOr(call.arg(1), 0);
        if (keys < 1) {
            throw new CommandException("ERR numkeys should be greater than 0");
        }
        if (keys > call.count() - 2) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        }
        int options = (int) keys + 2;
        long limit = 0;
        for (int at = options; at < call.count(); at++) {
            if (allowsApprox && call.is(at, "approx")) {
                continue;
            }
            if (!call.is(at, "limit") || at + 1 == call.count()) {
                throw CommandException.syntax();
            }
            limit = Numbers.parseLongOr(call.arg(++at), -1);
            if (limit < 0) {
                throw new CommandException("ERR LIMIT can't be negative");
            }
        }
        long max = limit == 0 ? Long.MAX_VALUE : limit;
        long[] count = new long[1];
        operation.run(rows(call, 2, options, false), member -> ++count[0] < max);
        return Reply.integer(count[0]);
    }

    private static MemberSet newResult(Call call) {
        return new MemberSet(call.batch().needs().gather(0));
    }

    private static MemberSet newResultToStore(Call call) {
        return new MemberSet(call.batch().needs().gather(0));
    }

    private static Reply reply(MemberSet members) {
        List<Reply> replies = new ArrayList<>(members.size());
        for (byte[] member : members) {
            replies.add(Reply.bulk(member));
        }
        return new Reply.Members(replies);
    }

    private static Reply store(Call call, String command, MemberSet members) {
        boolean existed = call.batch().write(call.db(), call.arg(1)) != null;
        if (existed || members.size() > 0) {
            if (members.size() > 0) {
                call.notifyOverwriting(call.arg(1), ValueType.SET);
            }
            Sets.store(call.batch(), call.db(), call.arg(1), members);
            if (members.size() > 0) {
                call.notify(Event.SET, command, call.arg(1));
            } else {
                call.notifyDeleted(call.arg(1));
            }
            call.changed();
        }
        return Reply.integer(members.size());
    }

    /**
     * The meta rows of the sets at arguments {@code from} (inclusive) to {@code to} (exclusive), null for missing keys.
     *
     * @param forWriting whether the call is logged; if so, expired sources must be deleted first, or a node that
     *     replays the WAL would still see them
     */
    private static List<byte @Nullable []> rows(Call call, int from, int to, boolean forWriting) {
        List<byte @Nullable []> rows = new ArrayList<>(to - from);
        for (int at = from; at < to; at++) {
            rows.add(call.keep(forWriting ? call.source(at, ValueType.SET) : call.read(at, ValueType.SET)));
        }
        return rows;
    }

    /** The source sets, which start at the first argument or after the destination key. */
    private static List<byte @Nullable []> sources(Call call, boolean store) {
        return rows(call, store ? 2 : 1, call.count(), store);
    }

    private static MemberSet intersection(CommandBatch batch, List<byte @Nullable []> rows, MemberSet found) {
        if (existing(rows).size() == rows.size()) {
            expectProbes(
                    batch, existing(rows).stream().mapToLong(Sets::count).min().orElse(0), rows);
        }
        intersect(batch, rows, addingTo(found));
        return found;
    }

    /** Leaves the event loop at once, instead of after a part of the work, if that many members are sought in each set. */
    private static void expectProbes(CommandBatch batch, long members, List<byte @Nullable []> rows) {
        batch.needs()
                .expectRows(existing(rows).stream()
                        .mapToLong(set -> MemberWalk.rows(members, batch, set))
                        .sum());
    }

    private static Predicate<byte[]> addingTo(MemberSet members) {
        return member -> {
            members.addNew(member);
            return true;
        };
    }

    /**
     * Passes each member of the intersection to {@code found} until it returns false. Iterates over the smallest set
     * and probes the others.
     */
    private static void intersect(CommandBatch batch, List<byte @Nullable []> rows, Predicate<byte[]> found) {
        List<byte[]> sets = new ArrayList<>(rows.size());
        for (byte[] row : rows) {
            if (row == null) {
                return;
            }
            sets.add(row);
        }
        sets.sort(Comparator.comparingLong(Sets::count));
        try (ElementCursor smallest = Sets.cursor(batch, sets.get(0));
                Probes others = new Probes(batch, sets.get(0), sets.subList(1, sets.size()))) {
            while (smallest.next()) {
                Element element = smallest.element();
                if (others.allHave(element) && !found.test(element.member())) {
                    return;
                }
            }
        }
    }

    /** Sets that are probed for the members of another set, in the cursor order of that set. */
    private static final class Probes implements AutoCloseable {
        private final CommandBatch batch;
        private final List<byte[]> sets;
        private final List<@Nullable MemberWalk> walks = new ArrayList<>();

        Probes(CommandBatch batch, byte[] source, List<byte[]> sets) {
            this.batch = batch;
            this.sets = sets;
            for (byte[] set : sets) {
                boolean mayWalk = MetaRow.inRows(source) && walks.size() < MemberWalk.MAX_OPEN;
                walks.add(mayWalk ? MemberWalk.along(Sets.count(source), batch, set) : null);
            }
        }

        private boolean has(int index, Element element) {
            MemberWalk walk = walks.get(index);
            return walk == null
                    ? Sets.contains(batch, sets.get(index), element.member())
                    : walk.contains(element.bytes(), element.start(), element.end());
        }

        boolean allHave(Element element) {
            for (int i = 0; i < sets.size(); i++) {
                if (!has(i, element)) {
                    return false;
                }
            }
            return true;
        }

        boolean anyHas(Element element) {
            for (int i = 0; i < sets.size(); i++) {
                if (has(i, element)) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public void close() {
            for (MemberWalk walk : walks) {
                if (walk != null) {
                    walk.close();
                }
            }
        }
    }

    private static List<byte[]> existing(List<byte @Nullable []> rows) {
        List<byte[]> sets = new ArrayList<>(rows.size());
        for (byte[] row : rows) {
            if (row != null) {
                sets.add(row);
            }
        }
        return sets;
    }

    private static boolean isWorthMerging(List<byte[]> sets) {
        return sets.size() <= UnionCursor.MAX_SETS && sets.stream().anyMatch(MetaRow::inRows);
    }

    private static void merge(CommandBatch batch, List<byte[]> sets, Predicate<byte[]> found) {
        try (UnionCursor all = new UnionCursor(batch, sets)) {
            while (all.next()) {
                if (!found.test(all.member())) {
                    return;
                }
            }
        }
    }

    /** Passes each member of the union to {@code found} until it returns false. */
    private static void unite(Call call, List<byte[]> sets, Predicate<byte[]> found) {
        if (isWorthMerging(sets)) {
            merge(call.batch(), sets, found);
            return;
        }
        MemberSet seen = newResult(call);
        for (byte[] set : sets) {
            try (ElementCursor cursor = Sets.cursor(call.batch(), set)) {
                while (cursor.next()) {
                    byte[] member = cursor.element().member();
                    int before = seen.size();
                    seen.add(member);
                    if (seen.size() > before && !found.test(member)) {
                        return;
                    }
                }
            }
        }
    }

    private static MemberSet union(CommandBatch batch, List<byte @Nullable []> rows, MemberSet members) {
        expectProbes(batch, Long.MAX_VALUE, rows);
        List<byte[]> sets = existing(rows);
        if (isWorthMerging(sets)) {
            merge(batch, sets, addingTo(members));
        } else {
            sets.forEach(set -> addAll(batch, set, members));
        }
        return members;
    }

    /**
     * Either probes the other sets for each member of the first, or removes their members from a copy of it, whichever
     * is cheaper. Clients can observe the choice: after removal, the result keeps the hash table encoding if the first
     * set had it.
     */
    private static MemberSet difference(CommandBatch batch, List<byte @Nullable []> rows, MemberSet members) {
        byte[] first = rows.get(0);
        if (first == null) {
            return members;
        }
        expectProbes(batch, Sets.count(first), rows);
        List<byte[]> others = new ArrayList<>();
        long allMembers = Sets.count(first);
        for (byte[] row : rows.subList(1, rows.size())) {
            if (row != null) {
                others.add(row);
                allMembers += Sets.count(row);
            }
        }
        // Probing stops at the first match, so it is estimated at half the cost. The first set counts on both sides.
        if (Sets.count(first) * (others.size() + 1) / 2 <= allMembers) {
            subtractByProbing(batch, first, others, addingTo(members));
        } else {
            addAll(batch, first, members);
            for (byte[] other : others) {
                removeAll(batch, other, members);
            }
        }
        return members;
    }

    private static void subtractByProbing(
            CommandBatch batch, byte[] first, List<byte[]> others, Predicate<byte[]> found) {
        others.sort(Comparator.comparingLong(Sets::count).reversed());
        try (ElementCursor cursor = Sets.cursor(batch, first);
                Probes probes = new Probes(batch, first, others)) {
            while (cursor.next()) {
                Element element = cursor.element();
                if (!probes.anyHas(element) && !found.test(element.member())) {
                    return;
                }
            }
        }
    }

    private static void addAll(CommandBatch batch, byte[] row, MemberSet members) {
        try (ElementCursor cursor = Sets.cursor(batch, row)) {
            while (cursor.next()) {
                Element element = cursor.element();
                members.add(element.member());
            }
        }
    }

    private static void removeAll(CommandBatch batch, byte[] row, MemberSet members) {
        try (ElementCursor cursor = Sets.cursor(batch, row)) {
            while (cursor.next() && members.size() > 0) {
                members.remove(cursor.element().member());
            }
        }
    }
}
