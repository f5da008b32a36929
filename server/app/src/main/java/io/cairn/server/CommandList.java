package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.server.admin.CompactCommand;
import io.cairn.server.admin.LiveExport;
import io.cairn.server.admin.RepairCommand;
import io.cairn.server.admin.ScrubCommand;
import io.cairn.server.admin.SpaceSampleCommand;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.client.ClusterCommands;
import io.cairn.server.cluster.client.GroupCommands;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.GroupBus;
import io.cairn.server.cluster.settings.SettingsOwner;
import io.cairn.server.command.Command;
import io.cairn.server.command.admin.CommandCommands;
import io.cairn.server.command.admin.CommandLogCommands;
import io.cairn.server.command.admin.ConfigCommands;
import io.cairn.server.command.admin.DebugCommands;
import io.cairn.server.command.admin.HotKeysCommands;
import io.cairn.server.command.admin.LatencyCommands;
import io.cairn.server.command.admin.ModuleCommands;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.command.admin.SlowLogCommands;
import io.cairn.server.command.connection.AclCommands;
import io.cairn.server.command.connection.ClientCommands;
import io.cairn.server.command.connection.ConnectionCommands;
import io.cairn.server.command.keys.RmCommand;
import io.cairn.server.command.pubsub.SubscriptionCommands;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.execution.Transactions;
import io.cairn.server.info.Info;
import io.cairn.server.info.MemoryCommands;
import io.cairn.server.info.ProcessInfo;
import io.cairn.server.replay.ReplicatedCommands;
import io.cairn.server.script.ScriptCommands;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import io.cairn.server.settings.SettingChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Declares all commands of a server. A new group of commands is registered here.
 *
 * <p><i>Thread-safe.</i>
 */
final class CommandList {
    private final Components parts;

    CommandList(Components parts) {
        this.parts = parts;
    }

    /**
     * Creates the commands.
     *
     * @param mayProtected whether a client may change protected directives
     */
    List<Command> declare(
            Transactions transactions,
            Info info,
            ClusterCommands clusterCommands,
            Predicate<Session> mayProtected,
            ShutdownSequence shutdown) {
        GroupService member = parts.group();
        SettingsOwner sharing = member == null ? parts.detachedSettings() : member.sharing();
        SettingChanges changes = sharing == null ? SettingChanges.LOCAL : sharing;
        List<Command> commands = new ArrayList<>(
                ReplicatedCommands.stream(parts.broker(), parts.scripts().functions()));
        commands.add(RmCommand.command(AuditLog::recordRm));
        commands.addAll(new SubscriptionCommands(parts.broker()).commands());
        commands.addAll(transactions.commands());
        commands.addAll(new ScriptCommands(parts.scripts()).commands());
        commands.addAll(new ConnectionCommands(
                        parts.users(),
                        parts.accessLog(),
                        this::role,
                        () -> parts.configuration().text(Directives.AVAILABILITY_ZONE),
                        parts.broker()::forget)
                .commands());
        commands.addAll(new AclCommands(parts.users(), parts.table(), parts.accessLog(), changes).commands());
        commands.addAll(new ClientCommands(
                        parts.sessions(),
                        name -> parts.users().find(name) != null,
                        parts.pause(),
                        () -> parts.configuration().number(Directives.TRACKED_KEYS))
                .commands());
        commands.addAll(new CommandCommands(parts.table()).commands());
        commands.addAll(info.commands());
        commands.addAll(new ConfigCommands(parts.configuration(), changes, mayProtected, batch -> {
                    parts.counters().reset();
                    info.reset(batch);
                })
                .commands());
        commands.addAll(new SlowLogCommands(parts.counters().slowLog).commands());
        commands.addAll(new CommandLogCommands(parts.counters()).commands());
        commands.addAll(new HotKeysCommands(parts.counters().hotKeys, this::hasSlot, ProcessInfo::cpuTime).commands());
        commands.addAll(new LatencyCommands(parts.counters(), parts.table()).commands());
        commands.addAll(ModuleCommands.commands());
        commands.addAll(new ServerCommands(
                        Version.text(),
                        shutdown::onCommand,
                        this::votes,
                        shutdown::failOver,
                        parts.replication().lastWrites())
                .commands());
        commands.addAll(new DebugCommands(debugHooks()).commands());
        commands.addAll(clusterCommands.commands());
        ClusterService cluster = parts.cluster();
        ClusterControl group =
                cluster != null && parts.configuration().isYes(GroupDirectives.ENABLED) ? cluster.control() : null;
        commands.add(new GroupCommands(group, parts.configuration(), sharing).command());
        commands.addAll(parts.replication().commands(() -> group != null && GroupBus.hasJoined(group.topology())));
        commands.addAll(parts.saves().commands());
        commands.addAll(parts.backups().commands());
        commands.addAll(parts.search().commands());
        commands.add(CompactCommand.of(parts.engine(), parts.counters(), parts.accessLog()));
        commands.add(SpaceSampleCommand.of(parts.engine(), parts.configuration(), parts.table()));
        commands.add(LiveExport.command(parts.engine(), parts.configuration(), parts.replication(), parts.exports()));
        commands.add(ScrubCommand.of(parts.engine().janitor().scrubber()));
        commands.add(RepairCommand.of(parts.engine(), parts.configuration(), parts.scripts(), parts.replication()));
        commands.addAll(parts.migrate().commands());
        commands.addAll(new MemoryCommands(
                        info.section("Memory"),
                        () -> parts.engine().keyspace().state().allKeys())
                .commands());
        return commands;
    }

    private DebugCommands.Engine debugHooks() {
        Engine engine = parts.engine();
        return new DebugCommands.Engine() {
            @Override
            public void activeExpire(boolean on) {
                engine.janitor().expiry().enable(on);
            }

            @Override
            public void renewReplicationId() {
                engine.renewIdentity();
            }

            @Override
            public void keepRows() throws IOException {
                engine.keepRows();
            }
        };
    }

    private String role() {
        return parts.engine().context().primary() ? "master" : "replica";
    }

    private boolean votes() {
        ClusterService cluster = parts.cluster();
        return cluster != null && cluster.control().topology().votes();
    }

    private boolean hasSlot(int slot) {
        ClusterService cluster = parts.cluster();
        return cluster != null
                && cluster.control()
                        .topology()
                        .isMyself(cluster.control().topology().owner(slot));
    }
}
