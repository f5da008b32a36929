package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.QueuedReads;
import io.cairn.engine.rows.aio.Pages;
import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.engine.rows.sst.BlockCursor;
import io.cairn.engine.rows.sst.BlockHandle;
import io.cairn.engine.rows.sst.Decompressor;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs batches of lookups. In each round it advances them as far as cached blocks allow, submits the reads
 * of all missing blocks together, and searches those that have arrived. Lookups that need the same block share its read.
 *
 * <p>After an unexpected failure it aborts all its batches, and stops.
 *
 * <p><i>Thread-safe.</i>
 */
final class PointThread {
    private static final Logger LOG = LoggerFactory.getLogger(PointThread.class);

    /** The reads of a round are submitted after this many lookups, even if more batches keep arriving. */
    private static final int MAX_STEPS = 256;

    /** The interval between the samples for {@link BlockingSubmissions}, each of which costs two system calls. */
    private static final long SAMPLE_NANOS = 2_000_000;

    /**
     * What the threads of a reader have in common.
     *
     * @param maxRowsBytes the size of the largest data block that is worth reading
     */
    record Shared(
            BlockCache cache,
            OpenTables files,
            DiskReads diskReads,
            PointCounts counts,
            BlockingSubmissions submissions,
            int maxRowsBytes,
            boolean readsSectors,
            int threads) {}

    /** The read of one block, and the first lookup that waits for it. */
    private static final class Read {
        final long address;
        final long begunNanos;
        PointLookup waiting;

        Read(long address, long begunNanos, PointLookup waiting) {
            this.address = address;
            this.begunNanos = begunNanos;
            this.waiting = waiting;
        }
    }

    private final Shared shared;
    private final Queue<PointBatch> started = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isAsleep = new AtomicBoolean();
    private final ReadQueue<Read> queue;
    private final Thread thread;
    private volatile boolean isStopped;

    // Confined to the thread.
    private final Decompressor decompressor = new Decompressor();
    private final Pages plain;
    private final QueuedReads measured;
    private final QueueDepth depth;
    private final BlockCursor cursor = new BlockCursor();
    private final Block content = new Block();
    private final Set<PointBatch> active = new HashSet<>();
    private final Deque<PointLookup> ready = new ArrayDeque<>();
    private final Map<Long, Read> inFlight = new LinkedHashMap<>(); // oldest first
    private final List<OpenTables.Pin> pinned = new ArrayList<>();
    private @Nullable Read lastAdded;
    private boolean isFull;
    private long nowNanos;
    private long sampledNanos = Stopwatch.nanos();
    private int hits;

    @SuppressWarnings("NullAway") // the queue and the thread only store the reference
    PointThread(String name, Shared shared) throws IOException {
        this.shared = shared;
        this.measured = new QueuedReads(shared.diskReads);
        this.depth = new QueueDepth(shared.threads, ReadQueue.MAX_READS);
        List<Runnable> undo = new ArrayList<>(List.of(decompressor::close));
        try {
            this.queue = new ReadQueue<>(shared.readsSectors, this::arrived);
            undo.add(queue::close);
            this.plain = new Pages(shared.maxRowsBytes);
            undo.add(plain::close);
            this.thread = Threads.startDaemon(name, this::run);
            undo.clear();
        } finally {
            undo.forEach(Runnable::run); // a failed start is repeated for as long as the server runs
        }
    }

    /** Queues a batch, whose future is completed even if the thread stops. It does not block. */
    void start(PointBatch batch) {
        started.add(batch);
        if (isStopped) {
            finishAll(started);
        } else if (isAsleep.get() && isAsleep.compareAndSet(true, false)) {
            queue.wake();
        }
    }

    boolean isStopped() {
        return isStopped;
    }

    /** Aborts all batches, and waits for the reads in flight. */
    void stop() {
        isStopped = true;
        queue.wake();
        Threads.join(thread);
    }

