package io.cairn.server;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.config.Directives;
import io.cairn.server.persistence.SavePoints;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps before a server is closed, after SHUTDOWN or a signal: waiting for the replicas, the failover, and the
 * final RDB save.
 *
 * <p><i>Thread-safe.</i>
 */
final class ShutdownSequence {
    private static final Logger LOG = LoggerFactory.getLogger(ShutdownSequence.class);

    /** How long a primary that has handed over keeps redirecting clients, so that they need not detect its absence. */
    private static final long REDIRECT_MILLIS = 1_000;

    private final Components parts;
    private final SavePoints savePoints;
    private final ServerCommands.Shutdown exit;
    private volatile boolean isSaveDecided;
    private volatile boolean finalSaveFailed;

    ShutdownSequence(Components parts, SavePoints savePoints, ServerCommands.Shutdown exit) {
        this.parts = parts;
        this.savePoints = savePoints;
        this.exit = exit;
    }

    /** Runs SHUTDOWN: saves the RDB file if required, then starts the exit. Without FORCE, a failed save cancels it. */
    void onCommand(@Nullable Boolean save, boolean force) {
        boolean shouldSave = save != null ? save : savePoints.savesAtEnd();
        if (shouldSave && !parts.loading().isInProgress()) {
            try {
                saveLast();
            } catch (CommandException e) {
                if (!force) {
                    parts.pause().end();
                    throw e;
                }
                LOG.warn("shutting down although the final RDB save failed reason={}", e.reply());
            }
        }
        isSaveDecided = true;
        exit.begin(save, force);
    }

    /**
     * Pauses writes and waits for the replicas to catch up, unless SHUTDOWN has done so. Then fails over if
     * {@code shutdown-on-sigterm} asks for it. A primary that is elected by its shard's members always hands over, and
     * does so first, because that waits for only one replica.
     *
     * @return false if SHUTDOWN ABORT arrived in the meantime, so that the server continues
     */
    boolean awaitReplicas() {
        boolean hasWaited = parts.replication().lastWrites().isOver();
        boolean hasResigned = !hasWaited && resign();
        if (!parts.replication().lastWrites().await()) {
            return false;
        }
        parts.replication().lastWrites().skip();
        if (!hasWaited
                && !hasResigned
                && parts.configuration().text(Directives.SHUTDOWN_ON_SIGTERM).contains("failover")) {
            failOver();
        }
        return true;
    }

    /** Hands this node's slots over to a replica, if the node is a primary in a cluster. */
    void failOver() {
        ClusterService cluster = parts.cluster();
        if (cluster != null && !resign() && parts.engine().context().primary() && nameSuccessor(cluster)) {
            parts.replication().lastWrites().awaitOne();
        }
    }

    private boolean nameSuccessor(ClusterService cluster) {
        try (CommittableBatch batch = new CommittableBatch(parts.engine().context(), true)) {
            return Succession.name(
                    cluster.control(), parts.replication().replication().feeds().all(), batch);
        }
    }

    /** Hands over if the members of this node's shard vote. Returns whether they do, even if no replica took over. */
    private boolean resign() {
        ClusterService cluster = parts.cluster();
        if (cluster == null || !cluster.control().doMembersVote()) {
            return false;
        }
        if (cluster.resign()) {
            LOG.info("a replica has taken over, redirecting clients for {} ms", REDIRECT_MILLIS);
            try {
                Thread.sleep(REDIRECT_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return true;
    }

    /** Saves the RDB file as {@code shutdown-on-sigterm} and the save points require, unless SHUTDOWN has decided. */
    void beforeClose() {
        if (isSaveDecided || parts.loading().isInProgress()) {
            return;
        }
        List<String> options = List.of(
                parts.configuration().text(Directives.SHUTDOWN_ON_SIGTERM).split(" "));
        if (options.contains("save") || (savePoints.savesAtEnd() && !options.contains("nosave"))) {
            try {
                saveLast();
            } catch (CommandException e) {
                LOG.error("shutting down although the final RDB save failed reason={}", e.reply());
                finalSaveFailed = true;
            }
        }
    }

    /** Whether {@link #beforeClose} had to save an RDB file and could not. */
    boolean finalSaveFailed() {
        return finalSaveFailed;
    }

    /** Pauses writes until the exit, or until the save fails, so that the RDB file has every acknowledged write. */
    private void saveLast() {
        parts.engine().context().exclusively(() -> parts.pause().begin(Long.MAX_VALUE, false));
        parts.saves().saveAtEnd();
    }
}
