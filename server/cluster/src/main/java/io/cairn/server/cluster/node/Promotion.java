package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Report;
import java.util.List;

/**
 * The grounds on which a replica is promoted. They matter only with synchronous replication.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface Promotion {
    /**
     * The node has fenced a quorum of its shard in this epoch, and no node in it was ahead.
     *
     * <p><i>Immutable.</i>
     */
    record Elected(Epoch epoch, List<Report> reports) implements Promotion {}

    /**
     * The operator accepts the loss of the writes that none of these reachable nodes has.
     *
     * <p><i>Immutable.</i>
     */
    record Forced(List<Report> reports) implements Promotion {}

    /**
     * A promotion without a fenced quorum.
     *
     * <p><i>Immutable.</i>
     */
    enum Unelected implements Promotion {
        /** Before it serves clients, the new primary fences its replicas and fetches any writes that it lacks. */
        PLAIN,

        /** The node leaves its shard, and discards the shard's epoch and membership. */
        DETACHED
    }
}
