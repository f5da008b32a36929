package io.cairn.bench.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * A child cgroup that limits the total memory of its processes, including their page cache. It works with cgroup v1 and
 * v2, provided that this process may create cgroups.
 *
 * <p><i>Immutable.</i>
 */
public record MemoryLimit(Path group, long bytes) implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    /**
     * Creates the cgroup.
     *
     * @throws IOException if that is not permitted; the message suggests an alternative
     */
    public static MemoryLimit of(String name, long bytes) throws IOException {
        boolean isFirst = Files.isDirectory(ROOT.resolve("memory"));
        Path group = (isFirst ? ROOT.resolve("memory") : ROOT)
                .resolve(own(isFirst))
                .resolve(name + "-" + ProcessHandle.current().pid());
        try {
            Files.createDirectory(group);
            write(group.resolve(isFirst ? "memory.limit_in_bytes" : "memory.max"), Long.toString(bytes));
            return new MemoryLimit(group, bytes);
        } catch (IOException e) {
            Files.deleteIfExists(group);
            throw new IOException(
                    "cannot create a cgroup with a memory limit (" + e + "): run this as root, or limit the"
                            + " servers yourself, such as by systemd-run --user --scope -p MemoryMax=" + bytes
                            + ", and name them with --against",
                    e);
        }
    }

    /** Returns this process's cgroup, relative to the root of the hierarchy. */
    private static String own(boolean isFirst) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] parts = line.split(":", 3);
            if (isFirst ? List.of(parts[1].split(",", -1)).contains("memory") : parts[0].equals("0")) {
                return parts[2].substring(1);
            }
        }
        throw new IOException("/proc/self/cgroup lists no memory cgroup");
    }

    private static void write(Path file, String text) throws IOException {
        Files.write(file, text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns the command prefix that runs a command in the cgroup. */
    public List<String> prefix() {
        return List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString());
    }

    /** Returns how many processes the kernel has killed for exceeding the limit. */
    public long kills() throws IOException {
        Path events = group.resolve("memory.events");
        return Files.readAllLines(Files.exists(events) ? events : group.resolve("memory.oom_control")).stream()
                .filter(line -> line.startsWith("oom_kill "))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                .sum();
    }

    /** Formats the limit for display. */
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%,d MiB", bytes >> 20);
    }

    /** Removes the cgroup, whose processes must have exited. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(group);
    }
}
