package io.cairn.testing.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * One in-process run of {@code cairn} and its output.
 *
 * <p><i>Immutable.</i>
 */
public record CommandRun(int status, String out, String messages) {
    /** Runs the command. */
    public static CommandRun of(Object... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        int status = Cairn.run(
                Console.of(out, messages),
                Arrays.stream(args).map(Object::toString).toArray(String[]::new));
        return new CommandRun(status, out.toString(UTF_8), messages.toString(UTF_8));
    }

    /** Runs the command with {@code --askpass}. It replaces the standard input of this process meanwhile. */
    public static synchronized CommandRun withPassword(String password, Object... args) {
        InputStream former = System.in;
        System.setIn(new ByteArrayInputStream(password.getBytes(UTF_8)));
        try {
            return of(Stream.concat(Arrays.stream(args), Stream.of("--askpass")).toArray());
        } finally {
            System.setIn(former);
        }
    }

    /** Asserts the exit status. */
    public CommandRun exited(int expected) {
        assertEquals(expected, status, this::toString);
        return this;
    }

    /** Parses the output, which must be exactly one JSON object. */
    public JsonObject json() {
        return new GsonBuilder().setStrictness(Strictness.STRICT).create().fromJson(out, JsonObject.class);
    }

    /** Asserts that there is no result, and one message that contains all parts. Progress lines are ignored. */
    public void assertOneLine(String... parts) {
        assertEquals("", out);
        List<String> lines =
                messages.lines().filter(line -> !line.matches(" *[0-9]+ % .*")).toList();
        assertEquals(1, lines.size(), messages);
        for (String part : parts) {
            assertTrue(lines.get(0).contains(part), messages);
        }
    }
}
