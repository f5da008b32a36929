package io.cairn.server.stats;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Adds up an amount per key, in bounded memory. When there are too many keys, the lower half is dropped.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class KeyTotals {
    /** A longer name is shortened as in the slow log. */
    private static final int MAX_NAME_BYTES = 1024;

    /** The heap of an entry without its name. */
    private static final int ENTRY_BYTES = 160;

    /** A key or a prefix, and its total. */
    public record Total(byte[] name, long amount) {
        static final Comparator<Total> HIGHEST_FIRST =
                Comparator.comparingLong(Total::amount).reversed();
    }

    /** The checksum distinguishes long names that are equal after they are shortened, and is 0 for the others. */
    private record Name(ByteBuffer shown, long checksum) {
        static Name of(byte[] key) {
            CRC32C checksum = new CRC32C();
            if (key.length > MAX_NAME_BYTES) {
                checksum.update(key);
            }
            return new Name(ByteBuffer.wrap(CommandLog.clipped(key, MAX_NAME_BYTES)), checksum.getValue());
        }

        long heapBytes() {
            return ENTRY_BYTES + (long) shown.capacity();
        }
    }

    private final int maxKeys;
    private final long maxBytes;
    private final Map<Name, Long> amounts = new HashMap<>();
    private long bytes;

    KeyTotals(int maxKeys, long maxBytes) {
        this.maxKeys = maxKeys;
        this.maxBytes = maxBytes;
    }

    void add(byte[] key, long amount) {
        int known = amounts.size();
        Name name = Name.of(key);
        amounts.merge(name, amount, Long::sum);
        if (amounts.size() > known) {
            bytes += name.heapBytes();
            if (amounts.size() > maxKeys || bytes > maxBytes) {
                prune();
            }
        }
    }

    /** Keeps the highest totals, up to half of each limit. */
    private void prune() {
        List<Map.Entry<Name, Long>> kept = highestFirst()
                .limit(maxKeys / 2)
                .map(entry -> Map.entry(entry.getKey(), entry.getValue()))
                .toList();
        amounts.clear();
        bytes = 0;
        for (int i = 0; i < kept.size() && bytes < maxBytes / 2; i++) {
            amounts.put(kept.get(i).getKey(), kept.get(i).getValue());
            bytes += kept.get(i).getKey().heapBytes();
        }
    }

    List<Total> highest(int count) {
        return highestFirst()
                .limit(count)
                .map(entry -> new Total(entry.getKey().shown().array(), entry.getValue()))
                .toList();
    }

    private Stream<Map.Entry<Name, Long>> highestFirst() {
        return amounts.entrySet().stream().sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()));
    }
}
