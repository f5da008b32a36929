package io.cairn.server.load;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryInUseException;
import io.cairn.engine.offline.DirectoryLoad;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.execution.Worker;
import io.cairn.server.logging.Printable;
import io.cairn.server.persistence.CommandFiles;
import io.cairn.server.persistence.DataFiles;
import io.cairn.server.persistence.DumpFile;
import io.cairn.server.persistence.DumpMerge;
import io.cairn.server.persistence.DumpPaths;
import io.cairn.server.persistence.DumpReader;
import io.cairn.server.persistence.FileLoad;
import io.cairn.server.persistence.Loading;
import io.cairn.server.persistence.Preference;
import io.cairn.server.persistence.ShardCoverage;
import io.cairn.server.replay.FileCommands;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.Primaries;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code cairn load}: bulk-loads files into a data directory before a server is started on it, or into a running server.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "load",
        description = {
            "Bulk-loads dump, append-only and command files into a data directory or a running server.",
            "A data directory is much faster, but its server must not be running."
        },
        footer = {
            "",
            "FILE is a dump file (RDB), an append-only file, a directory of append-only files or its manifest, or a"
                    + " command file: RESP as for redis-cli --pipe, or one inline command per line. The format is"
                    + " detected automatically. Command files are executed in order, after at most one dump file.",
            "",
            "Several dump files, such as those of the shards of a cluster, are merged. They may be compressed with gzip,"
                    + " and a directory stands for the dump files in it. All are verified before anything is loaded. A key,"
                    + " function library or search index that differs between two of them is an error, unless --prefer is given."
                    + " So is a long range of slots without keys, which suggests a missing shard, unless --partial is given"
                    + " or one file is loaded into the directory of a cluster node.",
            "",
            "Run the same command again to resume after an interruption. A server does not start on the directory"
                    + " until the load is complete.",
            "",
            "--to-server verifies the files first. It runs their commands on an empty data set in --temp-dir, and sends"
                    + " only the resulting keys, and no functions or search indexes. To apply updates and deletions to"
                    + " existing keys, use redis-cli --pipe instead. The load yields to clients, compaction and lagging replicas, and"
                    + " continues after a failover. A cluster refuses --db and --swap. The key cairn:load records the"
                    + " progress. After --swap it stays with the old dataset, so that the same files are not swapped in"
                    + " twice. A second SWAPDB restores the old dataset.",
            "",
            "--to-server skips the keys cairn:load and cairn:load:{N} in the files. Its ACL user needs the"
                    + " key patterns of the data and ~cairn:load* +@read +@write +@connection +info +eval, and"
                    + " +group|nodes in a group or +cluster|nodes in a cluster. A flush or a swap needs ~*. A flush keeps"
                    + " the search indexes. These rules allow CLIENT KILL, so give them to no tenant.",
            "",
            "A load of several files needs temporary space of about 60 bytes plus the name for each key."
        })
