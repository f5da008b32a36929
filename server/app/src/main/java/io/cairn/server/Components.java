package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.acl.Users;
import io.cairn.server.admin.LiveExports;
import io.cairn.server.backup.BackupService;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.settings.DetachedSettings;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.config.Configuration;
import io.cairn.server.execution.Pause;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.keytransfer.MigrateCommand;
import io.cairn.server.persistence.Loading;
import io.cairn.server.persistence.SaveCommands;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replication.ReplicationService;
import io.cairn.server.script.Scripts;
import io.cairn.server.session.Sessions;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.Rates;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link Server} that its commands and its INFO sections use.
 *
 * <p><i>Immutable.</i>
 *
 * @param cluster null unless this node runs the cluster bus
 * @param group null unless this is a node of a standalone group
 * @param table the command table, which is available once all commands have been declared
 */
record Components(
        Configuration configuration,
        Engine engine,
        Counters counters,
        Rates rates,
        Sessions sessions,
        Users users,
        AccessLog accessLog,
        Broker broker,
        Pause pause,
        Loading loading,
        Waiters waiters,
        Scripts scripts,
        ClientBudget heapBudget,
        @Nullable ClusterService cluster,
        @Nullable GroupService group,
        @Nullable DetachedSettings detachedSettings,
        ReplicationService replication,
        SaveCommands saves,
        BackupService backups,
        SearchService search,
        MigrateCommand migrate,
        LiveExports exports,
        Supplier<CommandTable> table) {}
