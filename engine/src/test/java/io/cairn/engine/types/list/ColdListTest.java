package io.cairn.engine.types.list;

import static io.cairn.engine.types.Workbench.text;
import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.Workbench;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.testing.Tier;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests reads of an uncached list by a thread that must not block on the disk. */
@Timeout(value = 240, unit = TimeUnit.SECONDS)
class ColdListTest {
    private static final byte[] KEY = bytes("list");
    private static final int ITEMS = Tier.choose(30_000, 100_000);
    private static final int PAGE = 100;

    /** A miss is one page or pop; the first two make the store read ahead. */
    private static final int MISSES = 2;

    @TempDir
    Path directory;

    private final EngineContext context = new EngineContext(Clock.SYSTEM);
    private int misses;

    private void on(RowStore store) {
        context.keyspace(Workbench.keyspace(store));
    }

    private RowStore open() {
        RocksOptions small = RocksOptions.small();
        return RocksRowStore.open(
                directory.resolve("rows"),
                new RocksOptions(
                        64 << 20,
                        small.rowCacheBytes(),
                        small.writeBufferBytes(),
                        small.backgroundJobs(),
                        0,
                        small.blockBytes(),
                        small.compression(),
                        small.directReads(),
                        small.maxOpenFiles(),
                        "disable_auto_compactions=true", // it would put what was read ahead into new files, unread
                        ""));
    }

    private RowStore openCold() {
        try (RowStore store = open()) {
            on(store);
            CommittableBatch batch = new CommittableBatch(context, true);
            byte[][] items = new byte[1000][];
            for (int i = 0; i < ITEMS; i++) {
                items[i % items.length] = item(i);
                if ((i + 1) % items.length == 0) {
                    batch.begin(Workbench.NOW);
                    assertTrue(batch.tryLock(0, KEY));
                    Lists.push(batch, 0, KEY, batch.write(0, KEY), false, items, 0);
                    batch.endUnit();
                    batch.commit();
                }
            }
            store.flush();
        }
        return open();
    }

    private static byte[] item(int number) {
        return bytes("item " + number + "-".repeat(90));
    }

    /** Runs something in a batch that must not wait, until it need not; at first in one that may. */
    private <T> T read(CommittableBatch hasty, CommittableBatch patient, Function<CommittableBatch, T> work)
            throws InterruptedException {
        while (true) {
            try {
                return inBatch(hasty, work);
            } catch (WouldBlockException e) {
                hasty.abandon();
                if (misses < MISSES + 1) {
                    misses++;
                    return inBatch(patient, work);
                }
                Thread.sleep(1); // is being read
            }
        }
    }

    private static <T> T inBatch(CommittableBatch batch, Function<CommittableBatch, T> work) {
        batch.begin(Workbench.NOW);
        assertTrue(batch.tryLock(0, KEY));
        T result = work.apply(batch);
        batch.endUnit();
        batch.commit();
        return result;
    }

    private static byte[] row(CommittableBatch batch) {
        byte[] row = batch.write(0, KEY);
        assertNotNull(row);
        return row;
    }

    private void pops(boolean atHead) throws InterruptedException {
        try (RowStore store = openCold()) {
            on(store);
            CommittableBatch hasty = new CommittableBatch(context, false);
            CommittableBatch patient = new CommittableBatch(context, true);
            inBatch(patient, ColdListTest::row); // the key itself
            for (int i = 0; i < ITEMS; i++) {
                byte[] popped = read(
                        hasty,
                        patient,
                        batch -> Lists.pop(batch, 0, KEY, row(batch), atHead, 1).get(0));
                assertEquals(text(item(atHead ? i : ITEMS - 1 - i)), text(popped));
            }
        }
    }

    @Test
    void isPoppedAtItsHead() throws InterruptedException {
        pops(true);
    }

    @Test
    void isPoppedAtItsTail() throws InterruptedException {
        pops(false);
    }

    @Test
    void isReadAheadForReplayedPops() throws InterruptedException {
        try (RowStore store = openCold()) {
            on(store);
            DiskReads.injectFaults(mode -> {
                for (long begun = Stopwatch.nanos(); Stopwatch.nanos() - begun < 100_000; ) {
                    Thread.onSpinWait();
                }
            });
            CommittableBatch replaying = new CommittableBatch(context, true);
            replaying.mode().streaming(true);
            for (int i = 0; i < 1000; i++) {
                assertEquals(
                        text(item(i)),
                        text(inBatch(replaying, batch -> Lists.pop(batch, 0, KEY, row(batch), true, 1))
                                .get(0)));
            }
            while (store.stats().get("ahead_walks") == 0) {
                Thread.sleep(1);
            }
        } finally {
            DiskReads.injectFaults(null);
        }
    }

    @Test
    void aNewListIsPoppedFromTheRowCacheAfterAFlush() {
        try (RowStore store = open()) {
            on(store);
            byte[][] items = new byte[1000][];
            Arrays.setAll(items, ColdListTest::item);
            inBatch(new CommittableBatch(context, true), batch -> Lists.push(batch, 0, KEY, null, false, items, 0));
            store.flush();
            CommittableBatch loop = new CommittableBatch(context, false);
            for (byte[] item : items) {
                List<byte[]> popped = inBatch(loop, batch -> Lists.pop(batch, 0, KEY, row(batch), true, 1));
                assertEquals(text(item), text(popped.get(0)));
            }
            assertEquals(0, store.stats().get("element_cache_misses"));
        }
    }

    @Test
    void isReadPageByPage() throws InterruptedException {
        try (RowStore store = openCold()) {
            on(store);
            CommittableBatch hasty = new CommittableBatch(context, false);
            CommittableBatch patient = new CommittableBatch(context, true);
            inBatch(patient, ColdListTest::row);
            for (int from = 0; from < ITEMS; from += PAGE) {
                int first = from;
                var page = read(hasty, patient, batch -> Lists.range(batch, row(batch), first, first + PAGE - 1));
                assertEquals(PAGE, page.size());
                for (int i = 0; i < PAGE; i++) {
                    assertEquals(text(item(from + i)), text(page.get(i)));
                }
            }
        }
    }
}
