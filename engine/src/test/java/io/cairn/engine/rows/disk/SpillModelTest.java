package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowModel;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares a store with a model while batches with spills are discarded, committed, flushed late, or lost in a crash. */
class SpillModelTest {
    @TempDir
    Path directory;

    private final AtomicBoolean isDiskFull = new AtomicBoolean();
    private RocksRowStore store;
    private RowModel model = new RowModel();
    private Random random;

    @BeforeEach
    void open() {
        store = RocksRowStore.open(directory, RocksOptions.small(), "one boot");
        store.beforeFlush(() -> {
            if (isDiskFull.get()) {
                throw new StoreFullException("the disk is full");
            }
        });
        store.maintainKeyFilter();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Seeded(runs = 5)
    void aSpillTakesEffectWholeOrNotAtAll(long seed) throws IOException {
        random = new Random(seed);
        for (int round = 0; round < 16; round++) {
            write();
            RowModel before = model.copy();
            switch (round % 4) {
                case 0 -> {
                    try (Spill spill = store.newSpill(0)) {
                        fill(spill);
                    }
                    model = before;
                }
                case 1 -> commit(false);
                case 2 -> {
                    commit(true);
                    write();
                    isDiskFull.set(false);
                    store.flush();
                }
                default -> {
                    store.awaitJournal();
                    commit(true);
                    write(); // the journal must not bring these rows back without the spill
                    store.awaitJournal();
                    close();
                    isDiskFull.set(false);
                    Files.createDirectories(directory.resolve("spill-0"));
                    open();
                    model = before;
                }
            }
            check();
        }
        close();
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.getFileName().toString().contains("spill"))
                            .toList());
        }
        open();
    }

    @Test
    void aSpillLeavesTheReservedSpace() {
        random = new Random(1);
        try (Spill spill = store.newSpill(Long.MAX_VALUE / 2)) {
            assertThrows(StoreFullException.class, () -> fill(spill));
        }
    }

    private void write() {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < 60; i++) {
            model.change(random, batch);
        }
        store.write(batch);
        check();
    }

    private RowBatch fill(Spill spill) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < 600; i++) {
            model.change(random, batch);
            if (random.nextInt(100) == 0) {
                spill.take(batch);
            }
        }
        return batch;
    }

    private void commit(boolean fillsDisk) {
        try (Spill spill = store.newSpill(0)) {
            RowBatch batch = fill(spill);
            store.commit(spill, batch, () -> {
                isDiskFull.set(fillsDisk);
                store.write(batch);
            });
        }
        check();
    }

    private void check() {
        for (int i = 0; i < 200; i++) {
            model.check(random, store, i == 0);
        }
        model.checkValueRows(store);
    }
}
