package io.cairn.server.cluster;

import java.io.IOException;

/**
 * A factory for the local cluster node.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface ClusterStart {
    /**
     * Loads the node's cluster configuration. The keyspace is still loading at this point.
     *
     * @throws IOException if the configuration cannot be read, which aborts startup
     */
    ClusterControl start(SlotData slots) throws IOException;
}
