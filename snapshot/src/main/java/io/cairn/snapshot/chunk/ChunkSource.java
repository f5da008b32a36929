package io.cairn.snapshot.chunk;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.KeyRange;
import io.cairn.engine.directory.KeyScan;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.SequentialValues;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Produces the chunks of a checkpoint in order, from a position onwards. Several threads take turns reading the next
 * range of keys, and encode their ranges in parallel. They stay a bounded number of chunks ahead of the consumer.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ChunkSource implements AutoCloseable {
    /** Somewhat less than a chunk, so that a range normally fits into one. */
    private static final int RANGE_BYTES = ChunkEncoder.TARGET_BYTES * 4 / 5;

    private static final int CHUNKS_PER_RANGE_MAX = 4;

    /** The heap that a thread needs for its keys, the rows that are read ahead and its buffers, in chunks. */
    private static final int CHUNKS_PER_THREAD = 6;

    private final Checkpoint checkpoint;
    private final KeyScan scan;
    private final int rangesMax;
    private final long chunksPerRange;
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.SNAPSHOT_CHUNKS);

    /** Held by the thread whose turn it is, and taken before this object's monitor. */
    private final Object turn = new Object();

    private ChunkPosition nextStart; // guarded by turn
    private final Deque<Range> ranges = new ArrayDeque<>(); // guarded by this, like the following fields
    private @Nullable Throwable failure;
    private boolean isClosed;

    private ChunkSource(Checkpoint checkpoint, ChunkPosition start, @Nullable SortQuota sort, int threads) {
        this.checkpoint = checkpoint;
        ChunkPosition first = start.space() < 0 ? ChunkPosition.FIRST_KEY : start;
        this.scan = sort == null
                ? checkpoint.scan(first.space(), first.key())
                : checkpoint.scan(first.space(), first.key(), sort, this::requireOpen);
        this.rangesMax = 2 * threads + 2;
        long fitting = heap.limitBytes() / ChunkEncoder.TARGET_BYTES / rangesMax;
        this.chunksPerRange = Math.max(1, Math.min(CHUNKS_PER_RANGE_MAX, fitting));
        this.nextStart = start;
    }

    /**
     * Starts encoding. The executor must run each task on its own thread.
     *
     * @param sort the quota for version order, which must be the same when the snapshot is resumed, or null for key order
     */
    public static ChunkSource start(
            Checkpoint checkpoint, ChunkPosition start, @Nullable SortQuota sort, Executor executor, int threads) {
        ChunkSource source = new ChunkSource(checkpoint, start, sort, threads);
        for (int i = 0; i < threads; i++) {
            executor.execute(source::encode);
        }
        long chunks = source.rangesMax * source.chunksPerRange + (long) threads * CHUNKS_PER_THREAD;
        long valueBytes = sort == null ? 0 : threads * SequentialValues.MAX_VALUE_BYTES;
        source.heap.resize(chunks * ChunkEncoder.TARGET_BYTES + valueBytes);
        return source;
    }

    /** Waits for the next chunk. It must not be called after the chunk that ends at {@link ChunkPosition#END}. */
    public synchronized Chunk next() throws IOException {
        while (true) {
            requireOpen();
            Range first = ranges.peek();
            if (first != null && !first.chunks.isEmpty()) {
                notifyAll();
                return first.chunks.remove();
            }
            if (first != null && first.isComplete) {
                ranges.remove();
                notifyAll();
            } else {
                await();
            }
        }
    }

    private void encode() {
        try {
            ChunkEncoder encoder = new ChunkEncoder();
            while (encodeNextRange(encoder)) {
                // Each call encodes one range.
            }
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
        }
    }

    private boolean encodeNextRange(ChunkEncoder encoder) throws IOException {
        ChunkPosition start;
        Range range;
        KeyRange keys = null;
        synchronized (turn) {
            start = nextStart;
            if (start.isEnd()) {
                return false;
            }
            range = addRange();
            if (start.space() < 0) {
                nextStart = ChunkPosition.FIRST_KEY;
            } else {
                keys = scan.next(RANGE_BYTES);
                nextStart = keys == null ? ChunkPosition.END : endOf(keys);
            }
        }
        if (keys != null) {
            LongConsumer outer = LargeRows.ask(_ -> range.awaitFirst());
            try {
                encoder.encode(checkpoint, keys, start, range);
            } finally {
                LargeRows.ask(outer);
            }
        } else if (start.space() < 0) {
            encoder.encodePreamble(checkpoint, start, range);
        } else {
            range.accept(encoder.last(start));
        }
        range.complete();
        return true;
    }

    private static ChunkPosition endOf(KeyRange keys) {
        return ChunkPosition.after(keys.keys().get(keys.keys().size() - 1));
    }

    private synchronized Range addRange() throws IOException {
        for (requireOpen(); ranges.size() == rangesMax; requireOpen()) {
            await();
        }
        Range range = new Range();
        ranges.add(range);
        return range;
    }

    private synchronized void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
        notifyAll();
    }

    private synchronized void requireOpen() throws IOException {
        if (isClosed) {
            throw new InterruptedIOException("the snapshot was cancelled");
        }
        if (failure != null) {
            throw new IOException("cannot encode the snapshot: " + failure.getMessage(), failure);
        }
    }

    @SuppressWarnings("WaitNotInLoop") // the callers loop
    private synchronized void await() throws IOException {
        try {
            wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while encoding a snapshot");
        }
    }

    /** Makes {@link #next} fail, and stops the threads. It does not block, and may be called from any thread. */
    public synchronized void cancel() {
        isClosed = true;
        notifyAll();
    }

    @Override
    public void close() {
        cancel();
        heap.close();
        scan.close();
    }

    /** The chunks of one range that have not been consumed yet. */
    private final class Range implements ChunkEncoder.Output {
        final Deque<Chunk> chunks = new ArrayDeque<>();
        boolean isComplete;

        @Override
        public void accept(Chunk chunk) throws IOException {
            synchronized (ChunkSource.this) {
                for (requireOpen(); chunks.size() == chunksPerRange; requireOpen()) {
                    await();
                }
                chunks.add(chunk);
                ChunkSource.this.notifyAll();
            }
        }

        @Override
        public void requireOpen() throws IOException {
            ChunkSource.this.requireOpen();
        }

        /**
         * Only the range that is being sent may reserve heap for a large element. A later one would hold it until its turn,
         * while an earlier one waits for it.
         */
        void awaitFirst() {
            synchronized (ChunkSource.this) {
                try {
                    for (requireOpen(); ranges.peek() != this; requireOpen()) {
                        await();
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }

        void complete() {
            synchronized (ChunkSource.this) {
                isComplete = true;
                ChunkSource.this.notifyAll();
            }
        }
    }
}
