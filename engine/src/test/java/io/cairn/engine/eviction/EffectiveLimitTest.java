package io.cairn.engine.eviction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which excess over {@code maxdisk} is tolerated, and for how long. */
final class EffectiveLimitTest {
    private static final long LIMIT = 1000;

    @TempDir
    Path directory;

    private DataDirectory data;

    @BeforeEach
    void open() throws IOException {
        data = DataDirectory.open(EngineOptions.defaults(directory));
    }

    @AfterEach
    void close() throws IOException {
        data.close();
    }

    private EffectiveLimit start(long maxBytes, boolean isUpgrade) {
        EffectiveLimit limit = new EffectiveLimit(data);
        limit.open(maxBytes, isUpgrade, true);
        return limit;
    }

    private static long settled(EffectiveLimit limit, long liveBytes) {
        limit.settle(liveBytes, liveBytes, true);
        return limit.bytes();
    }

    @Test
    void keepsTheSizeAtAnUpgradeUntilTheDirectiveChanges() throws IOException {
        EffectiveLimit limit = start(LIMIT, true);
        assertTrue(limit.isPending());
        assertEquals(6060, settled(limit, 6000));
        limit.evicted(500);
        assertEquals(6060, settled(limit, 100));
        limit.save();
        assertEquals(6060, start(LIMIT, false).bytes());
        assertEquals(2 * LIMIT, start(2 * LIMIT, false).bytes());
        assertEquals(LIMIT, settled(start(LIMIT, true), 900));
    }

    @Test
    void inheritsAnyExcessOfADirectoryWithoutTheFile() {
        assertEquals(LIMIT, settled(start(LIMIT, false), 900));
        assertEquals(1040, settled(start(LIMIT, false), 1030));
        EffectiveLimit limit = start(LIMIT, false);
        assertEquals(1616, settled(limit, 1600));
        limit.evicted(200);
        assertEquals(1516, limit.bytes());
    }

    @Test
    void inheritsAnyExcessAtAPromotion() {
        EffectiveLimit limit = new EffectiveLimit(data);
        limit.open(LIMIT, false, false);
        limit.follow();
        limit.settle(6000, 0, false);
        assertEquals(6060, settled(limit, 6000));
    }

    @Test
    void doesNotAddTheWritesDuringTheCountToTheLimitOfAnUpgrade() {
        EffectiveLimit limit = start(LIMIT, true);
        assertEquals(LIMIT / 4, limit.maxPendingGrowth());
        limit.settle(1850, 1600, true);
        assertEquals(1616, limit.bytes());
    }

    @Test
    void anUpgradedReplicaKeepsOnlyTheSizeOfItsFirstCount() {
        EffectiveLimit limit = start(LIMIT, true);
        limit.follow();
        limit.settle(1600, 1600, false);
        assertEquals(1616, limit.reportedBytes(5000));
        assertEquals(5050, settled(limit, 5000));
        assertEquals(1616, settled(limit, 100));
    }

    @Test
    void enforcesALimitThatWasLoweredOrAddedBeforeARestart() throws IOException {
        for (long previousBytes : new long[] {2 * LIMIT, 0}) {
            EffectiveLimit limit = new EffectiveLimit(data);
            limit.open(previousBytes, false, false);
            limit.follow();
            limit.save();
            for (int restart = 0; restart < 2; restart++) {
                limit = start(LIMIT, false);
                limit.follow(); // until it is elected again
                assertEquals(LIMIT, settled(limit, 1600));
                limit.save();
            }
            settled(limit, LIMIT);
            limit.follow();
            assertEquals(1616, settled(limit, 1600));
        }
    }

    @Test
    void lowersAnInheritedLimitWithEvictionsAndDeletions() throws IOException {
        EffectiveLimit limit = start(LIMIT, false);
        limit.reset(LIMIT);
        limit.follow();
        limit.save();
        limit = start(LIMIT, false); // a restart can promote a replica too
        assertEquals(1616, settled(limit, 1600));
        limit.evicted(200);
        assertEquals(1516, settled(limit, 1510));
        assertEquals(1212, settled(limit, 1200));
        limit.evicted(1000);
        assertEquals(LIMIT, settled(limit, 1100));
    }

    @Test
    void keepsTheDataIfTheFileIsCorruptOrTruncated() throws IOException {
        EffectiveLimit limit = start(LIMIT, true);
        settled(limit, 3000);
        limit.save();
        Path file = directory.resolve(EffectiveLimit.FILE);
        byte[] intact = Files.readAllBytes(file);
        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            byte[] bytes = intact.clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            Files.write(file, bit % Byte.SIZE == 7 ? Arrays.copyOf(intact, bit / Byte.SIZE) : bytes);
            assertEquals(3030, settled(start(LIMIT, false), 3000), "bit " + bit);
        }
    }
}
