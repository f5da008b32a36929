package io.cairn.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ConsoleTest {
    @Test
    void aNameCanNeitherControlTheTerminalNorAddALine() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Console console = Console.of(out, out);
        String name = "\u00e9\u001b[31m\r\n\u009b" + (char) 0x202e;
        console.say(name);
        console.line(name);
        console.line("%s", name);
        String escaped = "\u00e9\\x1b[31m\\x0d\\x0a\\x9b\\u202e\n";
        assertEquals("cairn: " + escaped.repeat(3), out.toString(StandardCharsets.UTF_8));
    }
}
