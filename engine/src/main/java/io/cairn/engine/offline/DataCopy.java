package io.cairn.engine.offline;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Turns a checkpoint into a data directory on the same file system. The two share their immutable files.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DataCopy {
    private DataCopy() {}

    /** Creates the directory that the options name, and returns its number of keys. */
    public static long create(Checkpoint checkpoint, EngineOptions options) throws IOException {
        try (DirectoryRestore restore = DirectoryRestore.open(options, "checkpoint", StepObserver.NONE)) {
            for (Path file : checkpoint.files()) {
                String name = file.getFileName().toString();
                Path target = restore.directory().resolve(name);
                if (name.endsWith(".sst") || name.endsWith(".blob")) {
                    Files.createLink(target, file);
                } else {
                    LocalFiles.sync(Files.copy(file, target));
                }
            }
            restore.rows();
            return restore.finish();
        }
    }
}
