package io.cairn.engine.types.set;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the union of several sets by merging them in row order. Each member is returned once, without tracking
 * the members already seen.
 *
 * <p>The sets must not be modified meanwhile, and the cursor must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class UnionCursor implements AutoCloseable {
    /** With more sets than this, tracking the members already seen is cheaper than merging. */
    public static final int MAX_SETS = 8;

    private final List<Source> sources = new ArrayList<>();
    private @Nullable Source current;

    /** Opens a cursor over the sets with these meta rows. */
    public UnionCursor(CommandBatch batch, List<byte[]> sets) {
        try {
            for (byte[] set : sets) {
                Source source =
                        MetaRow.inRows(set) ? new InRows(ElementRows.cursor(batch, set)) : new Packed(batch, set);
                sources.add(source);
                source.next();
            }
        } catch (RuntimeException | Error e) { // routine on an event loop, when a row is not in memory
            close();
            throw e;
        }
    }

    /** Advances to the next member and returns false after the last. */
    public boolean next() {
        Source last = current;
        Source lowest = null;
        byte[] lastKey = last == null ? null : last.key;
        for (Source source : sources) {
            if (lastKey != null && (source == last || isSame(source.key, lastKey))) {
                source.next();
            }
            if (source.key != null && (lowest == null || compare(source.key, lowest.key) < 0)) {
                lowest = source;
            }
        }
        current = lowest;
        return lowest != null;
    }

    private static boolean isSame(byte @Nullable [] one, byte[] other) {
        return one != null && one.length == other.length && compare(one, other) == 0;
    }

    /** Compares row keys, ignoring their versions. */
    private static int compare(byte @Nullable [] one, byte @Nullable [] other) {
        if (one == null || other == null) {
            throw new IllegalStateException("cannot compare an exhausted cursor");
        }
        return Arrays.compareUnsigned(
                one, ElementRows.HASH_START, one.length, other, ElementRows.HASH_START, other.length);
    }

    /** Returns the current member. */
    public byte[] member() {
        Source on = current;
        if (on == null) {
            throw new IllegalStateException("cursor is not on a member");
        }
        return on.member();
    }

    @Override
    public void close() {
        sources.forEach(Source::close);
    }

    /** One of the sets. */
    private abstract static class Source {
        /** The current member's row key (computed for a packed set), or null after the last member. */
        byte @Nullable [] key;

        abstract void next();

        abstract byte[] member();

        void close() {}
    }

    private static final class InRows extends Source {
        private final RowCursor rows;
        private boolean begun;

        InRows(RowCursor rows) {
            this.rows = rows;
        }

        @Override
        void next() {
            if (begun) {
                rows.next();
            } else {
                rows.seekToFirst();
                begun = true;
            }
            key = rows.valid() ? rows.key() : null;
        }

        @Override
        byte[] member() {
            byte[] on = key;
            if (on == null) {
                throw new IllegalStateException("cursor is exhausted");
            }
            return ElementRows.member(rows, on).member();
        }

        @Override
        void close() {
            rows.close();
        }
    }

    private static final class Packed extends Source {
        private record Member(byte[] key, byte[] bytes) {}

        private final Iterator<Member> members;
        private byte[] member = ElementRows.NOTHING;

        Packed(CommandBatch batch, byte[] set) {
            List<Member> all = new ArrayList<>();
            try (ElementCursor cursor = Sets.cursor(batch, set)) {
                while (cursor.next()) {
                    byte[] bytes = cursor.element().member();
                    all.add(new Member(ElementRows.key(0, bytes), bytes));
                }
            }
            all.sort((one, other) -> compare(one.key, other.key));
            members = all.iterator();
        }

        @Override
        void next() {
            Member next = members.hasNext() ? members.next() : null;
            key = next == null ? null : next.key;
            member = next == null ? ElementRows.NOTHING : next.bytes;
        }

        @Override
        byte[] member() {
            return member;
        }
    }
}
