package io.cairn.server.changes;

import io.cairn.engine.Engine;
import io.cairn.platform.files.StateFile;
import io.cairn.platform.threads.ElasticPool;
import io.cairn.replication.Replication;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The command CHANGES, and the threads that read the WAL for it. Close it before the engine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ChangeFeed implements AutoCloseable {
    /** Enough to overlap reads from the disk, and few enough to leave CPU time to writers. */
    private static final int THREADS = 4;

    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeed.class);

    private final Engine engine;
    private final StateFile consumedFile;
    private volatile boolean isConsumed;
    private volatile boolean isRecordDue = true;
    private final ElasticPool<Runnable> pool = new ElasticPool<>("changes", 0, () -> Runnable::run);
    private final BlockedReads blocked;
    private final ClientRead.Context context;

    /** Creates the feed of a node. It starts no thread before the first read. */
    public ChangeFeed(Engine engine, Replication replication) {
        Supplier<CommittedWal> node = () -> CommittedWal.of(engine, replication);
        this.engine = engine;
        this.consumedFile = new StateFile(engine.options().directory().resolve("CONSUMED"));
        this.blocked = new BlockedReads(node);
        this.context = new ClientRead.Context(engine, node, this::execute, blocked);
        engine.context().committed().onOffset(blocked::signal);
    }

    /** Whether a consumer has ever read the feed of this data directory. */
    public boolean hasHadConsumer() {
        return isConsumed || !Files.notExists(consumedFile.path());
    }

    private void execute(Runnable read) {
        isConsumed = true;
        pool.add(
                () -> {
                    if (isRecordDue) {
                        recordConsumer(); // before the consumer gets a position
                    }
                    read.run();
                },
                THREADS);
    }

    /** A full disk must not stop the feed. */
    private synchronized void recordConsumer() {
        try {
            if (isRecordDue && !Files.exists(consumedFile.path())) {
                consumedFile.write("");
            }
        } catch (IOException e) {
            LOG.warn(
                    "cannot record that the change feed has a consumer file={} reason=\"{}\"",
                    consumedFile,
                    e.toString());
        }
        isRecordDue = false;
    }

    /** Returns the declaration. */
    public Command command() {
        return Command.container("changes")
                .group("server")
                .sub(Command.of("read", -3, this::read)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.BLOCKING, Flag.WHOLE_KEYSPACE)
                        .categories("-blocking")) // +@blocking is meant for BLPOP, and must not reveal all writes
                .sub(Help.of(
                        "changes",
                        "server",
                        "READ <position> [COUNT <count>] [BLOCK <milliseconds>] [MATCH <pattern>]... [DB <index>]",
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