    private void run() {
        try {
            ReadQueue.deferWakeups();
            while (!isStopped) {
                round();
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("the point reader has failed, and will be started again", e);
        } finally {
            isStopped = true;
            active.forEach(PointBatch::finish);
            finishAll(started);
            queue.close();
            inFlight.values().forEach(read -> measured.end(read, read.begunNanos, Stopwatch.nanos()));
            shared.files.unpin(pinned);
            plain.close();
            decompressor.close();
        }
    }

    private static void finishAll(Queue<PointBatch> batches) {
        for (PointBatch batch = batches.poll(); batch != null; batch = batches.poll()) {
            batch.finish();
        }
    }

    private void round() throws IOException {
        nowNanos = Stopwatch.nanos();
        for (int steps = 0; steps < MAX_STEPS && !isFull && (!ready.isEmpty() || admit()); steps++) {
            advance(ready.remove());
        }
        shared.counts.blockHits.add(hits);
        hits = 0;
        Read sampled = nowNanos - sampledNanos >= SAMPLE_NANOS ? lastAdded : null;
        long sleptBefore = sampled == null ? 0 : queue.sleeps();
        submit();
        long slept = sampled == null ? 0 : queue.sleeps() - sleptBefore;
        nowNanos = Stopwatch.nanos();
        boolean hasArrived = queue.reap();
        if (sampled != null) {
            shared.submissions.sample(slept, !inFlight.containsKey(sampled.address));
            sampledNanos = nowNanos;
        }
        measured.pendingAt(nowNanos);
        if (!hasArrived) {
            sleep();
        } else if (!inFlight.isEmpty()) {
            measured.oldestBeganAt(inFlight.values().iterator().next().begunNanos);
        }
    }

    /** Makes the lookups of the next batch ready, or returns false if there is none. */
    private boolean admit() {
        PointBatch batch = started.poll();
        if (batch == null) {
            return false;
        }
        active.add(batch);
        for (KeyLookup key : batch.keys()) {
            if (key != null) {
                batch.begun();
                ready.add(new PointLookup(key, batch));
            }
        }
        return true;
    }

    private void advance(PointLookup lookup) throws IOException {
        while (lookup.needsBlock()) {
            long address = lookup.table().address(lookup.block());
            boolean needsRows = lookup.needsRows();
            if (address < 0 || lookup.block().bytes() > (needsRows ? shared.maxRowsBytes : BlockRing.MAX_BLOCK_BYTES)) {
                lookup.decline();
            } else if (needsRows
                    ? shared.cache.findRows(lookup.family(), address, content)
                    : shared.cache.findPartition(address, content)) {
                hits++;
                lookup.accept(content, cursor);
            } else if (awaitRead(lookup, address)) {
                return;
            }
        }
        shared.counts.ended(lookup.key());
        if (lookup.batch().ended()) {
            active.remove(lookup.batch());
        }
    }

    /** Makes a lookup wait for its block or for room in the queue. Returns false if it has been declined instead. */
    private boolean awaitRead(PointLookup lookup, long address) {
        Read read = inFlight.get(address);
        if (read != null) {
            lookup.nextWaiting = read.waiting;
            read.waiting = lookup;
            return true;
        }
        long offset = lookup.block().offset();
        int bytes = (int) lookup.block().bytes() + BlockHandle.TRAILER_BYTES;
        if (!depth.allowsMoreThan(queue.pending()) || !queue.hasRoom(offset, bytes)) {
            isFull = true;
            ready.addFirst(lookup);
            return true;
        }
        read = new Read(address, nowNanos, lookup);
        lookup.nextWaiting = null;
        inFlight.put(address, read);
        measured.begin(nowNanos); // opening the file can hang too
        OpenTables.Pin pin = shared.files.pin(lookup.table());
        if (pin == null) {
            end(read);
            lookup.decline();
            return false;
        }
        pinned.add(pin);
        queue.add(read, pin.file, offset, bytes);
        lastAdded = read;
        return true;
    }

    private void submit() {
        if (lastAdded != null) {
            measured.submitting(lastAdded, Stopwatch.nanos());
            lastAdded = null;
            queue.submit();
            shared.files.unpin(pinned);
            pinned.clear();
        }
    }

    private void sleep() {
        isAsleep.set(!isFull);
        if (isFull || (ready.isEmpty() && started.isEmpty())) {
            queue.sleep();
            measured.pendingAt(Stopwatch.nanos());
        }
        isAsleep.set(false);
    }

    private void end(Read read) {
        inFlight.remove(read.address);
        measured.end(read, read.begunNanos, nowNanos);
    }

    private void arrived(Read read, int at) {
        end(read);
        depth.ended(nowNanos - read.begunNanos);
        isFull = false;
        shared.counts.blockReads.increment();
        boolean isDecoded = at >= 0 && decode(read.waiting, at);
        BlockCache.Kind kind = null;
        for (PointLookup lookup = read.waiting; lookup != null; lookup = lookup.nextWaiting) {
            lookup.key().waitedForRead(nowNanos);
            if (isDecoded) {
                kind = lookup.accept(content, cursor);
            } else {
                lookup.decline();
            }
            ready.addFirst(lookup);
        }
        try {
            if (kind != null) {
                shared.cache.add(kind, read.address, content);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Verifies and decompresses the block that a lookup needs into {@link #content}, or returns false. */
    private boolean decode(PointLookup lookup, int at) {
        ByteBuffer stored = queue.buffer();
        int bytes = (int) lookup.block().bytes();
        if (!lookup.layout().isIntact(lookup.block(), stored, at)) {
            return false;
        }
        if (!Decompressor.isCompressed(stored, at, bytes)) {
            content.set(stored, at, bytes, null, 0);
            return true;
        }
        if (!Decompressor.isSupported(stored, at, bytes)) {
            lookup.table().unsupported();
            return false;
        }
        try {
            content.set(plain.buffer(), 0, decompressor.decompress(stored, at, bytes, plain.buffer()), null, 0);
            return true;
        } catch (RuntimeException e) {
            LOG.debug("a block is left to RocksDB file={}", lookup.table().path(), e);
            return false;
        }
    }
}
