package io.cairn.engine.types.element;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.RowCursor;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Iterates once over the elements that a set, hash or sorted set had when the cursor was created.
 *
 * <p>{@link #next()} advances and {@link #element()} returns the current element. Packed collections are in insertion
 * order, integer sets in ascending order, and collections in rows in hash order. The cursor must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public abstract sealed class ElementCursor implements AutoCloseable {
    private ElementCursor() {}

    /** Advances to the next element and returns false after the last. */
    public abstract boolean next();

    /** Returns the current element. */
    public abstract Element element();

    @Override
    public void close() {}

    /** A cursor over a packed collection with {@code stride} packed entries per element. */
    public static ElementCursor packed(byte[] row, int stride) {
        return new OverPacked(new Packed(row, MetaRow.payloadStart(row)), stride == 2);
    }

    /** A cursor over a packed hash with expiring fields that skips those expired at {@code nowMillis}. */
    public static ElementCursor timed(byte[] row, long nowMillis) {
        return new OverTimed(new Packed(row, MetaRow.payloadStart(row)), nowMillis);
    }

    /** A cursor that skips some elements of another. */
    public static ElementCursor without(Predicate<Element> hidden, ElementCursor all) {
        return new Without(hidden, all);
    }

    /** A cursor over elements that have already been read. */
    public static ElementCursor of(List<Element> elements) {
        return new OverList(elements);
    }

    /** A cursor over a set of integers. */
    public static ElementCursor integers(byte[] row) {
        return new OverIntegers(row);
    }

    /** A cursor over a packed sorted set in sorted order. The value is the eight bytes of the score. */
    public static ElementCursor scores(byte[] row) {
        return new OverScores(new PackedScores(row));
    }

    /** A cursor over a collection in rows. */
    public static ElementCursor rows(CommandBatch batch, byte[] row) {
        return new OverRows(ElementRows.wholeCursor(batch, row, CollectionPart.ELEMENTS), true);
    }

    /** A cursor over the members of a collection in rows, without their values. */
    public static ElementCursor members(CommandBatch batch, byte[] row) {
        CollectionPart part = MetaRow.type(row) == ValueType.HASH ? CollectionPart.NAMES : CollectionPart.ELEMENTS;
        return new OverRows(ElementRows.wholeCursor(batch, row, part), false);
    }

    private static final class OverPacked extends ElementCursor {
        private final Packed packed;
        private final boolean pairs;
        private @Nullable Element current;

        OverPacked(Packed packed, boolean pairs) {
            this.packed = packed;
            this.pairs = pairs;
        }

        @Override
        public boolean next() {
            if (!packed.next()) {
                return false;
            }
            byte[] bytes = packed.bytes();
            int start = packed.start();
            int end = packed.end();
            if (pairs) {
                packed.next();
                current = new Element(bytes, start, end, bytes, packed.start(), packed.end());
            } else {
                current = new Element(bytes, start, end, ElementRows.NOTHING, 0, 0);
            }
            return true;
        }

        @Override
        public Element element() {
            return require(current);
        }
    }

    private static final class OverTimed extends ElementCursor {
        private final Packed packed;
        private final long nowMillis;
        private @Nullable Element current;

        OverTimed(Packed packed, long nowMillis) {
            this.packed = packed;
            this.nowMillis = nowMillis;
        }

        @Override
        public boolean next() {
            while (packed.next()) {
                byte[] bytes = packed.bytes();
                int start = packed.start();
                int end = packed.end();
                packed.next();
                Element element = new Element(bytes, start, end, bytes, packed.start(), packed.end());
                packed.next();
                long due = PackedFields.time(packed);
                if (due == FieldTimes.NEVER || due > nowMillis) {
                    current = element;
                    return true;
                }
            }
            return false;
        }

        @Override
        public Element element() {
            return require(current);
        }
    }

    private static final class Without extends ElementCursor {
        private final Predicate<Element> hidden;
        private final ElementCursor all;

        Without(Predicate<Element> hidden, ElementCursor all) {
            this.hidden = hidden;
            this.all = all;
        }

        @Override
        public boolean next() {
            while (all.next()) {
                if (!hidden.test(all.element())) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public Element element() {
            return all.element();
        }

        @Override
        public void close() {
            all.close();
        }
    }

    private static final class OverList extends ElementCursor {
        private final List<Element> elements;
        private int index = -1;

        OverList(List<Element> elements) {
            this.elements = elements;
        }

        @Override
        public boolean next() {
            return ++index < elements.size();
        }

        @Override
        public Element element() {
            return elements.get(index);
        }
    }

    private static final class OverIntegers extends ElementCursor {
        private final byte[] row;
        private final int count;
        private int index = -1;

        OverIntegers(byte[] row) {
            this.row = row;
            this.count = Integers.count(row);
        }

        @Override
        public boolean next() {
            return ++index < count;
        }

        @Override
        public Element element() {
            return Element.of(CanonicalInteger.text(Integers.at(row, index)));
        }
    }

    private static final class OverScores extends ElementCursor {
        private final PackedScores packed;
        private int index = -1;

        OverScores(PackedScores packed) {
            this.packed = packed;
        }

        @Override
        public boolean next() {
            return ++index < packed.count();
        }

        @Override
        public Element element() {
            return packed.element(index);
        }
    }

    private static final class OverRows extends ElementCursor {
        private final RowCursor rows;
        private final boolean values;
        private boolean begun;

        OverRows(RowCursor rows, boolean values) {
            this.rows = rows;
            this.values = values;
        }

        @Override
        public boolean next() {
            if (begun) {
                rows.next();
            } else {
                rows.seekToFirst();
                begun = true;
            }
            return rows.valid();
        }

        @Override
        public Element element() {
            return values ? ElementRows.element(rows.key(), rows.value()) : ElementRows.member(rows, rows.key());
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    private static Element require(@Nullable Element element) {
        if (element == null) {
            throw new IllegalStateException("cursor is not on an element");
        }
        return element;
    }
}
