package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.purge.PurgeSurroundings;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.server.admin.LiveExports;
import io.cairn.server.backup.BackupService;
import io.cairn.server.cluster.settings.SharedSettings;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.ScriptCalls;
import io.cairn.server.execution.Transactions;
import io.cairn.server.persistence.SaveCommands;
import io.cairn.server.persistence.SavePoints;
import io.cairn.server.script.Scripts;
import java.io.IOException;
import java.util.List;

/**
 * The services behind the commands of a {@link Server}, and the rules that admit a command.
 *
 * <p><i>Thread-safe.</i>
 */
final class CommandWiring {
    final SaveCommands saves;
    final SavePoints savePoints;
    final BackupService backups;
    final SearchService search;
    final ClientRules rules;
    final Transactions transactions;
    final Scripts scripts;
    final LiveExports exports = new LiveExports();
    final Components parts;

    CommandWiring(
            Configuration configuration,
            StorageWiring storage,
            ClientWiring clients,
            ReplicationWiring roles,
            SlotWiring slots)
            throws IOException {
        Engine engine = storage.engine;
        saves = new SaveCommands(engine, storage.dump);
        savePoints = new SavePoints(configuration, saves);
        SharedSettings shared = storage.sharedSettings;
        backups = new BackupService(
                configuration,
                engine,
                new BackupRole(engine, roles),
                Version.text(),
                isEncrypted -> shared == null ? null : shared.archiveText(isEncrypted));
        search = new SearchService(configuration, engine, storage.executor, slots.hasAllKeys);
        saves.isWalPrivate(() -> !roles.replication.hasEverSharedWal() && !backups.hasEverArchived());
        engine.janitor()
                .committedOffset(
                        () -> roles.replication.replication().feeds().horizon().offset());
        engine.janitor()
                .purge()
                .surroundings(new PurgeSurroundings(
                        backups::receivedMillis, List.of(backups::purge, search::purge, saves::purge)));
        rules = new ClientRules(
                configuration,
                clients.sessions,
                clients.users,
                clients.accessLog,
                roles.replication.rules(),
                savePoints,
                clients.loading,
                storage.broker,
                engine,
                clients.pause,
                slots.router);
        clients.waiters.rights(
                (session, args) -> rules.refusesWoken(session, clients.table().find(args), args));
        CommandRunner calls = new CommandRunner(clients.counters, clients::table);
        transactions = new Transactions(engine.context(), calls, rules);
        scripts = new Scripts(
                new ScriptCalls(engine.context(), rules, calls, clients::table),
                () -> configuration.number(Directives.LUA_LIMIT),
                configuration.isYes(Directives.LUA_DEPRECATED_API),
                HeapBudget.PROCESS);
        parts = new Components(
                configuration,
                engine,
                clients.counters,
                clients.rates,
                clients.sessions,
                clients.users,
                clients.accessLog,
                storage.broker,
                clients.pause,
                clients.loading,
                clients.waiters,
                scripts,
                clients.heapBudget,
                roles.cluster,
                roles.group,
                storage.detachedSettings,
                roles.replication,
                saves,
                backups,
                search,
                slots.migrate,
                exports,
                clients::table);
    }
}
