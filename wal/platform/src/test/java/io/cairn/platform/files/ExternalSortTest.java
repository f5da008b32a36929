package io.cairn.platform.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExternalSortTest {
    @TempDir
    private Path directory;

    /** The sizes need several merge passes, one pass, and no file. */
    @Test
    void sortsInAnyAmountOfHeapAndNeverShowsItsFile() throws IOException {
        for (int heapBytes : new int[] {4 << 10, 128 << 10, 16 << 20}) {
            Random random = new Random(heapBytes);
            List<byte[]> expected = new ArrayList<>();
            try (ExternalSort sort = new ExternalSort(directory, heapBytes)) {
                for (int i = 0; i < 10_000; i++) {
                    byte[] record = new byte[random.nextInt(i % 1000 == 0 ? 40_000 : 12)];
                    random.nextBytes(record);
                    expected.add(record);
                    sort.add(record);
                }
                expected.sort(Arrays::compareUnsigned);
                ExternalSort.Records sorted = sort.sorted();
                expected.forEach(record -> assertArrayEquals(record, sorted.next()));
                assertNull(sorted.next());
                try (Stream<Path> files = Files.list(directory)) {
                    assertEquals(List.of(), files.toList());
                }
            }
        }
    }

    @Test
    void namesTheDirectoryThatItCannotUse() throws IOException {
        try (ExternalSort sort = new ExternalSort(directory.resolve("missing"), 1)) {
            String message = String.valueOf(assertThrows(UncheckedIOException.class, () -> sort.add(new byte[1]))
                    .getMessage());
            assertTrue(message.contains("temporary file in " + directory.resolve("missing")), message);
        }
    }
}
