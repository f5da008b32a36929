package io.cairn.server.backup.restore;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.recovery.MissingImage;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.replay.FileCommands;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * Exports keys from a data directory that no server is using.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RestoredData implements Closeable {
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

    /**
     * Exports keys.
     *
     * @param positionAfter returns the position of the change feed for a state
     */
    public Exported export(ExportRequest request, ExportOutput output, Function<AppliedState, String> positionAfter)
            throws IOException {
        try (Checkpoint checkpoint = engine.checkpoint()) {
            return new KeyExport(engine, configuration, checkpoint, request, null, output)
                    .run()
                    .at(positionAfter.apply(checkpoint.state()));
        }
    }

    @Override
    public void close() throws IOException {
        engine.close();
    }
}
