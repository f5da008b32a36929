package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowModel;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.simulation.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;

/** What is on disk at any moment is the state after some whole batch, over all families. */
class RocksCrashTest {
    private static final byte[] LAST = {(byte) 0xFF, 'l'};

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 200)
    void leavesTheStateAfterSomeWholeBatch(long seed) throws Exception {
        AtomicBoolean stop = new AtomicBoolean();
        List<Throwable> failures = new ArrayList<>();
        RocksOptions options = seed % 2 == 0 ? RocksOptions.small() : RocksBlobsTest.options();
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), options)) {
            Thread writer = new Thread(() -> write(store, seed, stop, failures), "writer");
            writer.start();
            try {
                for (int copy = 0; copy < 8; copy++) {
                    store.flush();
                    Path killed = directory.resolve("killed" + copy);
                    copyAsACrashLeavesIt(store, killed, copy % 2 == 0);
                    try (RocksRowStore opened = RocksRowStore.open(killed, options)) {
                        check(opened, seed);
                    }
                }
            } finally {
                stop.set(true);
                writer.join();
            }
        }
        assertEquals(List.of(), failures);
        try (RocksRowStore opened = RocksRowStore.open(directory.resolve("rows"), options)) {
            check(opened, seed);
        }
    }

    private static void write(RocksRowStore store, long seed, AtomicBoolean stop, List<Throwable> failures) {
        try {
            RowModel model = new RowModel();
            for (long number = 1; !stop.get(); number++) {
                RowBatch batch = store.newBatch();
                change(model, batch, seed, number);
                batch.put(Family.EXPIRES, LAST, longBytes(number));
                store.write(batch);
                // A writer without pause only makes the comparison long.
                Thread.sleep(0, 200_000);
            }
        } catch (Throwable e) {
            failures.add(e);
        }
    }

    private static void change(RowModel model, RowBatch batch, long seed, long number) {
        Random random = new Random(seed + number * 31);
        for (int i = 0; i < 12; i++) {
            model.change(random, batch);
        }
    }

    private static void check(RocksRowStore opened, long seed) {
        byte[] last = opened.get(Family.EXPIRES, LAST, ReadOptions.DISK);
        long number = last == null ? 0 : ByteBuffer.wrap(last).getLong();
        RowModel model = new RowModel();
        RowBatch ignored = opened.newBatch();
        for (long i = 1; i <= number; i++) {
            change(model, ignored, seed, i);
            ignored.clear();
        }
        if (last != null) {
            RowBatch batch = opened.newBatch();
            batch.delete(Family.EXPIRES, LAST);
            opened.write(batch);
        }
        model.check(new Random(1), opened, true);
    }

    /**
     * After a kill with the logs, the newest first, so that none has a gap before it; after a power cut without. Then manifest and tables: what was
     * flushed by then, and no more.
     *
     * <p>No table becomes obsolete on disk meanwhile, but those that were before may still be on their way out. One that
     * vanishes is therefore left out; were it one that the manifest names, the copy could not be opened.
     */
    private static void copyAsACrashLeavesIt(RocksRowStore store, Path to, boolean ofAKill) throws Exception {
        Path from = to.resolveSibling("rows");
        Files.createDirectories(to);
        store.db().disableFileDeletions();
        try {
            if (ofAKill) {
                openAndEmpty(to);
                copyLogs(from, to);
            }
            copy(from, to, "CURRENT");
            copy(from, to, "MANIFEST-");
            copy(from, to, ".sst");
            copy(from, to, ".blob");
        } finally {
            store.db().enableFileDeletions();
        }
    }

    /** As if the store had always been there: the logs of a copy do not count. */
    private static void openAndEmpty(Path to) throws IOException {
        RocksRowStore.open(to, RocksOptions.small()).close();
        try (Stream<Path> files = Files.list(to)) {
            for (Path file : files.filter(file -> !file.endsWith("BOOT") && !file.endsWith("LOCK"))
                    .toList()) {
                Files.delete(file);
            }
        }
    }

    private static void copyLogs(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.list(from)) {
            for (Path log : files.filter(file -> file.toString().endsWith(".log"))
                    .sorted(Comparator.reverseOrder())
                    .toList()) {
                Files.copy(log, to.resolve(log.getFileName()));
            }
        }
    }

    private static void copy(Path from, Path to, String part) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(from, "*" + part + "*")) {
            for (Path file : files) {
                try {
                    Files.copy(file, to.resolve(file.getFileName()));
                } catch (NoSuchFileException e) {
                    assertTrue(part.equals(".sst") || part.equals(".blob"), e.getMessage());
                }
            }
        }
    }

    private static byte[] longBytes(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }
}
