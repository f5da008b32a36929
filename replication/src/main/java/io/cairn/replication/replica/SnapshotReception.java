package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Staging;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Loads a snapshot: the link thread queues its bytes, and a snapshot thread parses them into a staging keyspace.
 *
 * <p>The queue is bounded, and the link stops reading from the socket while it is full. The snapshot thread is faster
 * than most primaries, so it is woken only when enough bytes are queued, and otherwise polls at a short interval.
 *
 * <p><i>Guarded by lock</i>; {@link #run} is confined to a snapshot thread.
 */
final class SnapshotReception implements Runnable {
    /** Callbacks, which run on the snapshot thread. */
    interface Outcome {
        /** The queue can accept more bytes again. */
        void hasSpace();

        /** All keys are stored durably. {@code rest} holds the bytes that followed the snapshot and its EOF mark. */
        void complete(Staging staging, ByteBuffer rest, long keys, long bytes);

        /** Loading failed, and the received data was discarded. */
        void failed(Exception cause);
    }

    private static final long QUEUE_BYTES = 4 << 20;
    private static final long WAKE_BYTES = 256 << 10;
    private static final long POLL_NANOS = 1_000_000;
    private static final int MARK_BYTES = 40;

    private final Engine engine;
    private final String id;
    private final long offset;
    private final byte @Nullable [] mark;
    private final RdbReadOptions options;
    private final Outcome outcome;
    private final SnapshotKeys keys = new SnapshotKeys();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition arrived;
    private final Queue<ByteBuffer> queue = new ArrayDeque<>();
    private long queuedBytes;
    private boolean full;
    private boolean ended;
    private boolean cancelled;
    private boolean starved;

    /** @param mark the EOF mark that follows the snapshot, or null if the link knows its length */
    SnapshotReception(
            Engine engine, String id, long offset, byte @Nullable [] mark, RdbReadOptions options, Outcome outcome) {
        this.engine = engine;
        this.id = id;
        this.offset = offset;
        this.mark = mark;
        this.options = options;
        this.outcome = outcome;
        this.arrived = engine.clock().newCondition(lock);
    }

    SnapshotKeys keys() {
        return keys;
    }

    /** Queues a copy of the bytes. Returns false if the link should stop reading until {@link Outcome#hasSpace}. */
    boolean offer(ByteBuffer bytes) {
        ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        lock.lock();
        try {
            queue.add(copy);
            queuedBytes += copy.remaining();
            full = queuedBytes >= QUEUE_BYTES;
            if (queuedBytes >= WAKE_BYTES) {
                arrived.signal();
            }
            return !full;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the loader is waiting for bytes. If it is not, an idle connection is not the primary's fault. */
    boolean isStarved() {
        lock.lock();
        try {
            return starved && queue.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Signals that the announced length has been reached. */
    void end() {
        lock.lock();
        try {
            ended = true;
            arrived.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Makes {@link #run} fail because the connection was closed. */
    void cancel() {
        lock.lock();
        try {
            cancelled = true;
            arrived.signal();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void run() {
        Staging staging = null;
        try {
            staging = engine.stage(id, offset);
            RdbReader reader = new RdbReader(this::take, options);
            reader.read(staging.sink(), keys);
            ByteBuffer rest = withoutMark(reader.rest());
            staging.complete(keys.streamDb());
            outcome.complete(staging, rest, reader.keys(), reader.position());
        } catch (IOException | RuntimeException e) {
            if (staging != null) {
                staging.close();
            }
            outcome.failed(e);
        }
    }

    private int take(ByteBuffer into) throws IOException {
        boolean hasSpaceAgain = false;
        int taken = 0;
        lock.lock();
        try {
            starved = queue.isEmpty();
            while (queue.isEmpty() && !ended && !cancelled) {
                arrived.awaitNanos(POLL_NANOS);
            }
            starved = false;
            if (cancelled) {
                throw new IOException("connection to the primary was closed during the snapshot transfer");
            }
            ByteBuffer first = queue.peek();
            if (first == null) {
                return -1;
            }
            taken = Math.min(first.remaining(), into.remaining());
            into.put(first.slice(first.position(), taken));
            first.position(first.position() + taken);
            if (!first.hasRemaining()) {
                queue.remove();
            }
            queuedBytes -= taken;
            if (full && queuedBytes < QUEUE_BYTES / 2) {
                full = false;
                hasSpaceAgain = true;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while receiving a snapshot", e);
        } finally {
            lock.unlock();
        }
        if (hasSpaceAgain) {
            outcome.hasSpace();
        }
        return taken;
    }

    private ByteBuffer withoutMark(ByteBuffer rest) throws IOException {
        byte[] expected = mark;
        if (expected == null) {
            requireNoMore(rest);
            return rest;
        }
        ByteBuffer all = ByteBuffer.allocate(Math.max(rest.remaining(), MARK_BYTES) + (64 << 10))
                .put(rest);
        while (all.position() < MARK_BYTES) {
            if (take(all) < 0) {
                throw new IOException("snapshot is not followed by its EOF mark");
            }
        }
        all.flip();
        byte[] found = new byte[MARK_BYTES];
        all.get(found);
        if (!java.util.Arrays.equals(found, expected)) {
            throw new IOException("snapshot is followed by \"" + new String(found, StandardCharsets.ISO_8859_1)
                    + "\" instead of its EOF mark");
        }
        return all.slice();
    }

    /** Rejects extra bytes within the announced length. Treating them as stream data would shift all later offsets. */
    private void requireNoMore(ByteBuffer rest) throws IOException {
        if (rest.hasRemaining() || take(ByteBuffer.allocate(1)) >= 0) {
            throw new IOException("snapshot is shorter than its announced length");
        }
    }
}
