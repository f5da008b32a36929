package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.server.command.Command;
import io.cairn.server.command.search.SearchCommands;
import io.cairn.server.config.Configuration;
import io.cairn.server.info.InfoSection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the definitions of search indexes, and starts the {@link SearchModule} for the first one. Until then no class
 * of that module or of Lucene is loaded, so this class must not refer to any.
 *
 * <p><i>Thread-safe.</i>
 */
final class SearchService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SearchService.class);

    private final Configuration configuration;
    private final Engine engine;
    private final CommandExecutor executor;
    private final BooleanSupplier hasAllKeys;
    private final Path directory;
    private volatile @Nullable SearchModule module;

    // Guarded by the exclusive keyspace lock.
    private List<IndexDefinition> definitions = List.of();
    private @Nullable Keyspace defined; // null until definitions have been read

    /** {@code hasAllKeys} tells whether this node is standalone, or its shard owns all slots. */
    SearchService(Configuration configuration, Engine engine, CommandExecutor executor, BooleanSupplier hasAllKeys) {
        this.configuration = configuration;
        this.engine = engine;
        this.executor = executor;
        this.hasAllKeys = hasAllKeys;
        this.directory = engine.options().directory().resolve("search");
    }

    /** Returns the FT commands of clients. */
    List<Command> commands() {
        return new SearchCommands(() -> module().queries(), hasAllKeys).commands();
    }

    /** Opens the indexes of the recovered keyspace. Call it before retention can delete the WAL that they need. */
    void start() {
        engine.context().exclusively(() -> {
            if (Files.exists(directory)) {
                module(); // which deletes the files of dropped indexes
            }
            engine.context().indexes().onDefinitions(this::define);
            define();
        });
    }

    /** It runs at the end of a commit or of a replacement of the keyspace, which it must not fail. */
    private void define() {
        Keyspace keyspace = engine.context().keyspace();
        try {
            definitions = keyspace.state().mayHaveIndexes() ? IndexDefinitions.all(keyspace.store()) : List.of();
        } catch (StorageException e) {
            LOG.warn("cannot read the definitions of the search indexes reason=\"{}\"", e.getMessage());
            if (defined == null) {
                return; // Defining no indexes would delete their files.
            }
        }
        boolean isLoaded = keyspace != defined;
        defined = keyspace;
        if (module != null || !definitions.isEmpty()) {
            try {
                module().define(definitions, isLoaded);
            } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
                LOG.error("cannot start the search indexes, so queries read all keys until a definition changes", e);
            }
        }
    }

    private SearchModule module() {
        SearchModule loaded = module;
        return loaded == null ? load() : loaded;
    }

    private synchronized SearchModule load() {
        SearchModule loaded = module;
        if (loaded == null) {
            loaded = new SearchModule(configuration, engine, executor, directory);
            module = loaded;
        }
        return loaded;
    }

    /** Takes part in a purge. Without the module there are no files of indexes. */
    List<Obstacle> purge(long offset) throws IOException {
        SearchModule loaded = module;
        return loaded == null ? List.of() : loaded.purge(offset);
    }

    /** Returns the part of the memory pool that the indexes take. */
    long cacheBytes() {
        SearchModule loaded = module;
        return loaded == null ? 0 : loaded.cacheBytes();
    }

    /** Returns whether an index is being built, is catching up or has failed. It does not block. */
    boolean hasUnreadyIndex() {
        SearchModule loaded = module;
        return loaded != null && loaded.hasUnreadyIndex();
    }

    /** Returns the Search section of INFO. */
    InfoSection section() {
        return new InfoSection("Search", false, fields -> {
            SearchModule loaded = module;
            if (loaded == null) {
                fields.absent(
                        "search_number_of_indexes search_indexes_building search_indexes_unavailable search_pending_keys"
                                + " search_disk_bytes search_cache_bytes search_cursors search_builds search_failures search_wal_read_bytes");
            } else {
                loaded.addTo(fields);
            }
        });
    }

    /** Commits and closes the indexes. No command may be in progress, and the engine must still be open. */
    @Override
    public void close() {
        engine.context().indexes().onDefinitions(() -> {});
        SearchModule loaded = module;
        if (loaded != null) {
            loaded.close();
        }
    }
}
