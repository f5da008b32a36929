package io.cairn.server.backup.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * One in-process run of {@code cairn backup} and its output.
 *
 * <p><i>Immutable.</i>
 */
public record ToolRun(int status, String out, String messages) {
    /** Runs it. */
    public static ToolRun of(Object... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        Console console = new Console(new PrintStream(out, true, UTF_8), new PrintStream(messages, true, UTF_8));
        int status = Cairn.run(
                console,
                Stream.concat(Stream.of("backup"), Arrays.stream(args).map(Object::toString))
                        .toArray(String[]::new));
        return new ToolRun(status, out.toString(UTF_8), messages.toString(UTF_8));
    }

    /** The same, which must succeed; what it printed. */
    public static String succeed(Object... args) {
        ToolRun run = of(args);
        if (run.status() != 0) {
            throw new AssertionError(Arrays.toString(args) + " ended with " + run);
        }
        return run.out();
    }
}
