package io.cairn.bench.largedata;

import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/**
 * The disk I/O of a local server process so far, as counted by the kernel.
 *
 * <p><i>Immutable.</i>
 */
record Usage(long readBytes, long writtenBytes) {
    private static final Usage UNKNOWN = new Usage(-1, -1);

    /** Reads a server's counters, which are unknown if it is remote or belongs to another user. */
    static Usage of(Contender contender) {
        try {
            long pid = Long.parseLong(String.valueOf(info(contender, "server", "process_id")));
            Path file = Path.of("/proc/" + pid + "/io");
            return new Usage(number(file, "read_bytes:"), number(file, "write_bytes:"));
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

    /** Formats the bytes read and written per request since {@code before}, such as {@code 4,310 / 12}. */
    String eachSince(Usage before, long requests) {
        if (readBytes < 0 || before.readBytes < 0 || requests == 0) {
            return "?";
        }
        return String.format(
                Locale.ROOT,
                "%,d / %,d",
                (readBytes - before.readBytes) / requests,
                (writtenBytes - before.writtenBytes) / requests);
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
