package io.cairn.bench.process;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A model of a network volume, which the preloaded library {@code slow-disk.c} imposes on a server. Each server has a
 * volume of its own. A value of 0 means no delay or no cap.
 *
 * <p><i>Immutable.</i>
 *
 * @param readMicros the latency that is added to each read from the disk
 * @param syncMicros the latency that is added to each fsync
 * @param iops the cap on reads and writes per second
 * @param megabytesPerSecond the cap on the bytes read and written, in millions
 */
public record SlowDisk(long readMicros, long syncMicros, long iops, long megabytesPerSecond) {
    /** The local disk as it is. */
    public static final SlowDisk LOCAL = new SlowDisk(0, 0, 0, 0);

    /** The latency and the caps of a common cloud volume. */
    public static final SlowDisk CAPPED = new SlowDisk(1000, 1000, 3000, 125);

    /** The forms that {@link #parse} accepts, as help text. */
    public static final String FORMS = "local, slow (1 ms per read and fsync), capped (slow, with at most 3,000"
            + " operations and 125 MB per second) or READ_MICROS:SYNC_MICROS:IOPS:MB. All but local need cc.";

    private static final SlowDisk SLOW = new SlowDisk(1000, 1000, 0, 0);

    private static final String SOURCE = "slow-disk.c";
    private static final String HEADER = "aio-reads.h";

    /** Parses {@code local}, {@code slow}, {@code capped} or {@code READ_MICROS:SYNC_MICROS:IOPS:MB}. */
    public static SlowDisk parse(String text) {
        if (text.matches("\\d{1,9}(:\\d{1,9}){3}")) {
            List<Long> numbers =
                    List.of(text.split(":", -1)).stream().map(Long::valueOf).toList();
            return new SlowDisk(numbers.get(0), numbers.get(1), numbers.get(2), numbers.get(3));
        }
        for (SlowDisk disk : List.of(LOCAL, SLOW, CAPPED)) {
            if (disk.toString().equals(text)) {
                return disk;
            }
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not local, slow, capped or READ_MICROS:SYNC_MICROS:IOPS:MB");
    }

    /** Puts a server on this disk from its next start. The library is compiled into the scratch directory. */
    public void attach(ServerProcess server, Scratch scratch) throws IOException, InterruptedException {
        if (!equals(LOCAL)) {
            environment(scratch).forEach(server::environment);
        }
    }

    /** Returns the variables that put a process on this disk. */
    Map<String, String> environment(Scratch scratch) throws IOException, InterruptedException {
        return Map.of(
                "LD_PRELOAD", library(scratch).toString(),
                "SLOW_DISK_READ_MICROS", Long.toString(readMicros),
                "SLOW_DISK_SYNC_MICROS", Long.toString(syncMicros),
                "SLOW_DISK_IOPS", Long.toString(iops),
                "SLOW_DISK_BYTES", Long.toString(megabytesPerSecond * 1_000_000));
    }

    /** From the server's next start, its syncs block for as long as the given file exists. */
    public static void hangWhileExists(Path file, ServerProcess server, Scratch scratch)
            throws IOException, InterruptedException {
        server.environment("LD_PRELOAD", library(scratch).toString())
                .environment("SLOW_DISK_HANG_FILE", file.toAbsolutePath().toString());
    }

    private static Path library(Scratch scratch) throws IOException, InterruptedException {
        Path library = scratch.path().resolve("slow-disk.so").toAbsolutePath();
        if (Files.exists(library)) {
            return library;
        }
        for (String name : List.of(SOURCE, HEADER)) {
            try (InputStream in = SlowDisk.class.getResourceAsStream(name)) {
                if (in == null) {
                    throw new FileNotFoundException("no " + name + " on the class path");
                }
                Files.copy(in, library.resolveSibling(name));
            }
        }
        Path source = library.resolveSibling(SOURCE);
        Program.run("cc", "-O2", "-shared", "-fPIC", "-o", library, source, "-ldl", "-lpthread")
                .orThrow();
        return library;
    }

    /** Returns the form that {@link #parse} accepts. */
    @Override
    public String toString() {
        if (equals(LOCAL)) {
            return "local";
        }
        if (equals(SLOW)) {
            return "slow";
        }
        return equals(CAPPED)
                ? "capped"
                : String.format(Locale.ROOT, "%d:%d:%d:%d", readMicros, syncMicros, iops, megabytesPerSecond);
    }
}
