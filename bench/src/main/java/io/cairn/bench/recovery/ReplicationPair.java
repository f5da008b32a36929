package io.cairn.bench.recovery;

import io.cairn.bench.process.ServerProcess;

/**
 * A primary and its replica, each of which is Cairn or Redis.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public record ReplicationPair(ServerProcess primary, ServerProcess replica) {
    private static final long POLL_MILLIS = 10;

    /** Starts replication. */
    public void attach() {
        replica.call("REPLICAOF", "127.0.0.1", primary.port());
    }

    /** Polling takes CPU time from the servers, so it slows down as far as an error of 2 % allows. */
    static void pause(long startedNanos) throws InterruptedException {
        Thread.sleep(Math.max(POLL_MILLIS, (System.nanoTime() - startedNanos) / 50_000_000));
    }
}
