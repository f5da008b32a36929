package io.cairn.platform.files;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.CallLatency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskCallsTest {
    @Test
    void countsEverySyncBelowItsDirectoryAndNoOther(@TempDir Path root) throws IOException {
        Path data = Files.createDirectory(root.resolve("data"));
        try (DiskCalls calls = DiskCalls.watch(data)) {
            new StateFile(data.resolve("state")).write("1");
            try (OpenFile segment = FsDirectory.open(data.resolve("wal")).create("segment")) {
                segment.sync();
            }
            LocalFiles.write(root.resolve("data-of-another-node"), new byte[1]);
            assertEquals(3, calls.syncs());
        }
    }

    @Test
    void aStateFileIsPendingUntilItsSyncReturnsOrFails(@TempDir Path data) throws IOException {
        try (DiskCalls calls = DiskCalls.watch(data)) {
            DiskCalls.sync(data, () -> assertTrue(calls.isSyncingStateFile()));
            DiskCalls.sync(data.resolve("archive/base"), () -> assertFalse(calls.isSyncingStateFile()));
            assertThrows(
                    IOException.class,
                    () -> DiskCalls.sync(data.resolve("state"), () -> {
                        assertTrue(calls.isSyncingStateFile());
                        throw new IOException("the disk has failed");
                    }));
            assertFalse(calls.isSyncingStateFile());
        }
    }

    @Test
    void onlyConsecutiveSlowCallsRaiseTheLatency() {
        CallLatency latency = new CallLatency();
        for (int thread = 0; thread < 10; thread++) {
            latency.record(SECONDS.toNanos(1), SECONDS.toNanos(9));
        }
        assertEquals(0, latency.millis(SECONDS.toNanos(9)), "one stall of many threads");
        latency.record(SECONDS.toNanos(10), SECONDS.toNanos(11));
        latency.record(SECONDS.toNanos(11), SECONDS.toNanos(13));
        assertEquals(1_000, latency.millis(SECONDS.toNanos(13)));
        assertEquals(0, latency.millis(SECONDS.toNanos(100)), "after a long time without calls");
        latency.record(SECONDS.toNanos(14), SECONDS.toNanos(14));
        assertEquals(0, latency.millis(SECONDS.toNanos(14)));
    }
}
