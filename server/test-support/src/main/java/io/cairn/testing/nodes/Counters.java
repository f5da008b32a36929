package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Latin1;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A workload that increments counters and appends to lists in the slots of all nodes. It tracks the expected value of
 * each key, and so finds a write that took effect twice as well as a lost one.
 *
 * <p><i>Confined to the writer's thread</i> until the writer is closed.
 */
public final class Counters implements Workload {
    private static final int KEYS = 3_000;
    private static final String PUSH = "return redis.call('RPUSH', KEYS[1], ARGV[1])";

    private final String prefix;
    private final Random random;
    private final long[] written = new long[KEYS];
    private final boolean[] isInDoubt = new boolean[KEYS]; // The last command was not answered.

    public Counters(String prefix) {
        this.prefix = prefix;
        random = new Random(prefix.hashCode());
    }

    @Override
    public boolean write(Client client, int number) throws IOException {
        int index = random.nextInt(KEYS);
        String key = prefix + index;
        Object reply;
        try {
            reply = switch (index % 4) {
                case 0 -> client.call(key, "RPUSH", key, written[index]);
                case 2 -> client.call(key, "EVAL", PUSH, 1, key, written[index]);
                default -> client.call(key, "INCR", key);
            };
        } catch (IOException e) {
            isInDoubt[index] = true;
            throw e;
        }
        if (reply instanceof RespClient.Failure refused) {
            assertTrue(refused.message().matches("(CLUSTERDOWN|TRYAGAIN|LOADING) .*"), refused.message());
            throw new IOException(refused.message());
        }
        written[index]++;
        assertEquals(expected(index, reply), reply, () -> key + " has lost or doubled a write");
        return true;
    }

    /** Returns the expected value, which includes a write in doubt if the reply shows that it took effect. */
    private Long expected(int index, @Nullable Object reply) {
        if (isInDoubt[index] && Long.valueOf(written[index] + 1).equals(reply)) {
            written[index]++;
        }
        isInDoubt[index] = false;
        return written[index];
    }

    @Override
    public List<String> lost(Client client, BitSet acknowledged) throws IOException {
        List<String> wrong = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            String key = prefix + i;
            if (written[i] > 0 || isInDoubt[i]) {
                Object value = i % 2 == 0 ? client.call(key, "LLEN", key) : client.call(key, "GET", key);
                Object count = value instanceof byte[] digits ? Long.valueOf(Latin1.text(digits)) : value;
                Object found = Objects.requireNonNullElse(count, 0L);
                if (!expected(i, found).equals(found)) {
                    wrong.add(key + " has " + found + " writes instead of " + written[i]);
                }
            }
        }
        return wrong;
    }

    /** Returns the number of keys that must exist. It is exact after the check for lost writes. */
    public long keys() {
        return IntStream.range(0, KEYS).filter(i -> written[i] > 0).count();
    }
}
