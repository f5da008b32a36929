package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Records;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the interleavings of flushes with builds and saves, and the file. A field stands in for RocksDB's flush ID. */
class KeyFilterTest {
    private static final int BYTES = 256;

    @TempDir
    Path directory;

    private final List<KeyFilter> opened = new ArrayList<>();
    private long storedId;

    @AfterEach
    void close() {
        opened.forEach(KeyFilter::closeFiles);
    }

    private KeyFilter open() {
        KeyFilter filter = new KeyFilter(directory, storedId, 3);
        opened.add(filter);
        filter.load(BYTES);
        return filter;
    }

    private KeyFilter saved() throws IOException {
        KeyFilter filter = open();
        filter.build(BYTES, bits -> true);
        filter.save(this::store);
        return filter;
    }

    private void store(long id) {
        storedId = id;
    }

    private static byte[] key(int number) {
        return ("key:" + number).getBytes(StandardCharsets.US_ASCII);
    }

    private static Table table(int number) {
        Table table = new Table(Family.META, new Records(0), 1);
        table.add(0, key(number), new byte[1]);
        return table;
    }

    private static void failFlush(KeyFilter filter, int number, LongConsumer beforeFailure) {
        assertThrows(
                StorageException.class,
                () -> filter.flush(table(number), null, id -> {
                    beforeFailure.accept(id);
                    throw new StorageException("the disk is full");
                }));
    }

    private static void assertHas(KeyFilter filter, int... numbers) {
        assertTrue(filter.provesAbsent(0, key(-1)), "the filter is not in use");
        for (int number : numbers) {
            assertFalse(filter.provesAbsent(0, key(number)), "the filter hides key " + number);
        }
    }

    @Test
    void aFlushBeforeADeferredLoadReachesTheSavedFilter() throws IOException {
        KeyFilter first = saved();
        first.flush(table(1), null, this::store);
        first.closeFiles();

        KeyFilter deferred = new KeyFilter(directory, storedId, 3);
        opened.add(deferred);
        deferred.deferLoad(BYTES);
        assertFalse(deferred.isReady());
        deferred.flush(table(2), null, this::store);
        deferred.loadIfDeferred();
        assertHas(deferred, 1, 2);
        deferred.closeFiles();
        assertHas(open(), 1, 2);
    }

    @Test
    void aFlushDuringAScanReachesBothFilters() throws IOException {
        KeyFilter filter = saved();
        filter.build(BYTES, bits -> {
            filter.flush(table(1), null, id -> assertHas(filter, 1));
            return true;
        });
        assertHas(filter, 1);
        assertFalse(filter.build(BYTES, bits -> false));
        assertHas(filter, 1);
    }

    @Test
    void aFlushThatIsDividedAmongThreadsAddsEveryKey() {
        KeyFilter filter = open();
        filter.build(1 << 20, bits -> true);
        int[] numbers = IntStream.rangeClosed(0, 3 * BloomBits.BATCH_HASHES + 1).toArray();
        Table table = new Table(Family.META, new Records(0), 1);
        table.add(0, key(-1), RowChanges.DELETED);
        for (int number : numbers) {
            table.add(0, key(number), new byte[1]);
        }
        filter.flush(table, null, id -> assertHas(filter, numbers));
    }

    @Test
    void survivesACrashOnEitherSideOfTheMomentAtWhichAFlushBecomesDurable() throws IOException {
        failFlush(saved(), 1, this::store);
        failFlush(open(), 2, id -> {});
        open().flush(table(3), null, this::store);
        assertHas(open(), 1, 3);
    }

    @Test
    void survivesARetriedFlushAndAReloadBeforeTheRetry() throws IOException {
        KeyFilter filter = saved();
        failFlush(filter, 1, id -> {});
        filter.flush(table(1), null, this::store);
        failFlush(filter, 2, this::store);
        filter.release();
        filter.load(BYTES);
        filter.flush(table(2), null, this::store);
        assertHas(open(), 1, 2);
    }

    /** The scan misses key 1, because the failed flush has deleted it in RocksDB's memtable. The crash brings it back. */
    @Test
    void isNotSavedWhileAFlushIsIncomplete() throws IOException {
        KeyFilter filter = saved();
        filter.flush(table(1), null, this::store);
        failFlush(filter, 2, id -> {});
        filter.build(BYTES, bits -> true);
        filter.save(this::store);
        assertFalse(open().isReady());
    }

