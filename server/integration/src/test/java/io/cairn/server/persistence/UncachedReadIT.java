package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The native memory of the direct I/O with which a scrub reads WAL segments, blob files and images. */
class UncachedReadIT {
    private static final int FILE_BYTES = (1 << 20) + 1;
    private static final int READS = 100;

    /** Native memory tracking counts direct buffers as "Other". */
    private static final Pattern BUFFER_BYTES = Pattern.compile("Other \\(reserved=(\\d+),");

    @Test
    void doesNotGrowWithTheBytesRead(@TempDir Path directory) throws IOException {
        byte[] content = new byte[FILE_BYTES];
        new Random(1).nextBytes(content);
        Path file = Files.write(directory.resolve("file"), content);
        Path output = directory.resolve("output");
        List<String> tracking = List.of(
                "-XX:NativeMemoryTracking=summary", "-XX:+UnlockDiagnosticVMOptions", "-XX:+PrintNMTStatistics");
        Process child = new ProcessBuilder(JavaCommand.of(tracking, Reads.class.getName(), List.of(file.toString())))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            Await.await("the exit", () -> !child.isAlive());
        } finally {
            Processes.kill(child);
        }

        String report = Files.readString(output);
        assertEquals(0, child.exitValue(), report);
        Matcher bytes = BUFFER_BYTES.matcher(report);
        assertTrue(bytes.find(), report);
        assertTrue(Long.parseLong(bytes.group(1)) < 4 * FILE_BYTES, bytes.group());
    }

    public static final class Reads {
        private Reads() {}

        public static void main(String[] args) throws IOException {
            Path file = Path.of(args[0]);
            byte[] content = Files.readAllBytes(file);
            for (int i = 0; i < READS; i++) {
                assertTrue(LocalFiles.hasContent(file, content));
            }
        }
    }
}
