package io.cairn.server.backup.restore;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.recovery.MissingImage;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.engine.types.Libraries;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.persistence.DumpFile;
import io.cairn.server.replay.FileCommands;
import java.io.Closeable;
import java.io.Flushable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * Exports keys from a data directory that no server is using.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RestoredData implements Closeable {
    /** The time at which keys are read, so that expired ones are visible too. */
    private static final long LONG_AGO_MILLIS = 1;

    private static final int PREFETCHED_KEYS = 128;
    private static final int PREFETCHED_ELEMENTS = 1024;
    private static final int PREFETCHED_VALUE_BYTES = 64 << 10;

    /** Receives commands. */
    public interface Sink {
        /** Receives one command. */
        void take(byte[]... args) throws IOException;
    }

    /**
     * The result of an export.
     *
     * @param keys the number of keys exported
     * @param expired the number of matching keys that were skipped because they have expired
     */
    public record Exported(long keys, long expired) {}

    private final Configuration configuration;
    private final Engine engine;

    private RestoredData(Configuration configuration, Engine engine) {
        this.configuration = configuration;
        this.engine = engine;
    }

    /** Opens an existing data directory. */
    public static RestoredData open(Configuration configuration) throws IOException {
        EngineOptions options = new EngineSettings(configuration).options();
        Path current = options.directory().resolve("CURRENT");
        // If neither exists nor notExists holds, the directory is unreadable, which opening it reports.
        if (Files.notExists(current) || Files.isRegularFile(options.directory())) {
            throw new IOException(options.directory() + " is not a data directory");
        }
        MissingImage.rebuild(options, SnapshotSource.NONE);
        Engine engine = Engine.open(options, FileCommands.ofLog(configuration.renamedCommands()));
        while (engine.applier().runOnce(engine.applier().lagBytes())) {
            // Recovery leaves the backlog of a replica to the applier.
        }
        if (engine.applier().lagBytes() > 0 && engine.applier().stopped() == null) {
            try (engine) {
                throw new IOException("cannot apply the WAL of " + options.directory() + " to its end");
            }
        }
        return new RestoredData(configuration, engine);
    }

    /** Returns the databases that have a matching key, which may have expired. */
    public List<Integer> databasesWith(byte[] pattern) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        return IntStream.range(0, engine.keyspace().state().databases())
                .filter(db -> !names(batch, db, pattern).isEmpty())
                .boxed()
                .toList();
    }

    private List<? extends Reply> names(CommittableBatch batch, int db, byte[] pattern) {
        return ((Reply.Array) answer(batch, db, ascii("KEYS"), pattern)).items();
    }

    /**
     * Emits commands that recreate the matching keys of all databases. Expired keys are skipped: restoring one would
     * delete the target's key.
     *
     * @param target the database that receives all keys; if it is empty, each key keeps its database
     * @param confirmed waits for the results of the commands so far, if there are any, and throws if one has failed
     */
    public Exported each(byte[] pattern, OptionalInt target, Sink sink, Flushable confirmed) throws IOException {
        long keys = 0;
        long expired = 0;
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        RowPrefetcher prefetcher = new RowPrefetcher(engine.context());
        for (int db = 0; db < engine.keyspace().state().databases(); db++) {
            boolean isSelected = false;
            List<? extends Reply> names = names(batch, db, pattern);
            for (int i = 0; i < names.size(); i++) {
                if (i % PREFETCHED_KEYS == 0 && prefetcher.hasDisk()) {
                    prefetcher.loadForScan(dryRuns(db, names.subList(i, Math.min(names.size(), i + PREFETCHED_KEYS))));
                }
                byte[] key = bytes(names.get(i));
                long due = ((Reply.Int) answer(batch, db, ascii("PEXPIRETIME"), key)).value();
                if (due > 0 && due <= engine.clock().wallMillis()) {
                    expired++;
                    continue;
                }
                if (!isSelected) {
                    sink.take(ascii("SELECT"), ascii(Integer.toString(target.orElse(db))));
                    confirmed.flush(); // after a refused SELECT, the keys would replace those of another database
                    isSelected = true;
                }
                if (export(batch, db, key, sink, confirmed)) {
                    keys++;
                } else {
                    expired++;
                }
            }
        }
        return new Exported(keys, expired);
    }

    private static List<DryRun> dryRuns(int db, List<? extends Reply> names) {
        return names.stream()
                .map(name -> new DryRun(DryRun.ALL, dry -> read(dry, db, bytes(name))))
                .toList();
    }

    private static void read(CommandBatch batch, int db, byte[] key) {
        byte[] row = batch.peek(db, key);
        try {
            if (row != null
                    && MetaRow.inRows(row)
                    && DataTypes.count(row) < PREFETCHED_ELEMENTS
                    && DataTypes.of(row).bytes(row) < PREFETCHED_VALUE_BYTES) {
                DataTypes.drain(batch, db, key, row, new EntrySink.Discarding());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns false if the key is skipped because all its fields have expired. */
    private boolean export(CommittableBatch batch, int db, byte[] key, Sink sink, Flushable confirmed)
            throws IOException {
        batch.begin(LONG_AGO_MILLIS);
        try {
            byte[] row = Objects.requireNonNull(batch.read(db, key));
            if (LargeValues.isLarge(batch, db, key, row)) {
                if (LargeValues.hasExpired(batch, db, key, row, engine.clock().wallMillis())) {
                    return false;
                }
                LargeValues.export(batch, db, key, row, sink::take, confirmed);
                return true;
            }
            byte[] value = bytes(FileCommands.answer(batch, db, ascii("DUMP"), key));
            byte[] due = ascii(Long.toString(Math.max(0, MetaRow.expireAtMillis(row))));
            sink.take(ascii("RESTORE"), key, due, value, ascii("REPLACE"), ascii("ABSTTL"));
            return true;
        } finally {
            batch.abandon();
        }
    }

    private static Reply answer(CommittableBatch batch, int db, byte[]... args) {
        batch.begin(LONG_AGO_MILLIS);
        try {
            return FileCommands.answer(batch, db, args);
        } finally {
            batch.abandon();
        }
    }

    private static byte[] bytes(Reply reply) {
        Reply.Bulk bulk = (Reply.Bulk) reply;
        return Arrays.copyOfRange(bulk.bytes(), bulk.from(), bulk.to());
    }

    /** Whether there are function libraries, which {@link #each} does not export. */
    public boolean hasLibraries() {
        return Libraries.exist(engine.keyspace().store());
    }

    /** Whether there are search indexes, which only {@link #dump} exports, and only with rdb-search-indexes. */
    public boolean hasIndexes() {
        return IndexDefinitions.exist(
                engine.keyspace().state(), engine.keyspace().store());
    }

    /** Writes all keys to a dump file; returns their number. */
    public long dump(Path file) throws IOException {
        try (Checkpoint checkpoint = engine.checkpoint()) {
            new DumpFile(configuration, Clock.SYSTEM).write(checkpoint, engine.sortQuota(true), file);
            return checkpoint.keys();
        }
    }

    @Override
    public void close() throws IOException {
        engine.close();
    }
}
