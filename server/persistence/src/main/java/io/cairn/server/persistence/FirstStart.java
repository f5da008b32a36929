package io.cairn.server.persistence;

import io.cairn.engine.Engine;
import io.cairn.engine.offline.LoadSteps;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.execution.Worker;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports another server's files into a keyspace that has never been written to: the files that {@code load-rdb} names,
 * or else those in the data directory.
 *
 * <p>If there are both append-only files and a dump file, {@code appendonly} must be given, and chooses as it does in
 * Redis. Nothing else can tell which is current: Redis leaves its AOF behind when it is switched off, and a copy has new
 * modification times. If the dump file is this node's only persistence ({@code wal no}), one that the node wrote itself
 * takes precedence over everything.
 *
 * <p>If there are no such files, those in a subdirectory are reported; see {@link MisplacedFiles}.
 *
 * <p>Files are never loaded into a keyspace that has data; each ignored file is logged once.
 *
 * <p><i>Confined to the starting thread.</i>
 */
public final class FirstStart {
    private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

    private final Configuration configuration;
    private final DumpFile dump;
    private final Loading loading;
    private final Supplier<CommandExecutor> executor;
    private final Path directory;
    private final KnownFiles known;

    /**
     * @param executor creates the executor for the commands of append-only files, if there are any
     */
    public FirstStart(Configuration configuration, DumpFile dump, Loading loading, Supplier<CommandExecutor> executor) {
        this.configuration = configuration;
        this.dump = dump;
        this.loading = loading;
        this.executor = executor;
        this.directory = dump.directory();
        this.known = new KnownFiles(directory);
    }

    /**
     * Loads the available files if the engine is new.
     *
     * @throws IOException if they cannot be loaded completely, in which case the engine remains new
     */
    public void load(Engine engine) throws IOException {
        String named = configuration.text(Directives.LOAD_RDB);
        if (!engine.isNew()) {
            if (!named.isEmpty()) {
                LOG.warn("load-rdb ignored, the data directory already contains data file={}", named);
            }
            logOtherFiles();
            return;
        }
        boolean saved = !engine.options().log() && Files.exists(dump.path()) && RdbWriter.hasWritten(dump.path());
        if (!named.isEmpty() && !saved) {
            Path file = Path.of(named).toAbsolutePath();
            load(engine, DataFiles.at(file), "leave load-rdb out");
            if (Files.exists(dump.path()) && Files.isSameFile(file, dump.path())) {
                known.add(dump.path(), KnownFiles.Use.LOADED);
            }
            return;
        }
        if (!named.isEmpty()) {
            LOG.warn("load-rdb ignored, the node's own dump file takes precedence file={}", named);
        }
        List<Path> found = found(directory, saved || !configuration.isYes(Directives.APPENDONLY));
        if (!saved && found.contains(dump.path()) && dump.isOwnAndEmpty()) {
            found.remove(dump.path());
        }
        if (found.isEmpty()) {
            MisplacedFiles.check(directory, subdirectory -> found(subdirectory, false));
            return;
        }
        if (found.size() > 1 && !saved && configuration.origin(Directives.APPENDONLY) == null) {
            throw new IOException("both the AOF " + found.get(0) + " and the dump file " + found.get(1)
                    + " exist, and either may be outdated: set appendonly as the old server had it, to yes for the AOF"
                    + " or to no for the dump file");
        }
        long keys = load(engine, DataFiles.at(found.get(0)), "move " + found.get(0) + " away");
        for (Path other : found.subList(1, found.size())) {
            // Not LOG.atLevel, because a program that embeds the server may have SLF4J 1.7.
            String message = "not loaded, since {} with {} keys takes precedence file={}";
            if (keys == 0) {
                LOG.warn(message, found.get(0), keys, other);
            } else {
                LOG.info(message, found.get(0), keys, other);
            }
            known.add(other, KnownFiles.Use.IGNORED);
        }
        known.add(found.get(0), KnownFiles.Use.LOADED);
    }

    /** Returns the loadable files in a directory, in order of precedence. */
    private List<Path> found(Path parent, boolean dumpFirst) throws IOException {
        List<Path> found = new ArrayList<>();
        Path appendOnly = DataFiles.appendOnly(
                parent, configuration.text(Directives.APPENDDIRNAME), configuration.text(Directives.APPENDFILENAME));
        if (appendOnly != null) {
            found.add(appendOnly);
        }
        Path file = parent.resolve(configuration.text(Directives.DBFILENAME));
        if (Files.exists(file)) {
            found.add(dumpFirst ? 0 : found.size(), file);
        }
        return found;
    }

    private void logOtherFiles() throws IOException {
        for (Path file : found(directory, false)) {
            if (known.addIfUnknown(file)) {
                LOG.warn(
                        "not loaded, since the data directory holds data already; to have it loaded, start with an"
                                + " empty directory as dir and this as load-rdb file={}",
                        file);
            }
        }
    }

    /** Loads the files and returns the resulting number of keys. */
    private long load(Engine engine, DataFiles files, String without) throws IOException {
        long started = Stopwatch.nanos();
        FileLoad load = new FileLoad(
                files,
                executor.get(),
                dump.readOptions(),
                new FileLoad.Rules(
                        configuration.isYes(Directives.AOF_TRUNCATED),
                        false,
                        without + " to start without its data",
                        "set aof-load-truncated yes to load what precedes",
                        "if that cannot be fixed, let a Redis server load the file and SAVE, and load its dump file"),
                loading,
                LoadSteps.startingAt(engine.clock().wallMillis()));
        LOG.info("importing data files from={}", files.named());
        Threads.call("load", Worker.STACK_BYTES, () -> {
            engine.load(load);
            return null;
        });
        long keys = engine.keyspace().state().allKeys();
        LOG.info(
                "data files loaded from={} keys={} commands={} millis={}",
                files.named(),
                keys,
                load.commands(),
                (Stopwatch.nanos() - started) / 1_000_000);
        return keys;
    }
}
