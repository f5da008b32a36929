package io.cairn.server.changes;

import io.cairn.engine.Engine;
import io.cairn.wal.GroupSync;
import io.cairn.wal.Subscription;
import io.cairn.wal.Wal;
import java.util.concurrent.CompletableFuture;

/**
 * Delays a reply of the feed until the WAL is durable up to its position. Without a quorum, a power failure could
 * otherwise discard what a consumer has acted on. No thread waits, and writers are not delayed.
 *
 * <p><i>Thread-safe.</i>
 */
final class SyncWait {
    private SyncWait() {}

    /** Returns a future that completes with true once the offset is durable, or with false if the WAL fails first. */
    static CompletableFuture<Boolean> begin(Engine engine, Wal wal, long offset) {
        if (wal.durable() >= offset) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> isDurable = new CompletableFuture<>();
        Runnable check = () -> {
            if (wal.durable() >= offset || wal.failure() != null) {
                isDurable.complete(wal.durable() >= offset);
            }
        };
        Subscription synced = wal.onDurable(_ -> check.run());
        Subscription failed = wal.onFailure(_ -> check.run());
        GroupSync sync = engine.sync();
        if (sync != null && sync.wal() == wal) { // Otherwise the WAL is being closed, which syncs it.
            sync.hasten(offset);
        }
        check.run();
        return isDurable.whenComplete((_, _) -> {
            synced.close();
            failed.close();
        });
    }
}
