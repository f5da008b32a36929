package io.cairn.engine.eviction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.rows.UsageClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EvictionFileTest {
    @Test
    void refusesEveryCorruptOrTruncatedFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve(EvictionFile.FILE);
        new EvictionFile(12_345, new AccessTable(AccessTable.MIN_BYTES, UsageClock.LAST_USED, 0), false).write(file);
        assertEquals(12_345, EvictionFile.read(file, Long.MAX_VALUE).liveBytes());
        assertThrows(IOException.class, () -> EvictionFile.read(file, AccessTable.MIN_BYTES - 1));

        byte[] intact = Files.readAllBytes(file);
        for (int at = 0; at < intact.length; at += at < 300 || at > intact.length - 110 ? 1 : 100) {
            byte[] flipped = intact.clone();
            flipped[at] ^= (byte) (1 << at % Byte.SIZE);
            for (byte[] corrupt : new byte[][] {flipped, Arrays.copyOf(intact, at)}) {
                Files.write(file, corrupt);
                if (corrupt.length == intact.length - 1) { // which is the file that release 1.0 writes
                    assertTrue(EvictionFile.read(file, Long.MAX_VALUE).isOfFirstRelease());
                } else {
                    assertThrows(IOException.class, () -> EvictionFile.read(file, Long.MAX_VALUE), "at " + at);
                }
            }
        }
    }
}
