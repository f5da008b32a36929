package io.cairn.bench.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchTest {
    @Test
    void twoCopiesShareNoFile(@TempDir Path root) throws IOException {
        Path dataset = Files.createDirectory(root.resolve("dataset"));
        Path table = Files.writeString(dataset.resolve("1.sst"), "rows");
        Scratch.copy(dataset, root.resolve("first"));
        Scratch.copy(dataset, root.resolve("second"));
        assertTrue(Files.isSameFile(table, root.resolve("first/1.sst")));
        assertFalse(Files.isSameFile(table, root.resolve("second/1.sst")));
        assertEquals("rows", Files.readString(root.resolve("second/1.sst")));
    }
}
