package io.cairn.bench.report;

import static io.cairn.bench.report.Text.text;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Describes the machine on which a benchmark runs.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Machine {
    private Machine() {}

    /** Returns the processors, memory, kernel and load average in one line. */
    public static String describe() {
        return hardware() + ", load average " + firstLine("/proc/loadavg");
    }

    /** Returns the processors, memory and kernel. */
    public static String hardware() {
        return text(
                "%d processors (%s), %s MiB of memory, %s %s",
                Runtime.getRuntime().availableProcessors(),
                field("/proc/cpuinfo", "model name"),
                memoryMegabytes(),
                System.getProperty("os.name"),
                System.getProperty("os.version"));
    }

    private static String memoryMegabytes() {
        String kilobytes = field("/proc/meminfo", "MemTotal").replaceAll("[^0-9]", "");
        return kilobytes.isEmpty() ? "?" : Long.toString(Long.parseLong(kilobytes) / 1024);
    }

    private static String firstLine(String file) {
        return lines(file).split("\n", 2)[0];
    }

    private static String field(String file, String name) {
        for (String line : lines(file).split("\n")) {
            if (line.startsWith(name)) {
                return line.substring(line.indexOf(':') + 1).trim();
            }
        }
        return "?";
    }

    private static String lines(String file) {
        try {
            return Files.readString(Path.of(file));
        } catch (IOException e) {
            return "?"; // The report omits this on systems other than Linux.
        }
    }
}
