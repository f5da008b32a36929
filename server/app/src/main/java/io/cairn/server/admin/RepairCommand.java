package io.cairn.server.admin;

import io.cairn.engine.Engine;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.config.BackupDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.replication.ReplicationService;
import io.cairn.server.script.Scripts;
import java.util.List;

/**
 * The REPAIR command. A {@link Repair} gives up the unreadable keys, so the command points to any intact copy first.
 *
 * <p><i>Immutable.</i>
 */
public final class RepairCommand {
    private static final long MIB = 1 << 20;

    private final Engine engine;
    private final Configuration configuration;
    private final Scripts scripts;
    private final ReplicationService replication;

    private RepairCommand(Engine engine, Configuration configuration, Scripts scripts, ReplicationService replication) {
        this.engine = engine;
        this.configuration = configuration;
        this.scripts = scripts;
        this.replication = replication;
    }

    public static Command of(
            Engine engine, Configuration configuration, Scripts scripts, ReplicationService replication) {
        return Command.of("repair", -1, new RepairCommand(engine, configuration, scripts, replication)::repair)
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.STALE, Flag.OFF_LOOP)
                .group("server")
                .build();
    }

    private Reply repair(Call call) {
        boolean isForced = call.count() == 2 && call.is(1, "force");
        if (call.count() > 1 && !isForced) {
            throw CommandException.syntax();
        }
        if (!engine.repair().isInProgress()) {
            requireRepairable();
            if (!isForced) {
                requireNoIntactCopy();
            }
            requireSpace();
            if (engine.repair().start(() -> scripts.cachedLibraries(engine.context()))) {
                return Reply.simple("Background repair started");
            }
        }
        throw new CommandException("ERR a repair is already in progress");
    }

    private void requireRepairable() {
        if (engine.keyspace().corruption().files().isEmpty()) {
            throw new CommandException(
                    "ERR no file of the row store is known to be corrupt. SCRUB verifies all files.");
        }
        if (engine.isReplica()) {
            throw new CommandException(
                    "ERR this node is a replica. Repeat REPLICAOF host port, or CLUSTER REPLICATE id,"
                            + " which replaces its data with the primary's. If the primary is corrupt too, repair it first.");
        }
        if (engine.context().committed().required() > 0) {
            throw new CommandException("ERR a repair would drop writes that replicas have acknowledged. Fail over to"
                    + " a replica, or set min-replicas-to-ack to 0 if none is intact.");
        }
    }

    private void requireNoIntactCopy() {
        String force = " REPAIR FORCE gives up the unreadable keys instead";
        // Even a corrupt peer has the keys, unless the same ones are affected, and it may have replicas of its own.
        List<String> peers = replication.knownPeers();
        if (!peers.isEmpty()) {
            throw new CommandException("ERR another node may have an intact copy of the unreadable keys: "
                    + String.join(", ", peers)
                    + ". Fail over to an intact replica, starting it if necessary, or restore a"
                    + " follower's archive; see docs/operate/troubleshooting.md." + force + ", also on the replicas.");
        }
        if (!configuration.text(BackupDirectives.ARCHIVE_DIR).isEmpty()
                || !configuration.text(BackupDirectives.ARCHIVE_COMMAND).isEmpty()) {
            throw new CommandException(
                    "ERR the archive may have an intact copy. Restore it with cairn backup restore." + force + ".");
        }
    }

    private void requireSpace() {
        long needed = engine.keyspace().diskStore().copyBytes();
        if (engine.janitor().freeSpace().spareBytes() < needed) {
            throw new CommandException("ERR a repair copies the data, and needs " + (needed / MIB + 1)
                    + " MB of free disk space above min-free-disk-bytes.");
        }
    }
}
