package io.cairn.engine.task;

import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.rows.DiskReads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Prefetches the rows of a background task that works through sorted items in rounds.
 *
 * <p>Neighbouring items often share a block, which concurrent readers would each read from disk. The items are therefore
 * divided into consecutive slices, one for every few disk reads of the previous round. If that round found its rows in
 * memory, nothing is prefetched.
 *
 * <p><i>Confined to the task's thread.</i>
 */
public final class SortedPrefetch {
    private static final int READS_PER_SLICE = 4;

    private final RowPrefetcher prefetcher;
    private long ownReads; // of this thread when the previous round began
    private long prefetchedReads; // of all threads during the previous prefetch

    public SortedPrefetch(RowPrefetcher prefetcher) {
        this.prefetcher = prefetcher;
    }

    /** Begins a round. {@code read} must only read, and may run on any thread. No key locks may be held. */
    public <T> void run(Supplier<List<T>> nextItems, Consumer<T> read) {
        DiskReads.OfThread own = DiskReads.ofThread();
        long wanted = (own.count() - ownReads + prefetchedReads) / READS_PER_SLICE;
        List<T> items = wanted > 1 ? nextItems.get() : List.of();
        int count = (int) Math.min(wanted, Math.min(items.size(), prefetcher.concurrency()));
        AtomicLong reads = new AtomicLong();
        List<Runnable> slices = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            List<T> slice = items.subList(items.size() * i / count, items.size() * (i + 1) / count);
            slices.add(() -> {
                long before = DiskReads.ofThread().count();
                slice.forEach(read);
                reads.addAndGet(DiskReads.ofThread().count() - before);
            });
        }
        prefetcher.runInParallel(slices);
        prefetchedReads = reads.get();
        ownReads = own.count();
    }
}
