package io.cairn.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JsonTest {
    record Sample(long lagBytes, @Nullable String reason, List<Object> others) {}

    @Test
    void writesRecordsWithSnakeCaseNames() {
        List<Object> others =
                List.of(true, 1.5, Double.NaN, TimeUnit.DAYS, Path.of("/a"), Instant.EPOCH, Json.object());
        assertEquals(
                "{\"lag_bytes\":9223372036854775807,\"reason\":null,"
                        + "\"others\":[true,1.5,null,\"days\",\"/a\",\"1970-01-01T00:00:00Z\",{}]}",
                Json.text(new Sample(Long.MAX_VALUE, null, others)));
    }

    @Test
    void escapesQuotesAndAllControlCharacters() {
        assertEquals(
                "{\"a\\\"\":\"\\\\\\n\\u001b\\u007f\\u009bé\"}", Json.text(Json.object("a\"", "\\\n\033\177\233é")));
    }
}
