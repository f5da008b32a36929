package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LiveDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void listsAndCopiesWhileFilesAreDeleted() throws Exception {
        Path data = Files.createDirectories(directory.resolve("data/store")).getParent();
        Path kept = Files.writeString(data.resolve("store/kept"), "rows");
        Files.createDirectory(data.resolve("empty"));
        for (int i = 0; i < 300; i++) {
            Files.createFile(data.resolve("store/buffer-" + i));
        }
        FutureTask<Boolean> deletion = new FutureTask<>(() -> {
            for (int i = 0; i < 300; i++) {
                Files.delete(data.resolve("store/buffer-" + i));
            }
            return true;
        });
        new Thread(deletion).start();
        assertTrue(LiveDirectory.files(data).contains(kept));
        LiveDirectory.copy(data, directory.resolve("copy"));
        assertTrue(deletion.get());
        assertEquals("rows", Files.readString(directory.resolve("copy/store/kept")));
        assertTrue(Files.isDirectory(directory.resolve("copy/empty")));
    }

    @Test
    void refusesToCopyAMissingDirectory() {
        assertThrows(
                NoSuchFileException.class,
                () -> LiveDirectory.copy(directory.resolve("missing"), directory.resolve("copy")));
    }
}
