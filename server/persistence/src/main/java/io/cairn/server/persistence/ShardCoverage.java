package io.cairn.server.persistence;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * Notices that the dump files of a cluster lack a shard. The files do not record their slots, so the evidence is a range of
 * slots without keys that is too long to be a matter of chance.
 *
 * <p>The slots of similar names are not random, because CRC16 is linear, and leave long ranges empty at regular distances. A
 * range therefore counts only if it is much longer than nearly all of those between two keys of the same file, unless a
 * slot record proves that the files come from a cluster.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class ShardCoverage {
    private static final int NO_FILE = -1;

    /** Numbered names in fewer slots than this can leave a quarter of all slots empty, although no shard is missing. */
    private static final int MIN_SLOTS_WITH_KEYS = 2000;

    /** The least average number of consecutive slots with keys that one shard has. */
    private static final int MIN_SLOTS_PER_RANGE = 10;

    /** A missing shard leaves a range that is more than this many times as long as those within a file. */
    private static final int GAP_FACTOR = 4;

    /** This many of the longest ranges within files are ignored, because after a resharding they can be a missing shard's. */
    private static final int IGNORED_GAPS = 16;

    /** The number of keys after which a single file is tested for whether its remainder can matter. */
    private static final int CHECK_EACH = 1 << 14;

    /** Ends the reading of a file whose keys so far cover the slots. */
    private static final class CoveredException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** For each slot, the first file that has a key in it. */
    private final int[] files = new int[KeySlot.COUNT];

    private boolean hasSlotRecords;

    ShardCoverage() {
        Arrays.fill(files, NO_FILE);
    }

    /**
     * Fails if a file is the dump of only one shard. Of any other dump file it usually reads only the first keys. An
     * invalid file passes, because the load reports the error with its own advice.
     */
    public static void requireAllShards(Path file, RdbReadOptions options) throws IOException {
        ShardCoverage coverage = new ShardCoverage();
        EntrySink keys = new FilteringSink(new EntrySink.Discarding()) {
            private long count;

            @Override
            protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                coverage.add(0, key);
                if (++count % CHECK_EACH == 0 && coverage.isCovered()) {
                    throw new CoveredException();
                }
                return false;
            }
        };
        RdbEvents events = new RdbEvents() {
            @Override
            public void slotRecord() {
                coverage.slotRecord();
            }
        };
        try {
            RdbFile.load(file, keys, events, options);
        } catch (CoveredException | RdbException e) {
            return;
        }
        coverage.requireAllShards();
    }

    void requireAllShards() throws IOException {
        BitSet missing = missingSlots();
        if (!missing.isEmpty()) {
            throw new IOException(
                    "no file has a key in the slots " + SlotRanges.text(missing).replace(' ', ',')
                            + ", so a shard of the cluster is probably missing; add its file, or load these files with --partial");
        }
    }

    /** Notes that a file was written by a cluster node. */
    void slotRecord() {
        hasSlotRecords = true;
    }

    void add(int file, byte[] key) {
        int slot = KeySlot.of(key);
        if (files[slot] == NO_FILE) {
            files[slot] = file;
        }
    }

    private int[] usedSlots() {
        return IntStream.range(0, files.length)
                .filter(slot -> files[slot] != NO_FILE)
                .toArray();
    }

    private boolean isCovered() {
        int[] used = usedSlots();
        return used.length >= MIN_SLOTS_WITH_KEYS && improbableGaps(used, 0).isEmpty();
    }

    /** Returns the slots whose shard is probably missing. */
    BitSet missingSlots() {
        int[] used = usedSlots();
        if (hasSlotRecords) {
            return improbableGaps(used, 0);
        }
        int[] gapsWithinFiles = IntStream.range(1, used.length)
                .filter(i -> files[used[i - 1]] == files[used[i]])
                .map(i -> used[i] - used[i - 1] - 1)
                .sorted()
                .toArray();
        int borders = used.length - 1 - gapsWithinFiles.length;
        // Files whose slots alternate are not shards.
        if (used.length < MIN_SLOTS_WITH_KEYS || borders > used.length / MIN_SLOTS_PER_RANGE) {
            return new BitSet();
        }
        int naturalGap = gapsWithinFiles[gapsWithinFiles.length - 1 - IGNORED_GAPS];
        return improbableGaps(used, GAP_FACTOR * naturalGap);
    }

    /** The improbable ranges without keys that have more than the given number of slots. */
    private BitSet improbableGaps(int[] used, int ignoredSlots) {
        BitSet longGaps = new BitSet();
        for (int i = 0; i <= used.length; i++) {
            int from = i == 0 ? 0 : used[i - 1] + 1;
            int end = i == used.length ? files.length : used[i];
            longGaps.set(from, end, end - from > ignoredSlots);
        }
        return SlotRanges.improbableGaps(longGaps, used.length);
    }
}
