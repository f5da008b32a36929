package io.cairn.server.cluster;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The local view of a cluster node, without its frequently changing heartbeat state ({@link Liveness}).
 *
 * <p><i>Immutable.</i>
 *
 * @param id the node ID, 40 characters
 * @param ip empty while unknown
 * @param port the TLS client port if the cluster bus uses TLS, otherwise the plaintext client port; 0 if there is none
 * @param secondPort the other client port; 0 if there is none
 * @param hostname empty if none is announced
 * @param primaryId the ID of a replica's primary
 * @param configEpoch the config epoch; a replica reports its primary's
 * @param shardId shared by a primary and its replicas, 40 characters
 */
public record ClusterNode(
        String id,
        String ip,
        int port,
        int secondPort,
        int busPort,
        String hostname,
        Set<NodeFlag> flags,
        @Nullable String primaryId,
        long configEpoch,
        String shardId) {
    public ClusterNode {
        flags = Set.copyOf(flags);
    }

    /** Returns whether the node has the flag. */
    public boolean is(NodeFlag flag) {
        return flags.contains(flag);
    }
}
