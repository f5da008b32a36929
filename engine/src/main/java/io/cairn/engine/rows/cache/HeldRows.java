package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of the row cache while a repair reads them. The cache neither inserts nor evicts until this is closed, so a
 * position in its log identifies a row, and the rows can be enumerated without copying them to the heap.
 *
 * <p><i>Confined to the repairing thread.</i>
 */
public final class HeldRows implements AutoCloseable {
    private static final int METAS = RowCache.Kind.METAS.ordinal();
    private static final int ELEMENTS = RowCache.Kind.ELEMENTS.ordinal();

    /** No two records start within this many bytes. */
    private static final int BYTES_PER_MARK = 16;

    /** The bits of an entry of {@link #elements} that hold the distance of its record from the oldest one. */
    private static final int DISTANCE_BITS = 42;

    private static final long DISTANCE_MASK = (1L << DISTANCE_BITS) - 1;

    private static final int SORTED_ROW_BYTES = 32;
    private static final long SORTED_ROWS_MAX = HeapLimit.REPAIR_SORT.bytes() / SORTED_ROW_BYTES;

    private final HeapAccount indexHeap = HeapBudget.PROCESS.open(HeapLimit.REPAIR_INDEX);
    private final RowRing ring;
    private final RowLog log;
    private final long oldest;
    private final long maxIndexedRows;
    private long @Nullable [] visited;
    private boolean areElementsCounted;

    /** The positions of all element rows, each after the low bits of its version, sorted. Null if they do not fit. */
    private @Nullable LongBuffer elements;

    HeldRows(RowRing ring, long maxIndexBytes) {
        ring.hold(true);
        this.ring = ring;
        this.log = ring.log();
        this.oldest = log.oldest();
        this.maxIndexedRows = Math.min(maxIndexBytes / Long.BYTES, 1 << 30);
    }

    /** Whether the cache has the row of a META key, or knows that there is none. */
    public boolean has(byte[] metaKey) {
        return position(metaKey) != 0;
    }

    /** Excludes a META key from {@link #unvisitedKeys}. */
    public void visit(byte[] metaKey) {
        long position = position(metaKey);
        if (position != 0) {
            if (visited == null) {
                visited = new long[Math.toIntExact(mark(log.headPosition()) / Long.SIZE + 1)];
            }
            visited[(int) (mark(position) / Long.SIZE)] |= 1L << mark(position);
        }
    }

    /** The META keys of all other cached rows. */
    public Iterator<byte[]> unvisitedKeys() {
        return ring.index
                .allPositions()
                .filter(position -> !isVisited(position) && isRowOf(METAS, position))
                .mapToObj(position -> MetaKey.of(log.namespace(position), log.key(position)))
                .iterator();
    }

    private long position(byte[] metaKey) {
        int namespace = MetaKey.namespace(metaKey);
        byte[] name = MetaKey.name(metaKey);
        int hash = RowHash.of(namespace, name);
        int slot = ring.locate(METAS, hash, namespace, name);
        return slot < 0 ? 0 : ring.index.table(hash).position(slot);
    }

    private long mark(long position) {
        return (position - oldest) / BYTES_PER_MARK;
    }

    private boolean isVisited(long position) {
        return visited != null && (visited[(int) (mark(position) / Long.SIZE)] & 1L << mark(position)) != 0;
    }

    private boolean isRowOf(int kind, long position) {
        return log.kind(position) == kind && !log.isAbsent(position);
    }

    /** Opens a cursor over the cached ROWS rows in a range of one collection. It is empty if they are too many to sort. */
    public RowCursor elements(byte[] from, byte[] to) {
        long[] found = candidates(from)
                .filter(position -> isWithin(log.key(position), from, to))
                .limit(SORTED_ROWS_MAX + 1)
                .toArray();
        long[] positions = found.length > SORTED_ROWS_MAX ? new long[0] : sorted(found);
        return new IndexedCursor(positions.length, i -> log.key(positions[i]), i -> row(positions[i]));
    }

    private long[] sorted(long[] positions) {
        try (HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.REPAIR_SORT)) {
            heap.claim((long) SORTED_ROW_BYTES * positions.length);
            return Arrays.stream(positions)
                    .boxed()
                    .sorted(Comparator.comparing(log::key, Arrays::compareUnsigned))
                    .mapToLong(Long::longValue)
                    .toArray();
        }
    }

    /** The positions of the rows that may belong to the collection of a key. Without an index, that is all of them. */
    private LongStream candidates(byte[] key) {
        if (!areElementsCounted) {
            areElementsCounted = true;
            long count = elementPositions().count();
            elements = count > maxIndexedRows ? null : index((int) count);
        }
        if (elements == null) {
            return elementPositions();
        }
        int first = ceiling(elements, entry(key, 0));
        int end = ceiling(elements, entry(key, DISTANCE_MASK));
        return Arrays.stream(elements.array(), first, end).map(entry -> oldest + (entry & DISTANCE_MASK));
    }

    private LongStream elementPositions() {
        return ring.index
                .allPositions()
                .filter(position -> isRowOf(ELEMENTS, position) && log.key(position).length >= Long.BYTES);
    }

    private LongBuffer index(int count) {
        indexHeap.claim((long) Long.BYTES * count);
        LongBuffer entries = LongBuffer.allocate(count);
        elementPositions().limit(count).forEach(position -> entries.put(entry(log.key(position), position - oldest)));
        Arrays.sort(entries.array(), 0, entries.position());
        return entries.flip();
    }

    private static long entry(byte[] key, long distance) {
        return RangeCache.version(key) << DISTANCE_BITS | distance;
    }

    private static int ceiling(LongBuffer sorted, long entry) {
        int at = Arrays.binarySearch(sorted.array(), 0, sorted.limit(), entry);
        return at < 0 ? ~at : at;
    }

    private static boolean isWithin(byte[] key, byte[] from, byte[] to) {
        return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < 0;
    }

    private byte[] row(long position) {
        byte[] row = log.read(position, ELEMENTS, log.hash(position), 0, log.key(position), Integer.MAX_VALUE);
        if (row == RowLog.TORN || row == RowLog.OTHER) {
            throw new IllegalStateException("the row cache has changed although it is held");
        }
        return row;
    }

    /** Lets the cache insert and evict again. */
    @Override
    public void close() {
        ring.hold(false);
        indexHeap.close();
    }
}
