package io.cairn.engine.rows.aio;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.platform.threads.ElasticPool;
import io.cairn.platform.threads.Threads;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReadQueueTest {
    private static final int FILE_BYTES = 2 * ReadQueue.MAX_READ_BYTES + 777;

    private record Read(int offset, int bytes) {}

    @TempDir
    Path directory;

    private final byte[] content = new byte[FILE_BYTES];
    private final List<Read> succeeded = new ArrayList<>();
    private final List<Read> failed = new ArrayList<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private Path path;
    private DirectFile file;
    private ReadQueue<Read> queue;

    @BeforeEach
    void open() throws IOException {
        new Random(1).nextBytes(content);
        path = Files.write(directory.resolve("file"), content);
        try {
            file = DirectFile.open(path);
            opened.add(file);
            openQueue(false);
        } catch (IOException | LinkageError e) {
            abort("this system lacks direct I/O or Linux AIO: " + e);
        }
    }

    private void openQueue(boolean readsSectors) throws IOException {
        queue = new ReadQueue<>(readsSectors, (read, at) -> {
            if (at >= 0) {
                assertEquals(
                        ByteBuffer.wrap(content, read.offset, read.bytes),
                        queue.buffer().slice(at, read.bytes));
            }
            (at < 0 ? failed : succeeded).add(read);
        });
        opened.add(queue);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private void add(DirectFile from, int offset, int bytes) {
        queue.add(new Read(offset, bytes), from, offset, bytes);
    }

    private void drain() {
        queue.submit();
        while (queue.pending() > 0) {
            reap();
        }
    }

    private void reap() {
        if (!queue.reap()) {
            queue.sleep();
        }
    }

    @Seeded(runs = 5)
    void readsAnyRangeExactlyOnce(long seed) throws IOException {
        Random random = new Random(seed);
        openQueue(true);
        add(file, 513, 1); // a device with larger sectors refuses this one, after which the queue reads pages
        drain();
        failed.clear();
        succeeded.clear();
        List<Read> all = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            int bytes = 1 + random.nextInt(i % 60 == 0 ? ReadQueue.MAX_READ_BYTES : i % 7 == 0 ? 40_000 : 5_000);
            int offset = i % 50 == 0 ? FILE_BYTES - bytes : random.nextInt(FILE_BYTES - bytes);
            while (!queue.hasRoom(offset, bytes)) {
                assertTrue(queue.pending() > 0);
                queue.submit();
                reap();
            }
            add(file, offset, bytes);
            all.add(new Read(offset, bytes));
        }
        drain();
        assertEquals(List.of(), failed);
        assertEquals(all.size(), succeeded.size());
        assertTrue(succeeded.containsAll(all));
    }

    @Test
    void anEmptyQueueHasRoomForTheLongestRead() {
        assertTrue(queue.hasRoom(4095, ReadQueue.MAX_READ_BYTES));
        add(file, 4095, ReadQueue.MAX_READ_BYTES);
        assertFalse(queue.hasRoom(4095, ReadQueue.MAX_READ_BYTES));
        assertThrows(IllegalArgumentException.class, () -> add(file, 4095, ReadQueue.MAX_READ_BYTES));
        assertThrows(IllegalArgumentException.class, () -> add(file, 0, -5));
        drain();
        assertEquals(1, succeeded.size());
    }

    @Test
    void aRefusedOrShortReadFailsAlone() {
        add(new DirectFile(-1), 0, 10);
        add(file, 1, 10);
        add(new DirectFile(-1), 2, 10);
        add(file, FILE_BYTES - 5, 6);
        add(file, FILE_BYTES + 10_000, 1);
        add(file, 3, 10);
        drain();
        assertEquals(4, failed.size());
        assertTrue(succeeded.containsAll(List.of(new Read(1, 10), new Read(3, 10))));
    }

    @Test
    void aSubmittedReadSurvivesTheCloseAndTheDeletionOfItsFile() throws IOException {
        try (DirectFile other = DirectFile.open(path)) {
            Files.delete(path);
            add(other, 100, ReadQueue.MAX_READ_BYTES);
            queue.submit();
        }
        drain();
        assertEquals(1, succeeded.size());
        IOException missing = assertThrows(IOException.class, () -> DirectFile.open(path));
        assertEquals("openat has failed with errno 2", missing.getMessage());
    }

    /** Field 41 of a thread's stat file, whose second field can have spaces. */
    private static String policy() {
        try {
            String stat = Files.readString(Path.of("/proc/thread-self/stat"));
            return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[41 - 3];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void onlyTheThreadThatDefersItsWakeupsHasTheBatchPolicy() throws IOException {
        assumeTrue(policy().equals("0"), "the tests do not run under the default policy");
        List<String> policies = Threads.call("reader", 0, () -> {
            ReadQueue.deferWakeups();
            CompletableFuture<String> ofPool = new CompletableFuture<>();
            try (ElasticPool<Runnable> pool = new ElasticPool<>("pool", 0, () -> Runnable::run)) {
                pool.add(() -> ofPool.complete(policy()), 1);
                return List.of(policy(), ofPool.join(), Threads.call("child", 0, ReadQueueTest::policy));
            }
        });
        assertEquals(List.of("3", "0", "0"), policies);
    }

    @Test
    void countsTheSleepsOfItsThread() throws InterruptedException {
        long before = queue.sleeps();
        for (int i = 0; i < 5; i++) {
            Thread.sleep(2);
        }
        assertTrue(queue.sleeps() > before);
    }

    @Test
    void theAlignmentIsThatOfASectorOrABlockIfLinuxTellsIt() {
        int alignment = DirectFile.alignment(path).orElse(ReadQueue.PAGE_BYTES);
        assertTrue(
                alignment == 0 || (alignment >= ReadQueue.SECTOR_BYTES && Integer.bitCount(alignment) == 1),
                "" + alignment);
        assertEquals(OptionalInt.empty(), DirectFile.alignment(directory.resolve("missing")));
    }

    @Test
    void aWakeEndsTheCurrentOrTheNextSleep() throws InterruptedException {
        queue.wake();
        queue.sleep();
        Thread waker = new Thread(queue::wake);
        waker.start();
        queue.sleep();
        waker.join();
        assertFalse(queue.reap());
    }

    @Test
    void closesWithReadsInFlightAndOnlyOnce() throws IOException {
        for (int offset = 0; queue.hasRoom(offset, 8192); offset += 8192) {
            add(file, offset, 8192);
        }
        queue.submit();
        ReadQueue<Read> closed = queue;
        closed.close();
        assertEquals(List.of(), succeeded);

        openQueue(false); // this one usually gets the same descriptor and addresses
        closed.wake();
        closed.close();
        add(file, 0, 10);
        drain();
        assertEquals(1, succeeded.size());
    }

    @Test
    void pagesAreZerosAtFirstAndAfterADiscard() throws IOException {
        int bytes = 3 * 4096 + 8;
        try (Pages pages = new Pages(bytes)) {
            assertEquals(0, pages.address() % 4096);
            assertEquals(ByteBuffer.allocate(bytes), pages.buffer());
            pages.buffer().put(0, content, 0, bytes).putInt(0, 1);
            assertEquals(1, pages.buffer().get(0));
            pages.discard();
            assertEquals(ByteBuffer.allocate(bytes), pages.buffer());
        }
        assertThrows(IOException.class, () -> new Pages(0));
    }
}
