package io.cairn.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.testing.Seeded;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

class ServerUriTest {
    @Test
    void parsesTheFormsOfRedisCli() {
        assertEquals(new ServerUri(false, null, null, null, null, null), ServerUri.parse("redis://"));
        assertEquals(new ServerUri(true, null, null, "a_b", 1, 15), ServerUri.parse("REDISS://a_b:1/15"));
        assertEquals(new ServerUri(false, null, "word", "::1", 2, null), ServerUri.parse("valkey://word@[::1]:2"));
        assertEquals(new ServerUri(false, null, "word", "h", null, null), ServerUri.parse("redis://:word@h/"));
        assertEquals(
                new ServerUri(false, "m e", "a+:@/@", "h", 3, null), ServerUri.parse("redis://m%20e:a+:%40/@@h:3"));
        for (String invalid : List.of(
                "h:1",
                "http://h",
                "redis://h:x",
                "redis://h/x",
                "redis://h/-1",
                "redis://h/4294967296",
                "redis://%@h",
                "redis://[::1")) {
            assertThrows(TypeConversionException.class, () -> ServerUri.parse(invalid), invalid);
        }
    }

    @Test
    void theLaterOfUriAndOptionWins() {
        assertEquals("a:2", name("-u", "redis://a:1", "-p", "2"));
        assertEquals("a:1", name("-p", "2", "-u", "redis://a:1"));
        assertEquals("a:2", name("-p", "2", "-u", "redis://a"));
    }

    private static String name(String... args) {
        return CommandLine.populateCommand(new ServerAddress(), args).name();
    }

    @Seeded(runs = 1, longRuns = 100)
    void neverRevealsThePassword(long seed) {
        Random random = new Random(seed);
        List<String> pieces = List.of(":", "@", "/", "[", "]", "%", "%4", "%41", "h", "1", "99999999999", "\n", "é");
        for (int i = 0; i < 2000; i++) {
            StringBuilder uri = new StringBuilder("redis://me:secret");
            random.ints(random.nextInt(4), 0, pieces.size()).forEach(n -> uri.append(pieces.get(n)));
            uri.append('@');
            random.ints(random.nextInt(6), 0, pieces.size()).forEach(n -> uri.append(pieces.get(n)));
            String shown;
            try {
                shown = String.valueOf(ServerUri.parse(uri.toString()).host());
            } catch (TypeConversionException e) {
                shown = String.valueOf(e.getMessage());
            }
            assertFalse(shown.contains("secret"), uri::toString);
        }
    }
}
