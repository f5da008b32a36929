package io.cairn.server.stats;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.stats.KeyTotals.Total;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The totals stay within their heap, however long the names are. */
final class KeyTotalsTest {
    private static final int MAX_BYTES = 50_000;

    private final KeyTotals totals = new KeyTotals(8192, MAX_BYTES);

    @Test
    void keepsTheHottestKeyWithinItsHeap() {
        for (int i = 0; i < 500; i++) {
            totals.add("hot".getBytes(US_ASCII), 10);
            totals.add((i + "x".repeat(i * 400)).getBytes(US_ASCII), i % 9);
            List<Total> all = totals.highest(Integer.MAX_VALUE);
            assertTrue(all.stream().mapToLong(total -> total.name().length).sum() <= MAX_BYTES);
        }
        assertEquals(5000, totals.highest(1).get(0).amount());
    }

    @Test
    void shortensLongNamesButCountsThemSeparately() {
        for (String end : List.of("a", "b", "a")) {
            totals.add(("x".repeat(2000) + end).getBytes(US_ASCII), 1);
        }
        List<Total> all = totals.highest(10);
        assertEquals(List.of(2L, 1L), all.stream().map(Total::amount).toList());
        assertEquals(
                "x".repeat(1024) + "... (977 more bytes)", new String(all.get(0).name(), US_ASCII));
    }
}
