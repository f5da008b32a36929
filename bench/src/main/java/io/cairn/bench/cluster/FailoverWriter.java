package io.cairn.bench.cluster;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Endpoint;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A client that adds numbers to a set while the primary is stopped, and reconnects after each error.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class FailoverWriter {
    private static final int WRITES_BEFORE_AND_AFTER = 50;
    private static final long INTERVAL_MILLIS = 5;

    private final String key;
    private final Set<String> acknowledged = new HashSet<>();
    private long sequence;
    private long lastWriteNanos;
    private long longestPauseNanos;

    FailoverWriter(String key) {
        this.key = key;
    }

    /** Signals the primary, and returns the longest time in seconds between two acknowledged writes from then on. */
    double pause(Endpoint endpoint, ProcessHandle primary, Consumer<ProcessHandle> signal)
            throws IOException, InterruptedException {
        writeSome(endpoint);
        longestPauseNanos = 0;
        signal.accept(primary);
        writeWhile(endpoint, primary::isAlive);
        writeSome(endpoint);
        return longestPauseNanos / 1e9;
    }

    private void writeSome(Endpoint endpoint) throws IOException, InterruptedException {
        int target = acknowledged.size() + WRITES_BEFORE_AND_AFTER;
        writeWhile(endpoint, () -> acknowledged.size() < target);
    }

    private void writeWhile(Endpoint endpoint, BooleanSupplier condition) throws IOException, InterruptedException {
        long started = System.nanoTime();
        BooleanSupplier hasTime = () -> secondsSince(started) < LocalCluster.POLL.seconds();
        JedisException lastError = null;
        while (condition.getAsBoolean()) {
            if (!hasTime.getAsBoolean()) {
                throw new IOException("timed out waiting for the failover", lastError);
            }
            try (Jedis client = endpoint.client()) {
                for (; condition.getAsBoolean() && hasTime.getAsBoolean(); Thread.sleep(INTERVAL_MILLIS)) {
                    write(client);
                }
            } catch (JedisException e) {
                lastError = e;
                Thread.sleep(INTERVAL_MILLIS);
            }
        }
    }

    private void write(Jedis client) {
        String member = Long.toString(sequence++);
        client.sadd(key, member);
        acknowledged.add(member);
        long now = System.nanoTime();
        longestPauseNanos = Math.max(longestPauseNanos, now - lastWriteNanos);
        lastWriteNanos = now;
    }

    int acknowledged() {
        return acknowledged.size();
    }

    /** Counts the acknowledged writes that the primary does not have. */
    int lost(Endpoint endpoint) {
        try (Jedis client = endpoint.client()) {
            Set<String> lost = new HashSet<>(acknowledged);
            lost.removeAll(new HashSet<>(client.smembers(key)));
            return lost.size();
        }
    }
}
