package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import org.junit.jupiter.api.Test;

class MainTest {
    private static void assertArguments(String expected, String given, String... secrets) {
        String hidden = secrets.length == 0 ? null : "\n\u001F" + String.join("\n\u001F", secrets);
        assertArrayEquals(expected.split(" "), Main.withSecrets(given.split(" "), hidden));
    }

    /** What comes last counts, and a dash for the standard input is last, too. */
    @Test
    void hiddenArgumentsStandWhereTheyWereGiven() {
        assertArguments("--port 1", "--port 1");
        assertArguments("--port (hidden)", "--port (hidden)");
        assertArguments(
                "c --requirepass x --include more -", "c (hidden) (hidden) --include more -", "--requirepass", "x");
        assertArguments("--requirepass (hidden) --port 1", "(hidden) (hidden) --port 1", "--requirepass", "(hidden)");
        assertArguments("--port 1", "--port 1", "--requirepass", "x"); // those of another process
    }
}
