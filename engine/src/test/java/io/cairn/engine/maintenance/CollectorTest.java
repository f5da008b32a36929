package io.cairn.engine.maintenance;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The collector leaves no row behind when it runs concurrently with commits. */
class CollectorTest {
    /** The store publishes a batch one column family at a time, and the garbage marks come first. */
    @Test
    void deletesRowsThatBecomeVisibleAfterTheirGarbageMark(@TempDir Path directory) throws Exception {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            AtomicReference<StepObserver> observer = new AtomicReference<>(StepObserver.NONE);
            EngineContext context =
                    new EngineContext(Clock.SYSTEM, step -> observer.get().at(step));
            context.keyspace(new Keyspace(store, null, AppliedState.empty(WalIdentity.of("1".repeat(40)), 1, 0, -1)));
            FutureTask<Boolean> collection = new FutureTask<>(new Collector(context)::runOnce);
            Thread collector = new Thread(collection, "garbage");
            CommittableBatch batch = new CommittableBatch(context, true);
            batch.begin(1);
            long version = batch.rows().newVersion();
            byte[] key = {'k'};
            batch.tryLock(0, key);
            batch.set(0, key, ElementRows.meta(ValueType.SET, Encoding.HASHTABLE, MetaRow.NO_EXPIRY, version, 1));
            batch.commit(); // the rows of a version that ends in its first batch are never written
            batch.begin(1);
            batch.tryLock(0, key);
            batch.set(0, key, null);
            byte[] row = ByteBuffer.allocate(12).putLong(version).array();
            batch.rows().put(Family.ROWS, row, row);
            observer.set(step -> {
                if (step == Step.BEFORE_ROWS) {
                    RowBatch mark = store.newBatch();
                    mark.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
                    store.write(mark);
                    collector.start();
                    while (collector.getState() != Thread.State.WAITING && !collection.isDone()) {
                        LockSupport.parkNanos(1_000_000); // Until it waits for the commit lock.
                    }
                }
            });

            batch.commit();
            collection.get();

            assertNull(store.get(Family.SYSTEM, SystemRows.trashedVersion(version), ReadMode.DISK));
            try (RowCursor rows = store.cursor(Family.ROWS, SystemRows.EMPTY, null, ReadMode.DISK)) {
                rows.seekToFirst();
                assertFalse(rows.valid(), "a row of the collected version remains");
            }
        }
    }
}
