package io.cairn.server.changes;

import io.cairn.engine.Engine;
import io.cairn.platform.threads.ElasticPool;
import io.cairn.replication.Replication;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import java.util.function.Supplier;

/**
 * The command CHANGES, and the threads that read the WAL for it. Close it before the engine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ChangeFeed implements AutoCloseable {
    /** Enough to overlap reads from the disk, and few enough to leave CPU time to writers. */
    private static final int THREADS = 4;

    private final Engine engine;
    private final ElasticPool<Runnable> pool = new ElasticPool<>("changes", 0, () -> Runnable::run);
    private final BlockedReads blocked;
    private final ClientRead.Context context;

    /** Creates the feed of a node. It starts no thread before the first read. */
    public ChangeFeed(Engine engine, Replication replication) {
        Supplier<CommittedWal> node = () -> CommittedWal.of(engine, replication);
        this.engine = engine;
        this.blocked = new BlockedReads(node);
        this.context = new ClientRead.Context(engine, node, task -> pool.add(task, THREADS), blocked);
        engine.context().committed().onOffset(blocked::signal);
    }

    /** Returns the declaration. */
    public Command command() {
        return Command.container("changes")
                .group("server")
                .sub(Command.of("read", -3, this::read)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.BLOCKING, Flag.WHOLE_KEYSPACE))
                .sub(Help.of(
                        "changes",
                        "server",
                        "READ <position> [COUNT <count>] [BLOCK <milliseconds>] [MATCH <pattern>] [DB <index>]",
                        "    Return the next position, the lag, and the committed transactions after a position.",
                        "    The position $ is the present, and - is the oldest one that is retained."))
                .build();
    }

    private Reply read(Call call) {
        if (!engine.wal().isEnabled()) {
            throw new CommandException("ERR CHANGES requires the WAL, but this node runs with 'wal no'");
        }
        new ClientRead(context, call).begin();
        return Reply.SILENT;
    }

    @Override
    public void close() {
        blocked.close();
        pool.close();
    }
}
