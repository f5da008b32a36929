package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LatestTextTest {
    @TempDir
    private Path directory;

    private Path path;

    @BeforeEach
    void name() {
        path = directory.resolve("latest");
    }

    /** What a start finds beside a file with that text. */
    private @Nullable String after(String file) throws IOException {
        try (LatestText latest = new LatestText(path)) {
            return latest.after(file.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void write(String file, String... texts) throws IOException {
        try (LatestText latest = new LatestText(path)) {
            latest.follow(file);
            for (String text : texts) {
                assertTrue(latest.write(text, true));
            }
        }
    }

    @Test
    void returnsTheLatestTextForTheCurrentFile() throws IOException {
        assertNull(after("file"));
        write("file", "one", "two", "drei\u00DFig");
        assertEquals("drei\u00DFig", after("file"));
        assertNull(after("edited"), "what an operator writes counts");
        write("other");
        assertNull(after("file"));
        assertEquals("other", after("other"));
    }

    /** An older text must not come back when the file is what it once was. */
    @Test
    void rewrittenIdenticalFileSupersedesOlderTexts() throws IOException {
        write("file", "one");
        write("file");
        assertEquals("file", after("file"));
    }

    /** Only the last write can be torn: the thread that waited for the one before had it on disk. */
    @Test
    void tornWriteKeepsThePreviousText() throws IOException {
        for (int count = 1; count <= 2; count++) {
            write("file", "one", "two".repeat(count), "last");
            byte[] whole = Files.readAllBytes(path);
            int at = new String(whole, StandardCharsets.ISO_8859_1).indexOf("last");
            whole[at]++;
            Files.write(path, whole);
            assertEquals("two".repeat(count), after("file"));
            write("file"); // the places change their turns
        }
    }

    /** The power may fail at any moment, and leave of them what it likes. */
    @Test
    void corruptUnsyncedTextsFallBackToTheLastSyncedOne() throws IOException {
        byte[] synced;
        try (LatestText latest = new LatestText(path)) {
            latest.follow("file");
            assertTrue(latest.write("durable", true));
            synced = Files.readAllBytes(path);
            assertTrue(latest.write("three", false));
            assertTrue(latest.write("four", false));
        }
        assertEquals("four", after("file"), "a new process has it");
        byte[] written = Files.readAllBytes(path);
        int changed = java.util.Arrays.mismatch(synced, written);
        written[changed + 3]++;
        Files.write(path, written);
        assertEquals("durable", after("file"));
    }

    @Test
    void declinesATextThatDoesNotFit() throws IOException {
        String large = "x".repeat(100_000);
        try (LatestText latest = new LatestText(path)) {
            assertFalse(latest.write("text", true), "there is no file that it follows");
            latest.follow("file");
            assertFalse(latest.write(large, true));
            latest.follow(large);
            assertTrue(latest.write(large + "and more", true));
        }
        assertEquals(large + "and more", after(large));
    }

    /** As a crash leaves it that came while it was made, and as nobody leaves it. */
    @Test
    void corruptTextIsIgnored() throws IOException {
        write("file", "one");
        byte[] whole = Files.readAllBytes(path);
        for (int bytes : new int[] {0, 1, 19, 21}) {
            Files.write(path, java.util.Arrays.copyOf(whole, bytes));
            assertNull(after("file"), () -> bytes + " bytes");
        }
        java.util.Arrays.fill(whole, (byte) -1);
        Files.write(path, whole);
        assertNull(after("file"));
    }
}
