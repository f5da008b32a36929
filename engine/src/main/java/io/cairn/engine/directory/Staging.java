package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A keyspace that is being received alongside the current one, during a full resync or an import.
 *
 * <p>Keys are sent to {@link #sink()}. Then {@link io.cairn.engine.Engine#install} replaces the current keyspace with
 * this one, or {@link #close()} discards it. A crash before the installation leaves the old keyspace unchanged.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class Staging implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Staging.class);

    private final DataDirectory data;
    private final EngineOptions options;
    private final String name;
    private final LogIdentity identity;
    private final AppliedState state;
    private final Loader loader;
    private final @Nullable BulkLoad bulk;
    private volatile @Nullable RowStore store;
    private volatile @Nullable Wal wal;
    private volatile @Nullable Image image;
    private volatile boolean complete;
    private boolean finished;

    public Staging(DataDirectory data, EngineOptions options, String id, long offset, Limits limits)
            throws IOException {
        this.data = data;
        this.options = options;
        this.identity = LogIdentity.of(id);
        this.name = data.newGeneration();
        this.state = AppliedState.empty(identity, options.databases(), options.slots(), offset, -1);
        if (options.memory()) {
            MemoryRowStore memory = new MemoryRowStore();
            this.bulk = null;
            this.store = memory;
            this.loader = new Loader(memory, state, limits);
        } else {
            BulkLoad begun = BulkLoad.begin(Files.createDirectories(data.store(name)), options.rocks());
            this.bulk = begun;
            this.loader = new Loader(begun, state, limits);
        }
    }

    private void closeRows() {
        BulkLoad loading = bulk;
        if (loading != null) {
            loading.close();
        }
        RowStore open = store;
        store = null;
        if (open != null) {
            open.close();
        }
    }

    /** Returns the sink for the keys. Each key must be sent only once. */
    public EntrySink sink() {
        return loader;
    }

    /**
     * Persists all keys after the last one has been received. This is the slow part of an installation.
     *
     * @param streamDb the database that the stream has selected at the keyspace's offset, or -1 for none
     */
    public void complete(int streamDb) throws IOException {
        if (finished) {
            throw new IllegalStateException("staging is finished or closed");
        }
        loader.finish(state.offset(), streamDb);
        BulkLoad loading = bulk;
        if (loading != null) {
            loading.finish();
        }
        RowStore memory = store;
        if (memory != null) {
            image = Generation.firstImage(data, options, name, memory, state.offset());
        }
        if (options.log()) {
            wal = Generation.openWal(data, options, name, state.offset(), streamDb, identity.id());
        }
        complete = true;
    }

    /** Opens the received data for use. */
    public Generation finish() throws IOException {
        if (!complete) {
            complete(-1);
        }
        RowStore loaded = store;
        RowStore opened = loaded == null ? Generation.openStore(data, options, name) : loaded;
        store = opened;
        Wal log = wal;
        if (log != null) {
            log.sync();
        }
        AppliedState stored = Keyspace.readState(opened, options.databases());
        if (stored == null) {
            throw new IllegalStateException("completed load has no applied state");
        }
        finished = true;
        stored.restored(identity);
        return Generation.running(data, name, new Keyspace(opened, log, stored), log, image);
    }

    /** Discards the received data unless it has been installed. */
    @Override
    public void close() {
        if (finished) {
            return;
        }
        finished = true;
        try {
            closeRows();
            Wal log = wal;
            if (log != null) {
                log.close();
            }
            data.delete(name);
        } catch (IOException | StorageException e) {
            LOG.warn(
                    "failed to delete an unused copy of the data; the next start will delete it generation={}",
                    name,
                    e);
        }
    }
}
