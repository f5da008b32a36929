package io.cairn.server.load;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryLoad;
import io.cairn.engine.offline.LoadSteps;
import io.cairn.engine.rows.RowLimits;
import io.cairn.engine.sizing.DryLoad;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.persistence.DataFiles;
import io.cairn.server.persistence.DumpMerge;
import io.cairn.server.persistence.DumpReader;
import io.cairn.server.persistence.FileLoad;
import io.cairn.server.persistence.Loading;
import io.cairn.server.replay.FileCommands;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.CheckpointKeys;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.KeyText;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.DoubleSupplier;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a load sends to a server. Dump files are read in place. Anything with commands is first replayed into a
 * temporary data directory, and saved from there as a dump file.
 *
 * <p>Any thread may call {@link #share}.
 */
final class LoadInput {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final String REPLAYED = "replayed.rdb";

    /** Is told the position after each key. */
    interface Listener {
        void reached(long bytes, int db) throws IOException;
    }

    /** Ends the verification of a dump file that turns out to be the base of an append-only file. */
    private static final class CommandsFollowException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final DataFiles data;
    private final String identity;
    private final boolean isMerge;
    private final Configuration configuration;
    private final FileLoad.Rules rules;
    private final DumpMerge.Rules merging;
    private final Path temporary;
    private final EngineOptions replayOptions;
    private final RdbReadOptions reading;
    private Path dump;
    private String order = "files";
    private @Nullable String reservedKey;
    private long failedCommands;
    private long expiredInReplay;
    private long duplicates;
    private long conflicts;
    private volatile DoubleSupplier share = () -> 0;

    /** @param temporary an empty directory, which the caller deletes */
    LoadInput(
            DataFiles data, Configuration configuration, FileLoad.Rules rules, DumpMerge.Rules merging, Path temporary)
            throws IOException {
        this.data = data;
        this.identity = data.identity();
        this.isMerge = DumpMerge.isNeeded(data);
        this.configuration = configuration;
        this.rules = rules;
        this.merging = merging;
        this.temporary = temporary;
        this.dump = data.files().get(0);
        this.reading = RdbReadOptions.DEFAULT
                .withDatabases(AppliedState.MAX_DATABASES)
                .withSkipUnsupported(configuration.isYes(Directives.SKIP_UNSUPPORTED_KEYS));
        // Nothing else is taken from the server's configuration, whose paths are in use.
        Configuration replay = new Configuration();
        ConfigFile.load(
                replay,
                "--dir",
                temporary.resolve("data").toString(),
                "--databases",
                configuration.text(Directives.DATABASES));
        this.replayOptions = new EngineSettings(replay).options();
    }

    /**
     * Identifies the content of the files, wherever they are stored, and the option that selects keys from them. Two
     * checksums that the CPU computes are several times as fast as a digest, and only accidental collisions matter.
     */
    String fingerprint() throws IOException {
        List<Checksum> checksums = List.of(new CRC32(), new CRC32C());
        ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        long bytes = 0;
        for (Path file : data.files()) {
            try (FileChannel channel = FileChannel.open(file)) {
                while (channel.read(buffer.clear()) >= 0) {
                    bytes += buffer.flip().remaining();
                    checksums.forEach(checksum -> checksum.update(buffer.rewind()));
                }
            }
        }
        return String.format(
                Locale.ROOT,
                "%d-%08x%08x%s",
                bytes,
                checksums.get(0).getValue(),
                checksums.get(1).getValue(),
                isMerge ? "-" + merging.preference() : "");
    }

    /** Reads and verifies everything, counts the keys that are alive at the given time, and collects their metadata. */
    KeyCounts verify(long nowMillis, StreamMetadata streams) throws IOException {
        if (isMerge || (data.files().size() == 1 && new DumpReader(dump).isDump())) {
            try {
                return count(nowMillis, streams);
            } catch (CommandsFollowException e) {
                // The replay reads the file again.
            }
        }
        replay();
        return count(nowMillis, streams);
    }

    private KeyCounts count(long nowMillis, StreamMetadata streams) throws IOException {
        KeyCounts counts = new KeyCounts(nowMillis);
        counts.skippedExpired(
                expiredInReplay + read(streams.collecting(counts), nowMillis, InputPosition.START, (bytes, db) -> {}));
        return counts;
    }

    /**
     * Fails if a server would refuse a name. The limit applies to row keys, which can contain two names, so this builds
     * the rows if any name comes near it.
     */
    void requireStorableNames(KeyCounts counts, long nowMillis) throws IOException {
        if (counts.longestNameBytes() < RowLimits.KEY_BYTES_MAX / 4) {
            return;
        }
        List<String> refused = new ArrayList<>();
        DryLoad rows = new DryLoad(Limits.DEFAULT, false, new DryLoad.Listener() {
            @Override
            public boolean accepts(int db, byte[] name, long expireAtMillis) {
                return refused.isEmpty();
            }

            @Override
            public void loaded(DryLoad.Key key) {
                // Only the refused keys matter.
            }

            @Override
            public void nameTooLong(int db, byte[] name) {
                refused.add(KeyText.of(name));
            }
        });
        read(rows.sink(), nowMillis, InputPosition.START, (bytes, db) -> {});
        rows.finish();
        if (!refused.isEmpty()) {
            throw new ToolException(
                    "the name of the key " + refused.getFirst() + ", or of one of its groups or consumers, exceeds the"
                            + " limit of " + RowLimits.KEY_BYTES_MAX + " bytes",
                    "rename or delete it at the source, and save the file again");
        }
    }

    private void replay() throws IOException {
        Loading loading = new Loading(replayOptions.clock());
        share = () -> share(loading);
        try (DirectoryLoad into =
                DirectoryLoad.open(replayOptions, identity, false, Long.MAX_VALUE, StepObserver.NONE)) {
            FileLoad load = new FileLoad(
                    data,
                    FileCommands.executor(into.context(), configuration.renamedCommands()),
                    reading.withDatabases(replayOptions.databases()),
                    rules,
                    loading,
                    into);
            into.load(load);
            failedCommands = load.errors();
            expiredInReplay = load.expired();
        }
        try (Engine engine = Engine.open(replayOptions, FileCommands.ofLog(configuration.renamedCommands()));
                Checkpoint checkpoint = engine.checkpoint()) {
            RdbFile.save(temporary, REPLAYED, new RdbHeader(0, 0, null), RdbWriteOptions.FILE, writer -> {
                checkpoint.drainLibraries(writer);
                writer.indexesForCairn(checkpoint.indexes());
                checkpoint.drainImports(writer);
                new CheckpointKeys(checkpoint, false).write(writer, engine.sortQuota(true), () -> {});
            });
        }
        LocalFiles.deleteRecursively(replayOptions.directory());
        dump = temporary.resolve(REPLAYED);
        order = UUID.randomUUID().toString();
    }

    /**
     * Passes on the keys after a position, except those that have expired at the given time and those that a load
     * itself has left in the files' source.
     *
     * @return the number of expired keys
     */
    long read(EntrySink sink, long nowMillis, InputPosition from, Listener listener) throws IOException {
        long[] expired = {0};
        EntrySink live = new FilteringSink(sink) {
            @Override
            protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                boolean isExpired = expireAtMillis >= 0 && expireAtMillis <= nowMillis;
                expired[0] += isExpired ? 1 : 0;
                if (LoadMarker.isReserved(key)) {
                    reservedKey = KeyText.of(key);
                    return false;
                }
                return !isExpired;
            }

            @Override
            public void arriving(String move, BitSet slots) throws IOException {
                throw new IOException("it was saved during a slot migration; save it again after that");
            }
        };
        LoadSteps steps = steps(nowMillis, from, listener);
        requireUnmodified();
        try {
            long skipped = isMerge ? merge(live, steps) : readDump(live, steps);
            requireUnmodified();
            return skipped + expired[0];
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (IOException e) {
            // The readers blame the file for every failure, also for one of the server.
            throw e.getCause() instanceof RefusedException
                            || e.getCause() instanceof ToolException
                            || e.getCause() instanceof ConflictException
                    ? (IOException) e.getCause()
                    : e;
        }
    }

    private long merge(EntrySink sink, LoadSteps steps) throws IOException {
        Loading loading = new Loading(replayOptions.clock());
        DumpMerge merge = new DumpMerge(data, reading, merging, temporary, loading, steps);
        share = () -> share(loading);
        merge.into(sink);
        duplicates = merge.duplicates();
        conflicts = merge.conflicts();
        return merge.expired();
    }

    private long readDump(EntrySink sink, LoadSteps steps) throws IOException {
        DumpReader reader = new DumpReader(dump);
        share = reader::share;
        RdbEvents events = new RdbEvents() {
            @Override
            public void aux(String name, byte[] value) {
                if (RdbEvents.announcesCommands(name, value)) {
                    throw new CommandsFollowException();
                }
            }

            @Override
            public void key(int db, long position) {
                steps.reached(position, db);
            }
        };
        try {
            long ignored = reader.read(sink, events, reading, steps.position(), steps.db())
                    .ignoredBytes();
            if (ignored > 0) {
                throw new IOException(ignored + " bytes follow the end of its RDB data");
            }
            return 0;
        } catch (IOException e) {
            throw new IOException("file " + dump + " cannot be loaded: " + e.getMessage(), e);
        }
    }

    private static LoadSteps steps(long nowMillis, InputPosition from, Listener listener) {
        return new LoadSteps() {
            @Override
            public long begunMillis() {
                return nowMillis;
            }

            @Override
            public long position() {
                return from.bytes();
            }

            @Override
            public int db() {
                return from.db();
            }

            @Override
            public void reached(long position, int db) {
                try {
                    listener.reached(position, db);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    private void requireUnmodified() throws IOException {
        if (!data.identity().equals(identity)) {
            throw new ToolException("a file was modified during the load", "load copies that nothing writes to");
        }
    }

    private static double share(Loading loading) {
        return Math.min(1, loading.loadedBytes() / (double) Math.max(1, loading.totalBytes()));
    }

    /** The progress of the current reading, from 0 to 1. */
    double share() {
        return share.getAsDouble();
    }

    /** A word that is equal for two inputs of the same fingerprint if their positions are. Replays can differ. */
    String order() {
        return order;
    }

    /** A key of the files that is not passed on, because a load uses its name itself. */
    @Nullable
    String reservedKey() {
        return reservedKey;
    }

    /** The options with which dump files are read. */
    RdbReadOptions reading() {
        return reading;
    }

    /** The directory for temporary files. */
    Path temporary() {
        return temporary;
    }

    long failedCommands() {
        return failedCommands;
    }

    long duplicates() {
        return duplicates;
    }

    long conflicts() {
        return conflicts;
    }
}
