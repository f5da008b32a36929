package io.cairn.server.backup;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * What backups need to know about a node's place in replication and in a cluster. No method blocks.
 *
 * <p><i>Thread-safe.</i>
 */
public interface NodeRole {
    /**
     * The time since the node last had all writes: 0 on a primary that accepts writes, and -1 while the node cannot know,
     * because it is disconnected or may have been replaced as the primary.
     */
    long dataAgeMillis();

    /**
     * Whether that age holds only while the replication stream advances. A silent Redis, and a replica that relays the
     * stream, may be cut off from the writes.
     */
    boolean dependsOnStream();

    /** Whether the node is connected to Redis or Valkey as its primary. */
    boolean followsRedis();

    /** The hash slots of the node's shard, or null outside a cluster. */
    @Nullable
    BitSet shardSlots();
}
