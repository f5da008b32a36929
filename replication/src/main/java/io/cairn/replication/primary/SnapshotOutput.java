package io.cairn.replication.primary;

import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.snapshot.rdb.RdbOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Passes the bytes of a snapshot to the connection's thread, as fast as the replica and the throttle allow.
 *
 * <p>{@link #send} and {@link #write} are called by the snapshot thread.
 *
 * <p><i>Guarded by lock.</i>
 */
final class SnapshotOutput implements RdbOutput {
    private final PeerChannel peer;
    private final long timeoutMillis;
    private final SnapshotThrottle throttle;
    private final Clock clock;
    private final LongSupplier walBytes;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed;
    private boolean canSend = true;
    private boolean cancelled;
    private volatile boolean hasTimedOut;
    private volatile boolean isReplicaBusy;
    private volatile long loopMillis;
    private long sentBytes; // confined to the snapshot thread
    private boolean allowsKeepalive = true; // confined to the connection's thread

    /** @param walBytes the WAL that has been written since the checkpoint */
    SnapshotOutput(
            PeerChannel peer, long timeoutMillis, SnapshotThrottle throttle, Clock clock, LongSupplier walBytes) {
        this.peer = peer;
        this.timeoutMillis = timeoutMillis;
        this.throttle = throttle;
        this.clock = clock;
        this.walBytes = walBytes;
        this.changed = clock.newCondition(lock);
    }

    long sentBytes() {
        return sentBytes;
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
        send(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip(), false);
    }

    /**
     * Waits until the bytes may be sent, and hands the buffer over.
     *
     * @param keepaliveMayFollow whether the replica ignores a newline after these bytes
     */
    void send(ByteBuffer bytes, boolean keepaliveMayFollow) throws IOException {
        lock.lock();
        try {
            awaitWritable();
            pause(throttle.yieldMillis(loopMillis, walBytes.getAsLong()));
            for (long wait = throttle.acquire(bytes.remaining());
                    wait > 0;
                    wait = throttle.acquire(bytes.remaining())) {
                pause(wait);
            }
            canSend = false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while sending a snapshot", e);
        } finally {
            lock.unlock();
        }
        sentBytes += bytes.remaining();
        long submittedMillis = clock.monotonicMillis();
        peer.execute(() -> {
            loopMillis = clock.monotonicMillis() - submittedMillis;
            allowsKeepalive = keepaliveMayFollow;
            peer.send(bytes);
            if (peer.isWritable()) {
                writable();
            }
        });
    }

    private void awaitWritable() throws IOException, InterruptedException {
        isReplicaBusy = false;
        long left = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        while (!canSend && !cancelled) {
            if (left <= 0 && !isReplicaBusy) {
                hasTimedOut = true;
                throw new IOException("the replica read no data for " + timeoutMillis + " ms");
            }
            if (left <= 0) {
                isReplicaBusy = false;
                left = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
            }
            left = changed.awaitNanos(left);
        }
    }

    /** Waits for the given time, and throws as soon as the connection is closed. */
    private void pause(long millis) throws IOException, InterruptedException {
        for (long left = TimeUnit.MILLISECONDS.toNanos(millis); left > 0 && !cancelled; ) {
            left = changed.awaitNanos(left);
        }
        if (cancelled) {
            throw new IOException("the connection to the replica was closed");
        }
    }

    /** Signals that the connection is writable again. */
    void writable() {
        lock.lock();
        try {
            canSend = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Extends the timeout, because the replica is alive and has stopped reading only to load what it has. */
    void replicaIsBusy() {
        isReplicaBusy = true;
    }

    /** Whether sending failed because the replica read nothing. */
    boolean hasTimedOut() {
        return hasTimedOut;
    }

    /** Whether a newline may be sent now. Called on the connection's thread. */
    boolean allowsKeepalive() {
        return allowsKeepalive;
    }

    /** Makes sending fail with an exception. */
    void cancel() {
        lock.lock();
        try {
            cancelled = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
