package io.cairn.engine.keyspace.state;

import io.cairn.engine.entry.StreamId;
import io.cairn.platform.heap.HeapLimit;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the pending entries that each consumer group has delivered longest ago. The rows have no index by
 * delivery time. The caller holds the lock of the stream.
 *
 * <p><i>Thread-safe.</i>
 */
public final class OldestDeliveries {
    private static final int GROUP_BYTES = 256;
    private static final int DELIVERY_BYTES = 64;

    /** The delivery of an entry. It is outdated if the entry is no longer pending with this time. */
    public record Delivery(StreamId id, long millis) {}

    /**
     * The start of a group's claim order.
     *
     * @param next the index of the first delivery that is not known to be outdated
     * @param othersMillis no other entry that can be claimed from a consumer was delivered before this time
     */
    public record Head(List<Delivery> deliveries, int next, long othersMillis) {
        /** Whether it stays true after a delivery with this time. */
        public boolean precedes(long millis) {
            return millis >= othersMillis
                    && (deliveries.isEmpty() || millis > deliveries.get(deliveries.size() - 1).millis);
        }
    }

    /** The version of a stream, and the name of one of its groups. */
    public record Group(long version, ByteBuffer name) {}

    private final Map<Group, Head> heads = new LinkedHashMap<>(16, 0.75f, true);
    private volatile long bytes; // written under the monitor

    /** Returns what is known of a group, or null. */
    public synchronized @Nullable Head get(Group group) {
        return heads.get(group);
    }

    /** Whether no group is known. It takes no lock. */
    public boolean isEmpty() {
        return bytes == 0;
    }

    /** Sets what is known of a group, or forgets it. */
    public synchronized void put(Group group, @Nullable Head head) {
        Head former = head == null ? heads.remove(group) : heads.put(group, head);
        bytes += heapBytes(group, head) - heapBytes(group, former);
        while (bytes > HeapLimit.OLDEST_DELIVERIES.bytes()) {
            Group eldest = heads.keySet().iterator().next();
            bytes -= heapBytes(eldest, heads.remove(eldest));
        }
    }

    private static long heapBytes(Group group, @Nullable Head head) {
        return head == null ? 0 : (long) DELIVERY_BYTES * head.deliveries.size() + group.name.limit() + GROUP_BYTES;
    }
}
