package io.cairn.server.command.sortedsets;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.Element;
import io.cairn.engine.types.ElementCursor;
import io.cairn.engine.types.MemberWalk;
import io.cairn.engine.types.Scored;
import io.cairn.engine.types.Sets;
import io.cairn.engine.types.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set, a set (score 1 each) or nothing, as an input of a union, an intersection or a difference.
 *
 * <p><i>Immutable.</i>
 */
record Input(CommandBatch batch, byte @Nullable [] row, double weight) {
    /** The input at a key argument; for commands that store, read for writing, so that an expired one is logged. */
    static Input of(Call call, int index, boolean store) {
        byte[] key = call.arg(index);
        byte[] row = store ? call.source(key) : call.batch().read(call.db(), key);
        if (row != null && MetaRow.type(row) != ValueType.ZSET && MetaRow.type(row) != ValueType.SET) {
            throw CommandException.wrongType();
        }
        return new Input(call.batch(), row, 1);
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

    /** Scores of the input's members, which are asked for in the order that {@link #forEach} of another input has. */
    static final class Scores implements AutoCloseable {
        private final Input input;
        private final @Nullable MemberWalk walk;

        private Scores(Input input, @Nullable MemberWalk walk) {
            this.input = input;
            this.walk = walk;
        }

        /** Score of a member without the weight, NaN if it is not there. */
        double of(Scored scored) {
            byte[] row = input.row;
            if (row == null) {
                return Double.NaN;
            }
            if (isSet(row)) {
                boolean there = walk == null
                        ? Sets.contains(input.batch, row, scored.member())
                        : walk.contains(scored.bytes(), scored.start(), scored.end());
                return there ? 1 : Double.NaN;
            }
            return walk == null
                    ? SortedSets.score(input.batch, row, scored.member())
                    : walk.score(scored.bytes(), scored.start(), scored.end());
        }

        /** Whether the member is there: takes no look at its score. */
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

    /** The scores of members of {@code other}. */
    Scores scoresFor(Input other) {
        byte[] stored = row;
        boolean ordered = other.row != null && MetaRow.inRows(other.row);
        return new Scores(this, ordered && stored != null ? MemberWalk.along(other.size(), batch, stored) : null);
    }

    /** Shows all members, with scores without the weight, until the visitor returns false. */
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

    /** Shows all members, with 1 in place of the scores, until the visitor returns false. */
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
