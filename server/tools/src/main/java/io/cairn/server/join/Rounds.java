package io.cairn.server.join;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/**
 * Repeats a round until it completes or {@code --timeout} has passed, and reports what takes long.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class Rounds {
    /** How long a node has to accept a connection or to reply. */
    public static final long REPLY_MILLIS = 5_000;

    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long MAX_PAUSE_MILLIS = 1_000;
    private static final long WATCH_PAUSE_MILLIS = 2_000;
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "How long to wait for the nodes; 0 for no limit. Default: 60")
    private long timeoutSeconds = 60;

    private long stepMillis = FIRST_PAUSE_MILLIS;

    public Rounds() {}

    /** @param stepMillis the first pause between rounds, and the amount by which it grows */
    public Rounds(long timeoutSeconds, long stepMillis) {
        this.stepMillis = stepMillis;
        this.timeoutSeconds = timeoutSeconds;
    }

    /** One attempt. It throws a {@link Pending} or another transient failure if it must be repeated. */
    public interface Round {
        void run() throws IOException, InterruptedException;
    }

    /** A round cannot complete yet. */
    public static final class Pending extends IOException {
        private static final long serialVersionUID = 1;

        /** @param condition what the round waits for, such as "node X to answer" */
        public Pending(String condition) {
            super("waiting for " + condition);
        }
    }

    /** Whether a failure is expected while nodes start or restart, unlike a wrong password or a refusal. */
    static boolean isTransient(IOException e) {
        Throwable cause = e.getCause();
        return e instanceof Pending
                || (e instanceof RefusedException refused && refused.error().matches("(LOADING|NOREPLICAS) .*"))
                || (cause instanceof RefusedException login && login.error().startsWith("LOADING"))
                || cause instanceof SocketException
                || cause instanceof SocketTimeoutException
                || cause instanceof UnknownHostException
                || cause instanceof EOFException;
    }

    /** Repeats a round forever, and reports each failure that differs from the previous one. */
    static void watch(Console console, Round round) throws InterruptedException {
        String reported = "";
        while (true) {
            String reason = "";
            try {
                round.run();
            } catch (IOException e) {
                reason = e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage());
                if (!reason.equals(reported)) {
                    console.say(reason);
                }
            }
            reported = reason;
            Thread.sleep(reason.isEmpty() ? WATCH_PAUSE_MILLIS : MAX_PAUSE_MILLIS);
        }
    }

    public void repeat(Console console, Round round) throws IOException, InterruptedException {
        long startNanos = Stopwatch.nanos();
        String reported = "";
        for (long pause = stepMillis; ; pause = Math.min(MAX_PAUSE_MILLIS, pause + stepMillis)) {
            try {
                round.run();
                return;
            } catch (IOException e) {
                if (!isTransient(e)) {
                    throw e;
                }
                String reason = String.valueOf(e.getMessage());
                long nanos = Stopwatch.nanos() - startNanos;
                if (timeoutSeconds > 0 && nanos > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
                    throw new ToolException(
                            "timed out after " + timeoutSeconds + " s: " + reason,
                            "run the same command again to continue",
                            e);
                }
                if (nanos > QUIET_NANOS && !reason.equals(reported)) {
                    console.say(reason);
                    reported = reason;
                }
            }
            Thread.sleep(pause);
        }
    }
}
