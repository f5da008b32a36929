package io.cairn.server.search.aggregate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the parser with the results that {@code record-strptime.py} records from glibc. */
final class StrptimeTest {
    private static final int RECORDED_CASES = 500;

    @Test
    void agreesWithGlibc() throws IOException {
        try (InputStream in = StrptimeTest.class.getResourceAsStream("strptime.txt")) {
            List<String> lines = new String(in.readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .toList();
            assertEquals(RECORDED_CASES, lines.size(), "recorded cases");
            lines.forEach(line -> {
                String[] parts = line.split("\\|", -1);
                assertEquals(
                        parts[2].equals("null") ? null : Double.valueOf(parts[2]),
                        Strptime.parse(parts[1], parts[0]),
                        line);
            });
        }
    }
}
