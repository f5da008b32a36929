package io.cairn.server.replication.check;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.snapshot.digest.KeyDigests;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One check on this node: a checkpoint, and the requests for digests of it, of which one is in progress at a time.
 *
 * <p>{@link #run} owns the checkpoint. Whether it is waiting or reading, it looks for a reason to end the check ten
 * times per second, so nothing else has to know that a checkpoint is open.
 *
 * <p><i>Thread-safe.</i>
 */
final class Check {
    private static final Logger LOG = LoggerFactory.getLogger(Check.class);
    private static final long POLL_NANOS = 100_000_000;
    private static final long THROTTLE_STEP_BYTES = 16 << 10;

    /** Time without reading, such as between two requests, is credited up to this much. */
    private static final long BURST_NANOS = 50_000_000;

    /** Creates the checkpoint, on the check thread. */
    interface Source {
        Checkpoint open() throws IOException;
    }

    private record Request(RangeDigest.Mode mode, long nowMillis, byte[] from, byte[] to) {}

    private final String id;
    private final Clock clock;
    private final long bytesPerSecond;
    private final long timeoutSeconds;
    private final Supplier<@Nullable String> obstacle;

    // Guarded by this.
    private boolean isAtMarker;
    private boolean isFixed; // the content of the checkpoint is determined
    private boolean isBusy = true; // until the client has fetched the result
    private @Nullable Request request;
    private @Nullable Reply result;
    private @Nullable String endReason;
    private boolean isCorrupt; // the check ended because the keys could not be read
    private long heardNanos;
    private long offset;

    // Confined to the check thread.
    private long unthrottledBytes;
    private long dueNanos = Stopwatch.nanos();

    /**
     * @param timeoutSeconds how long the client may be silent
     * @param obstacle returns why the check must end, or null; it takes no locks
     */
    Check(String id, Clock clock, long bytesPerSecond, long timeoutSeconds, Supplier<@Nullable String> obstacle) {
        this.id = id;
        this.clock = clock;
        this.heardNanos = clock.monotonicNanos();
        this.bytesPerSecond = bytesPerSecond;
        this.timeoutSeconds = timeoutSeconds;
        this.obstacle = obstacle;
    }

    String id() {
        return id;
    }

    /** The offset of the checkpoint, or 0 before there is one. */
    synchronized long offset() {
        return offset;
    }

    /** Ends the check, unless it has ended for another reason. */
    synchronized void end(String reason) {
        if (endReason == null) {
            endReason = reason;
            notifyAll();
        }
    }

    synchronized boolean hasEnded() {
        String reason = endReason == null ? obstacle.get() : endReason;
        if (reason != null) {
            end(reason);
        } else if (clock.monotonicNanos() - heardNanos > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
            end("its client was silent for " + timeoutSeconds + " seconds");
        }
        return endReason != null;
    }

    // ---- the client

    /** Notes that the client is alive, and fails if the check has ended. */
    synchronized void heard() {
        if (hasEnded()) {
            throw new CommandException((isCorrupt ? "CORRUPT " : "ERR the check was aborted: ") + endReason);
        }
        heardNanos = clock.monotonicNanos();
    }

    synchronized void submit(RangeDigest.Mode mode, long nowMillis, byte[] from, byte[] to) {
        if (isBusy) {
            throw new CommandException("ERR the previous result has not been fetched with REPLCHECK POLL");
        }
        isBusy = true;
        request = new Request(mode, nowMillis, from, to);
        notifyAll();
    }

    /** Returns the pending result once, or an empty array. */
    synchronized Reply poll() {
        Reply ready = result;
        if (ready == null) {
            return Reply.EMPTY_ARRAY;
        }
        result = null;
        isBusy = false;
        return ready;
    }

    // ---- the applier of a replica

    /** Blocks the caller, which has applied the marker, until later commits can no longer get into the checkpoint. */
    synchronized void holdAtMarker() {
        isAtMarker = true;
        notifyAll();
        await(() -> isFixed);
    }

    // ---- the check thread

    /** Waits until the applier is at the marker, and returns the guard that releases it again. */
    synchronized Consumer<Runnable> awaitMarker() throws IOException {
        require(await(() -> isAtMarker));
        return fix -> {
            fix.run();
            fixed();
        };
    }

    private synchronized void fixed() {
        isFixed = true;
        notifyAll();
    }

    /** Creates the checkpoint and serves requests until the check ends. */
    void run(Source source) {
        try (Checkpoint checkpoint = source.open()) {
            checkpoint.releaseWal();
            opened(checkpoint);
            for (Request next = take(); next != null; next = take()) {
                completed(new RangeDigest(checkpoint, next.mode, next.nowMillis, this::throttle)
                        .read(next.from, next.to));
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            failed(e);
        } finally {
            end("an internal error occurred");
            synchronized (this) {
                LOG.info("replica check ended id={} offset={} reason=\"{}\"", id, offset, endReason);
            }
        }
    }

    private synchronized void failed(Throwable e) {
        if (!hasEnded()) {
            LOG.warn("replica check failed id={}", id, e);
            isCorrupt = e instanceof CorruptStoreException;
            end(e.getMessage() == null ? e.toString() : e.getMessage());
        }
    }

    private synchronized void opened(Checkpoint checkpoint) {
        offset = checkpoint.state().offset();
        LOG.info("replica check started id={} offset={} bytes_per_second={}", id, offset, bytesPerSecond);
        // The digest version and the order of the keys, which nodes must share to be comparable.
        String format = KeyDigests.VERSION + (checkpoint.state().hasSlots() ? " by slot" : " by database");
        completed(Reply.array(List.of(
                Reply.bulk(format),
                Reply.integer(offset),
                Reply.integer(RangeDigest.countedKeys(checkpoint.state())),
                Reply.integer(clock.wallMillis()))));
    }

    private synchronized void completed(Reply reply) {
        result = reply;
    }

    private synchronized @Nullable Request take() {
        Request next = await(() -> request != null) ? request : null;
        request = null;
        return next;
    }

    private void throttle(long bytes) throws IOException {
        unthrottledBytes += bytes;
        if (unthrottledBytes >= THROTTLE_STEP_BYTES) {
            long now = Stopwatch.nanos();
            long lead = Math.max(dueNanos - now, -BURST_NANOS);
            dueNanos = now + lead + (long) (unthrottledBytes * 1e9 / (double) bytesPerSecond);
            unthrottledBytes = 0;
            sleepUntil(dueNanos);
        }
    }

    private synchronized void sleepUntil(long nanos) throws IOException {
        while (!hasEnded() && nanos - Stopwatch.nanos() > 0) {
            pause(Math.min(POLL_NANOS, nanos - Stopwatch.nanos()));
        }
        require(!hasEnded());
    }

    /** Waits for a condition, and returns false if the check has ended. */
    private synchronized boolean await(BooleanSupplier condition) {
        while (!hasEnded() && !condition.getAsBoolean()) {
            pause(POLL_NANOS);
        }
        return endReason == null;
    }

    private synchronized void pause(long nanos) {
        try {
            TimeUnit.NANOSECONDS.timedWait(this, nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end("its thread was interrupted");
        }
    }

    private synchronized void require(boolean isActive) throws IOException {
        if (!isActive) {
            throw new IOException(endReason);
        }
    }
}
