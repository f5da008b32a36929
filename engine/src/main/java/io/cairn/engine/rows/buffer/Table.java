package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WouldBlockException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An index over the rows of one column family in a {@link Records} arena. Each key has an <i>entry</i>, numbered in
 * insertion order, that holds the address of its newest record.
 *
 * <ul>
 *   <li>Rows that are {@linkplain #put put} are indexed by hash. The rows of a bulk load are only
 *       {@linkplain #add added}, because they are never looked up.
 *   <li>A deleted entry stays deleted, so that cursors need to examine it only once. If its key is put again, the key
 *       gets a new entry, which <i>supersedes</i> the old one.
 *   <li>Live entries are sorted lazily, when a cursor is opened, into <i>runs</i>. New entries are sorted together
 *       with preceding runs that are at most twice as long; long runs are merged only when there are many. This keeps
 *       the number of runs small, and a table without cursors is sorted only once, when it is flushed.
 * </ul>
 *
 * <p>Supports one writer at a time and any number of readers. A reader finds every row that was put before the read
 * began. <i>Thread-safe.</i>
 */
public final class Table {
    private static final VarHandle INTS = MethodHandles.arrayElementVarHandle(int[].class);
    private static final int MIN_ENTRIES = 64;

    /** The maximum number of entries that an event loop may sort, which takes about a third of a millisecond. */
    private static final int NONBLOCKING_SORT_MAX = 1 << 13;

    private static final int RUNS_MAX = 20;

    /**
     * The sorted entries from one range of entry numbers, without those that were deleted before the sort.
     *
     * @param span the length of that range
     * @param deleted the bitmap of {@link LiveRun}
     */
    private record Run(int[] entries, int span, long[] deleted) {
        Run(int[] entries, int span) {
            this(entries, span, new long[entries.length / Long.SIZE + 1]);
        }
    }

    private final Family family;
    private final Records records;
    private final AtomicReference<Run[]> runs = new AtomicReference<>(new Run[0]);
    private volatile int[] addresses;

    /**
     * An open-addressing hash table with twice the entry capacity. A slot holds the upper bits of the hash and, below
     * them, the entry number plus one; 0 means empty.
     */
    private volatile int[] slots = {};

    private volatile int size;
    private int @Nullable [] allSorted; // guarded by this

    // Accessed only by the writer.
    private int[] hashes = {};
    private final BitSet superseded = new BitSet();
    private final BitSet omitted = new BitSet(); // superseded, or deleted without hiding a row in an older layer
    private int count;
    private long bytes;
    private int deletions;
    private int newEntries; // entries whose keys have no row in an older layer

    /** Creates an empty table sized for about {@code keys} keys. */
    public Table(Family family, Records records, int keys) {
        this.family = family;
        this.records = records;
        this.addresses = new int[Integer.highestOneBit(2 * Math.max(MIN_ENTRIES, keys) - 1)];
    }

    public Family family() {
        return family;
    }

    public Records records() {
        return records;
    }

    /** The number of entries. */
    public int size() {
        return size;
    }

    /**
     * The approximate size of the keys and rows in an SST file. Only the writer may call this until writing has
     * finished.
     */
    public long bytes() {
        return bytes;
    }

    /** About how many rows of older layers this table deletes. Only the writer may call this. */
    int deletions() {
        return deletions;
    }

    /**
     * The rows of older layers that this table replaces or deletes, as a share of its own rows, and at most 1. Tombstones
     * are too small to count as rows. Call it after writing has finished.
     */
    public double replacingShare() {
        return Math.min(1, (double) (count - newEntries) / Math.max(1, count - deletions));
    }

    // ---- the writer

    /** Adds a row without indexing it. The key must be new to this table, and {@link #find} will not return it. */
    public void add(int namespace, byte[] key, byte[] row) {
        if (count == addresses.length) {
            addresses = Arrays.copyOf(addresses, 2 * count);
        }
        addresses[count++] = records.append(family, 0, namespace, key, row, 0);
        bytes += key.length + (long) row.length;
        size = count;
    }

    /** What is put for a long meta row. */
    enum LongRows {
        COMPLETE,
        HEADS,
        CHANGED_HEADS
    }

    /** Puts the changes of a batch. */
    void put(RowChanges changes, LongRows longRows) {
        for (int i = 0; i < changes.size(); i++) {
            byte[] row = changes.row(i);
            if (longRows != LongRows.COMPLETE && SplitRow.isLong(row)) {
                if (longRows == LongRows.CHANGED_HEADS && changes.keepsHead(i)) {
                    continue;
                }
                row = SplitRow.head(row);
            }
            put(changes.hash(i), changes.namespace(i), changes.key(i), row, changes.isNew(i));
        }
        publish();
    }

    /** Makes the rows put so far visible to cursors. */
    void publish() {
        if (size != count) {
            size = count;
        }
    }

    /**
     * Puts a row or {@link RowChanges#DELETED}, replacing the key's previous row. {@code isNew} means that no older row
     * of the key is readable.
     */
    void put(int hash, int namespace, byte[] key, byte[] row, boolean isNew) {
        if (count == hashes.length) {
            grow();
        }
        int[] table = slots;
        int mask = table.length - 1;
        int at = hash & mask;
        boolean hasNoOlderRow = isNew;
        for (; table[at] != 0; at = at + 1 & mask) {
            int entry = (table[at] & mask) - 1;
            if (((table[at] ^ hash) & ~mask) == 0 && hasKey(addresses[entry], namespace, key)) {
                if (row == RowChanges.DELETED || records.rowLength(addresses[entry]) >= 0) {
                    replace(entry, namespace, key, row);
                    return;
                }
                superseded.set(entry);
                hasNoOlderRow = records.isNew(addresses[entry]); // the tombstone may hide a row in an older layer
                if (!hasNoOlderRow) {
                    omit(entry, key);
                    deletions--;
                }
                break;
            }
        }
        deletions += row == RowChanges.DELETED && !hasNoOlderRow ? 1 : 0;
        newEntries += hasNoOlderRow ? 1 : 0;
        hashes[count] = hash;
        addresses[count++] = records.append(family, hasNoOlderRow ? Records.NEW : 0, namespace, key, row, 0);
        bytes += key.length + (long) row.length;
        INTS.setRelease(table, at, (hash & ~mask) | count);
    }

    private void replace(int entry, int namespace, byte[] key, byte[] row) {
        int address = addresses[entry];
        int before = Math.max(0, records.rowLength(address));
        bytes += row.length - before;
        if (row == RowChanges.DELETED && records.rowLength(address) >= 0) {
            if (records.isNew(address)) {
                omit(entry, key);
            } else {
                deletions++;
            }
        }
        if (!records.replace(address, row)) {
            // A row that has grown will probably grow again.
            int spare = before > 0 && row.length > before ? row.length / 2 : 0;
            int kind = records.isNew(address) ? Records.NEW : 0;
            INTS.setRelease(addresses, entry, records.append(family, kind, namespace, key, row, spare));
        }
    }

    /** Leaves a deleted entry out of the flush. */
    private void omit(int entry, byte[] key) {
        omitted.set(entry);
        bytes -= key.length;
    }

    private void grow() {
        if (count == addresses.length) {
            addresses = Arrays.copyOf(addresses, 2 * count);
        }
        hashes = Arrays.copyOf(hashes, addresses.length);
        int[] larger = new int[2 * addresses.length];
        int mask = larger.length - 1;
        for (int entry = superseded.nextClearBit(0); entry < count; entry = superseded.nextClearBit(entry + 1)) {
            int at = hashes[entry] & mask;
            while (larger[at] != 0) {
                at = at + 1 & mask;
            }
            larger[at] = (hashes[entry] & ~mask) | entry + 1;
        }
        slots = larger;
    }

    // ---- readers

    /**
     * Touches the slots and records that putting these changes reads, so that the cache misses overlap. The result is
     * meaningless.
     */
    int touch(RowChanges changes) {
        int[] table = slots;
        if (changes.isEmpty() || table.length == 0 || !records.enter()) {
            return 0;
        }
        try {
            int seen = 0;
            for (int i = 0; i < changes.size(); i++) {
                seen += table[changes.hash(i) & table.length - 1];
            }
            for (int i = 0; i < changes.size(); i++) {
                int slot = (int) INTS.getAcquire(table, changes.hash(i) & table.length - 1);
                if (slot != 0 && ((slot ^ changes.hash(i)) & -table.length) == 0) {
                    seen += records.touch((int) INTS.getAcquire(addresses, (slot & table.length - 1) - 1), 1);
                }
            }
            return seen;
        } finally {
            records.leave();
        }
    }

    /** Touches what {@link #mayContain} reads. The result is meaningless. */
    int touchSlot(int hash) {
        int[] table = slots;
        return table.length == 0 ? 0 : table[hash & table.length - 1];
    }

    /** Whether a key with this hash may have an entry. It reads no record, so the records may be retired. */
    boolean mayContain(int hash) {
        int[] table = slots;
        int mask = table.length - 1;
        for (int at = hash & mask; table.length > 0; at = at + 1 & mask) {
            int slot = (int) INTS.getAcquire(table, at);
            if (slot == 0 || ((slot ^ hash) & ~mask) == 0) {
                return slot != 0;
            }
        }
        return false;
    }

    /** Returns the full key of an entry, or null if it is deleted. Valid only once the table is no longer written. */
    public byte @Nullable [] liveKey(int entry) {
        int address = addresses[entry];
        return records.rowLength(address) < 0 ? null : records.key(address);
    }

    private boolean hasKey(int address, int namespace, byte[] key) {
        return family.hasNamespace()
                ? (int) (records.word(address, 0) >>> Integer.SIZE) == namespace
                        && records.compare(address, MetaKey.NAMESPACE_BYTES, key) == 0
                : records.compare(address, 0, key) == 0;
    }

    /**
     * Returns the key's row or {@link RowChanges#DELETED}, or null if the key has no entry or the records are retired.
     */
    byte @Nullable [] find(int hash, int namespace, byte[] key) {
        return find(hash, namespace, key, false);
    }

    /** Like {@link #find}, by full key, for a caller that keeps the records alive. They may be retired. */
    byte @Nullable [] findPinned(byte[] fullKey) {
        int namespace = family.hasNamespace() ? MetaKey.namespace(fullKey) : 0;
        byte[] key = family.hasNamespace() ? MetaKey.name(fullKey) : fullKey;
        return find(RowHash.of(namespace, key), namespace, key, true);
    }

    private byte @Nullable [] find(int hash, int namespace, byte[] key, boolean isPinned) {
        int[] table = slots;
        int mask = table.length - 1;
        for (int at = hash & mask; table.length > 0; at = at + 1 & mask) {
            // Read once: an empty slot may be taken by another key at any time.
            int slot = (int) INTS.getAcquire(table, at);
            if (slot == 0) {
                break;
            }
            if (((slot ^ hash) & ~mask) == 0 && (isPinned || records.enter())) {
                try {
                    int address = (int) INTS.getAcquire(addresses, (slot & mask) - 1);
                    if (hasKey(address, namespace, key)) {
                        return records.row(address);
                    }
                } finally {
                    if (!isPinned) {
                        records.leave();
                    }
                }
            }
        }
        return null;
    }

    /**
     * Passes on the runs that have entries in a range, each with its bitmap. Together they contain all live rows that
     * were put before the call. The caller keeps the records alive.
     *
     * @throws WouldBlockException if there is much to sort and the thread must not block
     */
    void runs(byte[] from, byte @Nullable [] to, boolean mayWait, BiConsumer<SortedRun, long[]> into) {
        Run[] sorted = runs(mayWait);
        int[] known = addresses; // read after the runs, so it covers all their entries
        for (Run run : sorted) {
            SortedRun part = new SortedRun(records, known, run.entries).within(from, to);
            if (part.size() > 0) {
                into.accept(part, run.deleted);
            }
        }
    }

    private Run[] runs(boolean mayWait) {
        Run[] known = Objects.requireNonNull(runs.get());
        int wanted = size;
        int unsorted = wanted - entries(known, known.length);
        if (unsorted == 0) {
            return known;
        }
        if (unsorted <= NONBLOCKING_SORT_MAX && known.length < RUNS_MAX) {
            Run[] more = extended(known, wanted, 0, 2, NONBLOCKING_SORT_MAX);
            runs.compareAndSet(known, more);
            return more;
        }
        if (!mayWait) {
            throw WouldBlockException.INSTANCE;
        }
        return sort();
    }

    /**
     * Sorts the unsorted entries together with all short runs. Synchronized so that concurrent callers do not repeat
     * the work.
     */
    private synchronized Run[] sort() {
        Run[] known = Objects.requireNonNull(runs.get());
        Run[] more = extended(known, size, NONBLOCKING_SORT_MAX, known.length < RUNS_MAX ? 0 : 2, Integer.MAX_VALUE);
        runs.set(more);
        return more;
    }

    /**
     * Returns the runs with a new last run that ends at entry {@code to}. It absorbs preceding runs that have at most
     * {@code absorbed} entries or are at most {@code times} its length, as long as it stays within {@code longest}.
     */
    private Run[] extended(Run[] known, int to, int absorbed, long times, int longest) {
        int kept = known.length;
        int from = entries(known, kept);
        while (kept > 0) {
            int length = known[kept - 1].span;
            if (length > Math.max(absorbed, times * (to - from)) || to - from + length > longest) {
                break;
            }
            from -= length;
            kept--;
        }
        if (from == to || (kept == known.length - 1 && known[kept].span == to - from)) {
            return known;
        }
        Run[] more = Arrays.copyOf(known, kept + 1);
        int[] now = addresses;
        int[] live = new int[to - from];
        int found = 0;
        for (int entry = from; entry < to; entry++) {
            if (records.rowLength((int) INTS.getAcquire(now, entry)) >= 0) {
                live[found++] = entry;
            }
        }
        more[kept] = new Run(KeySorter.of(records, now, Arrays.copyOf(live, found)), to - from);
        return more;
    }

    private static int entries(Run[] runs, int count) {
        int entries = 0;
        for (int i = 0; i < count; i++) {
            entries += runs[i].span;
        }
        return entries;
    }

    /** Sorts the entries that a flush writes, including deletions. The result also replaces the runs. */
    private synchronized int[] sortAll(int threads) {
        int[] entries = allSorted;
        if (entries == null) {
            entries = new int[count - omitted.cardinality()];
            for (int i = 0, entry = -1; i < entries.length; i++) {
                entry = omitted.nextClearBit(entry + 1);
                entries[i] = entry;
            }
            runs.set(new Run[] {new Run(ParallelSorter.of(records, addresses, entries, threads), count)});
            allSorted = entries;
        }
        return entries;
    }

    /**
     * Returns in order all rows, and the deletions that may hide a row in an older layer, except those in the given
     * ranges. Valid only once the table is no longer written. The cursor need not be closed, and is valid as long as
     * the records are.
     */
    public SortedRun sorted(List<RowRange> without) {
        return sorted(without, 1);
    }

    /** Like {@link #sorted(List)}, with the given number of threads if the table is not sorted yet. */
    public SortedRun sorted(List<RowRange> without, int threads) {
        int[] entries = sortAll(threads);
        SortedRun all = new SortedRun(records, addresses, entries);
        BitSet kept = new BitSet();
        kept.set(0, entries.length);
        for (RowRange range : without) {
            if (range.family() == family) {
                kept.clear(all.ceiling(range.from()), all.ceiling(range.to()));
            }
        }
        return kept.cardinality() == entries.length
                ? all
                : new SortedRun(
                        records, addresses, kept.stream().map(at -> entries[at]).toArray());
    }
}
