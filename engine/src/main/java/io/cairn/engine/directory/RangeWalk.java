package io.cairn.engine.directory;

import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Visits the keys in some ranges of names, in all databases or slots, and reads no other meta rows. Each key is visited
 * once, even if ranges overlap. Slots that are being imported, or that another node has taken over, are left out.
 *
 * <p>Many ranges times 16,384 slots can far exceed the number of keys. With many ranges, the walk therefore looks up the
 * slot's next key before each of them, and skips the ranges that precede that key.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class RangeWalk implements AutoCloseable {
    /** Up to this number of ranges, a seek for each one in each slot is cheap enough. */
    private static final int MAX_UNSKIPPED = 16;

    private final RowView view;
    private final AppliedState state;
    private final Runnable onStep;
    private final BitSet spaces;
    private final List<NameRange> everywhere = new ArrayList<>();
    private final Map<Integer, List<NameRange>> bySlot = new HashMap<>();
    private int nextEverywhere;
    private Iterator<NameRange> remainingOfSlot = Collections.emptyIterator();
    private @Nullable RowCursor cursor;
    private int space = -1;

    /** @param onStep runs before each seek and each move; an exception from it ends the walk */
    public RangeWalk(RowView view, AppliedState state, List<NameRange> ranges, Runnable onStep) {
        this.view = view;
        this.state = state;
        this.onStep = onStep;
        for (NameRange range : NameRange.disjoint(ranges)) {
            int slot = state.hasSlots() ? range.slot() : -1;
            (slot < 0 ? everywhere : bySlot.computeIfAbsent(slot, _ -> new ArrayList<>())).add(range);
        }
        BitSet wanted = state.allSpaces();
        if (everywhere.isEmpty()) {
            wanted.clear();
            bySlot.keySet().forEach(wanted::set);
        }
        wanted.andNot(state.imports().slots());
        this.nextEverywhere = everywhere.size();
        this.spaces = state.search(view, ReadMode.DISK_ONCE).inUse(wanted);
    }

    /** Moves to the next key, and returns whether there is one. */
    public boolean next() {
        if (cursor != null) {
            onStep.run();
            cursor.next();
        }
        while (cursor == null || !cursor.valid()) {
            close();
            NameRange range = nextRange();
            if (range != null) {
                onStep.run();
                cursor = open(range, range);
            } else if (!nextSpace()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the next range of the current database or slot, or null. */
    private @Nullable NameRange nextRange() {
        if (state.hasSlots() && everywhere.size() > MAX_UNSKIPPED && nextEverywhere < everywhere.size()) {
            nextEverywhere = firstPossibleRange();
        }
        if (nextEverywhere < everywhere.size()) {
            return everywhere.get(nextEverywhere++);
        }
        return remainingOfSlot.hasNext() ? remainingOfSlot.next() : null;
    }

    private int firstPossibleRange() {
        onStep.run();
        try (RowCursor first = open(everywhere.get(nextEverywhere), everywhere.getLast())) {
            if (!first.valid()) {
                return everywhere.size();
            }
            byte[] name = MetaKey.name(first.key());
            int found = Collections.binarySearch(
                    everywhere,
                    new NameRange(name, true),
                    Comparator.comparing(NameRange::name, Arrays::compareUnsigned));
            int atOrBefore = found >= 0 ? found : -found - 2;
            return everywhere.get(atOrBefore).contains(name) ? atOrBefore : atOrBefore + 1;
        }
    }

    /** Skips the remaining keys of the current database or slot. */
    public void skipSpace() {
        close();
        nextEverywhere = everywhere.size();
        remainingOfSlot = Collections.emptyIterator();
    }

    private boolean nextSpace() {
        int next = spaces.nextSetBit(space + 1);
        if (next >= 0) {
            space = next;
            nextEverywhere = 0;
            remainingOfSlot = bySlot.getOrDefault(next, List.of()).iterator();
        }
        return next >= 0;
    }

    /** Opens a cursor on the first key from the start of one range to the end of another. */
    private RowCursor open(NameRange first, NameRange last) {
        int namespace = state.namespace(space);
        byte[] to = MetaKey.of(namespace, last.name());
        RowCursor opened = view.cursor(
                Family.META,
                MetaKey.of(namespace, first.name()),
                last.isPrefix() ? prefixEnd(to) : RowCursor.successor(to),
                ReadMode.DISK_ONCE);
        try {
            opened.seekToFirst();
        } catch (RuntimeException e) {
            opened.close();
            throw e;
        }
        return opened;
    }

    /** A namespace is not negative, so its first byte can always be incremented. */
    private static byte[] prefixEnd(byte[] metaKey) {
        int last = metaKey.length - 1;
        while (metaKey[last] == -1) {
            last--;
        }
        byte[] end = Arrays.copyOf(metaKey, last + 1);
        end[last]++;
        return end;
    }

    /** The database of the current key. */
    public int db() {
        return state.hasSlots() ? 0 : space;
    }

    /** The cursor on the meta row of the current key. The caller must not move it. */
    public RowCursor row() {
        if (cursor == null) {
            throw new IllegalStateException("the walk is not on a key");
        }
        return cursor;
    }

    @Override
    public void close() {
        RowCursor open = cursor;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }
}
