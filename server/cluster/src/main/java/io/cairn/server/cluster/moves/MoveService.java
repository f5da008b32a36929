package io.cairn.server.cluster.moves;

import io.cairn.engine.replay.CommandExecutor;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.ClusterDirectives;
import java.util.function.Supplier;

/**
 * The export and import sides of atomic slot migration.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param moves the migrations of both sides
 */
public record MoveService(SlotMoves moves, Exports exports, Imports imports) implements AutoCloseable {
    /**
     * Creates the service for a starting node.
     *
     * @param replicas this node's replicas
     * @param executor executes the commands of a replication stream
     * @param table the client commands
     */
    public static MoveService of(
            MovingNode node, Supplier<ReplicaFeeds> replicas, CommandExecutor executor, Supplier<CommandTable> table) {
        SlotMoves moves =
                new SlotMoves(node.engine().clock(), () -> node.configuration().number(ClusterDirectives.MOVES_KEPT));
        return new MoveService(moves, new Exports(moves, node), new Imports(moves, node, replicas, executor, table));
    }

    /** Starts both sides. Called once the data is loaded and the node has its role. */
    public void start() {
        imports.start();
        exports.start();
    }

    @Override
    public void close() {
        exports.close();
        imports.close();
    }
}
