package io.cairn.testing.peer;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Waits for a condition on a server, with a timeout that allows for a busy machine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Await {
    /** How long a test waits for a single thing; the limit for a whole test is longer. */
    public static final int PATIENCE_MILLIS = 180_000;

    private static final long LONGEST_PAUSE_MILLIS = 20;

    private Await() {}

    /** A condition that a test waits for. */
    public interface Condition {
        /** Whether it is true now. */
        boolean holds() throws IOException, InterruptedException;
    }

    /** Asks a server for a text. */
    public interface Question {
        /** What it answers now. */
        String ask() throws IOException;
    }

    /** Waits until a condition holds; a failure says what was awaited. */
    public static void await(Supplier<String> what, Condition condition) throws IOException {
        long start = System.nanoTime();
        long pauseMillis = 1;
        try {
            while (!condition.holds()) {
                if (System.nanoTime() - start > TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS)) {
                    throw new AssertionError("timed out waiting for: " + what.get());
                }
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for: " + what.get());
        }
    }

    /** Waits until a condition holds, with a constant description. */
    public static void await(String what, Condition condition) throws IOException {
        await(() -> what, condition);
    }

    /** Waits until an answer has a text; a failure shows the last one. */
    public static void awaitText(String text, Question question) throws IOException {
        String[] last = {""};
        await(() -> text + " in\n" + last[0], () -> {
            last[0] = question.ask();
            return last[0].contains(text);
        });
    }

    /** Waits until INFO of a server has a text. */
    public static void awaitInfo(RespClient client, String text) throws IOException {
        awaitText(text, () -> client.text("INFO"));
    }

    /** Waits until INFO replication shows that a replica has applied the whole WAL of its primary. */
    public static void awaitInSync(Question primary, Question replica) throws IOException {
        String[] last = {"", ""};
        await(() -> "the replica is in sync\nprimary:\n" + last[0] + "\nreplica:\n" + last[1], () -> {
            last[0] = primary.ask();
            last[1] = replica.ask();
            return field(last[1], "master_link_status").equals("up")
                    && field(last[0], "master_repl_offset").equals(field(last[1], "slave_repl_offset"));
        });
    }

    /** Waits until the server of one client has applied the whole WAL of the other. */
    public static void awaitInSync(RespClient primary, RespClient replica) throws IOException {
        awaitInSync(() -> primary.text("INFO", "replication"), () -> replica.text("INFO", "replication"));
    }

    /** A field of INFO; empty if it is not there. */
    public static String field(String info, String name) {
        return info.lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1))
                .findFirst()
                .orElse("");
    }
}
