package io.cairn.server.persistence;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import java.util.BitSet;
import java.util.Locale;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Distributes numbered names, whose slots are not random, over files. */
class ShardCoverageTest {
    private static final int ABSENT = -1;
    private static final int[] KEYS = {0, 1, 10, 100, 256, 1000, 4096, 10_000, 30_000};
    private static final int[] SHARDS = {2, 3, 5, 16, 100};

    /** @param fileOf returns the file for the number and the slot of a key, or {@link #ABSENT} */
    private static BitSet missing(String format, int keys, IntBinaryOperator fileOf) {
        ShardCoverage coverage = new ShardCoverage();
        for (int i = 0; i < keys; i++) {
            byte[] key = String.format(Locale.ROOT, format, i).getBytes(US_ASCII);
            int file = fileOf.applyAsInt(i, KeySlot.of(key));
            if (file != ABSENT) {
                coverage.add(file, key);
            }
        }
        return coverage.missingSlots();
    }

    private static int shard(int slot, int shards) {
        return slot * shards / KeySlot.COUNT;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "key:%d",
                "%d",
                "user:%08d:cart",
                "%x",
                "{t%d}:a",
                "{one}%d",
                "hdkaa:%d:xxx",
                "hmllo:%06d:xxxxxxxxxxxxxx"
            })
    void missesNothingInCompleteFiles(String format) {
        for (int keys : KEYS) {
            assertEquals(new BitSet(), missing(format, keys, (_, _) -> 0), keys + " keys in one file");
            for (int files : SHARDS) {
                String input = keys + " keys in " + files + " files";
                assertEquals(new BitSet(), missing(format, keys, (_, slot) -> shard(slot, files)), input);
                assertEquals(new BitSet(), missing(format, keys, (key, _) -> key % files), input + " of no cluster");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 16, 100})
    void findsEachMissingShard(int shards) {
        for (int absent : new int[] {0, 1, shards - 1}) {
            BitSet missing = missing(
                    "key:%d", 10_000, (_, slot) -> shard(slot, shards) == absent ? ABSENT : shard(slot, shards));
            int width = KeySlot.COUNT / shards;
            assertTrue(missing.get((2 * absent + 1) * KeySlot.COUNT / (2 * shards)), "the middle of shard " + absent);
            assertTrue(missing.cardinality() < 2 * width, missing.cardinality() + " slots");
        }
    }

    /** A fourth shard has got the first quarter of the slots of each other one, so it encloses two of them. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void findsEachMissingShardAfterAResharding(int absent) {
        IntUnaryOperator owner = slot -> shard(slot, 12) % 4 == 0 ? 3 : shard(slot, 3);
        for (int keys : new int[] {10_000, 300_000}) {
            assertEquals(new BitSet(), missing("key:%d", keys, (_, slot) -> owner.applyAsInt(slot)));
            BitSet missing = missing(
                    "key:%d", keys, (_, slot) -> owner.applyAsInt(slot) == absent ? ABSENT : owner.applyAsInt(slot));
            assertTrue(
                    IntStream.range(0, KeySlot.COUNT)
                            .allMatch(slot -> owner.applyAsInt(slot) != absent || missing.get(slot)),
                    keys + " keys");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void findsTheShardsThatASingleOneLacks(int only) {
        BitSet missing = missing("key:%d", 10_000, (_, slot) -> shard(slot, 3) == only ? 0 : ABSENT);
        assertTrue(IntStream.range(0, KeySlot.COUNT).allMatch(slot -> shard(slot, 3) == only || missing.get(slot)));
    }

    @ParameterizedTest
    @ValueSource(ints = {150, 1000, 10_000})
    void needsFewKeysIfTheFilesHaveSlotRecords(int keys) {
        ShardCoverage coverage = new ShardCoverage();
        coverage.slotRecord();
        for (int file = 0; file < 3; file++) {
            assertEquals(file > 0, coverage.missingSlots().get(KeySlot.COUNT - 1), file + " files");
            for (int i = 0; i < keys; i++) {
                byte[] key = ("key:" + i).getBytes(US_ASCII);
                if (shard(KeySlot.of(key), 3) == file) {
                    coverage.add(file, key);
                }
            }
        }
        assertEquals(new BitSet(), coverage.missingSlots());
    }
}
