package io.cairn.server.cluster.group;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.cluster.bus.ReadState;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;

/**
 * Determines whether this node is a replica that can serve reads.
 *
 * <p><i>Confined to the bus thread.</i>
 */
final class ReplicaReads {
    private final Configuration configuration;
    private final Engine engine;
    private final Replication replication;
    private boolean isServing;

    ReplicaReads(Configuration configuration, Engine engine, Replication replication) {
        this.configuration = configuration;
        this.engine = engine;
        this.replication = replication;
    }

    /** An index that is not ready delays the offer, but does not end it, because FT.CREATE affects all replicas at once. */
    ReadState update(boolean hasUnreadyIndex) {
        isServing = followsPrimary() && (isServing || !hasUnreadyIndex);
        if (!configuration.isYes(Directives.REPLICA_ANNOUNCED)) {
            return ReadState.UNANNOUNCED;
        }
        return isServing ? ReadState.SERVING : ReadState.NOT_SERVING;
    }

    private boolean followsPrimary() {
        ReplicaLink link = replication.link();
        return link != null
                && link.state() == LinkState.CONNECTED
                && !replication.isFetching()
                && !replication.catchUp().isCatchingUp()
                && engine.context().writeError() == null
                && engine.keyspace().divergence().first() == null;
    }
}
