package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.platform.threads.Threads;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetches rows into the block cache when a collection is read by point lookups in key order.
 *
 * <p>Readers report their position through {@link #reading}. A cache miss starts a <b>stream</b>. After a second miss
 * further along the same collection, the {@code rows-read-ahead} thread reads the following rows. It then stays ahead:
 * when the reader passes the middle of the last prefetched range, twice as much is prefetched, up to a limit. A single
 * miss prefetches nothing, so reading single elements of many collections costs nothing extra.
 *
 * <p>Streams are kept in a lossy hash table, where a collision costs only cache misses. Correctness does not depend on
 * this class.
 *
 * <p>The row cache is not filled, because it would hold elements that are about to be popped.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReadAhead {
    private static final Logger LOG = LoggerFactory.getLogger(ReadAhead.class);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int STREAMS = 256;
    private static final int QUEUED_MAX = 64;

    /** The size of a stream's first prefetch. */
    static final long FIRST_BYTES = 256 << 10;

    /** Reads the rows between two keys, in either direction; see {@link RocksDatabase#warm}. */
    @FunctionalInterface
    public interface Walk {
        /** Reads about {@code bytes} bytes and returns how far it got. */
        Reach warm(Family family, byte[] from, byte[] last, long bytes);
    }

    /**
     * How far a prefetch got.
     *
     * @param middle the key of a row about halfway
     * @param end the key of the last row read, or null if no more rows follow
     */
    public record Reach(byte[] middle, byte @Nullable [] end) {}

    /**
     * The state of one sequential reader.
     *
     * @param collection the first eight bytes of the keys
     * @param next the key after which the next prefetch is triggered; null while one is in progress
     * @param end where the next prefetch starts; null before the first one, when {@code next} is the key of the first
     *     miss
     * @param bytes the size of the last prefetch
     */
    private record Stream(
            Family family,
            long collection,
            boolean backward,
            byte @Nullable [] next,
            byte @Nullable [] end,
            long bytes) {
        boolean isOf(Family otherFamily, long otherCollection, boolean otherBackward) {
            return collection == otherCollection && family == otherFamily && backward == otherBackward;
        }

        boolean isPassedBy(byte[] key, byte[] mark) {
            int order = Arrays.compareUnsigned(key, mark);
            return backward ? order < 0 : order > 0;
        }
    }

    private record Task(int slot, Stream stream, byte[] from, byte[] last) {}

    private final AtomicReferenceArray<@Nullable Stream> streams = new AtomicReferenceArray<>(STREAMS);
    private final BlockingQueue<Task> tasks = new ArrayBlockingQueue<>(QUEUED_MAX);
    private final Walk walk;
    private final long bytesMax;
    private final Thread thread;
    private final LongAdder walks = new LongAdder();
    private final LongAdder bytesAsked = new LongAdder();
    private volatile boolean closed;

    /** Starts the prefetch thread, which reads at most {@code bytesMax} bytes at a time. */
    public ReadAhead(Walk walk, long bytesMax) {
        this.walk = walk;
        this.bytesMax = bytesMax;
        this.thread = Threads.startDaemon("rows-read-ahead", this::work);
    }

    // ---- readers

    /**
     * Reports that the caller is reading {@code key} and will continue towards {@code last}.
     *
     * @param missed whether the row was not in memory
     */
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        if (key.length < Long.BYTES || last.length < Long.BYTES) {
            return;
        }
        long collection = (long) LONG.get(key, 0);
        int slot = slot(collection);
        Stream stream = streams.get(slot);
        if (stream == null && !missed) {
            return;
        }
        boolean backward = Arrays.compareUnsigned(key, last) > 0;
        if (stream == null || !stream.isOf(family, collection, backward)) {
            if (missed) {
                streams.set(slot, new Stream(family, collection, backward, key, null, 0));
            }
            return;
        }
        advance(slot, stream, key, last, missed);
    }

    private void advance(int slot, Stream stream, byte[] key, byte[] last, boolean missed) {
        byte[] next = stream.next();
        if (next == null) {
            return; // a prefetch is in progress
        }
        byte[] end = stream.end();
        if (stream.isPassedBy(key, next) && (end != null || missed)) {
            long bytes = Math.min(bytesMax, Math.max(FIRST_BYTES, 2 * stream.bytes()));
            begin(slot, stream, end == null || stream.isPassedBy(key, end) ? key : end, last, bytes);
        } else if (missed && !Arrays.equals(key, next)) {
            streams.compareAndSet(
                    slot, stream, new Stream(stream.family(), stream.collection(), stream.backward(), key, null, 0));
        }
    }

    private void begin(int slot, Stream stream, byte[] from, byte[] last, long bytes) {
        Stream inProgress = new Stream(stream.family(), stream.collection(), stream.backward(), null, null, bytes);
        if (streams.compareAndSet(slot, stream, inProgress) && !tasks.offer(new Task(slot, inProgress, from, last))) {
            streams.compareAndSet(slot, inProgress, null);
        }
    }

    private static int slot(long collection) {
        return (int) (collection ^ collection >>> 32) & STREAMS - 1;
    }

    // ---- the thread

    private void work() {
        try {
            while (!closed) {
                Task task = tasks.take();
                streams.compareAndSet(task.slot(), task.stream(), prefetch(task));
            }
        } catch (InterruptedException e) {
            if (!closed) {
                LOG.warn("read-ahead thread was interrupted; read-ahead is disabled", e);
            }
        }
    }

    /** Runs a prefetch and returns the stream's new state, or null if the stream has ended. */
    private @Nullable Stream prefetch(Task task) {
        Stream stream = task.stream();
        walks.increment();
        bytesAsked.add(stream.bytes());
        try {
            Reach reach = walk.warm(stream.family(), task.from(), task.last(), stream.bytes());
            byte[] end = reach.end();
            return end == null
                    ? null
                    : new Stream(
                            stream.family(),
                            stream.collection(),
                            stream.backward(),
                            reach.middle(),
                            end,
                            stream.bytes());
        } catch (RuntimeException | Error e) {
            // The reader will hit the same error and report it.
            LOG.debug("read-ahead failed family={}", stream.family(), e);
            return null;
        }
    }

    /** Stops the thread and waits for any prefetch in progress. */
    public void close() {
        closed = true;
        thread.interrupt(); // it is waiting for a task, or is in native code, which ignores interrupts
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- statistics

    public void stats(Map<String, Long> stats) {
        stats.put("ahead_walks", walks.sum());
        stats.put("ahead_bytes", bytesAsked.sum());
    }
}
