package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.spi.MemberType;
import io.cairn.engine.types.zset.SortedSets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Draws uniformly random elements from a set, hash or sorted set.
 *
 * <p>Packed collections, and large ones from which a large fraction is requested, are scanned once. Otherwise each draw
 * uses rejection sampling on a random window of the 2^32 hash values, sized to hold {@link #MEAN} elements on average.
 * It picks a random index below {@link #WINDOW_MAX} and takes the element at that index in the window, if there is one.
 * A window with n elements is therefore accepted with probability n / {@link #WINDOW_MAX}. Every element lies in
 * equally many windows, so gaps between hashes cause no bias. A window with more elements (one in a million) is always
 * accepted. A draw that hits an expired field is repeated.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RandomElements {
    private static final int MEAN = 6;
    private static final int WINDOW_MAX = 20;

    /** The average number of rows read per draw. If the draws would read more rows than exist, a scan is used. */
    private static final int COST = 24;

    /** The cost of a draw from rows that are in memory, in scanned rows. */
    private static final int COST_IN_MEMORY = 5;

    /** The factor for both costs if up to half of the fields have expired: two draws, each with a lookup of its expiry. */
    private static final int EXPIRED_COST_FACTOR = 4;

    /** This many consecutive rejections mean that the hashes are far from uniform, as with adversarial members. */
    private static final int REJECTIONS_MAX = 256;

    /** The most elements read from one window, for the same reason. */
    private static final int WINDOW_SCAN_MAX = 1024;

    private final CommandBatch batch;
    private final byte[] row;
    private final long size;
    private final long storedSize; // includes expired fields
    private final MemberType type;
    private final boolean isNamesOnly;
    private final RandomGenerator random;

    private RandomElements(CommandBatch batch, byte[] row, boolean isNamesOnly, RandomGenerator random) {
        this.batch = batch;
        this.row = row;
        this.type = (MemberType) DataTypes.of(row);
        this.size = type.visible(batch, row);
        this.storedSize = type.count(row);
        this.isNamesOnly = isNamesOnly;
        this.random = random;
        batch.rows().endDryRun(); // the command will draw other elements
    }

    /** Draws from a value of a {@link MemberType}. {@link SortedSets#scored} returns the scores of a sorted set. */
    public static RandomElements of(CommandBatch batch, byte[] row, RandomGenerator random) {
        return new RandomElements(batch, row, false, random);
    }

    /** Draws from a hash for a caller that needs no values. A scan then omits them. */
    public static RandomElements ofFields(CommandBatch batch, byte[] row, RandomGenerator random) {
        return new RandomElements(batch, row, true, random);
    }

    /** Whether there is nothing to draw, as in a hash whose fields have all expired. */
    public boolean isEmpty() {
        return size == 0;
    }

    /** Draws one element. */
    public Element one() {
        return isWorthReadingAll(1) ? at(random.nextLong(size)) : visible(this::oneStored);
    }

    private Element visible(Supplier<Element> draw) {
        for (int rejections = 0; rejections < REJECTIONS_MAX; rejections++) {
            Element drawn = draw.get();
            if (size == storedSize || type.isVisible(batch, row, drawn)) {
                return drawn;
            }
        }
        return at(random.nextLong(size));
    }

    private Element oneStored() {
        Element known = drawFromMemory();
        if (known != null) {
            return known;
        }
        try (RowCursor cursor = ElementRows.cursor(batch, row)) {
            return draw(cursor);
        }
    }

    /** Draws one element if all rows are in memory, and returns null otherwise. */
    private @Nullable Element drawFromMemory() {
        long version = MetaRow.version(row);
        RowCursor.Pick known = batch.rows()
                .random(Family.ROWS, ElementRows.bound(version, 0), ElementRows.end(version), storedSize, random);
        return known == null ? null : element(known);
    }

    /** Draws {@code count} elements with replacement. */
    public List<Element> repeated(int count) {
        if (count < size && MetaRow.inRows(row)) {
            return isWorthReadingAll(count) ? atRandomIndexes(count) : drawEach(count, element -> true);
        }
        HeapReservation heap = batch.needs().gather(count);
        List<Element> all = all();
        List<Element> drawn = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Element element = all.get(random.nextInt(all.size()));
            heap.addNew(element.end() - element.start()); // Each repeat is part of the client's output.
            drawn.add(element);
        }
        return drawn;
    }

    /** Draws {@code count} distinct elements, or returns all if there are no more than that. */
    public List<Element> distinct(long count) {
        if (count >= size) {
            return all();
        }
        if (isWorthReadingAll(count)) {
            return shuffled(selection(count));
        }
        MemberSet seen = new MemberSet(batch.needs().gather(0));
        return drawEach(count, element -> seen.add(element.member()));
    }

    private List<Element> drawEach(long count, Predicate<Element> isAccepted) {
        HeapReservation heap = batch.needs().gather(count);
        List<Element> drawn = new ArrayList<>();
        try (RowCursor cursor = ElementRows.cursor(batch, row)) {
            while (drawn.size() < count) {
                Element element = visible(() -> next(cursor));
                if (isAccepted.test(element)) {
                    drawn.add(reserved(heap, element));
                }
            }
        }
        return drawn;
    }

    /** An element keeps both arrays of its row on the heap. A packed row is small, and a large one was reserved when it was read. */
    private Element reserved(HeapReservation heap, Element element) {
        boolean isCovered = !MetaRow.inRows(row) || element.valueBytes().length > LargeRows.THRESHOLD_BYTES;
        heap.addNew(isCovered ? 0 : (long) element.bytes().length + element.valueBytes().length);
        return element;
    }

    private boolean isWorthReadingAll(long draws) {
        if (!MetaRow.inRows(row) || 2 * size < storedSize) {
            return true;
        }
        long weighted = size < storedSize ? EXPIRED_COST_FACTOR * draws : draws;
        return weighted >= size / COST && (weighted >= size / COST_IN_MEMORY || drawFromMemory() == null);
    }

    private ElementCursor scan() {
        return isNamesOnly ? Hashes.names(batch, row) : type.cursor(batch, row);
    }

    private List<Element> all() {
        return selection(size);
    }

    private Element at(long index) {
        try (ElementCursor cursor = scan()) {
            for (long i = 0; cursor.next(); i++) {
                if (i == index) {
                    return cursor.element();
                }
            }
        }
        throw new IllegalStateException("collection has fewer elements than its count " + size);
    }

    /** Selection sampling in one scan. Unlike a reservoir, it keeps only elements of the result, in their stored order. */
    private List<Element> selection(long count) {
        HeapReservation heap = batch.needs().gather(count);
        List<Element> kept = new ArrayList<>();
        try (ElementCursor cursor = scan()) {
            for (long left = size; kept.size() < count && cursor.next(); left--) {
                if (random.nextLong(left) < count - kept.size()) {
                    kept.add(reserved(heap, cursor.element()));
                }
            }
        }
        return kept;
    }

    /** Draws with replacement in one scan. */
    private List<Element> atRandomIndexes(int count) {
        HeapReservation heap = batch.needs().gather(count);
        batch.needs().requireHeap((long) count * Long.BYTES);
        long[] indexes = random.longs(count, 0, size).toArray();
        Arrays.sort(indexes);
        List<Element> drawn = new ArrayList<>();
        try (ElementCursor cursor = scan()) {
            for (long index = 0; drawn.size() < count && cursor.next(); index++) {
                while (drawn.size() < count && indexes[drawn.size()] == index) {
                    drawn.add(reserved(heap, cursor.element()));
                }
            }
        }
        return shuffled(drawn);
    }

    private List<Element> shuffled(List<Element> elements) {
        for (int i = 1; i < elements.size(); i++) {
            Collections.swap(elements, i, random.nextInt(i + 1));
        }
        return elements;
    }

    /** Draws one of many elements, reusing the cursor. */
    private Element next(RowCursor cursor) {
        Element known = drawFromMemory();
        return known == null ? draw(cursor) : known;
    }

    private Element draw(RowCursor cursor) {
        long width = Math.max(1, ElementRows.HASHES / storedSize * MEAN);
        for (int rejections = 0; rejections < REJECTIONS_MAX; rejections++) {
            Element drawn = tryWindow(cursor, random.nextLong(ElementRows.HASHES), width);
            if (drawn != null) {
                return drawn;
            }
        }
        return at(random.nextLong(size));
    }

    private @Nullable Element tryWindow(RowCursor cursor, long from, long width) {
        long to = from + width;
        int index = random.nextInt(WINDOW_MAX);
        Element drawn;
        int count;
        if (to <= ElementRows.HASHES) {
            RowCursor.Pick pick = pick(cursor, from, to, index);
            count = pick.count();
            drawn = element(pick);
        } else {
            RowCursor.Pick last = pick(cursor, from, ElementRows.HASHES, index);
            RowCursor.Pick first = pick(cursor, 0, to - ElementRows.HASHES, Math.max(0, index - last.count()));
            count = last.count() + first.count();
            drawn = element(index < last.count() ? last : first);
        }
        if (count <= WINDOW_MAX) {
            return index < count ? drawn : null;
        }
        // The window is overfull, so the index drawn above would favour its first elements.
        return at(cursor, from, to, random.nextInt(count));
    }

    private Element at(RowCursor cursor, long from, long to, int index) {
        RowCursor.Pick last = pick(cursor, from, Math.min(to, ElementRows.HASHES), index);
        return element(index < last.count() ? last : pick(cursor, 0, to - ElementRows.HASHES, index - last.count()));
    }

    private RowCursor.Pick pick(RowCursor cursor, long from, long to, int index) {
        long version = MetaRow.version(row);
        byte[] end = to == ElementRows.HASHES ? ElementRows.end(version) : ElementRows.bound(version, to);
        return cursor.pick(ElementRows.bound(version, from), end, index, WINDOW_SCAN_MAX);
    }

    private static Element element(RowCursor.Pick pick) {
        return ElementRows.element(pick.key(), pick.value());
    }
}
