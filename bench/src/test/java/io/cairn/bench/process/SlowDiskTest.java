package io.cairn.bench.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Reads with Linux AIO from a modelled volume. Times have only lower bounds, which a slow machine cannot violate. */
@EnabledOnOs(OS.LINUX)
class SlowDiskTest {
    private static final int READS = 32;
    private static final int PAGE_BYTES = 4096;
    private static final int NO_AIO = 77;

    @TempDir
    static Path directory;

    private record Outcome(int readsAfterPause, long millis) {}

    @BeforeAll
    static void compileTheClient() throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/cc")), "there is no C compiler");
        Path source = directory.resolve("aio-client.c");
        try (InputStream text = SlowDiskTest.class.getResourceAsStream("aio-client.c")) {
            Files.copy(text, source);
        }
        Program.run("cc", "-o", directory.resolve("client"), source).orThrow();
        byte[] pages = new byte[READS * PAGE_BYTES];
        for (int page = 0; page < READS; page++) {
            pages[page * PAGE_BYTES] = (byte) page;
        }
        Files.write(directory.resolve("pages"), pages);
    }

    @Test
    void delaysEachRead() throws IOException, InterruptedException {
        Outcome outcome = read(new SlowDisk(200_000, 0, 0, 0), 0);
        assertTrue(outcome.millis() >= 200, outcome.toString());
    }

    @Test
    void theDelaysOfConcurrentReadsOverlap() throws IOException, InterruptedException {
        assertEquals(READS, read(new SlowDisk(200_000, 0, 0, 0), 201).readsAfterPause());
    }

    /** An idle volume has saved up 20 ms of each cap. */
    @Test
    void eachReadCountsAgainstTheCapOnOperations() throws IOException, InterruptedException {
        Outcome outcome = read(new SlowDisk(0, 0, 100, 0), 0);
        assertTrue(outcome.millis() >= READS * 10 - 20, outcome.toString());
    }

    @Test
    void eachReadCountsAgainstTheCapOnBytes() throws IOException, InterruptedException {
        Outcome outcome = read(new SlowDisk(0, 0, 0, 1), 0);
        assertTrue(outcome.millis() >= READS * PAGE_BYTES / 1000 - 20, outcome.toString());
    }

    private static Outcome read(SlowDisk disk, int pauseMillis) throws IOException, InterruptedException {
        List<Object> command = new ArrayList<>(List.of("env"));
        disk.environment(new Scratch(directory)).forEach((name, value) -> command.add(name + "=" + value));
        command.addAll(List.of(directory.resolve("client"), directory.resolve("pages"), READS, pauseMillis));
        Program client = Program.run(command.toArray());
        assumeTrue(client.status() != NO_AIO, "this kernel does not offer AIO");
        String[] numbers = client.orThrow().split(" ", -1);
        return new Outcome(Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]));
    }
}
