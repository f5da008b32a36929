package io.cairn.server.logging;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The queues in front of the log and the standard error of a server process, and the ways to exit that write them
 * first. Command line tools and embedded servers have no such queues.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ProcessOutput {
    private static final long LOG_BYTES = 2 << 20;
    private static final long ERROR_BYTES = 256 << 10;
    private static final int WRITE_BYTES = 64; // the heap that a queued write occupies in addition to its data
    private static final long LOG_TIMEOUT_MILLIS = 5_000;
    private static final long ERROR_TIMEOUT_MILLIS = 1_000;

    private static volatile @Nullable OutputQueue log;
    private static volatile @Nullable OutputQueue errors;
    private static volatile @Nullable PrintStream errorStream;

    private ProcessOutput() {}

    /** From now on, logging does not block the caller. Returns a stream to standard error that does not either. */
    public static PrintStream startQueues(PrintStream real) {
        log = Logging.queue(LOG_BYTES);
        OutputQueue queue = OutputQueue.start(
                "server-stderr", ERROR_BYTES, count -> real.println("Cairn dropped " + count + " lines of output"));
        errors = queue;
        OutputStream queued = new OutputStream() {
            @Override
            public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                byte[] copy = Arrays.copyOfRange(bytes, offset, offset + length);
                queue.add(WRITE_BYTES + length, () -> {
                    real.writeBytes(copy);
                    real.flush();
                });
            }
        };
        PrintStream stream = new PrintStream(queued, true, StandardCharsets.UTF_8);
        errorStream = stream;
        return stream;
    }

    /** Waits until the queued lines are written, but only for some seconds. */
    public static void flush() {
        flush(log, LOG_TIMEOUT_MILLIS);
        flush(errors, ERROR_TIMEOUT_MILLIS);
    }

    private static boolean flush(@Nullable OutputQueue queue, long timeoutMillis) {
        return queue == null || queue.flush(timeoutMillis);
    }

    /** Stops dropping lines, so that the reason for an imminent exit is written even if the queues are full. */
    public static void prepareExit() {
        for (OutputQueue queue : Arrays.asList(log, errors)) {
            if (queue != null) {
                queue.removeBound();
            }
        }
    }

    /** Logs a fatal error and halts with status 1. If the log is blocked, the error goes to standard error. */
    public static void halt(String message, Throwable cause) {
        try {
            prepareExit();
            LoggerFactory.getLogger(ProcessOutput.class).error(message, cause);
            PrintStream stream = errorStream;
            if (!flush(log, LOG_TIMEOUT_MILLIS) && stream != null) {
                stream.println(Printable.of(message + ": " + cause));
            }
            flush(errors, ERROR_TIMEOUT_MILLIS);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }
}
