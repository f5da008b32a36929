package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The commands that change and report the replication role: REPLICAOF, SLAVEOF, SAVEROLE, ROLE.
 *
 * <p><i>Thread-safe.</i>
 */
final class RoleCommands {
    private static final int MAX_PORT = 65_535;

    private final Engine engine;
    private final Replication replication;
    private final Configuration configuration;
    private final BooleanSupplier isInGroup;

    /** @param isInGroup whether the node has joined a standalone group, which then decides on its role */
    RoleCommands(Engine engine, Replication replication, Configuration configuration, BooleanSupplier isInGroup) {
        this.isInGroup = isInGroup;
        this.engine = engine;
        this.replication = replication;
        this.configuration = configuration;
    }

    List<Command> commands() {
        return List.of(
                replicaOf("replicaof"),
                replicaOf("slaveof"),
                Command.of("saverole", 1, this::saveRole)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.STALE, Flag.NO_MULTI, Flag.EXCLUSIVE, Flag.PREEMPTS)
                        .group("server")
                        .build(),
                Command.of("role", 1, this::role)
                        .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.FAST)
                        .categories("admin", "dangerous")
                        .group("server")
                        .build());
    }

    private Command replicaOf(String name) {
        return Command.of(name, 3, this::replicaOf)
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.STALE, Flag.NO_ASYNC_LOADING, Flag.EXCLUSIVE, Flag.PREEMPTS)
                .group("server")
                .build();
    }

    private Reply replicaOf(Call call) {
        if (call.batch().hasSlots()) {
            throw new CommandException("ERR REPLICAOF not allowed in cluster mode.");
        }
        if (isInGroup.getAsBoolean()) {
            throw new CommandException("ERR REPLICAOF not allowed in a standalone group: use GROUP FAILOVER.");
        }
        Session session = Session.of(call);
        if (call.is(1, "no") && call.is(2, "one")) {
            if (defers(call, () -> promote(session))) {
                return Reply.OK;
            }
            // What is logged is applied first, beside the others, not while they wait; in a transaction that has
            // changed something that is too late.
            CommittableBatch.of(call.batch()).runUnlocked(replication::settle);
            promote(session);
            return Reply.OK;
        }
        long port = Numbers.parseLongOr(call.arg(2), -1);
        if (port < 0 || port > MAX_PORT) {
            throw new CommandException("ERR Invalid master port");
        }
        String host = call.text(1);
        if (defers(call, () -> follow(session, host, (int) port)) || follow(session, host, (int) port)) {
            return Reply.OK;
        }
        return Reply.simple("OK Already connected to specified master");
    }

    private void promote(Session session) {
        boolean wasReplica = engine.isReplica();
        replication.promote();
        if (wasReplica) {
            AuditLog.record(session, "REPLICAOF NO ONE");
        }
    }

    private boolean follow(Session session, String host, int port) {
        boolean isChanged = RoleRules.isSentinel(session.name())
                ? replication.followSuccessor(host, port)
                : replication.follow(host, port);
        if (isChanged) {
            AuditLog.record(session, "REPLICAOF host=" + AuditLog.text(host) + " port=" + port);
        }
        return isChanged;
    }

    /**
     * Defers a role change until after the commit if it is part of a transaction that may write, since a replica could
     * not commit that. The batch is still exclusive then, so no other client runs a command in between.
     */
    private boolean defers(Call call, Runnable change) {
        Transaction transaction = Session.of(call).transaction();
        boolean defers =
                transaction.isRunning() && !engine.isReplica() && (transaction.writes() || transaction.runsScript());
        if (defers) {
            transaction.afterCommit(change);
        }
        return defers;
    }

    private Reply saveRole(Call call) {
        ReplicaLink link = replication.link();
        if (link == null || call.batch().hasSlots() || isInGroup.getAsBoolean()) {
            throw new CommandException("ERR SAVEROLE is only for a replica outside a cluster or a group");
        }
        String primary = link.host() + " " + link.port();
        try {
            String configured = configuration.reread().text(Directives.REPLICAOF);
            if (!configured.isEmpty() && !configured.equalsIgnoreCase(primary)) {
                throw new CommandException("ERR cannot save the role: 'replicaof " + configured
                        + "' in the configuration file or on the command line would override it at a restart");
            }
            new SavedRole(engine.options().directory()).save(primary);
        } catch (IOException | ConfigException e) {
            throw new CommandException("ERR cannot save the role: " + e.getMessage());
        }
        return Reply.OK;
    }

    private Reply role(Call call) {
        ReplicaLink link = replication.link();
        if (link != null) {
            return Reply.array(List.of(
                    Reply.bulk("slave"),
                    Reply.bulk(link.host()),
                    Reply.integer(link.port()),
                    Reply.bulk(link.state().roleName()),
                    Reply.integer(engine.applied())));
        }
        List<Reply> replicas = new ArrayList<>();
        for (ReplicaFeed feed : replication.feeds().all()) {
            if (feed.state() == ReplicaFeed.State.ONLINE) {
                replicas.add(Reply.array(List.of(
                        Reply.bulk(feed.host()),
                        Reply.bulk(Integer.toString(feed.hello().listeningPort())),
                        Reply.bulk(Long.toString(feed.acknowledged())))));
            }
        }
        return Reply.array(List.of(Reply.bulk("master"), Reply.integer(engine.offset()), Reply.array(replicas)));
    }
}
