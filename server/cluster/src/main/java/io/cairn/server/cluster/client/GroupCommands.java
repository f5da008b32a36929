package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.LaterWrites;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.settings.PasswordSource;
import io.cairn.server.cluster.settings.RemovalMark;
import io.cairn.server.cluster.settings.SettingsCommands;
import io.cairn.server.cluster.settings.SettingsOwner;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.session.Session;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * GROUP, which administers a standalone group. CLUSTER stays disabled there, because some clients take any successful
 * subcommand of it as the sign of a cluster. No subcommand of GROUP can divide the slots.
 *
 * <p><i>Thread-safe.</i>
 */
public final class GroupCommands {
    private final @Nullable ClusterControl control;
    private final Configuration configuration;
    private final SettingsCommands settings;

    /** @param control null unless the server is a node of a group */
    public GroupCommands(
            @Nullable ClusterControl control, Configuration configuration, @Nullable SettingsOwner sharing) {
        this.control = control;
        this.configuration = configuration;
        this.settings = new SettingsCommands(configuration, sharing);
    }

    /** Returns the declaration. */
    public Command command() {
        return Command.container("group")
                .group("server")
                .sub(read(
                        "myid", call -> Reply.bulk(control().topology().myself().id())))
                .sub(read("nodes", call -> replies().nodes(Session.of(call).isSecure())))
                .sub(read(
                        "info",
                        call -> new Reply.Verbatim(
                                "txt", replies().info().lines().getBytes(StandardCharsets.UTF_8))))
                .sub(ClusterCommands.change("create", 2, call -> ok(this::create)))
                .sub(ClusterCommands.change("meet", -4, call -> ClusterCommands.meet(call, control())))
                .sub(ClusterCommands.change("forget", 3, call -> ok(node -> node.forget(call.text(2)))))
                .sub(Command.of("leave", 2, call -> ok(this::leave))
                        .flags(Flag.STALE, Flag.ADMIN, Flag.NOSCRIPT, Flag.OFF_LOOP))
                .sub(ClusterCommands.change("replicate", 3, call -> ok(node -> replicate(node, call.text(2))))
                        .flags(Flag.EXCLUSIVE, Flag.PREEMPTS))
                .sub(ClusterCommands.change("failover", -2, call -> ClusterCommands.failover(call, control())))
                .sub(ClusterCommands.change("writes-after", 3, this::writesAfter))
                .sub(Command.of("password-source", 3, this::passwordSource)
                        .flags(Flag.STALE, Flag.ADMIN, Flag.NOSCRIPT, Flag.OFF_LOOP))
                .sub(read("settings", call -> settings.list()).flags(Flag.ADMIN, Flag.NOSCRIPT))
                .sub(read("sources", call -> settings.sources()).flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.OFF_LOOP))
                .sub(ClusterCommands.change("reset-settings", -3, settings::reset)
                        .flags(Flag.NOSCRIPT))
                .sub(Help.of(
                        "group",
                        "server",
                        "CREATE",
                        "    Make this node the primary of a new group.",
                        "FAILOVER [FORCE|TAKEOVER]",
                        "    Promote this replica to replace its primary.",
                        "FORGET <node-id>",
                        "    Remove a node. Send this command to all other nodes within a minute.",
                        "INFO",
                        "    Return the state of the election, in the format of CLUSTER INFO.",
                        "LEAVE",
                        "    Record that this replica is being removed. After its next start, it admits no client.",
                        "MEET <ip> <port> [<bus-port>]",
                        "    Start a handshake with another node.",
                        "MYID",
                        "    Return the ID by which other nodes know this one.",
                        "NODES",
                        "    Describe each known node on one line, in the format of CLUSTER NODES.",
                        "PASSWORD-SOURCE <username>",
                        "    Return whether a restart takes the user's password from 'arguments' or from 'files'.",
                        "    The reply is 'includes' instead of 'files' if an included file defines any login.",
                        "REPLICATE <node-id>",
                        "    Make this node a replica of the group's primary.",
                        "RESET-SETTINGS ALL | DIRECTIVE <name> | USER <name>",
                        "    On the primary, replace shared directives or users with those in its files.",
                        "SETTINGS",
                        "    List the shared directives and users that commands have changed.",
                        "SOURCES",
                        "    List the shared directives and users that differ in this node's files.",
                        "WRITES-AFTER <offset>",
                        "    Return 1 if this node may have writes after a replication offset, otherwise 0."))
                .build();
    }

    private static Command.Builder read(String name, Handler handler) {
        return Command.of(name, 2, handler).flags(Flag.STALE);
    }

    private ClusterControl control() {
        if (control == null) {
            throw new CommandException("ERR This instance has group support disabled");
        }
        return control;
    }

    private ClusterReplies replies() {
        return new ClusterReplies(control(), configuration);
    }

    private Reply ok(Consumer<ClusterControl> change) {
        change.accept(control());
        return Reply.OK;
    }

    private Reply passwordSource(Call call) {
        control();
        String user = new String(call.arg(2), StandardCharsets.UTF_8);
        if (PasswordSource.isArgument(configuration, user)) {
            return Reply.bulk("arguments");
        }
        return Reply.bulk(PasswordSource.hasIncludes(configuration) ? "includes" : "files");
    }

    private Reply writesAfter(Call call) {
        control();
        try {
            Keyspace keyspace = CommittableBatch.of(call.batch()).context().keyspace();
            Wal wal = Wal.require(keyspace.wal()); // every node of a group has one
            return Reply.integer(LaterWrites.mayExist(wal, call.integer(2)) ? 1 : 0);
        } catch (IOException e) {
            throw new CommandException("ERR cannot read the WAL: " + e.getMessage());
        }
    }

    private void create(ClusterControl node) {
        Topology now = node.topology();
        if (now.owner(0) != null || now.myself().is(NodeFlag.REPLICA)) {
            throw new CommandException("ERR This node already knows the primary of a group");
        }
        settings.createGroup(node::createGroup);
    }

    private void leave(ClusterControl node) {
        ClusterNode myself = node.topology().myself();
        if (!myself.is(NodeFlag.REPLICA)) {
            throw new CommandException("ERR Only a replica can leave its group");
        }
        try {
            new RemovalMark(configuration, myself.id()).create();
        } catch (IOException e) {
            throw new CommandException("ERR cannot record the removal: " + e.getMessage());
        }
    }

    private static void replicate(ClusterControl node, String id) {
        ClusterNode primary = node.topology().owner(0);
        if (primary == null || !primary.id().equals(id)) {
            throw new CommandException("ERR Node " + id + " is not known as the primary of the group");
        }
        node.replicate(id);
    }
}
