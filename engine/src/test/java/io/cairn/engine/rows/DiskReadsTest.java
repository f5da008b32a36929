package io.cairn.engine.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DiskReadsTest {
    private final DiskReads reads = new DiskReads();

    @Test
    void concurrencyFollowsTheLatencyAndIgnoresOutliers() {
        for (int i = 0; i < 1000; i++) {
            reads.sample(10_000_000);
        }
        assertEquals(DiskReads.MAX_CONCURRENCY, reads.concurrency());

        DiskReads fast = new DiskReads();
        for (int i = 0; i < 1000; i++) {
            reads.sample(i % 2 == 0 ? 10_000_000 : 50_000);
            fast.sample(50_000);
        }
        assertEquals(fast.concurrency(), reads.concurrency(), fast.concurrency() / 4.0);
    }

    @Test
    void countsOnlyReadsThatHaveWaited() {
        long before = DiskReads.ofThread().count();
        reads.record(5_000);
        reads.record(1_000_000);
        reads.begin(ReadMode.DISK);
        reads.begin(ReadMode.MEMORY);

        Map<String, Long> stats = new HashMap<>();
        reads.stats(stats);
        assertEquals(Map.of("disk_reads", 1L, "disk_read_micros", 1000L, "disk_reads_in_flight", 1L), stats);
        assertEquals(before + 1, DiskReads.ofThread().count());
    }
}
