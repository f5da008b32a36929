package io.cairn.platform.files;

import io.cairn.platform.time.CallLatency;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the writes and syncs below one data directory where they happen: in the files of a WAL and in {@link
 * LocalFiles}. These find the measure by the path, so their callers need not know of it.
 *
 * <p>A <em>state file</em> is a file in the data directory itself, such as the state of the failover protocol.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DiskCalls implements AutoCloseable {
    /** Shorter calls are normal. A healthy volume can be busy with them all the time. */
    private static final long SLOW_WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long SLOW_SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final List<DiskCalls> WATCHED = new CopyOnWriteArrayList<>();
    private static final DiskCalls ELSEWHERE = new DiskCalls(Path.of(""));

    /** A call that ends with a sync. */
    interface Sync {
        void run() throws IOException;
    }

    private final Path directory;
    private final CallLatency writeLatency = new CallLatency();
    private final CallLatency syncLatency = new CallLatency();
    private final AtomicInteger stateFileSyncs = new AtomicInteger();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong syncs = new AtomicLong();
    private final AtomicLong slowNanos = new AtomicLong();

    private DiskCalls(Path directory) {
        this.directory = directory;
    }

    /** Measures the calls below a directory until {@link #close}. Files of a WAL that is already open are left out. */
    public static DiskCalls watch(Path directory) {
        DiskCalls calls = new DiskCalls(absolute(directory));
        WATCHED.add(calls);
        return calls;
    }

    /** Returns the measure of the directory that contains a path, or one that nobody reads. */
    static DiskCalls of(Path path) {
        Path absolute = absolute(path);
        return WATCHED.stream()
                .filter(calls -> absolute.startsWith(calls.directory))
                .findFirst()
                .orElse(ELSEWHERE);
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** Runs and measures the sync of a file or a directory. */
    static void sync(Path path, Sync call) throws IOException {
        DiskCalls calls = of(path);
        int stateFiles = absolute(path).getNameCount() <= calls.directory.getNameCount() + 1 ? 1 : 0;
        calls.stateFileSyncs.addAndGet(stateFiles);
        try {
            calls.sync(call);
        } finally {
            calls.stateFileSyncs.addAndGet(-stateFiles);
        }
    }

    void sync(Sync call) throws IOException {
        long begunNanos = Stopwatch.nanos();
        call.run();
        syncs.incrementAndGet();
        record(syncLatency, begunNanos, SLOW_SYNC_NANOS);
    }

    /** Records a write that has just returned. */
    void wrote(long begunNanos) {
        writes.incrementAndGet();
        record(writeLatency, begunNanos, SLOW_WRITE_NANOS);
    }

    private void record(CallLatency latency, long begunNanos, long minSlowNanos) {
        long endedNanos = Stopwatch.nanos();
        latency.record(begunNanos, endedNanos);
        if (endedNanos - begunNanos >= minSlowNanos) {
            slowNanos.addAndGet(endedNanos - begunNanos);
        }
    }

    /** Returns whether a state file, or the directory itself, is being synced. */
    public boolean isSyncingStateFile() {
        return stateFileSyncs.get() > 0;
    }

    /** Returns the number of writes that have succeeded. A large append takes one for each megabyte. */
    public long writes() {
        return writes.get();
    }

    /** Returns the number of syncs that have succeeded. */
    public long syncs() {
        return syncs.get();
    }

    /** Returns the total duration of the slow calls that have returned. */
    public long slowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(slowNanos.get());
    }

    /** Returns the {@linkplain CallLatency sustained latency} of writes to the WAL. */
    public long writeLatencyMillis() {
        return writeLatency.millis(Stopwatch.nanos());
    }

    /** Returns the {@linkplain CallLatency sustained latency} of syncs. */
    public long syncLatencyMillis() {
        return syncLatency.millis(Stopwatch.nanos());
    }

    @Override
    public void close() {
        WATCHED.remove(this);
    }
}
