package io.cairn.server.backup.tool;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeyListTest {
    @TempDir
    private Path directory;

    private List<String> read(String text, Charset written, Charset ofNames) throws IOException {
        Path file = Files.write(directory.resolve("keys"), text.getBytes(written));
        return KeyList.read(file).names().stream()
                .map(name -> new String(name, ofNames))
                .toList();
    }

    @Test
    void readsTheLineEndsAndEncodingsOfEditors() throws IOException {
        List<String> names = List.of("a", "b c", "gr\u00fc\u00df*");
        for (String end : List.of("\n", "\r", "\r\n", "\r\n \t\r\n")) {
            String text = String.join(end, names);
            assertEquals(names, read(text, UTF_8, UTF_8));
            for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
                assertEquals(names, read("\uFEFF" + text + end, charset, UTF_8));
            }
        }
    }

    @Test
    void readsBinaryAndQuotedNames() throws IOException {
        assertEquals(
                List.of("\u00ff\0", "a\n\u00fe", "", "\"", "\"a\" \"b\"", "c\\n"),
                read("\u00ff\0\n\"a\\n\\xfe\"\n\"\"\n\"\n\"a\" \"b\"\nc\\n", ISO_8859_1, ISO_8859_1));
    }

    @Test
    void acceptsWhiteSpaceOnlyAroundQuotes() throws IOException {
        assertEquals(List.of("a", " b "), read("\"a\" \n\t\" b \"\t\n", UTF_8, UTF_8));
        for (String line : List.of("b ", "b\t", " b")) {
            String message = assertThrows(ToolException.class, () -> read("a\n\n" + line, UTF_8, UTF_8))
                    .getMessage();
            assertTrue(message.startsWith("line 3 of ") && message.contains("white space"), message);
        }
    }

    @Test
    void refusesAListWithoutNames() {
        for (String text : List.of("", "\r\n", "\uFEFF")) {
            assertThrows(ToolException.class, () -> read(text, UTF_8, UTF_8));
        }
    }
}
