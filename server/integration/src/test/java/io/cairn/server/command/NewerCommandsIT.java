package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Commands and options that came after Redis 7.0, compared with what a real server of a later version replied. */
final class NewerCommandsIT {
    /** Keeps TTLs from decreasing, because the transcript contains their exact values. */
    private record StoppedWallClock(long millis) implements Clock {
        @Override
        public long wallMillis() {
            return millis;
        }

        @Override
        public long wallMicros() {
            return millis * 1000;
        }

        @Override
        public long monotonicNanos() {
            return Clock.SYSTEM.monotonicNanos();
        }
    }

    private static List<String> transcript(String name) throws IOException {
        try (InputStream file = Objects.requireNonNull(NewerCommandsIT.class.getResourceAsStream(name))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
    }

    @Test
    void repliesAreThoseOfRedis86() throws Exception {
        List<String> lines = transcript("redis-8.6-transcript.txt");
        assertTrue(lines.size() > 100);
        try (RunningServer server = RunningServer.start(new StoppedWallClock(Clock.SYSTEM.wallMillis()));
                RawClient wire = server.connect()) {
            for (int i = 0; i < lines.size(); i += 2) {
                String command = lines.get(i).substring(2);
                wire.send(command + "\r\n");
                assertEquals(lines.get(i + 1), shown(wire.reply()), command);
            }
        }
    }

    /** No key changes then: at most the group, in a transaction, so that the entry is news to nobody else. */
    @Test
    void blockedReaderClaimsEntriesThatBecomeIdle() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient one = server.connect();
                RawClient late = server.connect()) {
            one.call("XADD", "s", "1-1", "field", "value");
            one.call("XGROUP", "CREATE", "s", "g", "0");
            one.call("XREADGROUP", "GROUP", "g", "first", "STREAMS", "s", ">");
            claim(late);
            assertTrue(late.reply().contains("1-1"));
            one.call("XACK", "s", "g", "1-1");
            claim(late);
            one.await("clients", "blocked_clients:1");
            one.call("MULTI");
            one.call("XGROUP", "SETID", "s", "g", "0");
            one.call("XREADGROUP", "GROUP", "g", "first", "STREAMS", "s", ">");
            one.call("EXEC");
            assertTrue(late.reply().contains("1-1"));
        }
    }

    private static void claim(RawClient client) throws IOException {
        client.send(RawClient.request(
                "XREADGROUP", "GROUP", "g", "late", "BLOCK", "0", "CLAIM", "300", "STREAMS", "s", ">"));
    }

    /** As the transcript has it: line ends are blanks, and bytes that are no text stand as numbers. */
    private static String shown(String reply) {
        StringBuilder text = new StringBuilder();
        for (char c : reply.replace("\r\n", " ").stripTrailing().toCharArray()) {
            text.append(c < ' ' || c > '~' ? String.format("\\x%02x", (int) c) : String.valueOf(c));
        }
        return text.toString();
    }
}
