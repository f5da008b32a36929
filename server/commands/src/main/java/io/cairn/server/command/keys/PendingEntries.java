package io.cairn.server.command.keys;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.CommandException;

/**
 * Buffers a consumer group's pending entries until they are matched with their consumers. It uses 32 bytes per entry,
 * because there may be millions.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class PendingEntries {
    private static final int WORDS = 4; // Longs per entry: the ID (two), the delivery time and the delivery count.
    private static final int PART = 1 << 14;

    private long[][] parts = {};
    private int count;

    /** Clears the buffer and sizes it for the given number of entries. */
    void begin(long entries) {
        if (entries > HeapLimit.CLIENTS.bytes() / WORDS / Long.BYTES) {
            throw new CommandException(
                    "OOM the " + entries
                            + " pending entries of a consumer group do not fit into the heap: acknowledge some, or raise memory-budget");
        }
        parts = new long[(int) ((entries + PART - 1) / PART)][];
        count = 0;
    }

    /** Adds an entry. Entries must arrive in ID order and not exceed the announced number. */
    void add(StreamPart.Pending entry) {
        int at = count++ % PART;
        int part = (count - 1) / PART;
        if (at == 0) {
            parts[part] = new long[PART * WORDS];
        }
        long[] words = parts[part];
        words[at * WORDS] = entry.id().millis();
        words[at * WORDS + 1] = entry.id().sequence();
        words[at * WORDS + 2] = entry.deliveredMillis();
        words[at * WORDS + 3] = entry.deliveries();
    }

    /** Returns the entry with the given ID. */
    StreamPart.Pending find(StreamId id) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            StreamPart.Pending entry = at(middle);
            int order = entry.id().compareTo(id);
            if (order == 0) {
                return entry;
            }
            low = order < 0 ? middle + 1 : low;
            high = order < 0 ? high : middle - 1;
        }
        throw new IllegalStateException("a consumer's pending entry is missing from its group");
    }

    private StreamPart.Pending at(int index) {
        long[] words = parts[index / PART];
        int at = index % PART * WORDS;
        return new StreamPart.Pending(new StreamId(words[at], words[at + 1]), words[at + 2], words[at + 3]);
    }
}
