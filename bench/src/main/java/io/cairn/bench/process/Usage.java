package io.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/**
 * The CPU time and I/O of a local server process, as counted by the kernel. All are negative if they are unknown.
 *
 * <p><i>Immutable.</i>
 *
 * @param readBytes the bytes read from the disk
 * @param requestedBytes the bytes returned by read calls, including those from the page cache
 * @param readCalls the number of those calls
 */
public record Usage(long cpuNanos, long readBytes, long requestedBytes, long readCalls, long writtenBytes) {
    /** The neutral element of {@link #plus}. */
    public static final Usage NONE = new Usage(0, 0, 0, 0, 0);

    private static final Usage UNKNOWN = new Usage(-1, -1, -1, -1, -1);

    /** Reads a server's counters, which are unknown if it is remote or belongs to another user. */
    public static Usage of(Contender contender) {
        try {
            return of(Long.parseLong(String.valueOf(info(contender, "server", "process_id"))));
        } catch (NumberFormatException e) {
            return UNKNOWN;
        }
    }

    /** Reads the counters of a local process. */
    public static Usage of(long pid) {
        try {
            Path file = Path.of("/proc/" + pid + "/io");
            return new Usage(
                    ProcessHandle.of(pid)
                            .flatMap(process -> process.info().totalCpuDuration())
                            .map(Duration::toNanos)
                            .orElse(0L),
                    number(file, "read_bytes:"),
                    number(file, "rchar:"),
                    number(file, "syscr:"),
                    number(file, "write_bytes:"));
        } catch (IOException | NumberFormatException e) {
            return UNKNOWN;
        }
    }

    private static long number(Path file, String name) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(name)) {
                return Long.parseLong(line.substring(name.length()).strip());
            }
        }
        throw new IOException(file + " has no " + name);
    }

    /** The usage between an earlier reading and this one. */
    public Usage since(Usage before) {
        return add(before, -1);
    }

    /** Returns the sum of two usages. */
    public Usage plus(Usage other) {
        return add(other, 1);
    }

    private Usage add(Usage other, int sign) {
        return cpuNanos < 0 || other.cpuNanos < 0
                ? UNKNOWN
                : new Usage(
                        cpuNanos + sign * other.cpuNanos,
                        readBytes + sign * other.readBytes,
                        requestedBytes + sign * other.requestedBytes,
                        readCalls + sign * other.readCalls,
                        writtenBytes + sign * other.writtenBytes);
    }

    /** Formats the CPU time per request in microseconds. */
    public String cpuPer(long requests) {
        return cpuNanos < 0 || requests == 0 ? "?" : String.format(Locale.ROOT, "%.1f", cpuNanos / 1e3 / requests);
    }

    /** Formats the bytes read and written per request, such as {@code 4,310 / 12}. */
    public String bytesPer(long requests) {
        return readBytes < 0 || requests == 0
                ? "?"
                : String.format(Locale.ROOT, "%,d / %,d", readBytes / requests, writtenBytes / requests);
    }

    /** Formats a byte count, which is negative if it is unknown, in MiB. */
    public static String megabytes(long bytes) {
        return bytes < 0 ? "?" : String.format(Locale.ROOT, "%,d", bytes >> 20);
    }

    /** Returns an INFO field, or null if it is absent. */
    private static @Nullable String info(Contender contender, String section, String field) {
        try (Jedis jedis = contender.client()) {
            for (String line : jedis.info(section).split("\r\n", -1)) {
                if (line.startsWith(field + ":")) {
                    return line.substring(field.length() + 1);
                }
            }
            return null;
        }
    }

    /** Returns the size of a child server's files, or -1 for an external server. */
    public static long diskBytes(Contender contender) throws IOException {
        ServerProcess child = contender.process();
        return child == null ? -1 : Scratch.bytes(child.directory(), "");
    }
}
