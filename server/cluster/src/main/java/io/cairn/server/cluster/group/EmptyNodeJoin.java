package io.cairn.server.cluster.group;

import io.cairn.engine.Engine;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.GroupBus;
import io.cairn.server.command.CommandException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an empty node a replica once GROUP MEET has introduced it to the primary of a group with shared settings. Until
 * then it has the users of its files, so an operator who knows only the current passwords could not send GROUP REPLICATE.
 *
 * <p><i>Thread-safe.</i>
 */
final class EmptyNodeJoin {
    private static final Logger LOG = LoggerFactory.getLogger(EmptyNodeJoin.class);
    private static final long POLL_MILLIS = 500;

    private final ClusterService cluster;
    private final Engine engine;
    private final PeriodicTask task;

    EmptyNodeJoin(ClusterService cluster, Engine engine) {
        this.cluster = cluster;
        this.engine = engine;
        task = engine.context().scheduler().task("group-join", POLL_MILLIS, this::joinIfIntroduced);
    }

    void start() {
        if (!GroupBus.hasJoined(cluster.control().topology())) {
            task.start();
        }
    }

    private void joinIfIntroduced() {
        Topology now = cluster.control().topology();
        ClusterNode primary = now.owner(0);
        if (primary == null
                || GroupBus.hasJoined(now)
                || engine.context().keyspace().wal().end() > 0) {
            return;
        }
        // A note comes from the node itself, so the primary is not this node's former identity.
        if (now.isWorking(primary.id())
                && cluster.groupBus().latestNote(primary.id()).settings().isSharing()) {
            try {
                cluster.control().replicate(primary.id());
                LOG.info("this empty node joins the group that it was introduced to primary={}", primary.id());
            } catch (CommandException e) {
                LOG.warn("cannot join the group yet reason=\"{}\"", e.getMessage());
            }
        }
    }

    void close() {
        task.stop();
        task.join();
    }
}
