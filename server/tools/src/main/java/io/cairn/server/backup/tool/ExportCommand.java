package io.cairn.server.backup.tool;

import io.cairn.engine.directory.ClusterDataException;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.threads.Threads;
import io.cairn.server.backup.restore.RestoredData;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.execution.Worker;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn backup export}. */
@Command(
        name = "export",
        description =
                "Exports keys from a data directory that is not in use, such as a restored one, to a command file, an RDB file or a running server.",
        sortOptions = false)
@Examples({
    "cairn backup export /var/lib/restored --keys 'cart:*' --to-server -p 6379",
    "cairn backup export /var/lib/restored --dump dump.rdb"
})
final class ExportCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "DIR", description = "The data directory")
    private String directory = "";

    @Option(
            names = "--keys",
            paramLabel = "PATTERN",
            defaultValue = "*",
            description = "The keys to export, as a pattern of KEYS. Default: all")
    private String pattern = "*";

    @Option(
            names = "--commands",
            paramLabel = "FILE",
            description = "Write a new command file, for cairn load or redis-cli --pipe")
    private @Nullable Path commands;

    @Option(
            names = "--dump",
            paramLabel = "FILE",
            description = "Write all keys to a new RDB file, which Redis and Valkey can load")
    private @Nullable Path dump;

    @Option(
            names = "--to-server",
            description = "Send the keys to the server given by --host and --port, replacing keys of the same name."
                    + " Each key keeps its database, unless --uri ends in /DATABASE. All keys then go there, and they"
                    + " must come from one database")
    private boolean toServer;

    @Mixin
    private DataOptions data = new DataOptions();

    @Mixin
    private ServerAddress server = ServerAddress.withDatabase();

    @Mixin
    private JsonOption json = new JsonOption();

    ExportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (Locations.isUrl(directory)) {
            throw new ToolException(
                    "export reads a data directory, not an archive",
                    "restore the archive first, and export from there");
        }
        Path commandFile = commands;
        Path dumpFile = dump;
        if ((commandFile == null ? 0 : 1) + (dumpFile == null ? 0 : 1) + (toServer ? 1 : 0) != 1) {
            throw new IllegalArgumentException("specify exactly one of --commands, --dump and --to-server");
        }
        if (dumpFile != null && !pattern.equals("*")) {
            throw new IllegalArgumentException("--dump exports all keys and cannot be combined with --keys");
        }
        if (!toServer && server.database().isPresent()) {
            throw new IllegalArgumentException("the database of --uri applies only to --to-server");
        }
        Path file = commandFile == null ? dumpFile : commandFile;
        if (file != null && Files.exists(file)) {
            throw new IOException("file " + file + " already exists");
        }
        Configuration configuration = data.of(Path.of(directory));
        return Threads.call("export", Worker.STACK_BYTES, () -> {
            try (RestoredData from = open(configuration)) {
                if (dumpFile != null) {
                    report(new RestoredData.Exported(from.dump(dumpFile.toAbsolutePath()), 0), "in " + dumpFile);
                } else if (commandFile != null) {
                    report(write(from, commandFile), "in " + commandFile);
                } else {
                    send(from);
                }
                if (pattern.equals("*")) {
                    sayWhatIsOmitted(from, configuration);
                }
                return 0;
            }
        });
    }

    private void send(RestoredData from) throws IOException {
        byte[] keys = pattern.getBytes(StandardCharsets.UTF_8);
        OptionalInt target = server.database();
        if (target.isPresent()) {
            List<Integer> databases = from.databasesWith(keys);
            if (databases.size() > 1) {
                throw new ToolException(
                        "the URI names database " + target.getAsInt() + ", but the keys are in the databases "
                                + databases,
                        "remove the database from the URI so that each key keeps its own, or narrow --keys");
            }
        }
        try (ServerSession connection = server.connect()) {
            RestoredData.Exported sent = from.each(keys, target, connection::sendOneOfMany, connection::awaitAnswers);
            connection.awaitAnswers();
            report(sent, target.isPresent() ? "sent to database " + target.getAsInt() : "sent");
        }
    }

    private void sayWhatIsOmitted(RestoredData from, Configuration configuration) {
        if (dump == null && from.hasLibraries()) {
            console.say("function libraries were not exported; --dump includes them");
        }
        if ((dump == null || !configuration.isYes(Directives.RDB_SEARCH_INDEXES)) && from.hasIndexes()) {
            console.say(
                    "search indexes were not exported; --dump includes them if --config has rdb-search-indexes yes");
        }
    }

    private RestoredData open(Configuration configuration) throws IOException {
        try {
            return RestoredData.open(configuration);
        } catch (ClusterDataException e) {
            throw new ToolException(
                    "data directory " + directory + " belongs to a cluster node",
                    "pass a configuration file that has cluster-enabled yes with --config",
                    e);
        }
    }

    /** The file gets its name only when it is complete, because a truncated command file looks valid. */
    private RestoredData.Exported write(RestoredData from, Path file) throws IOException {
        Path unfinished = file.resolveSibling(file.getFileName() + ".unfinished");
        try {
            RestoredData.Exported exported;
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(unfinished))) {
                exported = from.each(
                        pattern.getBytes(StandardCharsets.UTF_8),
                        OptionalInt.empty(),
                        args -> RequestEncoder.write(out, args),
                        out);
            }
            Files.move(unfinished, file);
            return exported;
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private void report(RestoredData.Exported exported, String where) {
        if (json.isSet()) {
            console.json(exported);
        } else {
            console.line("%,d keys %s", exported.keys(), where);
        }
        if (exported.expired() > 0) {
            console.say(exported.expired() + " keys were skipped because they have expired; restore with --expired"
                    + " shifted or --expired kept to export them");
        }
    }
}
