package io.cairn.engine.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The record of JSON dialects, and the commands that start it. */
class DialectUsageTest {
    private static final DialectHistory REDIS = DialectHistory.of(JsonDialect.REDIS);

    private final List<String> recorded = new ArrayList<>();
    private long walStart;
    private long walEnd;

    private DialectUsage usage(String history) {
        return new DialectUsage(DialectHistory.parse(history), () -> walStart, next -> recorded.add("" + next));
    }

    private void receive(DialectUsage usage, DialectHistory source, boolean isAmbiguous) {
        usage.receive(source, isAmbiguous, walEnd, () -> walEnd += 100);
    }

    @Test
    void recordsEachChangeOfTheSourceFromTheFirstAmbiguousCommandOn() {
        DialectUsage usage = usage("");
        receive(usage, DialectHistory.NONE, true);
        receive(usage, REDIS, false);
        receive(usage, REDIS, true);
        receive(usage, REDIS, false);
        usage.lead(walEnd);
        walStart = walEnd = 500;
        receive(usage, DialectHistory.parse("10:redis,550:early-redis"), false);
        assertEquals(List.of("200:redis", "200:redis,400:cairn-1.1", "500:redis,550:early-redis"), recorded);
    }

    @Test
    void replacesWhatLiesBeyondATruncatedWal() {
        walEnd = 300;
        DialectUsage usage = usage("100:redis,400:cairn-1.1");
        receive(usage, REDIS, true);
        assertEquals(JsonDialect.REDIS, usage.history().at(400));
        assertEquals(JsonDialect.CAIRN_1_1, usage.history().at(99));
    }

    @Test
    void appendsNothingIfTheDialectCannotBeRecorded() {
        DialectUsage usage = new DialectUsage(DialectHistory.NONE, () -> 0, next -> {
            throw new IOException("full");
        });
        assertThrows(StorageException.class, () -> receive(usage, REDIS, true));
        assertEquals(0, walEnd);
        assertTrue(usage.history().isEmpty());
    }

    @Test
    void refusesAMalformedHistory() {
        for (String text : List.of("5", "5:", ":redis", "-1:redis", "5:later", "5:redis,", "5:redis,5:cairn-1.1")) {
            assertThrows(IllegalArgumentException.class, () -> DialectHistory.parse(text), text);
        }
    }

    private static boolean mayAffect(String command) {
        return JsonDialect.mayAffect(Stream.of(command.split(" "))
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new));
    }

    @Test
    void recognizesTheCommandsThatMayDependOnTheDialect() {
        for (String command : List.of(
                "JSON.DEL k $[?@.a]",
                "json.arrpop k FORMAT EXPAND ..a",
                "JSON.CLEAR k [0,-2]",
                "JSON.CLEAR k [-10]",
                "JSON.SET k $ [1] NX fpha FP16",
                "JSON.MSET k $ {} k a 1",
                "JSON.MSET j $ 1 k $..a 1",
                "JSON.DEL k " + "a".repeat(JsonDialect.ARGUMENT_BYTES))) {
            assertTrue(mayAffect(command), command);
        }
        for (String command : List.of(
                "JSON.DEL k", "JSON.SET k $.a-b[*][-1] \"?..\" XX", "JSON.MSET j a 1 k a 1 k . 2", "JSON.MSET k")) {
            assertFalse(mayAffect(command), command);
        }
    }
}
