package io.cairn.bench.largedata;

import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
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
 */
record Usage(long cpuNanos, long readBytes, long requestedBytes, long writtenBytes) {
    /** The neutral element of {@link #plus}. */
    static final Usage NONE = new Usage(0, 0, 0, 0);

    private static final Usage UNKNOWN = new Usage(-1, -1, -1, -1);

    /** Reads a server's counters, which are unknown if it is remote or belongs to another user. */
    static Usage of(Contender contender) {
        try {
            long pid = Long.parseLong(String.valueOf(info(contender, "server", "process_id")));
            Path file = Path.of("/proc/" + pid + "/io");
            return new Usage(
                    ProcessHandle.of(pid)
                            .flatMap(process -> process.info().totalCpuDuration())
                            .map(Duration::toNanos)
                            .orElse(0L),
                    number(file, "read_bytes:"),
                    number(file, "rchar:"),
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
    Usage since(Usage before) {
        return add(before, -1);
    }

    Usage plus(Usage other) {
        return add(other, 1);
    }

    private Usage add(Usage other, int sign) {
        return cpuNanos < 0 || other.cpuNanos < 0
                ? UNKNOWN
                : new Usage(
                        cpuNanos + sign * other.cpuNanos,
                        readBytes + sign * other.readBytes,
                        requestedBytes + sign * other.requestedBytes,
                        writtenBytes + sign * other.writtenBytes);
    }

    /** Formats the CPU time per request in microseconds. */
    String cpuPer(long requests) {
        return cpuNanos < 0 || requests == 0 ? "?" : String.format(Locale.ROOT, "%.1f", cpuNanos / 1e3 / requests);
    }

    /** Formats the bytes read and written per request, such as {@code 4,310 / 12}. */
    String bytesPer(long requests) {
        return readBytes < 0 || requests == 0
                ? "?"
                : String.format(Locale.ROOT, "%,d / %,d", readBytes / requests, writtenBytes / requests);
    }

    /** Formats a byte count, which is negative if it is unknown, in MiB. */
    static String megabytes(long bytes) {
        return bytes < 0 ? "?" : String.format(Locale.ROOT, "%,d", bytes >> 20);
    }

    /** Returns an INFO field, or null if it is absent. */
    static @Nullable String info(Contender contender, String section, String field) {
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
    static long diskBytes(Contender contender) throws IOException {
        ServerProcess child = contender.process();
        return child == null ? -1 : Scratch.bytes(child.directory(), "");
    }
}
