package io.cairn.server.persistence;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.platform.time.Clock;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.snapshot.CheckpointKeys;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbFields;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbOrigin;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import io.cairn.snapshot.rdb.ValkeyLz4Stream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's dump file ({@code dir}/{@code dbfilename}), which is written from a checkpoint and imported at the first
 * start.
 *
 * <p>A save replaces only a file that this node has saved or loaded. Any other dump file may be the last copy of its
 * data, so it is first renamed to {@code NAME.not-loaded-N}. Refusing the save instead would stop the writes of a server
 * with save points, and lose those of a server without a WAL.
 *
 * <p>The caller serializes saves.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DumpFile implements SnapshotSource {
    private static final Logger LOG = LoggerFactory.getLogger(DumpFile.class);

    private static final int MAGIC_BYTES = 5;
    private static final int LOCK_BYTES_MAX = 24; // a process ID, and less than any RDB file with a header
    private static final int EMPTY_BYTES_MAX = 1024; // well above the size of the header

    private final Configuration configuration;
    private final Clock clock;
    private volatile @Nullable Checkpoint saved;

    /** Creates an instance that reads the file name from the configuration at each use. */
    public DumpFile(Configuration configuration, Clock clock) {
        this.clock = clock;
        this.configuration = configuration;
    }

    Path directory() {
        return Path.of(configuration.text(Directives.DIR)).toAbsolutePath();
    }

    Path path() {
        return directory().resolve(configuration.text(Directives.DBFILENAME));
    }

    /**
     * Writes the whole keyspace and returns the number of keys. A failure leaves the old file unchanged.
     *
     * @param mayProceed checked once the save can be aborted, to catch a {@link #abort} that came before that
     */
    long save(Engine engine, BooleanSupplier mayProceed) throws IOException {
        Path file = path(); // CONFIG SET may change it during the save
        KnownFiles known = new KnownFiles(directory());
        requireNoOther(file);
        try (Checkpoint checkpoint = engine.checkpoint()) {
            saved = checkpoint;
            if (!mayProceed.getAsBoolean()) {
                abort();
            }
            write(checkpoint, engine.sortQuota(true), file, writer -> keepIfForeign(file, known));
            known.add(file, KnownFiles.Use.SAVED);
            return checkpoint.keys();
        } finally {
            saved = null;
        }
    }

    /** Runs {@code last} after the last key, shortly before the file is replaced. */
    private void write(Checkpoint checkpoint, SortQuota sort, Path file, RdbFile.Content last) throws IOException {
        RdbHeader header = header(RdbOrigin.of(checkpoint));
        RdbFile.save(file.resolveSibling(""), String.valueOf(file.getFileName()), header, writeOptions(), writer -> {
            writeDefinitions(checkpoint, writer);
            checkpoint.drainImports(writer);
            new CheckpointKeys(checkpoint, false).write(writer, sort, () -> {});
            warnOfLimits(writer);
            last.write(writer);
        });
    }

    /** Returns the header of a file that is written now. */
    public RdbHeader header(@Nullable RdbOrigin origin) {
        return new RdbHeader(
                clock.wallMillis() / 1000,
                Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
                origin);
    }

    /** Returns the configured format of RDB files. */
    public RdbWriteOptions writeOptions() {
        return RdbWriteOptions.FILE
                .withDialect(dialect(configuration))
                .withChecksum(configuration.isYes(Directives.RDBCHECKSUM))
                .withCompression(configuration.isYes(Directives.RDBCOMPRESSION));
    }

    /** Writes the function libraries and the definitions of the search indexes. */
    public void writeDefinitions(Checkpoint checkpoint, RdbWriter writer) throws IOException {
        checkpoint.drainLibraries(writer);
        List<IndexDefinition> indexes = checkpoint.indexes();
        if (configuration.isYes(Directives.RDB_SEARCH_INDEXES)) {
            writer.indexesForRedis(indexes);
        } else {
            writer.indexesForCairn(indexes); // Redis and Valkey ignore these fields
        }
    }

    /** Logs the written values that the configured format does not carry to every reader. */
    public void warnOfLimits(RdbWriter writer) {
        if (writer.nonPortableValues() > 0) {
            LOG.warn(
                    "the dump file has stream values that Redis and Valkey read only if dump-format matches their"
                            + " release values={} dump-format={}",
                    writer.nonPortableValues(),
                    configuration.text(Directives.DUMP_FORMAT));
        }
        if (writer.streamsWithoutProducerState() > 0) {
            LOG.warn(
                    "the dump file omits idempotent producer state (dump-format is valkey) streams={}",
                    writer.streamsWithoutProducerState());
        }
    }

    private static void keepIfForeign(Path file, KnownFiles known) throws IOException {
        if (!Files.exists(file) || Files.size(file) == 0 || known.isSaved(file) || known.isLoaded(file)) {
            return;
        }
        Path kept = RdbFile.renameAside(file, ".not-loaded-");
        LOG.warn(
                "renamed a dump file that this server has neither loaded nor saved; delete it if you do not need it file={}",
                kept);
    }

    /** Refuses to overwrite anything but a dump file, because the directory also holds other files. */
    private static void requireNoOther(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        byte[] begin = new byte[0];
        if (Files.isRegularFile(file)) {
            try (InputStream in = Files.newInputStream(file)) {
                begin = in.readNBytes(MAGIC_BYTES);
            }
        }
        String magic = new String(begin, StandardCharsets.ISO_8859_1);
        if (!magic.equals("REDIS")
                && !magic.equals("VALKE")
                && !magic.equals(ValkeyLz4Stream.MAGIC.substring(0, MAGIC_BYTES))
                && !(magic.isEmpty() && Files.isRegularFile(file))) {
            throw new IOException(
                    "dbfilename names " + file + ", which is not a dump file and will not be overwritten");
        }
    }

    /** Returns the configured RDB dialect for snapshots that are stored as files. */
    public static RdbDialect dialect(Configuration configuration) {
        return switch (configuration.text(Directives.DUMP_FORMAT)) {
            case "redis-8.8" -> RdbDialect.REDIS_8_8;
            case "valkey" -> RdbDialect.VALKEY_9_1;
            case "valkey-9.0" -> RdbDialect.VALKEY_9;
            default -> RdbDialect.NEWEST;
        };
    }

    /**
     * Returns the names of the RDB and AOF files in the directory. An RDB file is also recognized by its content, because
     * {@code dbfilename} may have changed.
     *
     * @param saved a file that is left out if it is still as this node has saved it
     */
    List<String> dataFilesOtherThan(@Nullable Path saved) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory())) {
            for (Path file : files.sorted().toList()) {
                String name = String.valueOf(file.getFileName());
                boolean isCurrent = file.equals(saved) && new KnownFiles(directory()).isSaved(file);
                if (!isCurrent && !name.startsWith("temp-") && isDataFile(file, name)) {
                    names.add(name);
                }
            }
        }
        return names;
    }

    private boolean isDataFile(Path file, String name) throws IOException {
        if (Files.isDirectory(file)) {
            if (!name.equals(configuration.text(Directives.APPENDDIRNAME))) {
                return false;
            }
            try (Stream<Path> files = Files.list(file)) {
                return files.findAny().isPresent();
            }
        }
        try {
            // Closing a lock file would release the lock, so short files are not opened.
            return name.matches(".*\\.(rdb|aof)(\\..*)?")
                    || (Files.isRegularFile(file)
                            && Files.isReadable(file)
                            && Files.size(file) > LOCK_BYTES_MAX
                            && FileKind.isSnapshotAt(file, 0));
        } catch (NoSuchFileException e) {
            return false; // it has been renamed or deleted since the listing
        }
    }

    /** Aborts the save in progress, if any. */
    void abort() {
        Checkpoint inProgress = saved;
        if (inProgress != null) {
            inProgress.abandon();
        }
    }

    /** Deletes the temporary files left by interrupted saves. */
    public void deleteUnfinished() throws IOException {
        RdbFile.deleteUnfinished(directory());
    }

    // ---- reading

    @Override
    public @Nullable Position load(EntrySink sink) throws IOException {
        if (!Files.exists(path())) {
            return null;
        }
        RdbFields fields = new RdbFields();
        read(path(), sink, fields);
        new KnownFiles(directory()).addIfUnknown(path()); // the engine discards the keys unless they fit its WAL
        return fields.origin()
                .map(origin -> new Position(origin.replicationId(), origin.offset(), origin.streamDb()))
                .orElse(null);
    }

    /** Returns whether the file, which must exist, is one that this node saved while it had no data. */
    boolean isOwnAndEmpty() throws IOException {
        if (Files.size(path()) > EMPTY_BYTES_MAX || !new KnownFiles(directory()).isSaved(path())) {
            return false;
        }
        boolean[] hasLibrary = {false};
        EntrySink sink = new EntrySink.Discarding() {
            @Override
            public void library(byte[] code) {
                hasLibrary[0] = true;
            }
        };
        return read(path(), sink, new RdbFields()) == 0 && !hasLibrary[0];
    }

    @Override
    public boolean hasPrimary() {
        return !configuration.text(Directives.REPLICAOF).isEmpty();
    }

    /** Returns the RDB read options, which also apply to snapshots from other servers. */
    public RdbReadOptions readOptions() {
        return RdbReadOptions.DEFAULT
                .withDatabases((int) configuration.number(Directives.DATABASES))
                .withChecksum(configuration.isYes(Directives.RDBCHECKSUM))
                .withSkipUnsupported(configuration.isYes(Directives.SKIP_UNSUPPORTED_KEYS));
    }

    private long read(Path file, EntrySink sink, RdbEvents events) throws IOException {
        try {
            return RdbFile.load(file, sink, events, readOptions()).keys();
        } catch (IOException e) {
            throw new IOException("dump file " + file + " cannot be loaded: " + e.getMessage(), e);
        }
    }
}
