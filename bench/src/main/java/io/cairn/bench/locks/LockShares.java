package io.cairn.bench.locks;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordedStackTrace;
import jdk.jfr.consumer.RecordingFile;

/**
 * The samples of a recording that were taken under each lock. All threads count, except those of the JIT compiler. A
 * sample counts for every lock that it holds, and all instances of a lock count together.
 *
 * <p><i>Immutable.</i>
 */
public record LockShares(long samples, Map<String, Long> samplesByLock) {
    /** Native locks are known by their functions, which also do some work outside of the lock. */
    private static final Map<String, Pattern> NATIVE_LOCKS = Map.of(
            "malloc",
            Pattern.compile("(__GI_)?(__libc_|_int_)?(malloc|calloc|realloc|c?free|(posix_)?memalign)"),
            "block cache",
            Pattern.compile("rocksdb::lru_cache::LRUCacheShard::.*"));

    /** The caller of these does not hold its own monitor, but waits for it or has just released it. */
    private static final Pattern OUTSIDE_MONITOR =
            Pattern.compile("JVM_MonitorWait|ObjectMonitor::(enter|exit|spin_enter|TrySpin|try_spin).*");

    record Frame(String className, String name, String descriptor, int line) {}

    /** Reads a recording of the server in a jar. */
    public static LockShares read(Path recording, Path jar) throws IOException {
        IdentityHashMap<RecordedStackTrace, Long> stacks = new IdentityHashMap<>();
        for (RecordedEvent event : RecordingFile.readAllEvents(recording)) {
            if (event.getEventType().getName().equals("jdk.ExecutionSample") && event.getStackTrace() != null) {
                stacks.merge(event.getStackTrace(), 1L, Long::sum);
            }
        }
        long samples = 0;
        Map<String, Long> byLock = new TreeMap<>();
        try (URLClassLoader classes = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
            LockRegions regions = new LockRegions(classes);
            for (Map.Entry<RecordedStackTrace, Long> stack : stacks.entrySet()) {
                List<Frame> frames = frames(stack.getKey());
                if (frames.stream().noneMatch(frame -> frame.name.startsWith("CompileBroker::"))) {
                    samples += stack.getValue();
                    held(frames, regions).forEach(lock -> byLock.merge(lock, stack.getValue(), Long::sum));
                }
            }
        }
        return new LockShares(samples, byLock);
    }

    private static List<Frame> frames(RecordedStackTrace stack) {
        return stack.getFrames().stream()
                .map(frame -> {
                    RecordedMethod method = frame.getMethod();
                    return new Frame(
                            method.getType().getName(),
                            method.getName(),
                            method.getDescriptor(),
                            Math.max(0, frame.getLineNumber()));
                })
                .toList();
    }

    /** Returns the locks of a stack, whose innermost frame is the first. */
    static Set<String> held(List<Frame> stack, LockRegions regions) {
        Set<String> held = new HashSet<>();
        boolean isOutside = false;
        for (Frame frame : stack) {
            NATIVE_LOCKS.forEach((lock, functions) -> {
                if (functions.matcher(frame.name).matches() && frame.line == 0) {
                    held.add(lock);
                }
            });
            isOutside |= OUTSIDE_MONITOR.matcher(frame.name).matches();
            if (frame.className.startsWith("io.")) { // Cairn and Netty
                if (!isOutside) {
                    held.addAll(regions.heldAt(frame.className, frame.name + frame.descriptor, frame.line));
                }
                isOutside = false;
            }
        }
        return held;
    }
}
