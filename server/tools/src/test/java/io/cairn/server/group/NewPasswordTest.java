package io.cairn.server.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class NewPasswordTest {
    private static final String SECRET = "s3cret w\u00f6rd";

    @TempDir
    Path directory;

    private NewPassword read(String text, Charset charset) throws IOException {
        return NewPassword.read(Files.write(directory.resolve("password"), text.getBytes(charset)));
    }

    @Test
    void readsTheFileHoweverItWasSaved() throws IOException {
        for (String end : List.of("", "\n", "\r\n", "\r", "\n\n")) {
            assertEquals(SECRET, read(SECRET + end, UTF_8).text());
            for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
                assertEquals(SECRET, read("\uFEFF" + SECRET + end, charset).text());
            }
        }
    }

    private static void assertRefused(String cause, Executable read) {
        String message = assertThrows(ToolException.class, read).getMessage();
        assertTrue(message.contains(cause) && !message.contains("s3cret"), message);
    }

    @Test
    void namesTheCauseButNotThePassword() {
        assertRefused("is empty", () -> read("\r\n", UTF_8));
        assertRefused("several lines", () -> read(SECRET + "\nother", UTF_8));
        assertRefused("a space", () -> read(SECRET + " \r\n", UTF_8));
        assertRefused("a space", () -> read("\u00A0" + SECRET, UTF_8));
        assertRefused("encoding", () -> read(SECRET, StandardCharsets.ISO_8859_1));
        assertRefused("encoding", () -> read("s3cret", StandardCharsets.UTF_16LE));
        assertRefused("larger", () -> read(SECRET.repeat(2000), UTF_8));
        assertRefused("cannot read", () -> NewPassword.read(directory.resolve("s3cret")));
        assertRefused("cannot read", () -> NewPassword.read(directory));
    }
}
