package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.heap.ClientBudget;

/**
 * Sizes the heap budget of clients ({@code maxmemory-clients}).
 *
 * <p><i>Immutable.</i>
 */
final class ClientHeap {
    private ClientHeap() {}

    /** Creates the budget and shares it with the engine. */
    static ClientBudget budget(Configuration configuration, Engine engine) {
        long defaultBytes = HeapLimit.CLIENTS.bytes();
        ClientBudget all = new ClientBudget(HeapBudget.PROCESS, defaultBytes, new ClientBudget.Rows() {
            @Override
            public long unflushedLargeRowBytes() {
                return engine.keyspace().store() instanceof DiskStore disk ? disk.unflushedLargeRowBytes() : 0;
            }

            @Override
            public long datasetExcessBytes() {
                return Math.max(0, datasetBytes(engine) - HeapLimit.UNCOUNTED_DATASET.bytes());
            }
        });
        engine.context().sharedHeap(all);
        configuration.follow(Directives.MAXMEMORY_CLIENTS, value -> {
            long configured = configuration.share(Directives.MAXMEMORY_CLIENTS, HeapLimit.heapBytes());
            long bytes = configured > 0 ? configured : defaultBytes;
            all.resize(bytes);
            engine.context().configure(old -> old.withMaxHeapBytes(bytes));
        });
        return all;
    }

    /** The heap that the dataset uses; 0 if the data is on disk. */
    static long datasetBytes(Engine engine) {
        KeyUsage usage = engine.keyspace().store().usage();
        return usage == null ? 0 : usage.bytes();
    }
}
