package io.cairn.replication.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SyncProgressTest {
    private final AtomicLong clock = new AtomicLong();

    @Test
    void estimatesTheTimeLeftFromTheRecentRate() {
        SyncProgress progress = new SyncProgress(500, 1000, TestClock.following(clock::get));
        assertEquals("percent=50.0 seconds_left=-1", progress.toString());
        clock.set(5_000);
        assertFalse(progress.advance(600));
        assertEquals("percent=60.0 seconds_left=20", progress.toString());
        clock.set(10_000);
        assertTrue(progress.advance(700));
        clock.set(20_000);
        assertTrue(progress.advance(710));
        assertEquals("percent=71.0 seconds_left=290", progress.toString());
        clock.set(110_000);
        assertFalse(progress.advance(710));
        assertEquals("percent=71.0 seconds_left=2900", progress.toString());
    }

    @Test
    void reaches100OnlyAtTheEnd() {
        SyncProgress progress = new SyncProgress(0, 10, TestClock.following(clock::get));
        progress.advance(12);
        assertEquals(99.9, progress.percent());
        progress.finish();
        assertEquals("percent=100.0 seconds_left=0", progress.toString());
    }
}
