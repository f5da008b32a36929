package io.cairn.bench.recovery;

import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/**
 * A primary and its replica, each of which is Cairn or Redis.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public record ReplicationPair(ServerProcess primary, ServerProcess replica) {
    private static final long TIMEOUT_NANOS = 3_600_000_000_000L;
    private static final long POLL_MILLIS = 10;

    /** Starts replication. */
    public void attach() {
        try (Jedis jedis = replica.client()) {
            jedis.replicaof("127.0.0.1", primary.port());
        }
    }

    boolean up() {
        return "up".equals(replica.info("replication", "master_link_status"));
    }

    /** Waits until the link is up and both servers have the same number of keys. */
    public void awaitSameKeys() throws IOException, InterruptedException {
        await("the link", this::up);
        await("equal numbers of keys", () -> keys(primary) == keys(replica));
    }

    /** Waits until the replica has received, but not necessarily applied, the primary's current offset. */
    void awaitShipped() throws IOException, InterruptedException {
        long offset = number(primary, "replication", "master_repl_offset");
        await("offset " + offset, () -> number(replica, "replication", "slave_read_repl_offset") >= offset && up());
    }

    /** Waits until the replica has applied the primary's current offset. */
    public void awaitSameOffset() throws IOException, InterruptedException {
        long offset = number(primary, "replication", "master_repl_offset");
        await("offset " + offset, () -> number(replica, "replication", "slave_repl_offset") >= offset && up());
    }

    /** Returns the number of partial resyncs that the primary has accepted. */
    long partials() {
        return number(primary, "replication", "psync_same_id")
                + number(primary, "replication", "psync_previous_id")
                + number(primary, "stats", "sync_partial_ok");
    }

    /** Returns the bytes that the primary has sent to replicas. */
    long sentBytes() {
        return number(primary, "stats", "total_net_repl_output_bytes");
    }

    static long keys(ServerProcess server) {
        try (Jedis jedis = server.client()) {
            return jedis.dbSize();
        }
    }

    /** Returns a numeric INFO field, or 0 if the server does not report it. */
    public static long number(ServerProcess server, String section, String field) {
        String value = server.info(section, field);
        return value == null ? 0 : Long.parseLong(value);
    }

    void await(String what, BooleanSupplier reached) throws IOException, InterruptedException {
        long started = System.nanoTime();
        while (!reached.getAsBoolean()) {
            if (System.nanoTime() - started > TIMEOUT_NANOS) {
                throw new IOException("no " + what + " between " + primary.name() + " and " + replica.name() + ", see "
                        + primary.log() + " and " + replica.log());
            }
            // Polling takes CPU time from the servers, so it slows down as far as an error of 2 % allows.
            Thread.sleep(Math.max(POLL_MILLIS, (System.nanoTime() - started) / 50_000_000));
        }
    }

    static double secondsSince(long startedNanos) {
        return (System.nanoTime() - startedNanos) / 1e9;
    }

    static String text(String format, @Nullable Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
