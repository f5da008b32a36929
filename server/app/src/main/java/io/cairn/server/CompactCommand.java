package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.rows.DiskStore;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;

/**
 * The COMPACT command, which starts or cancels a compaction of this node's whole row store.
 *
 * <p><i>Immutable.</i>
 */
final class CompactCommand {
    private CompactCommand() {}

    static Command of(Engine engine) {
        return Command.of("compact", -1, call -> compact(call, engine))
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.STALE)
                .group("server")
                .build();
    }

    private static Reply compact(Call call, Engine engine) {
        boolean cancels = call.count() == 2 && call.is(1, "cancel");
        if (call.count() > 1 && !cancels) {
            throw CommandException.syntax();
        }
        if (!(engine.keyspace().store() instanceof DiskStore store)) {
            throw new CommandException("ERR COMPACT requires engine rocksdb");
        }
        if (cancels && !store.compactions().manual().cancel()) {
            throw new CommandException("ERR no manual compaction is in progress");
        }
        if (!cancels && !store.compactions().manual().start()) {
            throw new CommandException("ERR a manual compaction is already in progress");
        }
        return Reply.OK;
    }
}
