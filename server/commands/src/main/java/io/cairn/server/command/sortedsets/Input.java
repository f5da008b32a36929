package io.cairn.server.command.sortedsets;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.MemberWalk;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An input of a union, intersection or difference: a sorted set, a set whose scores are all 1, or a missing key.
 *
 * <p><i>Immutable.</i>
 */
record Input(CommandBatch batch, byte @Nullable [] row, double weight) {
    /** The input at a key argument. A storing command reads it for writing, so that its expiration is logged. */
    static Input of(Call call, int index, boolean store) {
        byte[] key = call.arg(index);
        byte[] row = store ? call.source(key) : call.batch().read(call.db(), key);
        if (row != null && MetaRow.type(row) != ValueType.ZSET && MetaRow.type(row) != ValueType.SET) {
            throw CommandException.wrongType();
        }
        return new Input(call.batch(), call.keep(row), 1);
    }

    Input weighted(double factor) {
        return new Input(batch, row, factor);
    }

    long size() {
        byte[] stored = row;
        if (stored == null) {
            return 0;
        }
        return isSet(stored) ? Sets.count(stored) : SortedSets.size(stored);
    }

    /** Looks up scores in this input, in the order in which {@link #forEach} of another input yields its members. */
    static final class Scores implements AutoCloseable {
        private final Input input;
        private final @Nullable MemberWalk walk;

        private Scores(Input input, @Nullable MemberWalk walk) {
            this.input = input;
            this.walk = walk;
        }

        /** The unweighted score of a member, or NaN if it is absent. */
        double of(Scored scored) {
            byte[] row = input.row;
            if (row == null) {
                return Double.NaN;
            }
            if (isSet(row)) {
                boolean present = walk == null
                        ? Sets.contains(input.batch, row, scored.member())
                        : walk.contains(scored.bytes(), scored.start(), scored.end());
                return present ? 1 : Double.NaN;
            }
            return walk == null
                    ? SortedSets.score(input.batch, row, scored.member())
                    : walk.score(scored.bytes(), scored.start(), scored.end());
        }

        /** Whether the member is present. This avoids reading its score. */
        boolean has(Scored member) {
            return walk == null
                    ? !Double.isNaN(of(member))
                    : walk.contains(member.bytes(), member.start(), member.end());
        }

        double weight() {
            return input.weight;
        }

        @Override
        public void close() {
            if (walk != null) {
                walk.close();
            }
        }
    }

    /** Estimates the rows that are visited to find this many members. */
    long rowsFor(long members) {
        return row == null ? 0 : MemberWalk.rows(members, batch, row);
    }

    /** Returns a lookup in this input for the members of {@code other}. */
    Scores scoresFor(Input other, boolean mayWalk) {
        byte[] stored = row;
        boolean ordered = mayWalk && other.row != null && MetaRow.inRows(other.row);
        return new Scores(this, ordered && stored != null ? MemberWalk.along(other.size(), batch, stored) : null);
    }

    /** Visits all members with their unweighted scores until the visitor returns false. */
    void forEach(Predicate<Scored> visitor) {
        byte[] stored = row;
        if (stored == null || isSet(stored)) {
            forEachMember(visitor);
            return;
        }
        try (ElementCursor members = SortedSets.cursor(batch, stored)) {
            boolean more = true;
            while (more && members.next()) {
                more = visitor.test(SortedSets.scored(members.element()));
            }
        }
    }

    /** Visits all members with a score of 1 until the visitor returns false. */
    void forEachMember(Predicate<Scored> visitor) {
        byte[] stored = row;
        if (stored == null) {
            return;
        }
        try (ElementCursor members = isSet(stored) ? Sets.cursor(batch, stored) : SortedSets.names(batch, stored)) {
            boolean more = true;
            while (more && members.next()) {
                Element member = members.element();
                more = visitor.test(new Scored(member.bytes(), member.start(), member.end(), 1));
            }
        }
    }

    private static boolean isSet(byte[] row) {
        return MetaRow.type(row) == ValueType.SET;
    }
}
