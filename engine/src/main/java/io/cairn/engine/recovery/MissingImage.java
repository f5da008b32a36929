package io.cairn.engine.recovery;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.Loader;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.wal.ExaminedWal;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a directory of the memory engine its {@link io.cairn.engine.directory.Image} before it is opened. The image may
 * have been lost, and builds before release 1.0 wrote none. The first of these sources applies:
 *
 * <ol>
 *   <li>A dump file from which the WAL continues.
 *   <li>A WAL of those builds that has the complete history.
 *   <li>The primary of a replica, which then starts empty.
 * </ol>
 *
 * <p><i>Confined to the opening thread.</i>
 */
public final class MissingImage {
    private static final Logger LOG = LoggerFactory.getLogger(MissingImage.class);

    private final DataDirectory data;
    private final EngineOptions options;
    private final SnapshotSource dump;

    private MissingImage(DataDirectory data, EngineOptions options, SnapshotSource dump) {
        this.data = data;
        this.options = options;
        this.dump = dump;
    }

    /**
     * Creates the image if the directory needs one. The directory must not be locked.
     *
     * @throws IOException if there is no source, so that a start would lose data
     */
    public static void rebuild(EngineOptions options, SnapshotSource dump) throws IOException {
        if (!options.memory() || !options.log()) {
            return;
        }
        try (DataDirectory data = DataDirectory.open(options)) {
            DataDirectory.Current current = data.current();
            if (current != null
                    && current.stage() != DataDirectory.Stage.MAKING
                    && !Files.exists(data.image(current.generation()))
                    && !Files.exists(data.store(current.generation()))) {
                data.requireComplete();
                new MissingImage(data, options, dump).rebuild(current);
            }
        }
    }

    private void rebuild(DataDirectory.Current current) throws IOException {
        String name = current.generation();
        Generation.takeRenewedLog(data, name);
        ExaminedWal log = Generation.examineLog(data, options, name, 0);
        boolean logHasAll = log.start() == 0 && log.version() == 1 && !current.replica();
        MemoryRowStore store = new MemoryRowStore();
        Loader loader = loader(store, log);
        SnapshotSource.@Nullable Position position = load(loader, log, logHasAll);
        if (position != null && fits(log, position)) {
            loader.finish(position.offset(), streamDb(name, log, position));
            Generation.firstImage(data, options, name, store, position.offset());
        } else if (logHasAll) {
            MemoryRowStore empty = new MemoryRowStore();
            loader(empty, log).finish();
            Generation.firstImage(data, options, name, empty, 0);
        } else if (current.replica() && dump.hasPrimary()) {
            LOG.warn(
                    "cannot rebuild the replica's in-memory data; a full resync will follow log_start={}", log.start());
            startEmpty();
        } else {
            throw new IOException("cannot rebuild the in-memory data: image " + data.image(name)
                    + " is missing and no dump file matches the replication history of WAL " + data.wal(name)
                    + ", which begins at position " + log.start() + "; put one of them back, or move " + data.root()
                    + " away" + (current.replica() ? ", or start with replicaof: its primary has the data" : ""));
        }
    }

    private void startEmpty() throws IOException {
        data.announceFirst();
        data.deleteLeftovers(null);
        Generation empty =
                Generation.create(data, options, WalIdentity.of(options.newId().get()), 0);
        empty.close();
        data.current(empty.name(), DataDirectory.Stage.REPLICA);
    }

    private Loader loader(MemoryRowStore store, ExaminedWal log) {
        return new Loader(
                store,
                AppliedState.empty(log.identity(), options.databases(), options.slots(), 0, -1),
                options.limits());
    }

    private SnapshotSource.@Nullable Position load(Loader loader, ExaminedWal log, boolean logHasAll)
            throws IOException {
        try {
            return dump.load(loader);
        } catch (IOException e) {
            String without = logHasAll
                    ? "move it away: the WAL contains all data"
                    : "move " + data.root() + " away: without it the WAL, which begins at position " + log.start()
                            + ", is unusable";
            throw new IOException(e.getMessage() + "; put a good copy in its place, or " + without, e);
        }
    }

    /** Returns the database that the stream has selected at a dump's offset. Dumps of some versions omit it. */
    private int streamDb(String name, ExaminedWal log, SnapshotSource.Position position) throws IOException {
        if (position.streamDb() >= 0 || position.offset() > log.end()) {
            return position.streamDb();
        }
        String id = options.newId().get();
        try (Wal wal = Generation.openWal(data, options, name, 0, -1, id)) {
            return wal.streamDbAt(position.offset());
        }
    }

    /**
     * A dump may be ahead of a WAL that lost its tail in a power failure. The WAL then restarts at the dump's offset.
     */
    private static boolean fits(ExaminedWal log, SnapshotSource.Position position) {
        return log.identity().isValid(position.id(), position.offset()) && position.offset() >= log.start();
    }
}
