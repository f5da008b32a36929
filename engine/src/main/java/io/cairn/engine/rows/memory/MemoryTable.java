package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ScoreKeys;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * One column family of the in-memory store, as an ordered map of partitions.
 *
 * <p>A key's partition is determined by its first bytes, padded with zeros to the family's prefix length. This
 * preserves the key order: if one padded prefix is less than another, so are all of its keys.
 *
 * <p><i>Thread-safe.</i>
 */
final class MemoryTable {
    final Family family;
    private final int prefixBytes;
    private final ConcurrentSkipListMap<Long, Partition> partitions =
            new ConcurrentSkipListMap<>(Long::compareUnsigned);

    MemoryTable(Family family) {
        this.family = family;
        this.prefixBytes = switch (family) {
            case META -> 4;
            case ROWS, SCORES -> 8;
            case SYSTEM, EXPIRES, VALUES -> 0;
        };
    }

    long prefix(byte[] key) {
        long prefix = 0;
        for (int i = 0; i < prefixBytes; i++) {
            prefix = (prefix << 8) | (i < key.length ? key[i] & 0xFF : 0);
        }
        return prefix;
    }

    /** The prefix of a key as it appears in a list of changes, where META keys have a separate namespace. */
    long prefix(int namespace, byte[] key) {
        return family == Family.META ? namespace & 0xFFFFFFFFL : prefix(key);
    }

    /** The smallest key that can belong to the partition. */
    byte[] minKey(long prefix) {
        int length = prefixBytes;
        while (length > 0 && (byte) (prefix >>> ((prefixBytes - length) * 8)) == 0) {
            length--;
        }
        byte[] key = new byte[length];
        for (int i = 0; i < length; i++) {
            key[i] = (byte) (prefix >>> ((prefixBytes - 1 - i) * 8));
        }
        return key;
    }

    /** The smallest key of the next possible partition, or null after the last one. */
    byte @Nullable [] minKeyOfNext(long prefix) {
        boolean last = prefixBytes == 0 || prefix == -1L >>> (64 - 8 * prefixBytes);
        return last ? null : minKey(prefix + 1);
    }

    @Nullable
    Partition partition(long prefix) {
        return partitions.get(prefix);
    }

    Partition partitionOrNew(long prefix, int epoch) {
        Partition partition = partitions.get(prefix);
        if (partition == null) {
            partition = new Partition(prefix, prefixBytes, epoch, newIndex());
            partitions.put(prefix, partition);
        }
        return partition;
    }

    /** Scans the rows of a partition that lie in a range. The range must overlap the partition's. */
    RowTree.Scan scan(Partition partition, byte[] from, byte @Nullable [] to, boolean upwards) {
        return partition.rows.scan(
                prefix(from) == partition.prefix ? from : RowTree.FIRST,
                to != null && prefix(to) == partition.prefix ? to : null,
                upwards);
    }

    /** Whether a row is in the hash index in addition to the key order, because commands look it up by key. */
    boolean isIndexed(byte[] key) {
        return family == Family.META
                || family == Family.ROWS
                || (family == Family.SCORES && ScoreKeys.isIndexNode(key));
    }

    private @Nullable HashIndex newIndex() {
        return prefixBytes == 0 ? null : new HashIndex(family == Family.META ? prefixBytes : 0);
    }

    void remove(Partition partition) {
        partitions.remove(partition.prefix);
    }

    /** Whether empty partitions are removed; not in a column family that has only one. */
    boolean dropsEmpty() {
        return prefixBytes > 0;
    }

    Map.@Nullable Entry<Long, Partition> above(long prefix, boolean inclusive) {
        return inclusive ? partitions.ceilingEntry(prefix) : partitions.higherEntry(prefix);
    }

    Map.@Nullable Entry<Long, Partition> below(long prefix, boolean inclusive) {
        return inclusive ? partitions.floorEntry(prefix) : partitions.lowerEntry(prefix);
    }

    long rows() {
        long count = 0;
        for (Partition partition : partitions.values()) {
            count += partition.rows.size();
        }
        return count;
    }
}
