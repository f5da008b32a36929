package io.cairn.server.rdb.report;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.rdb.report.Treemap.Box;
import io.cairn.server.stats.PrefixTree;
import io.cairn.server.stats.PrefixTree.Prefix;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PrefixTreeTest {
    private static String longestPrefix(byte[] name) {
        PrefixTree tree = new PrefixTree(":/", 3, 100);
        tree.add(name, 1);
        return Section.longest(tree.largest(1, Names::text).get(0)).prefix();
    }

    @Test
    void replacesIdsAndEscapesWhatIsNotText() {
        String[][] expected = {
            {"user:17:cart", "user:*:cart"},
            {"a/b:c:d", "a/b:c:"},
            {"s:{123e4567-e89b-12d3-a456-426614174000}", "s:*"},
            {"day:2026-12-30:feed", "day:*:feed"},
            {"b2:deadbeef", "b2:deadbeef"},
            {"celery-task-meta-abcdefab-e89b-12d3-a456-426614174000", "celery-task-meta-*"},
            {"user_17_cart.2026-12-30:v2", "user_*_cart.*:v2"},
            {"session-01ARZ3NDEKTSV4RRFFQ69G5FAV", "session-*"},
            {"sha256." + "a1".repeat(500), "sha256.*"},
            {"order12345", "order*"},
            {"::", "::"},
            {"\u7528\u6237:1", "\u7528\u6237:*"},
            {"a\nb\\:\u202e", "a\\x0ab\\x5c:\\xe2\\x80\\xae"},
            {"x".repeat(100) + ":y", "x".repeat(64) + "*:y"},
        };
        for (String[] each : expected) {
            assertEquals(each[1], longestPrefix(each[0].getBytes(UTF_8)));
        }
        assertEquals("\\xff\\x00:k", longestPrefix(new byte[] {-1, 0, ':', 'k'}));
    }

    /** One large prefix is there from the start. The other begins late, and its keys are as small as all others. */
    @Test
    void findsTheLargePrefixesAmongAnyNumberOfSmallOnes() {
        PrefixTree tree = new PrefixTree(":", 4, 1000);
        Random random = new Random(1);
        long lateBytes = 0;
        for (int i = 0; i < 100_000; i++) {
            String unique = "x" + Long.toString(random.nextLong(), 36);
            tree.add((unique + ":a:b").getBytes(UTF_8), 100);
            tree.add(("early:" + unique).getBytes(UTF_8), 100);
            if (i > 50_000 && random.nextInt(20) == 0) {
                tree.add("late:1".getBytes(UTF_8), 100);
                lateBytes += 100;
            }
            assertTrue(tree.size() <= 1000);
        }
        Prefix early = tree.largest(2, Names::text).get(0);
        Prefix late = tree.largest(2, Names::text).get(1);
        assertEquals(new Prefix("early:", 100_000, 10_000_000, 0, early.prefixes()), early);
        assertEquals("late:", late.prefix());
        assertTrue(late.bytes() <= lateBytes && late.bytes() + late.maxUncountedBytes() >= lateBytes, late::toString);
        assertTrue(late.bytes() > 0.9 * lateBytes, late::toString);
    }

    @Test
    void theBoxesOfATreemapHaveTheirSharesAndDoNotOverlap() {
        List<Long> sizes = List.of(500L, 200L, 100L, 99L, 1L, 100L);
        List<Box> boxes = Treemap.divide(new Box(10, 20, 100, 50), sizes);
        for (int i = 0; i < sizes.size(); i++) {
            Box box = boxes.get(i);
            assertEquals(5.0 * sizes.get(i), box.width() * box.height(), 1e-6);
            assertTrue(box.x() >= 10
                    && box.x() + box.width() < 110.001
                    && box.y() >= 20
                    && box.y() + box.height() < 70.001);
            for (Box other : boxes.subList(0, i)) {
                assertTrue(box.x() > other.x() + other.width() - 1e-6 || box.y() > other.y() + other.height() - 1e-6);
            }
        }
    }
}
