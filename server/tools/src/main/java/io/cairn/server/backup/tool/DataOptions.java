package io.cairn.server.backup.tool;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option that configures how a data directory is opened.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class DataOptions {
    @Option(names = "--config", paramLabel = "FILE", description = "The configuration file of the server that uses DIR")
    private @Nullable Path file;

    /**
     * The configuration for a directory, with additional directives. It always selects RocksDB, from which
     * {@code engine memory} can load too.
     */
    Configuration of(Path directory, String... more) {
        List<String> args = new ArrayList<>();
        if (file != null) {
            args.add(file.toString());
        }
        args.addAll(List.of("--dir", directory.toAbsolutePath().normalize().toString()));
        args.addAll(List.of("--engine", "rocksdb", "--wal", "yes"));
        args.addAll(List.of(more));
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        return configuration;
    }
}