    @Test
    void aFailureOfTheFileFailsNoFlush() throws IOException {
        KeyFilter filter = saved();
        Thread.currentThread().interrupt(); // closes the file at its next write
        try {
            filter.flush(table(1), null, this::store);
        } finally {
            Thread.interrupted();
        }
        filter.flush(table(2), null, this::store);
        assertFalse(open().isReady());
        filter.save(this::store);
        assertHas(open(), 1, 2);
    }

    @Seeded(runs = 1, longRuns = 20)
    void rejectsEveryChangedByteEveryTruncationAndALostRecord(long seed) throws IOException {
        Random random = new Random(seed);
        Path file = directory.resolve(KeyFilterFile.NAME);
        KeyFilter filter = saved();
        int start = (int) Files.size(file);
        filter.flush(table(1), null, this::store);
        int end = (int) Files.size(file);
        filter.flush(table(2), null, this::store);
        byte[] intact = Files.readAllBytes(file);
        List<byte[]> invalid = new ArrayList<>();
        invalid.add(ByteBuffer.allocate(intact.length - (end - start))
                .put(intact, 0, start)
                .put(intact, end, intact.length - end)
                .array());
        for (int at = 0; at < intact.length; at++) {
            byte[] changed = intact.clone();
            changed[at] ^= (byte) (1 + random.nextInt(255));
            invalid.add(changed);
            invalid.add(Arrays.copyOf(intact, at));
        }
        for (byte[] content : invalid) {
            Files.write(file, content);
            assertThrows(IOException.class, () -> KeyFilterFile.load(directory, storedId, 1 << 20));
        }
        Files.write(file, Arrays.copyOf(intact, intact.length + 7)); // the torn record of a flush that was lost
        assertThrows(IOException.class, () -> KeyFilterFile.load(directory, storedId, BYTES - 1));
        assertHas(open(), 1, 2);
    }

    /** If the checksum changes, saved filters would hide keys: change the version in {@link KeyFilterFile} too. */
    @Test
    void theBitsOfAKeyArePartOfTheFormat() {
        BloomBits bits = new BloomBits(5 << 20, 0);
        Random random = new Random(1);
        for (int length = 0; length < 300; length++) {
            byte[] key = new byte[length];
            random.nextBytes(key);
            int namespace = random.nextInt(1 << 20);
            bits.add(new long[] {RowHash.wideOfMetaKey(MetaKey.of(namespace, key))}, 1);
            assertTrue(bits.mayContain(RowHash.wide(namespace, key)));
        }
        CRC32C checksum = new CRC32C();
        bits.segments().forEach(checksum::update);
        assertEquals(2086593865L, checksum.getValue());
        bits.free();
    }

    /** A reader may have fetched the filter just before it was replaced. */
    @Test
    void aFreedFilterProvesNoKeyAbsent() {
        BloomBits bits = new BloomBits(1 << 10, 0);
        assertFalse(bits.mayContain(1));
        bits.free();
        assertTrue(bits.mayContain(1));
        assertEquals(0, bits.touch(1));
    }

    @Test
    void aFullFilterPassesAboutOnePercent() {
        int keys = 102_400;
        BloomBits bits = new BloomBits(keys * 10 / 8, 0);
        bits.add(
                LongStream.range(0, keys)
                        .map(i -> RowHash.wide(0, key((int) i)))
                        .toArray(),
                keys);
        long passed = LongStream.range(keys, 2L * keys)
                .filter(i -> bits.mayContain(RowHash.wide(0, key((int) i))))
                .count();
        assertTrue(passed < keys / 80, passed + " have passed");
    }

    @Test
    void aNewFilterIsNotDueForARebuild() {
        KeyFilterSizes sizes = new KeyFilterSizes(300_000, 70 << 20);
        for (long keys = 0; sizes.fits(keys); keys += 1 + keys / 10) {
            assertFalse(sizes.isRebuildDue(sizes.bytesFor(keys), keys + keys / 4, keys + keys / 4), keys + " keys");
            assertFalse(KeyFilterSizes.isSaturated(sizes.bytesFor(keys), keys + keys / 4));
        }
        assertTrue(sizes.isRebuildDue(70 << 20, 80_000_000, 48_000_000), "deleted keys fill the largest filter");
        assertTrue(sizes.isRebuildDue(16_000_000, 1_600_000, 1_600_000), "it was built with a larger memory budget");
    }
}
