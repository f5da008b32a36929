package io.cairn.server.tool;

import io.cairn.platform.threads.PeriodicTask;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.platform.time.Clock;
import io.cairn.server.logging.Printable;
import java.io.PrintStream;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Displays progress: one updating line on a terminal, otherwise a new line every few seconds.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ProgressLine implements AutoCloseable {
    private static final long TERMINAL_MILLIS = 200;
    private static final long LINES_MILLIS = 5000;
    private static final int BAR_WIDTH = 10;
    private static final int TERMINAL_WIDTH = 79; // a wrapped line cannot be overwritten

    private final PrintStream out;
    private final boolean terminal = isTerminal();
    private final PeriodicTask task =
            new TaskScheduler(Clock.SYSTEM).task("progress", terminal ? TERMINAL_MILLIS : LINES_MILLIS, this::show);
    private final Supplier<String> text;
    private int shown; // guarded by this

    /**
     * Starts the display.
     *
     * @param text the current progress; empty if there is nothing to report yet
     */
    public ProgressLine(PrintStream out, Supplier<String> text) {
        this.out = out;
        this.text = text;
        task.startDelayed();
    }

    /** Whether the output is a terminal, as determined by the launcher. */
    public static boolean isTerminal() {
        return "yes".equals(System.getProperty("cairn.terminal"));
    }

    /** Formats a fraction as a percentage, with a bar on a terminal. */
    public static String share(double done) {
        int full = (int) (done * BAR_WIDTH);
        String bar = isTerminal() ? "[" + "#".repeat(full) + ".".repeat(BAR_WIDTH - full) + "] " : "";
        return String.format(Locale.ROOT, "%s%3d %%", bar, (int) (100 * done));
    }

    /** Formats a duration. */
    public static String duration(double seconds) {
        long all = Math.round(seconds);
        return all < 3600
                ? String.format(Locale.ROOT, "%d:%02d", all / 60, all % 60)
                : String.format(Locale.ROOT, "%d:%02d:%02d", all / 3600, all / 60 % 60, all % 60);
    }

    private synchronized void show() {
        String now = Printable.of(text.get());
        if (now.isEmpty()) {
            return;
        }
        if (terminal) {
            String fitting = now.substring(0, Math.min(now.length(), TERMINAL_WIDTH));
            out.print("\r" + fitting + " ".repeat(Math.max(0, shown - fitting.length())));
            out.flush();
            shown = fitting.length();
        } else {
            out.println(now);
        }
    }

    /** Prints a permanent line. */
    public synchronized void line(String line) {
        clear();
        out.println(Printable.of(line));
        out.flush();
    }

    private void clear() {
        if (shown > 0) {
            out.print("\r" + " ".repeat(shown) + "\r");
            shown = 0;
        }
    }

    /** Stops the display. */
    @Override
    public void close() {
        task.stop();
        synchronized (this) {
            clear();
            out.flush();
        }
    }
}
