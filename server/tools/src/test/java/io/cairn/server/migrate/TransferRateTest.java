package io.cairn.server.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;

class TransferRateTest {
    private final TransferRate rate = new TransferRate();

    @Test
    void estimatesASnapshotOnlyIfItsSizeIsKnown() {
        rate.add(0, 0, 0);
        rate.add(2_000, 20_000_000, 0);
        assertEquals("copied 20.0 MB at 10.0 MB/s", rate.ofSnapshot());
        rate.add(10_000, 100_000_000, 1_000_000_000);
        assertEquals(" 10 %  copied 100.0 MB at 10.0 MB/s, 1:30 left", rate.ofSnapshot());
        rate.add(11_000, 5, 0);
        assertEquals("copied 5 B at 0 B/s", rate.ofSnapshot());
    }

    @Test
    void saysThatTheSourceWritesFasterUntilItSlowsDown() {
        rate.add(0, 0, 50_000_000);
        rate.add(1_000, 2_000_000, 53_000_000);
        assertFalse(rate.isLosing(), "that may be a burst");
        rate.add(10_000, 20_000_000, 80_000_000);
        assertEquals("60.0 MB behind, applying 2.0 MB/s, but the source writes 3.0 MB/s", rate.ofStream());
        rate.add(20_000, 40_000_000, 90_000_000);
        assertEquals("50.0 MB behind, applying 2.0 MB/s, 0:50 left", rate.ofStream());
    }
}
