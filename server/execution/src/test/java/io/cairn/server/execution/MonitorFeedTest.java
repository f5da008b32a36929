package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Latin1;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MonitorFeedTest {
    private static String shown(long maxBytes, String... args) {
        StringBuilder line = new StringBuilder();
        MonitorFeed.appendArguments(line, Stream.of(args).map(Latin1::bytes).toArray(byte[][]::new), maxBytes);
        return line.toString().replace('"', '\'');
    }

    @Test
    void showsArgumentsThatFit() {
        assertEquals(" 'set' 'k' 'a\\n\\x00'", shown(9, "set", "k", "a\n\0"));
    }

    @Test
    void saysWhatItOmitsOfALongCommand() {
        assertEquals(
                " 'set' 'k' 'va... (3 more bytes)' '... (2 more arguments)'", shown(8, "set", "k", "value", "EX", "1"));
    }

    @Test
    void emptyArgumentsCountToo() {
        assertEquals(" 'rpush' '' '... (2 more arguments)'", shown(7, "rpush", "", "", ""));
    }
}
