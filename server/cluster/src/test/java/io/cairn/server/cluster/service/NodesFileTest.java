package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodesFileTest {
    @TempDir
    private Path directory;

    @Test
    void readsTheLatestTextOnceTheSaveCompletes() throws IOException, InterruptedException {
        Path path = directory.resolve("nodes.conf");
        CountDownLatch saved = new CountDownLatch(2);
        try (NodesFile file = new NodesFile(path)) {
            assertNull(file.read());
            file.save("first\n", true, saved::countDown);
            file.save("second\n", false, saved::countDown);
            assertTrue(saved.await(1, TimeUnit.MINUTES));
            assertEquals("second\n", file.read());
        }
    }

    /** Votes and moves wait for that, and the folder may be full or of somebody else. */
    @Test
    void keepsATextThatCannotReplaceTheFile() throws IOException, InterruptedException {
        Path path = directory.resolve("nodes.conf");
        Path blocker = directory.resolve("nodes.conf.tmp");
        try (NodesFile file = new NodesFile(path)) {
            for (String text : List.of("first\n", "second\n")) {
                CountDownLatch saved = new CountDownLatch(1);
                file.save(text, true, saved::countDown);
                assertTrue(saved.await(1, TimeUnit.MINUTES));
                Files.createDirectories(blocker);
            }
        }
        assertEquals("first\n", Files.readString(path));
        try (NodesFile file = new NodesFile(path)) {
            assertEquals("second\n", file.read());
        }
    }

    /** Editors put a mark in front, end lines in their own way, or save in another encoding. */
    @Test
    void readsFilesAsEditorsSaveThem() throws IOException {
        Path path = directory.resolve("nodes.conf");
        String text = "north ridge\nsouth col\n";
        try (NodesFile file = new NodesFile(path)) {
            for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
                Files.writeString(path, "\uFEFF" + text.replace("\n", "\r\n"), charset);
                assertEquals(text, String.valueOf(file.read()).replace("\r", ""), charset.name());
            }
            Files.writeString(path, "n\u00F6rdlich\n", StandardCharsets.ISO_8859_1);
            assertEquals("n\uFFFDrdlich\n", file.read(), "so that the line can be named");
        }
    }

    @Test
    void isLockedByOneNodeAtATime() throws IOException {
        Path path = directory.resolve("nodes.conf");
        try (NodesFile file = new NodesFile(path)) {
            assertNull(file.read());
            assertThrows(IOException.class, () -> new NodesFile(path).close());
        }
        new NodesFile(path).close();
    }
}
