package io.cairn.engine.rows.cold;

import static io.cairn.engine.rows.cold.ColdKeys.BULK_BATCHES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.OpenFiles;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions.Compression;
import io.cairn.platform.CFunction;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.LiveFileMetaData;

/** Compares the point reader with a model, on the files of a real store. Its counts show that it has answered. */
final class PointReaderTest {
    private static final int SHORT = 20;
    private static final int LONG = 1500;
    private static final int DELETED = -1;
    private static final long LARGE_CACHE = 32 << 20;
    private static final String MANUAL = "disable_auto_compactions=true";

    @TempDir
    Path directory;

    private final CompletableFuture<Boolean> isPaused = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayResume = new CompletableFuture<>();
    private ModelledStore rows;

    @AfterEach
    void close() {
        DiskReads.injectFaults(null);
        mayResume.complete(true);
        if (rows != null) {
            rows.close();
        }
    }

    private void open(long rowCacheBytes, int files, String familyOptions) {
        rows = new ModelledStore(
                directory, ModelledStore.options(rowCacheBytes, 4096, Compression.NONE, files, familyOptions), 1);
    }

    private static WantedKey key(int namespace, int number) {
        return new WantedKey(namespace, ("key:" + (100_000 + number)).getBytes(StandardCharsets.US_ASCII), true);
    }

