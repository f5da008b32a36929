package io.cairn.server.search.index;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.threads.Threads;
import io.cairn.server.search.schema.Document;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The threads that read documents ahead of the indexer during builds. The fields of a large hash are stored apart from
 * its key, so each document can take a disk read. All builds share a fixed number of reads, which bounds their heap.
 * These threads also analyze long texts for the indexer.
 *
 * <p><i>Thread-safe.</i>
 */
final class Readers implements AutoCloseable {
    private static final int THREADS = 3;
    private static final int MAX_READS = 2 * THREADS;
    private static final int IDLE_SECONDS = 10;

    /** A smaller document is not worth a handoff, and the analysis of a larger one needs a reservation of heap. */
    private static final int MIN_ANALYZED_BYTES = 2 << 10;

    private static final int MAX_ANALYZED_BYTES = Math.min(32 << 10, LargeRows.THRESHOLD_BYTES / 8);

    private final EngineContext context;
    private final Semaphore reads = new Semaphore(MAX_READS);
    private final Queue<DocumentReader> idle = new ConcurrentLinkedQueue<>();
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> Threads.daemon("search-read", task));

    Readers(EngineContext context) {
        this.context = context;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Starts a read, which the caller must {@link #release}, or returns null if there are too many. */
    @Nullable
    CompletableFuture<List<Document>> tryStart(Function<DocumentReader, List<Document>> read) {
        return reads.tryAcquire() ? CompletableFuture.supplyAsync(() -> run(read), threads) : null;
    }

    /**
     * Starts to analyze documents from the last to the first, while the indexer takes them from the other end. It
     * analyzes those itself that this has not completed, and thus meets and reports any failure.
     */
    void analyzeAhead(List<Document> documents) {
        List<Document> suitable = documents.stream()
                .skip(1)
                .filter(each -> each.valueBytes() >= MIN_ANALYZED_BYTES && each.valueBytes() <= MAX_ANALYZED_BYTES)
                .toList();
        if (!suitable.isEmpty() && threads.getActiveCount() + threads.getQueue().size() == 0) {
            threads.submit(() -> {
                for (int i = suitable.size() - 1; i >= 0; i--) {
                    suitable.get(i).analyze();
                }
            });
        }
    }

    private List<Document> run(Function<DocumentReader, List<Document>> read) {
        DocumentReader reused = idle.poll();
        DocumentReader reader = reused == null ? new DocumentReader(context) : reused;
        try {
            return read.apply(reader);
        } finally {
            idle.add(reader);
        }
    }

    /** Records that the result of a read has been taken or abandoned. */
    void release() {
        reads.release();
    }

    /** Waits for the reads in progress. */
    @Override
    public void close() {
        threads.shutdown();
        Threads.awaitAtShutdown("search-read", threads::awaitTermination);
    }
}
