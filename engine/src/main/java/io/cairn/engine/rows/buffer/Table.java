package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.WouldBlockException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one family among some {@link Records}. Each key has an <i>entry</i>, numbered as keys come, with the place of its newest record.
 *
 * <ul>
 *   <li>Rows that were {@linkplain #put put} are found by their hashes. Those of a load are only {@linkplain #add added}: nobody looks for them.
 *   <li>Their order is made as far as cursors ask for it, as sorted <i>runs</i> of entries. What came since the last cursor is sorted together with
 *       the runs before it that are not twice as long; long runs only when there are many. So there are few runs, and a table that no cursor asks is sorted once, at its end.
 * </ul>
 *
 * <p>One thread writes at a time, any number read: a row that was put before a reader began is found. <i>Thread-safe.</i>
 */
public final class Table {
    private static final VarHandle INTS = MethodHandles.arrayElementVarHandle(int[].class);
    private static final int ENTRIES_LEAST = 64;

    /** An event loop sorts so many entries at most, in a third of a millisecond. */
    private static final int SORTED_AT_ONCE = 1 << 13;

    private static final int RUNS_MAX = 20;

    private final Family family;
    private final Records records;
    private final AtomicReference<int[][]> runs = new AtomicReference<>(new int[0][]);
    private volatile int[] places;

    /** Twice as many as there may be entries. Each has the upper bits of a hash, and below them the entry plus one; 0 is free. */
    private volatile int[] slots = {};

    private volatile int size;

    // For the writer.
    private int[] hashes = {};
    private int count;
    private long bytes;
    private int unused; // kept, so that looking is not optimised away

    /** An empty one, for about so many keys. */
    public Table(Family family, Records records, int keys) {
        this.family = family;
        this.records = records;
        this.places = new int[Integer.highestOneBit(2 * Math.max(ENTRIES_LEAST, keys) - 1)];
    }

    public Family family() {
        return family;
    }

    public Records records() {
        return records;
    }

    /** Keys. */
    public int size() {
        return size;
    }

    /** About the bytes of keys and rows that a file would have. For the writer, or when nothing is written any more. */
    public long bytes() {
        return bytes;
    }

    // ---- the writer

    /** Adds the row of a key that has none here, and that {@link #find} is not asked for. */
    public void add(int namespace, byte[] key, byte[] row) {
        if (count == places.length) {
            places = Arrays.copyOf(places, 2 * count);
        }
        places[count++] = records.append(family, 0, namespace, key, row, 0);
        bytes += key.length + (long) row.length;
        size = count;
    }

    /** Puts the changes of a batch. */
    void put(RowChanges changes) {
        int[] table = slots;
        for (int i = 0; i < changes.size() && table.length > 0; i++) {
            unused += table[changes.hash(i) & table.length - 1]; // all come from main memory side by side
        }
        for (int i = 0; i < changes.size() && table.length > 0; i++) {
            int slot = table[changes.hash(i) & table.length - 1];
            if (slot != 0 && ((slot ^ changes.hash(i)) & -table.length) == 0) {
                unused += records.touch(places[(slot & table.length - 1) - 1], 1);
            }
        }
        for (int i = 0; i < changes.size(); i++) {
            put(changes.hash(i), changes.namespace(i), changes.key(i), changes.row(i), changes.isNew(i));
        }
        publish();
    }

    /** Has cursors see what was put. */
    void publish() {
        if (size != count) {
            size = count;
        }
    }

    /** Puts a row, or {@link RowChanges#DELETED}, over what the key had; {@code isNew}: no row of the key can be read before. */
    void put(int hash, int namespace, byte[] key, byte[] row, boolean isNew) {
        if (count == hashes.length) {
            grow();
        }
        int[] table = slots;
        int mask = table.length - 1;
        int at = hash & mask;
        for (; table[at] != 0; at = at + 1 & mask) {
            int entry = (table[at] & mask) - 1;
            if (((table[at] ^ hash) & ~mask) == 0 && isOf(places[entry], namespace, key)) {
                replace(entry, namespace, key, row);
                return;
            }
        }
        hashes[count] = hash;
        places[count++] = records.append(family, isNew ? Records.NEW : 0, namespace, key, row, 0);
        bytes += key.length + (long) row.length;
        INTS.setRelease(table, at, hash & ~mask | count);
    }

    private void replace(int entry, int namespace, byte[] key, byte[] row) {
        int place = places[entry];
        int before = Math.max(0, records.rowLength(place));
        bytes += row.length - before;
        if (!records.replace(place, row)) {
            int spare = before > 0 && row.length > before ? row.length / 2 : 0; // what has grown goes on growing
            int kind = records.isNew(place) ? Records.NEW : 0;
            INTS.setRelease(places, entry, records.append(family, kind, namespace, key, row, spare));
        }
    }

    private void grow() {
        if (count == places.length) {
            places = Arrays.copyOf(places, 2 * count);
        }
        hashes = Arrays.copyOf(hashes, places.length);
        int[] larger = new int[2 * places.length];
        int mask = larger.length - 1;
        for (int entry = 0; entry < count; entry++) {
            int at = hashes[entry] & mask;
            while (larger[at] != 0) {
                at = at + 1 & mask;
            }
            larger[at] = hashes[entry] & ~mask | entry + 1;
        }
        slots = larger;
    }

    // ---- readers

    private boolean isOf(int place, int namespace, byte[] key) {
        return family == Family.META
                ? (int) (records.word(place, 0) >>> Integer.SIZE) == namespace
                        && records.compare(place, MetaKey.NAMESPACE_BYTES, key) == 0
                : records.compare(place, 0, key) == 0;
    }

    /** The key's row, {@link RowChanges#DELETED}, or null if the key has no entry or the records are retired. */
    byte @Nullable [] find(int hash, int namespace, byte[] key) {
        int[] table = slots;
        int mask = table.length - 1;
        for (int at = hash & mask; table.length > 0; at = at + 1 & mask) {
            int slot = (int) INTS.getAcquire(table, at); // once: one that was free may be another key's a moment later
            if (slot == 0) {
                break;
            }
            if (((slot ^ hash) & ~mask) == 0 && records.enter()) {
                try {
                    int place = (int) INTS.getAcquire(places, (slot & mask) - 1);
                    if (isOf(place, namespace, key)) {
                        return records.row(place);
                    }
                } finally {
                    records.leave();
                }
            }
        }
        return null;
    }

    /**
     * Adds cursors over the rows of a range that were put before the call; no key is in two of them. None if the records are retired.
     *
     * @throws WouldBlockException if the thread may not wait, and there is much to sort
     */
    void cursors(byte[] from, byte @Nullable [] to, boolean mayWait, List<RowCursor> into) {
        if (size == 0 || !records.enter()) {
            return;
        }
        try {
            int[][] sorted = runs(mayWait);
            int[] known = places; // of all entries that are in a run
            for (int[] run : sorted) {
                Run all = new Run(records, known, run);
                Run part = all.within(from, to);
                if (part != null) {
                    into.add(part);
                }
            }
        } finally {
            records.leave();
        }
    }

    private int[][] runs(boolean mayWait) {
        int[][] known = Objects.requireNonNull(runs.get());
        int wanted = size;
        int unsorted = wanted - entries(known, known.length);
        if (unsorted == 0) {
            return known;
        }
        if (unsorted <= SORTED_AT_ONCE && known.length < RUNS_MAX) {
            int[][] more = extended(known, wanted, 0, 2, SORTED_AT_ONCE);
            runs.compareAndSet(known, more);
            return more;
        }
        if (!mayWait) {
            throw WouldBlockException.INSTANCE;
        }
        return sort(SORTED_AT_ONCE);
    }

    /** Sorts what is in no run, with all runs of up to so many entries; one thread at a time, so that others find it done. */
    private synchronized int[][] sort(int absorbed) {
        int[][] known = Objects.requireNonNull(runs.get());
        int[][] more = extended(known, size, absorbed, known.length < RUNS_MAX ? 0 : 2, Integer.MAX_VALUE);
        runs.set(more);
        return more;
    }

    /** With a last run up to an entry. It takes in those before it that are short, or at most so many times as long, while it stays short enough. */
    private int[][] extended(int[][] known, int to, int absorbed, long times, int longest) {
        int kept = known.length;
        int from = entries(known, kept);
        while (kept > 0) {
            int length = known[kept - 1].length;
            if (length > Math.max(absorbed, times * (to - from)) || to - from + length > longest) {
                break;
            }
            from -= length;
            kept--;
        }
        if (from == to || kept == known.length - 1 && known[kept].length == to - from) {
            return known;
        }
        int[][] more = Arrays.copyOf(known, kept + 1);
        int[] now = places;
        VarHandle.acquireFence();
        more[kept] = KeyOrder.of(records, now, from, to);
        return more;
    }

    private static int entries(int[][] runs, int count) {
        int entries = 0;
        for (int i = 0; i < count; i++) {
            entries += runs[i].length;
        }
        return entries;
    }

    /** All rows but those of some ranges, when nothing is written any more. The cursor need not be closed, and lasts as long as the records. */
    public Run sorted(List<RowRange> without) {
        int[][] one = sort(Integer.MAX_VALUE);
        int[] entries = one.length == 0 ? new int[0] : one[0];
        Run all = new Run(records, places, entries);
        BitSet kept = new BitSet();
        kept.set(0, entries.length);
        for (RowRange range : without) {
            if (range.family() == family) {
                kept.clear(all.ceiling(range.from()), all.ceiling(range.to()));
            }
        }
        return kept.cardinality() == entries.length
                ? all
                : new Run(records, places, kept.stream().map(at -> entries[at]).toArray());
    }
}
