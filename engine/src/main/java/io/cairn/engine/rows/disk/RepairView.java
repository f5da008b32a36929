package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.GapCursor;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.MergedCursor;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanPool;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.CollectionCache;
import io.cairn.engine.rows.cache.HeldRows;
import io.cairn.engine.rows.cache.RangeCache;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.ScanThreads;
import io.cairn.platform.heap.HeapLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a live store as a repair reads them. The row cache, the range cache and the block cache keep their content
 * until this view is closed, and their rows count as readable where the files are not.
 *
 * <p><i>Confined to the repairing thread</i>, except for {@link #cursor}.
 */
final class RepairView implements RowView {
    private final DiskStore store;
    private final RocksDatabase database;
    private final ScanPool scanPool;
    private final WriteBuffer buffer;
    private final @Nullable HeldRows held;
    private final @Nullable CollectionCache collections;
    private final @Nullable RangeCache ranges;

    RepairView(
            DiskStore store,
            RocksDatabase database,
            WriteBuffer buffer,
            @Nullable CachedRows cached,
            @Nullable RangeCache ranges) {
        this.store = store;
        this.database = database;
        this.scanPool = ScanThreads.poolOf(database);
        this.buffer = buffer;
        this.held = cached == null ? null : cached.hold(HeapLimit.REPAIR_INDEX.bytes());
        this.collections = cached == null ? null : cached.collections();
        this.ranges = ranges;
        holdOthers(true);
    }

    private void holdOthers(boolean isHeld) {
        database.holdCache(isHeld);
        if (ranges != null) {
            ranges.hold(isHeld);
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        return store.get(family, key, mode);
    }

    @Override
    public ScanPool scanPool() {
        return scanPool;
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        RowCursor whole = cachedWhole(family, from, to);
        return whole == null ? store.cursor(family, from, to, mode) : whole;
    }

    private @Nullable RowCursor cachedWhole(Family family, byte[] from, byte @Nullable [] to) {
        if (collections == null || to == null || RowRange.version(from, to) < 0) {
            return null;
        }
        return switch (family) {
            case ROWS -> collections.cursor(CollectionPart.ELEMENTS, from, to, 0, null);
            case SCORES -> collections.cursor(CollectionPart.SCORES, from, to, 0, null);
            default -> null;
        };
    }

    /** A range of ROWS must lie within one collection. */
    @Override
    public RowCursor readableRows(Family family, byte[] from, byte[] to, Consumer<byte[]> unreadable) {
        RowCursor whole = cachedWhole(family, from, to);
        if (whole != null) {
            return whole;
        }
        Consumer<byte[]> notInFiles = key -> {
            if (!isBuffered(family, key) && !(family == Family.META && held != null && held.has(key))) {
                unreadable.accept(key);
            }
        };
        RowCursor stored = GapCursor.merged(
                () -> buffer.pin(family),
                (low, high, isLimited) -> database.readableRows(family, low, high, notInFiles, store.readPool()),
                new Gaps(),
                from,
                to,
                true);
        List<RowCursor> cached = new ArrayList<>();
        if (family == Family.ROWS && held != null) {
            cached.add(held.elements(from, to));
        }
        if (family == Family.ROWS && ranges != null) {
            cached.add(ranges.cachedRows(family, from, to));
        }
        return cached.isEmpty() ? stored : new MergedCursor(cached, stored);
    }

    private boolean isBuffered(Family family, byte[] key) {
        try (NewerRows newer = buffer.pin(family)) {
            return newer.find(key) != null;
        }
    }

    @Override
    public void skipCachedKey(byte[] metaKey) {
        if (held != null) {
            held.visit(metaKey);
        }
    }

    @Override
    public Iterable<byte[]> cachedKeys() {
        return held == null ? List.of() : held::unvisitedKeys;
    }

    /** Releases the caches, and leaves the store open. */
    @Override
    public void close() {
        scanPool.close();
        holdOthers(false);
        if (held != null) {
            held.close();
        }
    }
}
