package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.net.Durability;
import io.cairn.server.net.Network;
import io.cairn.wal.CommitLog;
import io.cairn.wal.GroupSync;
import io.cairn.wal.SyncPolicy;
import org.jspecify.annotations.Nullable;

/** Delays replies until the WAL is durable, under {@code appendfsync always}. */
final class LogDurability implements Durability {
    private final Engine engine;
    private volatile @Nullable Network network;
    private @Nullable CommitLog watched; // guarded by this

    LogDurability(Engine engine) {
        this.engine = engine;
    }

    /** Sets the network to notify when the WAL becomes durable. Call it before the first request. */
    void attach(Network network) {
        this.network = network;
    }

    @Override
    public boolean isReached(long durablePosition) {
        CommitLog wal = engine.wal();
        // A position beyond the end belongs to a WAL that a full resync has replaced.
        return wal.policy() != SyncPolicy.ALWAYS || wal.durable() >= durablePosition || wal.end() < durablePosition;
    }

    @Override
    public boolean hasFailed() {
        return engine.wal().failure() != null;
    }

    @Override
    public void request(long durablePosition) {
        CommitLog wal = engine.wal();
        GroupSync sync = engine.sync();
        if (sync != null) {
            watch(wal);
            sync.requestSync(durablePosition);
        }
    }

    private synchronized void watch(CommitLog wal) {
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
