package io.cairn.server.crash;

import io.cairn.testing.peer.RespClient;
import io.cairn.wal.Threads;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets one bit of a key after another, and remembers which of these writes were acknowledged. After an error, or a second
 * without a reply, it continues with the next node.
 *
 * <p><i>Thread-safe.</i>
 */
final class ShardWriter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShardWriter.class);
    private static final int BITS_PER_KEY = 1024;
    private static final int PATIENCE_MILLIS = 1_000;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final List<Integer> ports;
    private final Thread thread = new Thread(this::run, "writer");
    private volatile boolean isClosed;
    private int next; // confined to the thread
    private final BitSet acknowledged = new BitSet(); // this field and the following ones are guarded by this
    private final long[] countByNode;
    private long lastNanos = System.nanoTime();
    private long longestPauseNanos;

    ShardWriter(List<Integer> ports) {
        this.ports = ports;
        this.countByNode = new long[ports.size()];
        thread.start();
    }

    private void run() {
        for (int node = 0; !isClosed; node = (node + 1) % ports.size()) {
            try (RespClient client = new RespClient(ports.get(node), PATIENCE_MILLIS)) {
                while (!isClosed && write(client)) {
                    record(node, next - 1);
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            } catch (IOException e) {
                LOG.debug("no reply port={}", ports.get(node), e);
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private boolean write(RespClient client) throws IOException {
        int number = next++;
        return client.call("SETBIT", "bits:" + number / BITS_PER_KEY, number % BITS_PER_KEY, 1) instanceof Long;
    }

    private synchronized void record(int node, int number) {
        long now = System.nanoTime();
        longestPauseNanos = Math.max(longestPauseNanos, now - lastNanos);
        lastNanos = now;
        acknowledged.set(number);
        countByNode[node]++;
    }

    /** Returns the number of writes that were acknowledged by nodes other than the one on a port. */
    synchronized long acknowledgedWithout(int port) {
        long count = 0;
        for (int node = 0; node < ports.size(); node++) {
            count += ports.get(node) == port ? 0 : countByNode[node];
        }
        return count;
    }

    /** Returns the longest time between two acknowledgements since the last call. */
    synchronized long takeLongestPauseMillis() {
        long millis = TimeUnit.NANOSECONDS.toMillis(longestPauseNanos);
        longestPauseNanos = 0;
        return millis;
    }

    /** Returns the acknowledged writes that a primary lacks, or null if it does not serve the keys. */
    synchronized BitSet missingOn(RespClient primary) throws IOException {
        BitSet missing = (BitSet) acknowledged.clone();
        for (int first = 0; first < acknowledged.length(); first += BITS_PER_KEY) {
            Object reply = primary.call("GET", "bits:" + first / BITS_PER_KEY);
            if (reply instanceof RespClient.Failure) {
                return null;
            }
            byte[] bytes = reply == null ? new byte[0] : (byte[]) reply;
            for (int bit = 0; bit < 8 * bytes.length; bit++) {
                if ((bytes[bit / 8] & (0x80 >> (bit % 8))) != 0) {
                    missing.clear(first + bit);
                }
            }
        }
        return missing;
    }

    @Override
    public void close() {
        isClosed = true;
        Threads.join(thread);
    }
}
