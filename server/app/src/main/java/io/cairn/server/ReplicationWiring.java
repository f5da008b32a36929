package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.ConsumerDrain;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.net.LoopWatch;
import io.cairn.server.replication.ReplicationService;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replication of a {@link Server}, and the cluster bus and the standalone group that decide its role.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReplicationWiring {
    final ReplicationService replication;
    final @Nullable ClusterService cluster;
    final @Nullable GroupService group;

    /** {@code undo} receives the steps that release the services if the server cannot be assembled. */
    ReplicationWiring(
            Configuration configuration,
            StorageWiring storage,
            ClientWiring clients,
            boolean hasBus,
            LoopWatch loops,
            List<Runnable> undo)
            throws IOException {
        Engine engine = storage.engine;
        cluster = hasBus
                ? new ClusterService(
                        configuration,
                        engine,
                        this::replication,
                        clients.users,
                        storage.broker,
                        clients.pause,
                        loops,
                        clients.heapBudget,
                        clients.descriptors.maxUnidentifiedLinks(),
                        clients.tls)
                : null;
        if (cluster != null) {
            undo.add(cluster::close);
        }
        replication = new ReplicationService(
                engine,
                storage.executor,
                configuration,
                () -> Addresses.port(configuration),
                clients.waiters,
                clients.pause,
                clients.sessions,
                clients.counters,
                clients.tls);
        undo.add(replication::close);
        if (cluster != null) {
            replication.inCluster(cluster::place, cluster::failoverSetup);
        } else {
            replication.outsideCluster(storage.broker);
        }
        group = cluster != null && configuration.isYes(GroupDirectives.ENABLED)
                ? new GroupService(
                        configuration,
                        cluster,
                        engine,
                        replication.replication(),
                        clients.sessions,
                        clients.users,
                        Objects.requireNonNull(storage.sharedSettings),
                        new NetworkSettings(configuration).transport(),
                        clients.tls)
                : null;
        if (cluster != null && group != null) {
            cluster.handover()
                    .drainWith(new ConsumerDrain(
                            engine.context(), clients.pause, clients.waiters, clients.sessions, clients::table));
        }
    }

    private Replication replication() {
        return replication.replication();
    }
}
