package io.cairn.engine.eviction;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.task.SortedPrefetch;
import java.util.List;

/**
 * Subtracts dropped collections and flushed databases from the {@link LiveSize}. Both the garbage collector and
 * eviction do that before they delete anything.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DroppedRows {
    private static final int PREFETCHED = 128;

    /** The rows of all prefetched versions must stay in the block cache. Larger ones are read sequentially. */
    private static final int FIRST_BYTES = 24 << 10;

    private final EngineContext context;
    private final ThreadLocal<SortedPrefetch> prefetch;
    private long freedBytes; // by the current call; guarded by this
    private volatile boolean closed;

    @SuppressWarnings("ThreadLocalUsage") // there is one instance per engine, which only two of its threads use
    public DroppedRows(EngineContext context) {
        this.context = context;
        this.prefetch = ThreadLocal.withInitial(() -> new SortedPrefetch(new RowPrefetcher(context)));
    }

    /** Measures everything that was dropped before the call, and returns its stored size. */
    public synchronized long measure(Keyspace keyspace) {
        LiveSize size = keyspace.liveSize();
        freedBytes = 0;
        if (size == null || size.droppedCount() == 0) {
            return 0;
        }
        try {
            measure(keyspace.store(), size);
        } catch (RuntimeException | Error e) {
            keyspace.liveSize(null); // it is unknown what has been subtracted, so everything is counted again
            throw e;
        }
        return freedBytes;
    }

    private void measure(RowStore store, LiveSize size) {
        RowCounter counter =
                new RowCounter(store, size, () -> closed, part -> freedBytes += size.measured(part, false));
        for (int left = size.droppedCount(); left > 0 && !closed; left -= PREFETCHED) {
            List<LiveSize.Dropped> next = size.dropped(Math.min(left, PREFETCHED));
            prefetch.get().run(() -> next, dropped -> {
                if (!dropped.isNamespace()) {
                    loadFirstRows(store, dropped.number());
                }
            });
            for (LiveSize.Dropped dropped : next) {
                if (dropped.isNamespace()) {
                    counter.subtractNamespace((int) dropped.number(), context.accessTable());
                } else {
                    counter.subtractVersion(dropped.number());
                }
                freedBytes += size.measured(counter.takeRest(), true);
            }
        }
    }

    /** Loads the blocks at which a version begins. Those of a small version hold all of its rows. */
    public static void loadFirstRows(RowStore store, long version) {
        byte[] from = SystemRows.versionStart(version);
        byte[] to = SystemRows.versionStart(version + 1);
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            try (RowCursor cursor = store.cursor(family, from, to, ReadMode.PREFETCH_ONCE)) {
                long bytes = 0;
                for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                    bytes += cursor.key().length + cursor.valueBytes();
                    if (bytes >= FIRST_BYTES) {
                        break;
                    }
                }
            }
        }
    }

    /** Cancels current and future calls, which leaves the size too large. */
    public void close() {
        closed = true;
    }
}
