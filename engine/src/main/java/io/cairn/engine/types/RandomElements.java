package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.spi.MemberType;
import io.cairn.engine.types.zset.SortedSets;
import java.util.ArrayList;
import java.util.List;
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
 * accepted.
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

    /** This many consecutive rejections mean that the hashes are far from uniform, as with adversarial members. */
    private static final int REJECTIONS_MAX = 256;

    /** The most elements read from one window, for the same reason. */
    private static final int WINDOW_SCAN_MAX = 1024;

    private final CommandBatch batch;
    private final byte[] row;
    private final long size;
    private final MemberType type;
    private final RandomGenerator random;

    private RandomElements(CommandBatch batch, byte[] row, RandomGenerator random) {
        this.batch = batch;
        this.row = row;
        this.type = (MemberType) DataTypes.of(row);
        this.size = type.visible(batch, row);
        this.random = random;
        batch.rows().endDryRun(); // the command will draw other elements
    }

    /** Draws from a value of a {@link MemberType}. {@link SortedSets#scored} returns the scores of a sorted set. */
    public static RandomElements of(CommandBatch batch, byte[] row, RandomGenerator random) {
        return new RandomElements(batch, row, random);
    }

    /** Whether there is nothing to draw, as in a hash whose fields have all expired. */
    public boolean isEmpty() {
        return size == 0;
    }

    /** Draws one element. */
    public Element one() {
        if (isWorthReadingAll(1)) {
            return at(random.nextLong(size));
        }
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
        RowCursor.Pick known =
                batch.rows().random(Family.ROWS, ElementRows.bound(version, 0), ElementRows.end(version), size, random);
        return known == null ? null : element(known);
    }

    /** Draws {@code count} elements with replacement. */
    public List<Element> repeated(int count) {
        batch.needs().requireHeapForChunks(count);
        List<Element> drawn = new ArrayList<>(count);
        if (isWorthReadingAll(count)) {
            List<Element> all = all();
            for (int i = 0; i < count; i++) {
                drawn.add(all.get(random.nextInt(all.size())));
            }
            return drawn;
        }
        try (RowCursor cursor = ElementRows.cursor(batch, row)) {
            for (int i = 0; i < count; i++) {
                drawn.add(next(cursor));
            }
        }
        return drawn;
    }

    /** Draws {@code count} distinct elements, or returns all if there are no more than that. */
    public List<Element> distinct(long count) {
        batch.needs().requireHeapForChunks(Math.min(count, size));
        if (count >= size) {
            return all();
        }
        if (isWorthReadingAll(count)) {
            return reservoir((int) count);
        }
        List<Element> drawn = new ArrayList<>((int) count);
        MemberSet seen = new MemberSet();
        try (RowCursor cursor = ElementRows.cursor(batch, row)) {
            while (drawn.size() < count) {
                Element element = next(cursor);
                if (seen.add(element.member())) {
                    drawn.add(element);
                }
            }
        }
        return drawn;
    }

    private boolean isWorthReadingAll(long draws) {
        if (!MetaRow.inRows(row) || size < type.count(row)) {
            return true;
        }
        return draws >= size / COST && (draws >= size / COST_IN_MEMORY || drawFromMemory() == null);
    }

    private List<Element> all() {
        List<Element> all = new ArrayList<>((int) size);
        try (ElementCursor cursor = type.cursor(batch, row)) {
            while (cursor.next()) {
                all.add(cursor.element());
            }
        }
        return all;
    }

    private Element at(long index) {
        try (ElementCursor cursor = type.cursor(batch, row)) {
            for (long i = 0; cursor.next(); i++) {
                if (i == index) {
                    return cursor.element();
                }
            }
        }
        throw new IllegalStateException("collection has fewer elements than its count " + size);
    }

    /** Reservoir sampling over one scan. */
    private List<Element> reservoir(int count) {
        List<Element> kept = new ArrayList<>(count);
        try (ElementCursor cursor = type.cursor(batch, row)) {
            for (long read = 0; cursor.next(); read++) {
                if (read < count) {
                    kept.add(cursor.element());
                } else {
                    long place = random.nextLong(read + 1);
                    if (place < count) {
                        kept.set((int) place, cursor.element());
                    }
                }
            }
        }
        return kept;
    }

    /** Draws one of many elements, reusing the cursor. */
    private Element next(RowCursor cursor) {
        Element known = drawFromMemory();
        return known == null ? draw(cursor) : known;
    }

    private Element draw(RowCursor cursor) {
        long width = Math.max(1, ElementRows.HASHES / size * MEAN);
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
