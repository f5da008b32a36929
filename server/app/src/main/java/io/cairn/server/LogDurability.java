package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.net.Durability;
import io.cairn.server.net.Network;
import io.cairn.wal.GroupSync;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import org.jspecify.annotations.Nullable;

/** Delays replies until the WAL is durable, under {@code appendfsync always}. */
final class LogDurability implements Durability {
    private final Engine engine;
    private volatile @Nullable Network network;
    private @Nullable Wal watched; // guarded by this

    LogDurability(Engine engine) {
        this.engine = engine;
    }

    /** Sets the network to notify when the WAL becomes durable. Call it before the first request. */
    void attach(Network network) {
        this.network = network;
    }

    @Override
    public boolean isReached(long durablePosition) {
        Wal wal = engine.wal();
        // A position beyond the end belongs to a WAL that a full resync has replaced.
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
        Network listener = network;
        if (watched != wal && listener != null) {
            watched = wal;
            wal.onDurable(position -> listener.durable());
            wal.onFailure(failure -> listener.undurable());
            if (wal.failure() != null) {
                listener.undurable(); // it failed before the listener was registered
            }
        }
    }
}
