package io.cairn.bench.load;

import io.cairn.bench.process.Contender;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/**
 * Iterates over all keys of a server with SCAN.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyScan {
    private static final int COUNT = 1000;

    private KeyScan() {}

    /** Returns the number of keys that match a pattern. */
    public static long count(Contender contender, String pattern) {
        try (Jedis client = contender.client()) {
            long found = 0;
            ScanResult<byte[]> step = new ScanResult<>(ScanParams.SCAN_POINTER_START_BINARY, List.of());
            do {
                step = client.scan(
                        step.getCursorAsBytes(), new ScanParams().match(pattern).count(COUNT));
                found += step.getResult().size();
            } while (!step.isCompleteIteration());
            return found;
        }
    }
}