@Examples({
    "cairn load --dir /var/lib/cairn /var/lib/redis/dump.rdb",
    "# Merge the shards of a cluster",
    "cairn load --dir /var/lib/cairn shard-1.rdb shard-2.rdb shard-3.rdb",
    "# Replace the data of a configured server with a directory of append-only files",
    "cairn load --config /etc/cairn/cairn.conf --replace appendonlydir",
    "# Replace the dataset in database 0 of a running server in one step",
    "cairn load --to-server -p 6379 --db 1 --existing flush --swap 0 nightly.rdb"
})
public final class LoadTool implements Callable<Integer> {
    private static final String SERVER_OPTIONS = "server";

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "The data directory. Default: the same as for cairn server")
    private @Nullable Path directory;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The server's configuration file, for dir, databases, cluster-enabled and rename-command")
    private @Nullable Path config;

    @Option(names = "--replace", description = "Replace the existing data once the load is complete")
    private boolean replaces;

    @Option(
            names = "--truncated",
            description = "Accept a last file that ends inside a command or transaction, and load it up to there")
    private boolean acceptsTruncated;

    @Option(names = "--skip-errors", description = "Skip and count commands that fail, as redis-cli --pipe does")
    private boolean skipsErrors;

    @Option(
            names = "--prefer",
            paramLabel = "WHICH",
            description =
                    "Take a key, library or index that differs between dump files from the first or the last file that has it")
    private Preference preference = Preference.NONE;

    @Option(
            names = "--partial",
            description = "Accept the dump files of a cluster although a shard seems to be missing")
    private boolean isPartial;

    @Option(
            names = "--keep-millis",
            hidden = true,
            defaultValue = "30000",
            description = "The maximum amount of work lost by an interruption")
    private long keepMillis;

    @Option(names = "--to-server", description = "Send the keys to a running node, group or cluster")
    private boolean toServer;

    @Mixin(name = SERVER_OPTIONS)
    private ServerOptions server = new ServerOptions();

    @Parameters(paramLabel = "FILE", arity = "1..*", description = "The files to load")
    private List<Path> files = List.of();

    @Mixin
    private JsonOption json = new JsonOption();

    @Spec
    private @Nullable CommandSpec spec;

    private final Console console;
    private final StepObserver steps;
    private volatile @Nullable ProgressLine progress;

    /** Whether the files are being read an additional time, which would repeat their warnings. */
    private volatile boolean isRereading;

    /** Creates the command. */
    public LoadTool(Console console, StepObserver steps) {
        this.console = console;
        this.steps = steps;
    }

    @Override
    public Integer call() throws IOException {
        checkOptions(Objects.requireNonNull(spec));
        Logger log = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        Appender<ILoggingEvent> warnings = warnings(log);
        log.addAppender(warnings);
        try {
            if (toServer) {
                loadIntoServer();
            } else {
                load(directoryConfiguration());
            }
            return ExitStatus.SUCCESS;
        } catch (DirectoryInUseException e) {
            throw new ToolException(
                    String.valueOf(e.getMessage()),
                    "choose another --dir, or use --replace to discard the existing data",
                    e);
        } catch (StorageException e) {
            throw new ToolException(String.valueOf(e.getMessage()), "then run the same command to resume", e);
        } finally {
            log.detachAppender(warnings);
        }
    }

    /** An option of the other mode is an error, because the load would go to a place that the operator does not mean. */
    private void checkOptions(CommandSpec command) {
        String problem = toServer ? server.problem() : null;
        if (toServer && (directory != null || replaces)) {
            problem = "--dir and --replace apply to a data directory; --to-server has --existing";
        }
        for (OptionSpec option :
                Objects.requireNonNull(command.mixins().get(SERVER_OPTIONS)).options()) {
            if (!toServer && command.commandLine().getParseResult().hasMatchedOption(option.longestName())) {
                problem = option.longestName() + " needs --to-server";
            }
        }
        if (problem != null) {
            throw new ParameterException(command.commandLine(), problem);
        }
    }

    private void say(@Nullable String text) {
        ProgressLine line = progress;
        String message = Console.PROGRAM + ": " + text;
        if (line == null) {
            console.messages().println(Printable.of(message));
        } else {
            line.line(message);
        }
    }

    private Configuration configuration() throws IOException {
        List<String> args = new ArrayList<>();
        if (config != null) {
            args.add(config.toString());
        }
        if (directory != null) {
            args.addAll(List.of("--dir", directory.toString()));
        }
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        return configuration;
    }

    private Configuration directoryConfiguration() throws IOException {
        Configuration configuration = configuration();
        if (!configuration.isYes(Directives.WAL)) {
            throw new IOException("with wal no, a server persists only " + configuration.text(Directives.DBFILENAME)
                    + ": put a dump file there, and it is loaded at each start");
        }
        // A server with the memory engine reads these RocksDB files at startup.
        ConfigFile.load(configuration, "--engine", "rocksdb");
        return configuration;
    }

    private void load(Configuration configuration) throws IOException {
        long started = Stopwatch.nanos();
        List<Path> paths = DumpPaths.expand(files, this::say);
        DataFiles data = DataFiles.all(paths);
        boolean isMerge = DumpMerge.isNeeded(data);
        String input =
                data.identity() + (isMerge ? "--prefer " + preference.name().toLowerCase(Locale.ROOT) : "");
        EngineOptions options = new EngineSettings(configuration).options();
        RdbReadOptions reading = new DumpFile(configuration, options.clock()).readOptions();
        // The file of one shard is what a cluster node is meant to get.
        DumpMerge.Rules merging =
                new DumpMerge.Rules(preference, isPartial || (options.slots() && (!isMerge || paths.size() == 1)));
        checkSingleDump(data, merging, reading);
        try (DirectoryLoad into = DirectoryLoad.open(options, input, replaces, keepMillis, steps)) {
            Loading loading = new Loading(options.clock());
            Skipped skipped = isMerge
                    ? merge(
                            data,
                            options.slots() ? reading.withDatabases(1) : reading,
                            merging,
                            options.directory(),
                            loading,
                            into)
                    : loadInOrder(data, configuration.renamedCommands(), reading, loading, into);
            double seconds = (Stopwatch.nanos() - started) / (double) TimeUnit.SECONDS.toNanos(1);
            DataFiles.loaded(options.directory(), paths);
            saySkipped(skipped);
            say(String.format(Locale.ROOT, "%,d keys in %s, after %.1f s", into.keys(), options.directory(), seconds));
            if (json.isSet()) {
                console.json(new Result(
                        options.directory(),
                        into.keys(),
                        skipped.expired(),
                        skipped.errors(),
                        skipped.duplicates(),
                        skipped.conflicts(),
                        seconds));
            }
        }
    }

    /** A merge looks for a missing shard itself. */
    private void checkSingleDump(DataFiles data, DumpMerge.Rules merging, RdbReadOptions reading) throws IOException {
        Path first = data.files().getFirst();
        if (!merging.allowsMissingShards() && !DumpMerge.isNeeded(data) && new DumpReader(first).isDump()) {
            isRereading = true;
            ShardCoverage.requireAllShards(first, reading);
            isRereading = false;
        }
    }

    private Skipped merge(
            DataFiles data,
            RdbReadOptions reading,
            DumpMerge.Rules merging,
            Path temporary,
            Loading loading,
            DirectoryLoad into)
            throws IOException {
        DumpMerge merge = new DumpMerge(data, reading, merging, temporary, loading, into);
        LoadProgress loaded = new LoadProgress(into, loading);
        run(
                merge,
                into,
                () -> loading.totalBytes() > 0 || into.isAtCommands()
                        ? loaded.text()
                        : ProgressLine.share(merge.checkedShare()) + "  checking the files and comparing their keys");
        return new Skipped(merge.expired(), 0, merge.duplicates(), merge.conflicts());
    }

    private Skipped loadInOrder(
            DataFiles data, Map<String, String> renamed, RdbReadOptions reading, Loading loading, DirectoryLoad into)
            throws IOException {
        FileLoad load =
                new FileLoad(data, FileCommands.executor(into.context(), renamed), reading, rules(), loading, into);
        run(load, into, new LoadProgress(into, loading)::text);
        return new Skipped(load.expired(), load.errors(), 0, 0);
    }

    private FileLoad.Rules rules() {
        return new FileLoad.Rules(
                acceptsTruncated,
                skipsErrors,
                "leave it out",
                "--truncated loads what precedes",
                "fix the file, or use --skip-errors to skip failing commands");
    }

    private void loadIntoServer() throws IOException {
        List<Path> paths = DumpPaths.expand(files, this::say);
        DataFiles data = DataFiles.all(paths);
        Path commands = server.refusesCommandFiles() ? CommandFiles.first(paths) : null;
        if (commands != null) {
            throw new ToolException(
                    commands + " is a command file, and --existing replace would send the keys that it creates in an"
                            + " empty database, instead of updating or deleting existing ones",
                    "apply updates with redis-cli --pipe, or add --whole-keys if the file defines each key completely");
        }
        Configuration configuration = configuration();
        Path temporary = Files.createTempDirectory(server.temporary(), "cairn-load-");
        Interruption interruption = Interruption.runs(() -> {
            say("interrupted; run the same command to resume");
            try {
                LocalFiles.deleteRecursively(temporary);
            } catch (IOException e) {
                say("delete the directory " + temporary + ", which could not be removed: " + e.getMessage());
            }
        });
        try (interruption) {
            DumpMerge.Rules merging = new DumpMerge.Rules(preference, isPartial);
            LoadInput input = new LoadInput(data, configuration, rules(), merging, temporary);
            checkSingleDump(data, merging, input.reading());
            report(Threads.call("load", Worker.STACK_BYTES, () -> send(input)));
        } finally {
            LocalFiles.deleteRecursively(temporary);
        }
    }

    private ServerLoad.Result send(LoadInput input) throws IOException, InterruptedException {
        try (Primaries primaries = Primaries.discover(server.server(), 0, server.isPaced(), console)) {
            ServerLoad load = new ServerLoad(server, input, primaries, this::say);
            try (ProgressLine line = new ProgressLine(console.messages(), load::progress)) {
                progress = line;
                if (!load.prepare()) {
                    return load.result(ServerLoad.Swap.EARLIER);
                }
                isRereading = true;
                return load.send();
            } finally {
                progress = null;
            }
        }
    }

    private void report(ServerLoad.Result result) {
        saySkipped(
                new Skipped(result.expiredKeys(), result.failedCommands(), result.duplicateKeys(), result.conflicts()));
        if (server.existing() == Existing.KEEP) { // Otherwise an earlier attempt has sent them.
            sayIfAny(result.existingKeys(), "keys existed already, and were kept");
        }
        sayIfAny(result.evictedKeys(), "keys were evicted by the server meanwhile, from any database; check maxdisk");
        sayIfAny(
                result.lostPendingEntries(),
                "pending entries of very large consumer groups were omitted, because their entries are deleted");
        int db = server.db().orElse(0);
        int live = server.swap().orElse(0);
        String loaded = String.format(Locale.ROOT, "%,d keys loaded in %.1f s", result.keys(), result.seconds());
        say(
                switch (result.swapped()) {
                    case NO -> loaded;
                    case NOW ->
                        loaded + " and swapped into database " + live + "; SWAPDB " + db + " " + live
                                + " is the way back";
                    case EARLIER ->
                        "these files have already been swapped into database " + live + ", so nothing was changed;"
                                + " to load them again, delete the key " + LoadMarker.KEY + " in database " + db;
                });
        if (json.isSet()) {
            console.json(result);
        }
    }

    private void saySkipped(Skipped skipped) {
        sayIfAny(skipped.expired(), "expired keys were skipped");
        sayIfAny(skipped.errors(), "commands failed and were skipped");
        sayIfAny(skipped.duplicates(), "keys were equal in several files, and were loaded once");
        sayIfAny(skipped.conflicts(), "keys, libraries or indexes differed between files, and --prefer decided");
    }

    private void run(InitialData load, DirectoryLoad into, Supplier<String> progressText) throws IOException {
        Interruption interruption = Interruption.runs(() -> say("interrupted; run the same command to resume"));
        try (interruption;
                ProgressLine line = new ProgressLine(console.messages(), progressText)) {
            progress = line;
            if (into.isResumed()) {
                say(String.format(Locale.ROOT, "resuming with %,d keys already loaded", into.keys()));
            }
            Threads.call("load", Worker.STACK_BYTES, () -> {
                into.load(load);
                return null;
            });
        } finally {
            progress = null;
        }
    }

    private void sayIfAny(long count, String what) {
        if (count > 0) {
            say(String.format(Locale.ROOT, "%,d %s", count, what));
        }
    }

    private record Skipped(long expired, long errors, long duplicates, long conflicts) {}

    private record Result(
            Path directory,
            long keys,
            long expiredKeys,
            long failedCommands,
            long duplicateKeys,
            long conflicts,
            double seconds) {}

    /** Creates an appender that shows the warnings and errors of the server log to the user. */
    private Appender<ILoggingEvent> warnings(Logger log) {
        AppenderBase<ILoggingEvent> here = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (!isRereading && event.getLevel().isGreaterOrEqual(Level.WARN)) {
                    say(event.getFormattedMessage());
                }
            }
        };
        here.setContext(log.getLoggerContext());
        here.start();
        return here;
    }
}
