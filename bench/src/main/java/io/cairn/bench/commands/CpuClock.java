package io.cairn.bench.commands;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The CPU time of a local process, apart from that of its JIT compiler. It adds up the threads, because the total of the
 * process is rounded to 10 ms.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CpuClock {
    private final Path threads;
    private final Map<Path, Long> lastNanos = new HashMap<>();
    private final Set<Path> compilers = new HashSet<>();
    private long workNanos;
    private long compilerNanos;

    CpuClock(long pid) {
        threads = Path.of("/proc", Long.toString(pid), "task");
    }

    /** Reads the time of all other threads. That of a running thread lags by up to a tick of the scheduler. */
    long workNanos() throws IOException {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(threads)) {
            for (Path thread : all) {
                try {
                    add(thread);
                } catch (IOException e) {
                    if (Files.exists(thread)) { // otherwise the thread has just exited
                        throw e;
                    }
                }
            }
        }
        return workNanos;
    }

    /** Returns the time of the compiler at the last reading. */
    long compilerNanos() {
        return compilerNanos;
    }

    private void add(Path thread) throws IOException {
        if (!lastNanos.containsKey(thread)
                && Files.readString(thread.resolve("comm")).contains("Compiler")) {
            compilers.add(thread);
        }
        long nanos =
                Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0]);
        long more = nanos - lastNanos.getOrDefault(thread, 0L);
        lastNanos.put(thread, nanos);
        if (compilers.contains(thread)) {
            compilerNanos += more;
        } else {
            workNanos += more;
        }
    }
}
