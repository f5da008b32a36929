package io.cairn.bench.load;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Writes numbered keys on its own thread until the server dies, and counts the acknowledged writes.
 *
 * <p>Usage: {@link #start}, kill the server, {@link #join}, restart the server, and call {@link #missing}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class AcknowledgedWriter {
    private static final int BATCH = 64;

    private final String prefix;
    private final String value;
    private final Thread thread;
    private final AtomicLong acknowledged = new AtomicLong();
    private volatile boolean ended;

    /** Creates a writer that uses and eventually closes {@code connection}. */
    public AcknowledgedWriter(Jedis connection, String prefix, int valueBytes) {
        this.prefix = prefix;
        this.value = "v".repeat(valueBytes);
        this.thread = new Thread(() -> write(connection), "writer-" + prefix);
        thread.setDaemon(true);
    }

    /** Starts writing. */
    public void start() {
        thread.start();
    }

    private void write(Jedis connection) {
        try (connection) {
            while (!ended) {
                Pipeline pipeline = connection.pipelined();
                long from = acknowledged.get();
                for (int i = 0; i < BATCH; i++) {
                    pipeline.set(KeyLoader.name(prefix, from + i), value + (from + i));
                }
                List<Object> replies = pipeline.syncAndReturnAll();
                for (Object reply : replies) {
                    if (!"OK".equals(reply)) {
                        return;
                    }
                    acknowledged.incrementAndGet();
                }
            }
        } catch (JedisException e) {
            ended = true; // Expected: the server was killed.
        }
    }

    /** Returns whether the writer has been started, and no write has failed since. */
    public boolean isWriting() {
        return thread.isAlive();
    }

    /** Waits until the writer has noticed that its server is gone. */
    public void join() throws InterruptedException {
        thread.join();
    }

    /** Returns the number of consecutive keys that were acknowledged. */
    public long acknowledged() {
        return acknowledged.get();
    }

    /** Counts the acknowledged keys that are missing or have the wrong value. */
    public long missing(Jedis connection) {
        long missing = 0;
        long end = acknowledged.get();
        for (long from = 0; from < end; from += 1000) {
            int count = (int) Math.min(1000, end - from);
            List<String> names = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                names.add(KeyLoader.name(prefix, from + i));
            }
            List<String> values = connection.mget(names.toArray(String[]::new));
            for (int i = 0; i < count; i++) {
                if (!(value + (from + i)).equals(values.get(i))) {
                    missing++;
                }
            }
        }
        return missing;
    }
}
