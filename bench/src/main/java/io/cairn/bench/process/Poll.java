package io.cairn.bench.process;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Waits for conditions of servers.
 *
 * <p><i>Immutable.</i>
 *
 * @param seconds the time limit
 * @param millis the pause between two checks
 */
public record Poll(double seconds, long millis) {
    /** A condition, which can also end the wait with an exception. */
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    /** Returns whether the condition has held within the time limit. */
    public boolean reaches(Condition condition) throws IOException, InterruptedException {
        for (long started = System.nanoTime(); !condition.holds(); Thread.sleep(millis)) {
            if (secondsSince(started) >= seconds) {
                return false;
            }
        }
        return true;
    }

    /** Waits for the condition, and fails at the time limit. */
    public void await(String what, Condition condition) throws IOException, InterruptedException {
        if (!reaches(condition)) {
            throw new IOException("timed out waiting for " + what);
        }
    }

    /** Returns a condition that does not hold while a server refuses, because it is starting or changing its role. */
    public static Condition whenAnswered(BooleanSupplier condition) {
        return () -> {
            try {
                return condition.getAsBoolean();
            } catch (JedisException e) {
                return false;
            }
        };
    }

    /** Returns the seconds since a reading of {@link System#nanoTime}. */
    public static double secondsSince(long startedNanos) {
        return (System.nanoTime() - startedNanos) / 1e9;
    }
}
