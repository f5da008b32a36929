package io.cairn.server.cluster.service;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.replication.Replication;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.execution.Pause;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the writes of clients while the role of primary passes from one node to another.
 *
 * <p>The former primary drains its consumers, pauses writes, and waits for its pending commits. The new primary holds
 * writes until its replicas have connected. All steps run on the {@link RoleThread}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RoleHandover {
    private static final long QUORUM_POLL_MILLIS = 2;
    private static final long DRAIN_POLL_MILLIS = 20;

    /** How long a new primary holds writes, instead of refusing them, while its replicas connect. */
    private static final long QUORUM_WAIT_MILLIS = 1_000;

    private final Configuration configuration;
    private final Engine engine;
    private final Supplier<Replication> replication;
    private final Pause pause;
    private final RoleThread role;
    private final boolean isGroup;
    private volatile @Nullable ConsumerDrain drain;
    private volatile boolean isDraining;
    private boolean isHandingOver; // Confined to the cluster-role thread, like the next two fields.
    private long endedHandovers;
    private long quorumDeadlineMillis;

    RoleHandover(
            Configuration configuration,
            Engine engine,
            Supplier<Replication> replication,
            Pause pause,
            RoleThread role) {
        this.configuration = configuration;
        this.engine = engine;
        this.replication = replication;
        this.pause = pause;
        this.role = role;
        this.isGroup = configuration.isYes(GroupDirectives.ENABLED);
    }

    /** Makes planned handovers begin with a drain. */
    public void drainWith(ConsumerDrain consumers) {
        drain = consumers;
    }

    /** Returns whether a planned handover is waiting for {@code group-drain-time} to pass. */
    public boolean isDraining() {
        return isDraining;
    }

    /** Pauses writes, and calls back once the offset is final. */
    void pause(Runnable paused) {
        role.run(() -> pauseWrites(paused));
    }

    /** Like {@link #pause}, after a drain if one is configured. */
    void drainAndPause(Runnable paused) {
        role.run(() -> {
            ConsumerDrain consumers = drain;
            isDraining = consumers != null && drainMillis() > 0 && consumers.begin();
            awaitDrain(endedHandovers, nowMillis(), paused);
        });
    }

    private long drainMillis() {
        return Math.min(
                configuration.number(GroupDirectives.DRAIN_TIME),
                configuration.number(ClusterDirectives.MANUAL_FAILOVER_TIMEOUT) / 2);
    }

    private void awaitDrain(long handover, long sinceMillis, Runnable paused) {
        if (handover != endedHandovers) {
            return;
        }
        isDraining = isDraining && nowMillis() - sinceMillis < drainMillis();
        if (isDraining) {
            role.run(DRAIN_POLL_MILLIS, () -> awaitDrain(handover, sinceMillis, paused));
        } else {
            pauseWrites(paused);
        }
    }

    private void pauseWrites(Runnable paused) {
        replication.get().feeds().quiet(true); // Pings would move the offset that the replica must reach.
        isHandingOver = true;
        engine.context().exclusively(this::updatePause);
        awaitCommits(paused);
    }

    /** The primary of a standalone group owes a reply for each write that it has executed, which a demotion would drop. */
    private void awaitCommits(Runnable paused) {
        CommittedOffset committed = engine.context().committed();
        if (isGroup && isHandingOver && committed.hasPending() && !committed.lacksReplicas()) {
            role.run(QUORUM_POLL_MILLIS, () -> awaitCommits(paused));
        } else {
            paused.run();
        }
    }

    /** A successor that is sent only committed bytes could not reach the final offset if nothing will commit it. */
    void admitSuccessor(String host, int port) {
        role.run(() -> {
            if (isHandingOver && engine.context().committed().lacksReplicas()) {
                replication.get().feeds().all().stream()
                        .filter(feed -> feed.isAt(host, port))
                        .forEach(feed -> feed.successor(true));
            }
        });
    }

    /** Ends a completed or aborted handover. */
    void resume() {
        role.run(() -> {
            endedHandovers++;
            isHandingOver = false;
            isDraining = false;
            replication.get().feeds().all().forEach(feed -> feed.successor(false));
            updatePause();
            replication.get().feeds().quiet(false);
            ConsumerDrain consumers = drain;
            if (consumers != null) {
                consumers.end();
            }
        });
    }

    /** Holds the writes of a new primary while its replicas connect. The caller must be on the role thread. */
    void awaitQuorum() {
        quorumDeadlineMillis = nowMillis() + QUORUM_WAIT_MILLIS;
        updatePause();
    }

    /** Pauses writes on both sides of a failover: until the former primary can redirect them, and the new one commit them. */
    private void updatePause() {
        boolean awaitsQuorum = quorumDeadlineMillis != 0
                && nowMillis() < quorumDeadlineMillis
                && engine.context().committed().lacksReplicas();
        pause.changesRole(isHandingOver || awaitsQuorum);
        if (awaitsQuorum) {
            role.run(QUORUM_POLL_MILLIS, this::updatePause);
        } else {
            quorumDeadlineMillis = 0;
        }
    }

    private long nowMillis() {
        return engine.clock().monotonicMillis();
    }
}
