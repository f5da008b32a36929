package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.SortQuota;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.ChunkedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * What the chunks of one transfer contain. Positions depend on it, so it stays the same when the transfer is resumed.
 *
 * @param sort the quota for version order, or null
 */
record ChunkPlan(ChunkedSnapshot.Content content, @Nullable SortQuota sort) {
    /** Chooses the fastest content that a replica accepts. */
    static ChunkPlan choose(Engine engine, ReplicaHello hello) {
        return acceptsVersions(hello)
                ? new ChunkPlan(ChunkedSnapshot.Content.VERSIONS, engine.sortQuota(false))
                : new ChunkPlan(ChunkedSnapshot.Content.KEYS, null);
    }

    private static boolean acceptsVersions(ReplicaHello hello) {
        return hello.capabilities().contains(Capabilities.VERSION_ORDER);
    }

    /** Whether a replica that has connected again still accepts the content. */
    boolean suits(ReplicaHello hello) {
        return switch (content) {
            case KEYS -> true;
            case VERSIONS -> acceptsVersions(hello);
        };
    }

    /** Whether the disk has the temporary space that resuming needs. */
    boolean hasSpace() {
        return sort == null || sort.canRepeat();
    }
}
