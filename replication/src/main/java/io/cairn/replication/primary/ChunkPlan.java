package io.cairn.replication.primary;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.SortQuota;
import io.cairn.replication.peer.ChunkedSnapshot;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the chunks of one transfer contain. Positions depend on it, so it stays the same when the transfer is resumed.
 *
 * @param sort the quota for version order, or null
 * @param profile the profile that both nodes had when files were chosen, or null
 * @param obstacle why the replica does not get the files that it has requested, or null
 */
record ChunkPlan(
        ChunkedSnapshot.Content content,
        @Nullable SortQuota sort,
        @Nullable String profile,
        @Nullable String obstacle) {
    /**
     * Chooses the fastest content that a replica accepts.
     *
     * @param hasReadFailed whether a file could not be read in the last transfer to this replica
     */
    static ChunkPlan choose(Engine engine, Checkpoint checkpoint, ReplicaHello hello, boolean hasReadFailed)
            throws IOException {
        String profile = hello.storeProfile();
        String obstacle = profile == null ? null : obstacleToFiles(engine, checkpoint, profile, hasReadFailed);
        return profile != null && obstacle == null
                ? new ChunkPlan(ChunkedSnapshot.Content.FILES, null, profile, null)
                : new ChunkPlan(ChunkedSnapshot.Content.VERSIONS, engine.sortQuota(false), null, obstacle);
    }

    private static @Nullable String obstacleToFiles(
            Engine engine, Checkpoint checkpoint, String profile, boolean hasReadFailed) throws IOException {
        String difference = engine.profile().difference(profile);
        if (difference != null) {
            return "different_" + difference;
        }
        if (engine.options().memory()) {
            return "engine_memory";
        }
        if (!engine.keyspace().corruption().files().isEmpty()) {
            return "corrupt_primary";
        }
        if (hasReadFailed) {
            return "unreadable_file";
        }
        if (checkpoint.hasUnexpectedBlobHeader()) {
            return "blob_header";
        }
        // RDB data omits these keys, which the primary has yet to delete.
        return checkpoint.state().imports().lost().isEmpty() ? null : "lost_slots";
    }

    /** Whether a replica that has connected again still accepts the content. */
    boolean suits(ReplicaHello hello) {
        return content != ChunkedSnapshot.Content.FILES || Objects.equals(profile, hello.storeProfile());
    }

    /** Whether the disk has the temporary space that resuming needs. */
    boolean hasSpace() {
        return sort == null || sort.canRepeat();
    }
}
