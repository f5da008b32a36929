package io.cairn.server.stats;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds up an amount per key, in bounded memory. When there are too many keys, the lower half is dropped.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class KeyTotals {
    /** The mean length of the names up to which all keys are kept. */
    private static final int BYTES_PER_KEY = 512;

    /** A key or a prefix, and its total. */
    public record Total(byte[] name, long amount) {
        static final Comparator<Total> HIGHEST_FIRST =
                Comparator.comparingLong(Total::amount).reversed();
    }

    private final int maxKeys;
    private final Map<ByteBuffer, Long> amounts = new HashMap<>();
    private long bytes;

    KeyTotals(int maxKeys) {
        this.maxKeys = maxKeys;
    }

    void add(byte[] key, long amount) {
        int known = amounts.size();
        amounts.merge(ByteBuffer.wrap(key), amount, Long::sum);
        if (amounts.size() > known) {
            bytes += key.length;
            if (amounts.size() > maxKeys || bytes > (long) maxKeys * BYTES_PER_KEY) {
                prune();
            }
        }
    }

    private void prune() {
        List<Total> kept = highest(amounts.size() / 2);
        amounts.clear();
        bytes = 0;
        for (Total key : kept) {
            amounts.put(ByteBuffer.wrap(key.name()), key.amount());
            bytes += key.name().length;
        }
    }

    List<Total> highest(int count) {
        return amounts.entrySet().stream()
                .map(entry -> new Total(entry.getKey().array(), entry.getValue()))
                .sorted(Total.HIGHEST_FIRST)
                .limit(count)
                .toList();
    }
}
