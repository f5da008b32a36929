package io.cairn.server.heap.paths;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import io.cairn.server.Main;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.Recording;
import jdk.jfr.StackTrace;

/**
 * The main class of a server that records its heap for a {@link HeapAudit}. It writes the recording to the file that a line
 * of its standard input names.
 *
 * <p>A thread compares the heap in use with the reservations once per millisecond. If the difference is too large, it may
 * be garbage, so the thread forces a collection and compares what is still live. A peak that is shorter than a sample can
 * be missed, but a finding is never false. For each, it writes a heap dump to the directory {@code CAIRN_HEAP_DUMPS}, if that
 * variable is set.
 */
public final class AuditedServer {
    static final String ALLOCATION = "jdk.ObjectAllocationOutsideTLAB";
    static final String RESERVED = "cairn.Reserved";
    static final String EXCESS = "cairn.Excess";

    /** What may be live without a reservation: this JVM when it is idle, which takes 18 MB, and the caches and buffers of a fixed size. */
    private static final long UNRESERVED_BYTES = 34 << 20;

    /** Reservations can overdraw the budget, but a collector cannot work in a heap that is full. */
    private static final long MAX_LIVE_BYTES = HeapLimit.heapBytes() / 8 * 7;

    /** A thread may refer to bytes for a moment after it has released them, so a reservation counts for this many samples. */
    private static final int GRACE_SAMPLES = 200;

    private static final long STEP_BYTES = 2 << 20;

    private static final List<MemoryPoolMXBean> POOLS = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();

    /** The largest sum of the reservations between two samples. */
    @Name(RESERVED)
    @StackTrace(false)
    static final class Reserved extends Event {
        long bytes;
    }

    /** A collection has left more than was allowed. */
    @Name(EXCESS)
    @StackTrace(false)
    static final class Excess extends Event {
        long bytes;
        String description = "";
    }

    private AuditedServer() {}

    public static void main(String[] args) {
        Recording recording = new Recording();
        recording.enable(ALLOCATION).withStackTrace();
        recording.enable(Reserved.class);
        recording.enable(Excess.class);
        recording.start();
        Threads.daemon("audit", AuditedServer::sample).start();
        Threads.daemon("audit-dump", () -> dump(recording)).start();
        Main.main(args);
    }

    private static void dump(Recording recording) {
        try {
            Path file = Path.of(new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine());
            Path unfinished = Path.of(file + ".tmp");
            recording.dump(unfinished);
            Files.move(unfinished, file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void sample() {
        HeapBudget budget = HeapBudget.PROCESS;
        Runtime runtime = Runtime.getRuntime();
        long[] peaks = new long[GRACE_SAMPLES];
        long reportedBytes = 0; // so that a lasting excess does not cause a collection per sample
        Reserved reserved = new Reserved();
        reserved.begin();
        for (int sample = 0; ; sample = (sample + 1) % peaks.length) {
            LockSupport.parkNanos(1_000_000);
            Reserved next = new Reserved();
            next.begin(); // The intervals overlap, so that each moment is in one whose peak includes it.
            synchronized (budget) {
                reserved.bytes = budget.peakBytes();
                budget.resetPeak();
            }
            if (reserved.bytes > 0) {
                reserved.commit();
            }
            peaks[sample] = reserved.bytes;
            long recentBytes = LongStream.of(peaks).max().orElseThrow();
            reserved = next;
            long suspectedBytes = excess(runtime.totalMemory() - runtime.freeMemory(), recentBytes);
            if (suspectedBytes > reportedBytes + STEP_BYTES) {
                reportedBytes = collect(budget, recentBytes, reportedBytes);
            } else if (suspectedBytes <= 0) {
                reportedBytes = 0;
            }
        }
    }

    private static long excess(long liveBytes, long reservedBytes) {
        return liveBytes - Math.min(reservedBytes + UNRESERVED_BYTES, MAX_LIVE_BYTES);
    }

    /** Returns the excess that a collection leaves, and records it if it has grown. */
    private static long collect(HeapBudget budget, long recentBytes, long reportedBytes) {
        synchronized (budget) { // no reservation changes meanwhile
            System.gc();
            long liveBytes = POOLS.stream()
                    .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                    .sum();
            Excess event = new Excess();
            event.bytes = excess(liveBytes, Math.max(recentBytes, budget.peakBytes()));
            if (event.bytes > reportedBytes) {
                event.description =
                        (liveBytes >> 20) + " MB are live with the reservations " + reservations(budget) + stacks();
                event.commit();
                dumpHeap();
            }
            return Math.max(0, event.bytes);
        }
    }

    private static void dumpHeap() {
        String directory = System.getenv("CAIRN_HEAP_DUMPS");
        try {
            if (directory != null) {
                ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                        .dumpHeap(Path.of(directory, Instant.now() + ".hprof").toString(), true);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> reservations(HeapBudget budget) {
        return Stream.of(HeapLimit.values())
                .filter(consumer -> budget.reservedBytes(consumer) >= 1 << 20)
                .map(consumer -> consumer + " " + (budget.reservedBytes(consumer) >> 20) + " MB")
                .toList();
    }

    /** Describes the threads that are deep in the server's code. */
    private static String stacks() {
        return Thread.getAllStackTraces().values().stream()
                .map(stack -> HeapAudit.ownFrames(
                        Stream.of(stack).map(frame -> frame.getClassName() + "." + frame.getMethodName())))
                .filter(frames -> frames.size() == HeapAudit.FRAMES)
                .map(frames -> "\n    " + String.join(" < ", frames))
                .distinct()
                .collect(Collectors.joining());
    }
}
