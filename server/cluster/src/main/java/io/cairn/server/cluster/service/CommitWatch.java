package io.cairn.server.cluster.service;

import io.cairn.engine.Engine;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;

/**
 * Measures how long this node has been unable to commit: either the store has failed, or writes are pending and the
 * disk makes no progress.
 *
 * <p><i>Guarded by the node's machine.</i>
 */
final class CommitWatch {
    private final Engine engine;
    private long offset;
    private long durable;
    private long sinceMillis;

    CommitWatch(Engine engine) {
        this.engine = engine;
    }

    /** Returns how long commits have been stalled, or 0 if they are not. Must be polled frequently. */
    long stuckMillis(long nowMillis) {
        Wal wal = engine.wal();
        long nextOffset = engine.offset();
        long nextDurable = wal == null ? nextOffset : wal.durable();
        boolean isBehind = engine.keyspace().isBehind() && nextOffset == offset;
        boolean isUnsynced =
                wal != null && wal.policy() == SyncPolicy.ALWAYS && nextDurable < nextOffset && nextDurable == durable;
        boolean hasFailed =
                engine.context().failure() != null && !engine.keyspace().isFrozen(); // a repair ends
        if (!hasFailed && !isBehind && !isUnsynced) {
            sinceMillis = 0;
        } else if (sinceMillis == 0) {
            sinceMillis = nowMillis;
        }
        offset = nextOffset;
        durable = nextDurable;
        return sinceMillis == 0 ? 0 : nowMillis - sinceMillis;
    }
}
