package io.cairn.server.tool;

import io.cairn.server.logging.Printable;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The output of a tool: results on standard output, messages on standard error. Each call prints exactly one line, in which
 * control characters are escaped.
 *
 * <p><i>Thread-safe.</i>
 */
public record Console(PrintStream out, PrintStream messages) {
    /** The name of the program, with which its messages begin. */
    public static final String PROGRAM = "cairn";

    /** A console that writes UTF-8 to two streams. */
    public static Console of(OutputStream out, OutputStream messages) {
        return new Console(
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(messages, true, StandardCharsets.UTF_8));
    }

    /** The standard output and standard error of the process. */
    public static Console standard() {
        return of(new FileOutputStream(FileDescriptor.out), new FileOutputStream(FileDescriptor.err));
    }

    /** Prints the result, or one element of a stream of results, as a line of {@link Json}. */
    public void json(Object value) {
        out.println(Json.text(value));
    }

    /** Prints a line of the result. */
    public void line(String format, Object... values) {
        out.println(Printable.of(values.length == 0 ? format : String.format(Locale.ROOT, format, values)));
    }

    /** Asks a question, and returns whether the answer on the terminal is yes. */
    public boolean confirms(String question, InputStream terminal) throws IOException {
        messages.print(question + " [y/N] ");
        messages.flush();
        String answer = new BufferedReader(new InputStreamReader(terminal, StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y|yes");
    }

    /** Prints a message. */
    public void say(String text) {
        messages.println(PROGRAM + ": " + Printable.of(text));
    }
}
