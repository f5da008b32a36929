package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterStart;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.client.ClusterClients;
import io.cairn.server.cluster.client.ClusterCommands;
import io.cairn.server.cluster.client.KeyspaceSlots;
import io.cairn.server.cluster.client.SlotRouter;
import io.cairn.server.cluster.moves.MoveService;
import io.cairn.server.cluster.moves.MovingNode;
import io.cairn.server.cluster.moves.SlotMoves;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.keytransfer.MigrateCommand;
import io.cairn.server.peers.SourceAddress;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The routing and migration of hash slots in a {@link Server}. Without cluster mode it has neither.
 *
 * <p><i>Thread-safe.</i>
 */
final class SlotWiring {
    final @Nullable SlotRouter router;
    final @Nullable MoveService moves;
    final ClusterCommands clusterCommands;
    final MigrateCommand migrate;

    /** Whether this node is standalone, or its shard owns all slots. */
    final BooleanSupplier hasAllKeys;

    /** {@code otherCluster}, if not null, replaces the cluster bus. */
    SlotWiring(
            Configuration configuration,
            StorageWiring storage,
            ClientWiring clients,
            ReplicationWiring roles,
            @Nullable ClusterStart otherCluster)
            throws IOException {
        Engine engine = storage.engine;
        SourceAddress source = new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS));
        migrate = new MigrateCommand(engine.context(), source, clients.tls);
        if (configuration.isYes(ClusterDirectives.ENABLED)) {
            SlotData slots = new KeyspaceSlots(engine.context());
            ClusterControl control =
                    roles.cluster == null ? Objects.requireNonNull(otherCluster).start(slots) : roles.cluster.control();
            router = new SlotRouter(control, configuration);
            moves = MoveService.of(
                    new MovingNode(engine, control, configuration, storage.executor.table(), source, clients.tls),
                    () -> roles.replication.replication().feeds(),
                    storage.executor,
                    clients::table);
            SlotMoves slotMoves = moves.moves();
            hasAllKeys =
                    () -> control.topology().isOnlyShard() && slotMoves.slots().isEmpty();
            clusterCommands = ClusterCommands.of(control, slots, configuration, moves);
            engine.context().announcements(ClusterClients.follow(control, router, clients.waiters, storage.broker));
        } else {
            router = null;
            moves = null;
            hasAllKeys = () -> true;
            clusterCommands = ClusterCommands.disabled();
            engine.context().announcements(storage.broker);
        }
    }
}
