package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ScriptCacheTest {
    @Test
    void evaluatedScriptsMakeRoomForOtherStoredObjects() {
        HeapBudget budget = new HeapBudget(32 << 20);
        ScriptCache cache = new ScriptCache(budget);
        for (int i = 0; i < 30; i++) {
            cache.keepEvictable(script(i));
        }
        assertTrue(budget.open(HeapLimit.USERS).tryResize(3 << 20));

        cache.keepEvictable(script(30));
        assertTrue(budget.reservedBytes() <= budget.maxStoredBytes());
        cache.keep(script(31));
        cache.keep(script(32));
        assertTrue(budget.reservedBytes() <= budget.maxStoredBytes());
        assertNotNull(cache.find(script(30).digest()));
    }

    private static Script script(int number) {
        return Script.of(("return '" + "x".repeat(50_000) + number + "'").getBytes(StandardCharsets.US_ASCII), true);
    }
}
