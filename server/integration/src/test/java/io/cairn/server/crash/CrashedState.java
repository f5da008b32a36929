package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.admin.DatabaseCommands;
import io.cairn.server.differential.Families;
import io.cairn.server.execution.ReplayExecutor;
import io.cairn.server.stats.Counters;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The state that a crashed server left. Its data directory is recovered in this process and compared with a replay of
 * the entire WAL into an empty keyspace.
 *
 * <p><i>Immutable.</i>
 *
 * @param values keys and values
 * @param identity replication ids
 * @param offset replication offset
 */
public record CrashedState(Map<String, String> values, WalIdentity identity, long offset) {
    private static final Limits LIMITS = new Limits(16, 32, 8, 16, 32, 8);

    /** Directives that make a server retain its whole WAL, and use small collections and small files. */
    public static final List<String> DIRECTIVES = List.of(
            "--wal-retention-bytes",
            "0",
            "--wal-segment-bytes",
            "60000",
            "--wal-replay-bytes",
            "65536",
            "--rocksdb-block-cache-bytes",
            "8mb",
            "--rocksdb-row-cache-bytes",
            "2mb",
            "--rocksdb-write-buffer-bytes",
            "128kb",
            "--hash-max-listpack-entries",
            "16",
            "--hash-max-listpack-value",
            "32",
            "--set-max-intset-entries",
            "8",
            "--zset-max-listpack-entries",
            "16",
            "--zset-max-listpack-value",
            "32",
            "--list-max-listpack-size",
            "8");

    /** Recovers a directory of rows on disk, or only its log's, in this process. */
    public static Engine open(Path directory, boolean memory) throws IOException {
        EngineOptions options = new EngineOptions(
                directory,
                memory,
                true,
                16,
                WalOptions.defaults().withRetention(0, 0).withSegmentBytes(60_000),
                RocksOptions.small(),
                65_536,
                0,
                Clock.SYSTEM,
                EngineOptions::randomId,
                Limits.DEFAULT);
        return Engine.open(options, executor());
    }

    /** Recovers and checks the directory, which must be a copy or no longer needed. */
    public static CrashedState of(Path directory, boolean memory) throws IOException {
        try (Engine engine = open(directory, memory)) {
            engine.context().configure(old -> old.withLimits(LIMITS));
            Contents live = recovered(engine);
            assertEquals(List.of(), live.faults(), "faults of the recovered store");
            Contents replayed = replayed(engine);
            assertEquals(List.of(), replayed.faults(), "faults of the replayed log");
            assertEquals(replayed.values(), live.values(), "store and replayed log");
            assertEquals(replayed.digest(), live.digest(), "store and replayed log");
            return new CrashedState(live.values(), engine.identity(), engine.offset());
        }
    }

    private static Contents recovered(Engine engine) throws IOException {
        if (engine.options().memory()) {
            return Contents.of(engine.keyspace().store(), engine.keyspace().state());
        }
        try (Checkpoint checkpoint = engine.checkpoint()) {
            assertEquals(engine.offset(), checkpoint.state().offset(), "applied offset after recovery");
        }
        return Contents.of(engine.keyspace().store(), engine.keyspace().state());
    }

    private static Contents replayed(Engine engine) throws IOException {
        if (!(engine.wal() instanceof Wal wal)) {
            throw new AssertionError("no log");
        }
        assertEquals(0, wal.start(), "first position of the log");
        ByteBuffer bytes = ByteBuffer.allocate((int) wal.end());
        try (WalReader reader = wal.reader(0)) {
            assertEquals(wal.end(), reader.read(bytes));
        }
        MemoryRowStore store = new MemoryRowStore();
        Keyspace keyspace = new Keyspace(
                store,
                null,
                AppliedState.empty(engine.identity(), engine.options().databases(), 0, -1));
        EngineContext context = new EngineContext(Clock.SYSTEM);
        context.keyspace(keyspace);
        context.configure(old -> old.withLimits(LIMITS));
        new CommandApplier(new CommittableBatch(context, true), executor(), (offset, isSynced) -> {}, 0, -1)
                .apply(bytes.flip(), System.currentTimeMillis());
        assertEquals(0, bytes.remaining(), "log ends at the end of a command");
        assertEquals(engine.offset(), keyspace.state().offset(), "offset of the replayed log");
        return Contents.of(store, keyspace.state());
    }

    public static CommandExecutor executor() {
        List<Command> commands = new ArrayList<>(Families.commands());
        commands.addAll(DatabaseCommands.commands());
        return new ReplayExecutor(new CommandTable(commands), new Counters(Clock.SYSTEM));
    }
}