    private static List<WantedKey> keys(int namespace, int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> key(namespace, i)).toList();
    }

    /** The oldest rows are in the last level, and newer ones in an ingested file and in one that RocksDB has flushed. */
    @ParameterizedTest
    @CsvSource({"NONE, 4096", "LZ4, 1024", "LZ4_EARLY, 65536", "ZSTD, 4096"})
    void answersKeysOfEveryLengthInEveryLayout(Compression compression, int blockBytes) {
        rows = new ModelledStore(
                directory, ModelledStore.options(LARGE_CACHE, blockBytes, compression, 256, MANUAL), 1);
        Random random = new Random(blockBytes);
        List<WantedKey> keys = new ArrayList<>();
        IntStream.concat(IntStream.rangeClosed(0, 1100), IntStream.of(2044, 5000))
                .forEach(length -> {
                    byte[] name = new byte[length];
                    random.nextBytes(name);
                    keys.add(new WantedKey(0, name, true));
                    keys.add(new WantedKey(1, name, true));
                });
        int[] lengths = {0, SHORT, SHORT, LONG, LONG, 9000, DELETED};
        for (int writes : List.of(3000, 600, 10)) {
            for (int i = 0; i < writes; i++) {
                rows.set(keys.get(random.nextInt(keys.size())), lengths[random.nextInt(lengths.length)]);
            }
            rows.store().flush();
            if (writes == 3000) {
                rows.store().compactions().compactUrgently();
            }
        }
        keys.subList(0, 100).forEach(rows::expire);
        rows.reopen();
        Collections.shuffle(keys, random);
        rows.checkAnswered(keys);
    }

    @Seeded(runs = 5, longRuns = 200)
    void readsSeeTheLastWriteWhileTheFilesChange(long seed) throws Exception {
        Random random = new Random(seed);
        for (String style : List.of("kCompactionStyleLevel", "kCompactionStyleUniversal")) {
            String ofFamilies =
                    "compaction_style=" + style + ";target_file_size_base=60000;max_bytes_for_level_base=200000"
                            + ";level0_file_num_compaction_trigger=" + (2 + random.nextInt(5));
            Compression compression = Compression.values()[random.nextInt(Compression.values().length)];
            rows = new ModelledStore(
                    Files.createDirectory(directory.resolve(style)),
                    ModelledStore.options(256 << 10, 1024, compression, 256, ofFamilies),
                    seed);
            changeBesideLoads(random, 1500);
            rows.close();
            rows = null;
        }
    }

    private void changeBesideLoads(Random random, int count) throws Exception {
        RocksRowStore store = rows.store();
        AtomicInteger namespace = new AtomicInteger(1);
        AtomicInteger latest = new AtomicInteger();
        AtomicBoolean isOver = new AtomicBoolean();
        keys(0, 0, count).forEach(key -> rows.set(key, LONG));
        store.flush();
        rows.review();
        FutureTask<?> loads = inThread(() -> {
            for (int i = 0; !isOver.get(); i++) {
                store.cold().load(keys(i % 2 * namespace.get(), latest.get(), latest.get() + 8));
                store.cold().load(keys(0, 20 * i % count, 20 * i % count + 20));
            }
        });
        try {
            for (int round = 0; round < Tier.choose(8, 24); round++) {
                for (int step = 0; step < 300; step++) {
                    latest.set(random.nextInt(count));
                    changeOrCheck(random, key(random.nextInt(2) * namespace.get(), latest.get() + 4));
                }
                changeFiles(round, random, namespace, count);
                if (random.nextBoolean()) {
                    rows.review();
                }
            }
        } finally {
            isOver.set(true);
            loads.get();
        }
        store.flush();
        rows.review();
        keys(0, 0, count).forEach(rows::check);
        keys(namespace.get(), 0, count).forEach(rows::check);
        assertTrue(rows.stat("point_answered_keys") > count);
    }

    private void changeOrCheck(Random random, WantedKey key) {
        switch (random.nextInt(6)) {
            case 0 -> rows.set(key, random.nextBoolean() ? SHORT : DELETED);
            case 1, 2 -> rows.set(key, LONG);
            case 3 -> rows.expire(key);
            default -> {
                rows.store().cold().load(List.of(key));
                rows.check(key);
            }
        }
    }

    private void changeFiles(int round, Random random, AtomicInteger namespace, int count) {
        RocksRowStore store = rows.store();
        switch (round % 8) {
            case 1 -> store.compactions().mergeLevel0(Long.MAX_VALUE);
            case 2 -> {
                try (Spill spill = store.newSpill(0)) {
                    RowBatch batch = store.newBatch();
                    int first = random.nextInt(count);
                    keys(0, first, first + 200)
                            .forEach(key -> rows.set(batch, key, random.nextBoolean() ? LONG : SHORT));
                    batch.put(Family.SYSTEM, new byte[] {1}, new byte[] {(byte) round});
                    store.commit(spill, batch, () -> store.write(batch));
                }
            }
            case 3 -> store.compactions().compactUrgently();
            case 4 -> {
                RowRange range = drop(namespace.getAndIncrement());
                if (random.nextBoolean()) {
                    store.compactions().purge(Family.META, range.from(), range.to(), Long.MAX_VALUE);
                }
            }
            case 6 -> {
                store.compactions().manual().start();
                store.compactions().runBackground(1000L * round, () -> Long.MAX_VALUE);
            }
            default -> store.scanValues();
        }
        store.flush();
    }

    private RowRange drop(int namespace) {
        RowRange range =
                new RowRange(Family.META, MetaKey.of(namespace, new byte[0]), MetaKey.of(namespace + 1, new byte[0]));
        rows.store().drop(List.of(range));
        rows.forget(namespace);
        return range;
    }

    @Test
    void declinesOnlyTheKeysUnderARangeTombstone() {
        open(LARGE_CACHE, 256, MANUAL);
        IntStream.range(0, 3).forEach(namespace -> keys(namespace, 0, 100).forEach(key -> rows.set(key, LONG)));
        rows.store().flush();
        drop(1);
        rows.set(key(0, 0), SHORT);
        rows.set(key(2, 99), DELETED);
        rows.reopen();
        assertEquals(100, rows.load(keys(1, 0, 100)));
        keys(1, 0, 100).forEach(rows::check);
        rows.checkAnswered(keys(0, 0, 100));
        rows.checkAnswered(keys(2, 0, 100));
    }

    /** Leaves two versions of each key, of which the second hides the first. */
    private void writeTwice(List<WantedKey> keys, int bytes) {
        for (int version = 0; version < 2; version++) {
            for (int i = 0; i < keys.size(); i++) {
                rows.set(keys.get(i), version == 1 && i % 5 == 0 ? DELETED : bytes);
            }
            rows.store().flush();
        }
        rows.reopen();
    }

    private Path newestFile(Family family) {
        LiveFileMetaData file = rows.store().db().getLiveFilesMetaData().stream()
                .filter(each -> Arrays.equals(
                        each.columnFamilyName(), family.columnFamily().getBytes(StandardCharsets.US_ASCII)))
                .max(Comparator.comparing(LiveFileMetaData::fileName))
                .orElseThrow();
        return Path.of(file.path(), file.fileName());
    }

    /** RocksDB has opened the file at the start, and can still read it. */
    @ParameterizedTest
    @CsvSource({"META, 20", "VALUES, 1500"})
    void neverSkipsAFileThatItCannotOpen(Family family, int bytes) throws IOException {
        open(LARGE_CACHE, -1, MANUAL);
        writeTwice(keys(0, 0, 30), bytes);
        Path file = newestFile(family);
        Path away = Files.move(file, directory.resolve("away"));
        assertEquals(family == Family.META ? 10 : 8, rows.load(keys(0, 0, 10)));
        keys(0, 0, 10).forEach(rows::check);
        Files.move(away, file);
        rows.checkAnswered(keys(0, 10, 30));
    }

    @Test
    void withFewDescriptorsAnOutdatedViewDeclinesTheKeysOfDeletedFiles() throws IOException {
        open(LARGE_CACHE, OpenFiles.MIN_FOR_STORE, MANUAL + ";target_file_size_base=16000");
        int count = 1200;
        keys(0, 0, count).forEach(key -> rows.set(key, 3000));
        writeTwice(keys(0, 0, count), LONG);
        rows.store().compactions().compactUrgently();
        rows.reopen();
        assertTrue(rows.store().files().size() > OpenFiles.MIN_FOR_STORE);
        List<List<WantedKey>> thirds = IntStream.range(0, 3)
                .mapToObj(third -> IntStream.range(0, count / 3)
                        .mapToObj(i -> key(0, 3 * i + third))
                        .toList())
                .toList();
        checkAnsweredInSmallBatches(thirds.get(0));
        assertEquals(OpenFiles.MIN_FOR_STORE / 2, rows.stat("point_open_files"));

        IntStream.range(0, count / 6).forEach(i -> rows.set(key(0, 6 * i), LONG));
        rows.reopen();
        checkAnsweredInSmallBatches(thirds.get(0).subList(0, 50));
        rows.store().compactions().compactUrgently();
        long declined = rows.load(thirds.get(1));
        assertTrue(declined > 0 && declined < count / 3, declined + " keys were declined");
        thirds.get(1).forEach(rows::check);

        rows.review();
        Await.await(
                "the deleted files are closed",
                () -> openFiles().stream().noneMatch(file -> file.endsWith("(deleted)")));
        checkAnsweredInSmallBatches(thirds.get(2));
    }

    /** The reads of one round can pin all descriptors, after which further keys are declined. */
    private void checkAnsweredInSmallBatches(List<WantedKey> keys) {
        for (int from = 0; from < keys.size(); from += 10) {
            rows.checkAnswered(keys.subList(from, from + 10));
        }
    }

    /** The files of the store that this process has open. */
    private List<String> openFiles() throws IOException {
        List<String> files = new ArrayList<>();
        for (File descriptor : Objects.requireNonNull(new File("/proc/self/fd").listFiles())) {
            try {
                files.add(Files.readSymbolicLink(descriptor.toPath()).toString());
            } catch (NoSuchFileException e) {
                // It has been closed meanwhile.
            }
        }
        String prefix = directory.toRealPath().toString();
        return files.stream().filter(file -> file.startsWith(prefix)).toList();
    }

    @ParameterizedTest
    @CsvSource({"META, 300", "VALUES, 1500"})
    void leavesACorruptBlockToRocksDbWhichReportsIt(Family family, int bytes) throws IOException {
        open(LARGE_CACHE, 256, MANUAL);
        writeTwice(keys(0, 0, 40), bytes);
        try (RandomAccessFile file = new RandomAccessFile(newestFile(family).toFile(), "rw")) {
            file.seek(200);
            file.write(1);
        }
        rows.checkAnswered(keys(0, 30, 40));
        assertEquals(1, rows.load(keys(0, 1, 2)));
        assertTrue(rows.store().corruption().files().isEmpty());
        assertThrows(CorruptStoreException.class, () -> rows.read(key(0, 1), ReadMode.DISK));
        assertThrows(CorruptStoreException.class, () -> rows.read(key(0, 2), ReadMode.DISK));
        assertEquals(1, rows.store().corruption().files().size());
    }

    /** Makes the reader wait before its read with this number, which counts from 1. */
    private void pauseBeforeRead(int number) {
        AtomicInteger reads = new AtomicInteger();
        DiskReads.injectFaults(mode -> {
            if (isReader(Thread.currentThread()) && reads.incrementAndGet() == number) {
                isPaused.complete(true);
                mayResume.join();
            }
        });
    }

    private static boolean isReader(Thread thread) {
        return thread.getName().startsWith("point-read-");
    }

    @ParameterizedTest
    @CsvSource({"20, true", "1500, true", "20, false", "1500, false"})
    void aLookupThatAWriteHasOvertakenCachesNothing(int bytes, boolean flushes) {
        open(256 << 10, 256, MANUAL);
        writeTwice(keys(0, 0, 10), bytes);
        pauseBeforeRead(1);
        CompletableFuture<?> load = Objects.requireNonNull(rows.store().cold().startLoad(keys(0, 0, 10)));
        isPaused.join();
        keys(0, 0, 5).forEach(key -> rows.set(key, bytes));
        keys(0, 5, 10).forEach(key -> rows.set(key, DELETED));
        keys(1, 0, 2000).forEach(key -> rows.set(key, 200)); // evicts them from the row cache
        if (flushes) {
            rows.store().flush();
        }
        mayResume.complete(true);
        load.join();
        assertEquals(10, rows.stat("point_answered_keys"));
        keys(0, 0, 10).forEach(rows::check);
    }

    /** The reader takes its batches in order, so the queued keys of a replay are what a client has to wait for. */
    @Test
    void theSlicesOfAReplayLeaveRoomForClients() throws Exception {
        open(LARGE_CACHE, 256, MANUAL);
        int count = 16 * 64;
        writeTwice(keys(0, 0, count + 1), SHORT);
        DiskReads.injectFaults(mode -> {
            if (isReader(Thread.currentThread())) {
                mayResume.join();
            }
        });
        List<Thread> replay = IntStream.range(0, 16)
                .mapToObj(slice -> new Thread(() -> rows.store().cold().load(keys(0, 64 * slice, 64 * (slice + 1)))))
                .toList();
        replay.forEach(Thread::start);
        Await.await(
                "all slices wait",
                () -> countIn(replay, CompletableFuture.class) + countIn(replay, Semaphore.class) == replay.size());
        Await.await("the first slices are queued", () -> countIn(replay, CompletableFuture.class) >= BULK_BATCHES);
        assertEquals(BULK_BATCHES, countIn(replay, CompletableFuture.class));

        CompletableFuture<?> ofClient =
                Objects.requireNonNull(rows.store().cold().startLoad(keys(0, count, count + 1)));
        mayResume.complete(true);
        ofClient.join();
        for (Thread thread : replay) {
            thread.join();
        }
        assertEquals(count + 1, rows.stat("point_answered_keys"));
    }

    private static long countIn(List<Thread> threads, Class<?> waiting) {
        return threads.stream()
                .filter(thread -> Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(waiting.getName())))
                .count();
    }

    @Test
    void aCloseEndsTheLoadsInFlightAndReleasesEverything() throws Exception {
        open(LARGE_CACHE, 256, MANUAL);
        writeTwice(keys(0, 0, 400), LONG);
        rows.checkAnswered(keys(0, 0, 10));
        RocksRowStore store = rows.store();
        pauseBeforeRead(40);
        CompletableFuture<?> inFlight = Objects.requireNonNull(store.cold().startLoad(keys(0, 10, 300)));
        isPaused.join();
        CompletableFuture<?> queued = Objects.requireNonNull(store.cold().startLoad(keys(0, 300, 390)));
        FutureTask<?> closing = new FutureTask<>(store::close, true);
        Thread closer = new Thread(closing);
        closer.start();
        Await.await(
                "the close waits for the reader",
                () -> Stream.of(closer.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().startsWith(PointReader.class.getName())));
        assertFalse(inFlight.isDone());
        mayResume.complete(true);
        closing.get();
        assertTrue(inFlight.isDone() && queued.isDone());
        assertNull(store.cold().startLoad(keys(0, 390, 400)));
        assertThrows(StorageException.class, () -> rows.read(key(0, 399), ReadMode.DISK));
        assertEquals(List.of(), openFiles());
        assertTrue(Thread.getAllStackTraces().keySet().stream().noneMatch(PointReaderTest::isReader));
    }

    @Test
    void rocksDbAnswersUntilAFailedReaderHasBeenStartedAgain() {
        open(LARGE_CACHE, 256, MANUAL);
        writeTwice(keys(0, 0, 30), LONG);
        DiskReads.injectFaults(mode -> {
            if (isReader(Thread.currentThread())) {
                throw new IllegalStateException("injected");
            }
        });
        keys(0, 0, 10).forEach(rows::check);
        rows.store().cold().load(keys(0, 10, 20));
        assertTrue(keys(0, 10, 20).stream().allMatch(rows.store().cold()::isInMemory));
        assertEquals(0, rows.stat("point_answered_keys"));
        DiskReads.injectFaults(null);
        rows.review();
        rows.checkAnswered(keys(0, 20, 30));
        assertEquals(0, rows.stat("disk_reads_in_flight"));
    }

    /** Otherwise another RocksDB that a program loads beside the embedded server would be bound to this one. */
    @Test
    void theSymbolsOfRocksDbStayPrivate() {
        open(LARGE_CACHE, 256, MANUAL);
        rows.review();
        assertTrue(CFunction.PROCESS.find("malloc").isPresent());
        assertTrue(CFunction.PROCESS.find("rocksdb_open").isEmpty());
    }

    private static FutureTask<?> inThread(Runnable work) {
        FutureTask<?> task = new FutureTask<>(work, true);
        new Thread(task, "loads").start();
        return task;
    }
}
