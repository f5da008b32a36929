package io.cairn.server.persistence;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.KeySlot;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * Notices that the dump files of a cluster lack a shard. The files do not record their slots, so the evidence is a range of
 * slots without keys that is too long to be a matter of chance.
 *
 * <p>The slots of similar names are not random, because CRC16 is linear, and leave long ranges empty at regular distances. A
 * range therefore counts only if it is much longer than nearly all of those between two keys of the same file.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class ShardCoverage {
    private static final int NO_FILE = -1;

    /** Numbered names in fewer slots than this can leave a quarter of all slots empty, although no shard is missing. */
    private static final int MIN_SLOTS_WITH_KEYS = 2000;

    /** The least average number of consecutive slots with keys that one shard has. */
    private static final int MIN_SLOTS_PER_RANGE = 10;

    /** A missing shard leaves a range that is more than this many times as long as those within a file. */
    private static final int GAP_FACTOR = 4;

    /** This many of the longest ranges within files are ignored, because after a resharding they can be a missing shard's. */
    private static final int IGNORED_GAPS = 16;

    /** For each slot, the first file that has a key in it. */
    private final int[] files = new int[KeySlot.COUNT];

    ShardCoverage() {
        Arrays.fill(files, NO_FILE);
    }

    void add(int file, byte[] key) {
        int slot = KeySlot.of(key);
        if (files[slot] == NO_FILE) {
            files[slot] = file;
        }
    }

    /** Returns the slots whose shard is probably missing. */
    BitSet missingSlots() {
        int[] used = IntStream.range(0, files.length)
                .filter(slot -> files[slot] != NO_FILE)
                .toArray();
        int[] gapsWithinFiles = IntStream.range(1, used.length)
                .filter(i -> files[used[i - 1]] == files[used[i]])
                .map(i -> used[i] - used[i - 1] - 1)
                .sorted()
                .toArray();
        int borders = used.length - 1 - gapsWithinFiles.length;
        // One file may be any shard, and files whose slots alternate are not shards at all.
        if (used.length < MIN_SLOTS_WITH_KEYS || borders == 0 || borders > used.length / MIN_SLOTS_PER_RANGE) {
            return new BitSet();
        }
        int naturalGap = gapsWithinFiles[gapsWithinFiles.length - 1 - IGNORED_GAPS];
        BitSet longGaps = new BitSet();
        for (int i = 0; i <= used.length; i++) {
            int from = i == 0 ? 0 : used[i - 1] + 1;
            int end = i == used.length ? files.length : used[i];
            longGaps.set(from, end, end - from > GAP_FACTOR * naturalGap);
        }
        return SlotRanges.improbableGaps(longGaps, used.length);
    }
}
