package io.cairn.bench.report;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * The progress output of a long run: permanent lines, plus one updating status line on a terminal.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ProgressOutput {
    private final PrintWriter out;
    private final boolean terminal;
    private int shown;

    /** Creates an instance. {@code terminal} says whether the output supports overwriting a line. */
    public ProgressOutput(PrintWriter out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** Creates an instance that writes to standard error. */
    public static ProgressOutput standard() {
        // Set by the launcher, because System.console() ignores standard error and differs between Java releases.
        boolean terminal = "yes".equals(System.getProperty("cairn.terminal"));
        return new ProgressOutput(new PrintWriter(System.err, true, StandardCharsets.UTF_8), terminal);
    }

    /** Updates the status line. Does nothing unless the output is a terminal. */
    public void status(String text) {
        if (terminal) {
            out.print("\r" + text + " ".repeat(Math.max(0, shown - text.length())));
            out.flush();
            shown = text.length();
        }
    }

    /** Prints a permanent line. */
    public void line(String text) {
        if (terminal && shown > 0) {
            out.print("\r" + " ".repeat(shown) + "\r");
            shown = 0;
        }
        out.println(text);
        out.flush();
    }
}
