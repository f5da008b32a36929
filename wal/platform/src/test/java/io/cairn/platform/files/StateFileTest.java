package io.cairn.platform.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
    @Test
    void replaceSyncsTheContentBeforeTheRenameAndTheDirectoryAfterIt(@TempDir Path data) throws IOException {
        Path file = data.resolve("state");
        List<Long> syncs = new ArrayList<>();
        try (DiskCalls calls = DiskCalls.watch(data)) {
            StateFile.Content<Path> content = temporary -> {
                assertTrue(calls.isSyncingStateFile(), "a write that hangs must be noticed too");
                Files.writeString(temporary, "new");
            };
            new StateFile(file).write(content, () -> {
                assertFalse(Files.exists(file));
                syncs.add(calls.syncs());
            });
            syncs.add(calls.syncs());
        }
        assertEquals(List.of(1L, 2L), syncs);
        assertEquals("new", Files.readString(file));
    }

    @Test
    void aFailedReplaceKeepsTheOldContentAndDoesNotAffectTheNextOne(@TempDir Path data) throws IOException {
        Path file = Files.writeString(data.resolve("state"), "old");
        StateFile.Content<Path> torn = temporary -> {
            Files.writeString(temporary, "the first half");
            throw new IOException("the disk is full");
        };
        assertThrows(IOException.class, () -> new StateFile(file).write(torn, () -> fail("renamed")));
        assertEquals("old", Files.readString(file));
        assertTrue(Files.exists(data.resolve("state.new")));

        new StateFile(file).write("\1");
        assertArrayEquals(new byte[] {1}, Files.readAllBytes(file));
        assertFalse(Files.exists(data.resolve("state.new")));
    }

    @Test
    void detectsEveryChangeAndTruncationOfAText(@TempDir Path data) throws IOException {
        StateFile file = new StateFile(data.resolve("state"));
        assertFalse(file.isIntact());
        String text = StateFile.withChecksum("one\ntwo\n");
        file.write(text);
        assertTrue(file.isIntact());
        assertEquals("one\ntwo\n", StateFile.verified(text));
        for (int i = 0; i < text.length(); i++) {
            assertNull(StateFile.verified(text.substring(0, i)));
            assertNull(StateFile.verified(text.substring(0, i) + "?" + text.substring(i + 1)));
        }
        assertEquals(0xE3069283L, StateFile.checksum("123456789"), "the check value of CRC-32C");
    }
}
