package io.cairn.engine;

import static io.cairn.engine.entry.ByteText.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.string.Strings;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a batch does with the attributes from the head table. */
class UnreadOverwriteTest {
    private static final long NOW_MILLIS = 1_000_000;
    private static final byte[] SHORT = bytes("short");
    private static final byte[] LONG = bytes("long");
    private static final byte[] LONG_VALUE = bytes("v".repeat(1000));

    @TempDir
    Path path;

    private Engine engine;
    private DiskStore store;
    private CommittableBatch batch;

    @BeforeEach
    void open() throws IOException {
        RocksOptions rocks = new RocksOptions(
                1 << 20,
                1 << 20,
                0,
                new MemoryPool(32 << 20),
                1 << 20,
                2,
                0,
                4096,
                RocksOptions.Compression.LZ4,
                DirectReads.NO,
                256,
                "",
                "");
        EngineOptions options = new EngineOptions(
                path,
                false,
                true,
                16,
                WalOptions.defaults(),
                rocks,
                1 << 20,
                0,
                TestClock.stopped(NOW_MILLIS),
                EngineOptions::randomId,
                Limits.DEFAULT);
        engine = Engine.open(options, new SimpleCommands(), StepObserver.NONE);
        store = engine.keyspace().diskStore();
        batch = new CommittableBatch(engine.context(), true);
        store.cold().overwrites().maintain(0, 0);
        for (int round = 0; round < 2; round++) { // the lookups of the second pay for the table
            begin(NOW_MILLIS);
            overwrite(SHORT, SHORT, MetaRow.NO_EXPIRY);
            overwrite(LONG, LONG_VALUE, NOW_MILLIS + 100);
            commit();
            store.flush();
        }
        while (store.cold().overwrites().maintain(2, 1)) {
            // The scan continues.
        }
    }

    @AfterEach
    void close() throws IOException {
        batch.close();
        engine.close();
    }

    private CommittableBatch.Mark begin(long nowMillis) {
        batch.begin(nowMillis);
        assertTrue(batch.tryLock(0, SHORT) && batch.tryLock(0, LONG));
        CommittableBatch.Mark mark = batch.mark();
        batch.beginUnit(true);
        return mark;
    }

    private void overwrite(byte[] key, byte[] value, long expireAtMillis) {
        Strings.overwrite(batch, 0, key, value, expireAtMillis);
        batch.effect(0, bytes("SET"), key, value);
    }

    private void commit() {
        batch.endUnit();
        batch.commit();
    }

    /** An INCR that replays from an old row could not use the table after a promotion. */
    @Test
    void replayedShortStringsAreNoDemandForTheTable() {
        store.cold().overwrites().maintain(0, 0);
        long scans = store.stats().get("head_table_scans");
        byte[] row = MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, SHORT);
        for (int i = 0; i < 100; i++) {
            begin(NOW_MILLIS);
            assertTrue(batch.assumeShortString(0, SHORT, row));
            batch.abandon();
        }
        store.cold().overwrites().maintain(2, 1);
        assertEquals(scans, store.stats().get("head_table_scans"));
    }

    private long hits() {
        return store.stats().get("head_table_hits");
    }

    @Test
    void aRollbackRestoresTheRealValue() {
        CommittableBatch.Mark mark = begin(NOW_MILLIS);
        overwrite(SHORT, LONG_VALUE, NOW_MILLIS + 5);
        overwrite(LONG, SHORT, MetaRow.NO_EXPIRY);
        assertEquals(2, hits());
        batch.rollback(mark);
        assertArrayEquals(SHORT, MetaRow.payload(batch.read(0, SHORT)));
        assertArrayEquals(LONG_VALUE, MetaRow.payload(batch.write(0, LONG)));
        commit();
        assertEquals(2, engine.keyspace().state().allKeys());
        assertEquals(1, engine.keyspace().state().allExpires());
    }

    @Test
    void anExpiredKeyIsRead() {
        begin(NOW_MILLIS + 100);
        overwrite(LONG, SHORT, MetaRow.NO_EXPIRY);
        assertEquals(0, hits());
        overwrite(SHORT, LONG_VALUE, MetaRow.NO_EXPIRY);
        assertEquals(1, hits());
        commit();
        assertEquals(2, engine.keyspace().state().allKeys());
        assertEquals(0, engine.keyspace().state().allExpires());
    }
}
