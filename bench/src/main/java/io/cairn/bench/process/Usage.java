package io.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The CPU time and I/O of a local server process, as counted by the kernel. All are negative if they are unknown.
 *
 * <p><i>Immutable.</i>
 *
 * @param readBytes the bytes read from the disk
 * @param readCalls the number of read calls, including those that the page cache serves, but not the reads of
 *     Linux AIO, which appear only in {@code readBytes}
 */
public record Usage(long cpuNanos, long readBytes, long readCalls, long writtenBytes) {
    /** The usage of a process at its start. */
    public static final Usage NONE = new Usage(0, 0, 0, 0);

    private static final Usage UNKNOWN = new Usage(-1, -1, -1, -1);

    /** Reads a server's counters, which are unknown if it is remote or belongs to another user. */
    public static Usage of(Contender contender) {
        return of(pid(contender));
    }

    /** Returns the process ID of a server on this machine, or -1. */
    private static long pid(Contender contender) {
        boolean isLocal = List.of("127.0.0.1", "localhost").contains(contender.host());
        String pid = isLocal ? new Endpoint(contender.host(), contender.port()).info("server", "process_id") : null;
        return pid == null ? -1 : Long.parseLong(pid);
    }

    /** Reads the counters of a local process. */
    public static Usage of(long pid) {
        try {
            Path file = Path.of("/proc/" + pid + "/io");
            return new Usage(
                    ServerProcess.cpuNanos(pid),
                    number(file, "read_bytes:"),
                    number(file, "syscr:"),
                    number(file, "write_bytes:"));
        } catch (IOException | NumberFormatException e) {
            return UNKNOWN;
        }
    }

    /** Returns the resident memory of a server, or -1 if it is not a visible process of this machine. */
    public static long residentBytes(Contender contender) throws IOException {
        long pid = pid(contender);
        return of(pid).equals(UNKNOWN) ? -1 : residentBytes(pid);
    }

    /** Returns the resident memory of a local process. */
    public static long residentBytes(long pid) throws IOException {
        return number(Path.of("/proc/" + pid + "/status"), "VmRSS:") << 10;
    }

    /** Returns the highest resident memory that a local process has had. */
    public static long peakResidentBytes(long pid) throws IOException {
        return number(Path.of("/proc/" + pid + "/status"), "VmHWM:") << 10;
    }

    private static long number(Path file, String name) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(name)) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IOException(file + " has no " + name);
    }

    /** The usage between an earlier reading and this one. */
    public Usage since(Usage before) {
        return cpuNanos < 0 || before.cpuNanos < 0
                ? UNKNOWN
                : new Usage(
                        cpuNanos - before.cpuNanos,
                        readBytes - before.readBytes,
                        readCalls - before.readCalls,
                        writtenBytes - before.writtenBytes);
    }

    /** Formats the CPU time per request in microseconds. */
    public String cpuPer(long requests) {
        return cpuNanos < 0 || requests == 0 ? "?" : String.format(Locale.ROOT, "%.1f", cpuNanos / 1e3 / requests);
    }

    /** Returns the size of a child server's files, or -1 for an external server. */
    public static long diskBytes(Contender contender) throws IOException {
        ServerProcess child = contender.process();
        return child == null ? -1 : Scratch.bytes(child.directory(), "");
    }
}
