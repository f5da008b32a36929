package io.cairn.server.group;

import io.cairn.server.acl.PasswordHash;
import io.cairn.server.config.ConfigText;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The password that {@code cairn group password} sets. No message contains it. */
final class NewPassword {
    /** The longest argument that a client can send before it has logged in. */
    private static final int MAX_BYTES = 16 << 10;

    private final String text;

    private NewPassword(String text) {
        this.text = text;
    }

    /** Reads a file or a pipe of one line, with the encodings and line ends of a configuration file. */
    static NewPassword read(Path file) throws ToolException {
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(MAX_BYTES + 1);
        } catch (IOException e) {
            // The name is left out, because the password itself may have been given in its place.
            throw new ToolException("cannot read the password file: " + ConfigText.reason(e), "check --password-file");
        }
        if (content.length > MAX_BYTES) {
            throw invalid("is larger than 16 KB");
        }
        List<byte[]> lines = ConfigText.lines(content).stream()
                .filter(line -> line.length > 0)
                .toList();
        if (lines.size() != 1) {
            throw invalid(lines.isEmpty() ? "is empty" : "has several lines");
        }
        String text = new String(lines.get(0), StandardCharsets.UTF_8);
        if (text.matches("(?s).*[\\p{Cc}\\p{Cf}\\x{FFFD}].*")) {
            throw invalid("has control characters or an unknown encoding");
        }
        if (text.matches("(?s)\\p{Z}.*|.*\\p{Z}")) {
            throw invalid("has a space before or after the password");
        }
        return new NewPassword(text);
    }

    private static ToolException invalid(String reason) {
        return new ToolException("the password file " + reason, "save only the new password in it, as UTF-8");
    }

    String text() {
        return text;
    }

    /** The hash as ACL GETUSER shows it. */
    String hash() {
        return PasswordHash.of(text.getBytes(StandardCharsets.UTF_8));
    }
}
