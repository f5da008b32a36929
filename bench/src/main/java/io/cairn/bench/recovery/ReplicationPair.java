package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * A primary and its replica, each of which is Cairn or Redis.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public record ReplicationPair(ServerProcess primary, ServerProcess replica) {
    static final int TIMEOUT_SECONDS = 3600;
    private static final long POLL_MILLIS = 10;

    /** Starts a replica of a running server, and waits until it has the same keys. */
    static ReplicationPair start(Fleet fleet, ServerProcess primary, Product replica)
            throws IOException, InterruptedException {
        ReplicationPair pair = new ReplicationPair(primary, fleet.start(replica));
        pair.attach();
        pair.awaitSameKeys();
        return pair;
    }

    /** Starts the stopped replica, which would be a primary without the option. */
    public void startReplica() throws IOException, InterruptedException {
        replica.start("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
    }

    long cpuNanos() {
        return primary.cpuNanos() + replica.cpuNanos();
    }

    /** Starts replication. */
    public void attach() {
        replica.call("REPLICAOF", "127.0.0.1", primary.port());
    }

    /** Waits until the link is up and both servers have the same number of keys. */
    public void awaitSameKeys() throws IOException, InterruptedException {
        await("the link", replica::isLinkUp);
        await("equal numbers of keys", () -> primary.keys() == replica.keys());
    }

    /** Waits until the replica has applied the primary's current offset. */
    public void awaitSameOffset() throws IOException, InterruptedException {
        long offset = primary.offset();
        await("offset " + offset, () -> replica.applied() >= offset && replica.isLinkUp());
    }

    /** Returns the bytes that the primary has sent to replicas. */
    long sentBytes() {
        return primary.number("stats", "total_net_repl_output_bytes");
    }

    void await(String what, BooleanSupplier reached) throws IOException, InterruptedException {
        long started = System.nanoTime();
        while (!reached.getAsBoolean()) {
            if (secondsSince(started) > TIMEOUT_SECONDS) {
                throw new IOException("no " + what + " between " + primary.name() + " and " + replica.name() + ", see "
                        + primary.log() + " and " + replica.log());
            }
            pause(started);
        }
    }

    /** Polling takes CPU time from the servers, so it slows down as far as an error of 2 % allows. */
    static void pause(long startedNanos) throws InterruptedException {
        Thread.sleep(Math.max(POLL_MILLIS, (System.nanoTime() - startedNanos) / 50_000_000));
    }
}
