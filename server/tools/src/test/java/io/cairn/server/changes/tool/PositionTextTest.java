package io.cairn.server.changes.tool;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.changes.Position;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PositionTextTest {
    private static final Position POSITION = new Position(1, 2, 3, false, 0, -1);

    @TempDir
    private Path directory;

    private Path file(String text, Charset charset) throws IOException {
        return Files.writeString(directory.resolve("position"), text, charset);
    }

    @Test
    void readsAPositionAsEditorsAndScriptsSaveIt() throws IOException {
        assertNull(PositionText.read(directory.resolve("absent")));
        for (String form : List.of("P", "P\r\n", "\n P \n\n", "\"P\"\n", "'P'\r")) {
            String text = form.replace("P", POSITION.toString());
            assertEquals(POSITION, PositionText.parse(text), form);
            assertEquals(POSITION, PositionText.read(file(text, UTF_8)), form);
            for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
                assertEquals(POSITION, PositionText.read(file("\uFEFF" + text, charset)), form + charset);
            }
        }
    }

    @Test
    void namesTheLineAndTheCause() throws IOException {
        String valid = POSITION.toString();
        Map<String, String> messages = Map.of(
                " \n",
                ".* it is empty.*",
                "\n" + valid.substring(1),
                "line 2 of .* 55 characters instead of 56.*",
                valid.substring(0, 10) + "_" + valid.substring(11),
                "line 1 of .* checksum.*",
                valid + "\n\n" + valid,
                "line 3 of .* follows the position.*");
        for (Map.Entry<String, String> each : messages.entrySet()) {
            Path file = file(each.getKey(), UTF_8);
            String message = assertThrows(ToolException.class, () -> PositionText.read(file))
                    .getMessage();
            assertTrue(message.matches(each.getValue()), message);
        }
    }
}
