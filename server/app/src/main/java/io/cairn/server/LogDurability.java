package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.net.Durability;
import io.cairn.server.net.Network;
import io.cairn.wal.GroupSync;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import org.jspecify.annotations.Nullable;

/** Holds replies until the log is durable, under {@code appendfsync always}. */
final class LogDurability implements Durability {
    private final Engine engine;
    private volatile @Nullable Network network;
    private @Nullable Wal watched; // guarded by this

    LogDurability(Engine engine) {
        this.engine = engine;
    }

    /** Says what to tell when the log becomes durable; before the first request. */
    void tell(Network network) {
        this.network = network;
    }

    @Override
    public boolean isReached(long durablePosition) {
        Wal wal = engine.wal();
        // A position beyond the log's end is of a log that a full resynchronization has replaced.
        return wal == null
                || wal.policy() != SyncPolicy.ALWAYS
                || wal.durable() >= durablePosition
                || wal.end() < durablePosition;
    }

    @Override
    public boolean hasFailed() {
        Wal wal = engine.wal();
        return wal != null && wal.failure() != null;
    }

    @Override
    public void request(long durablePosition) {
        Wal wal = engine.wal();
        GroupSync sync = engine.sync();
        if (wal != null && sync != null) {
            watch(wal);
            sync.requestSync(durablePosition);
        }
    }

    private synchronized void watch(Wal wal) {
        Network told = network;
        if (watched != wal && told != null) {
            watched = wal;
            wal.onDurable(position -> told.durable());
            wal.onFailure(failure -> told.undurable());
            if (wal.failure() != null) {
                told.undurable(); // it failed before anybody listened
            }
        }
    }
}
