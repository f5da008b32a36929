package io.cairn.server.backup.tool;

import io.cairn.engine.directory.ClusterDataException;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.threads.Threads;
import io.cairn.server.backup.restore.ExportFrames;
import io.cairn.server.backup.restore.ExportOutput;
import io.cairn.server.backup.restore.ExportRequest;
import io.cairn.server.backup.restore.Exported;
import io.cairn.server.backup.restore.KeySelection;
import io.cairn.server.backup.restore.RestoredData;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.changes.History;
import io.cairn.server.config.Configuration;
import io.cairn.server.execution.Worker;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.KeyPattern;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.digest.KeyText;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The subcommand {@code cairn backup export}. */
@Command(
        name = "export",
        description = {
            "Exports keys from a running node, or from a data directory that is not in use, to a command file, an RDB"
                    + " file or a running server.",
            "All keys are read as of one replication offset. Only the listed keys are read, and those that begin like"
                    + " a pattern up to its first wildcard. The export prints the position from which cairn changes continues."
        },
        footer = {
            "",
            "On a running node, the user needs the command EXPORT, and gets only the keys that it may read.",
            "",
            "Only a --dump of all keys includes functions and expired keys. For the directory of a cluster"
                    + " node, or with more than 16 databases, pass the server's configuration with --config. That file,"
                    + " or the running node, also sets the dump-format.",
            "",
            "To send keys from one node to another, give the source and its login as a URI:"
                    + " cairn backup export redis://USER:PASSWORD@HOST:PORT --to-server -p 6380",
            "",
            "An export skips a hash if all its fields have expired. If the last field of a large hash expires"
                    + " while that hash is sent, its RENAME fails with 'no such key'."
        },
        exitCodeList = "3:Keys were listed, but none was found",
        sortOptions = false)
@Examples({
    "cairn backup export -p 6379 --keys 't:17:*' --dump tenant.rdb",
    "cairn backup export /var/lib/restored --keys-from lost.txt --to-server -p 6379",
    "cairn backup export 127.0.0.1:6379 --keys 'cart:*' --keys 'order:*' --to-server -p 6380"
})
final class ExportCommand implements Callable<Integer> {
    /** A node sends something every second, but not while it flushes its memtables for the checkpoint. */
    private static final int SOURCE_TIMEOUT_MILLIS = 600_000;

    private final Console console;
    private boolean isSourceTheTarget;
    private @Nullable KeyList listed;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "SOURCE",
            description = "A data directory, or a running node as HOST:PORT or as a redis:// or rediss:// URI. Default:"
                    + " the node given by --host and --port. With --to-server, those options and the login"
                    + " apply only to the target")
    private @Nullable String source;

    @Option(
            names = "--keys",
            paramLabel = "PATTERN",
            converter = KeyPattern.Converter.class,
            description = "The keys to export, as a pattern of KEYS. \\xNN stands for a byte. It can be repeated."
                    + " Default: all")
    private List<KeyPattern> patterns = new ArrayList<>();

    @Option(
            names = "--keys-from",
            paramLabel = "FILE",
            description = "A file with the names of keys to export, one per line. A line in double quotes can have"
                    + " escape sequences, such as \\xff, and spaces at its ends")
    private @Nullable Path list;

    @Option(
            names = "--commands",
            paramLabel = "FILE",
            description = "Write a new command file, for cairn load or redis-cli --pipe")
    private @Nullable Path commands;

    @Option(
            names = "--dump",
            paramLabel = "FILE",
            description = "Write a new RDB file, which Redis and Valkey can load")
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
        if ((commands == null ? 0 : 1) + (dump == null ? 0 : 1) + (toServer ? 1 : 0) != 1) {
            throw new IllegalArgumentException("specify exactly one of --commands, --dump and --to-server");
        }
        if (!toServer && server.database().isPresent()) {
            throw new IllegalArgumentException("the database of --uri applies only to --to-server");
        }
        Path file = commands == null ? dump : commands;
        ExportRequest request =
                new ExportRequest(dump != null, server.database().isPresent(), selection());
        ServerAddress node = node();
        if (file != null && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException("file " + file + " already exists");
        }
        if (node != null) {
            isSourceTheTarget = toServer && isTarget(node);
            if (isSourceTheTarget && server.database().isEmpty()) {
                throw sameNode();
            }
            return export(output -> receive(node, request, output), file, false);
        }
        Configuration configuration = data.of(Path.of(Objects.requireNonNull(source)));
        return Threads.call("export", Worker.STACK_BYTES, () -> {
            try (RestoredData from = open(configuration)) {
                return export(
                        output -> from.export(
                                request, output, state -> History.after(state).toString()),
                        file,
                        true);
            }
        });
    }

    private KeySelection selection() throws IOException {
        listed = list == null ? null : KeyList.read(list);
        return new KeySelection(
                (patterns.isEmpty() && list == null ? List.of(KeyPattern.ALL) : patterns)
                        .stream().map(KeyPattern::bytes).toList(),
                listed == null ? List.of() : listed.names());
    }

    /** Returns the node to read, or null if the source is a directory. */
    private @Nullable ServerAddress node() throws IOException {
        String text = source;
        if (text == null) {
            if (toServer) {
                throw new IllegalArgumentException("--to-server needs a source: a data directory or HOST:PORT");
            }
            return server;
        }
        boolean isUri = text.matches("(?is)(redis|valkey)s?://.*");
        if (!isUri && Locations.isUrl(text)) {
            throw new ToolException(
                    "export reads a node or a data directory, not an archive",
                    "restore the archive first, and export from there");
        }
        if (!isUri && (!text.matches("[^@/]+:[0-9]+") || Files.exists(Path.of(text)))) {
            return null;
        }
        try {
            return ServerAddress.parse(text, toServer ? server.login().anonymous() : server.login());
        } catch (TypeConversionException e) {
            throw new IllegalArgumentException("invalid source: " + e.getMessage(), e);
        }
    }

    /** An export of a database into itself would undo the writes that it receives meanwhile. */
    private boolean isTarget(ServerAddress node) {
        try {
            return server.name().endsWith(":" + node.port())
                    && !Collections.disjoint(
                            List.of(InetAddress.getAllByName(node.host())),
                            List.of(InetAddress.getAllByName(server.host())));
        } catch (UnknownHostException e) {
            return false; // the connection reports it
        }
    }

    private ToolException sameNode() {
        return new ToolException(
                "the source and the target are both " + server.name(), "give another server or database as the target");
    }

    private RestoredData open(Configuration configuration) throws IOException {
        try {
            return RestoredData.open(configuration);
        } catch (ClusterDataException e) {
            throw new ToolException(
                    "data directory " + source + " belongs to a cluster node",
                    "pass a configuration file that has cluster-enabled yes with --config",
                    e);
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("is in use by a running")) {
                throw new ToolException(
                        "data directory " + source + " is in use by a running instance",
                        "give the node's HOST:PORT instead",
                        e);
            }
            throw e;
        }
    }

    private static Exported receive(ServerAddress node, ExportRequest request, ExportOutput output) throws IOException {
        try (ServerSession session = node.connect()) {
            session.timeout(SOURCE_TIMEOUT_MILLIS);
            session.send(request.command());
            Exported result = null;
            while (result == null) {
                result = ExportFrames.replay(frame(session, node), output);
            }
            return result;
        }
    }

    private static List<Object> frame(ServerSession session, ServerAddress node) throws IOException {
        try {
            return session.receiveAll();
        } catch (RefusedException e) {
            if (e.error().startsWith("ERR unknown command")) {
                throw new ToolException(node.name() + " does not have EXPORT", "connect to Cairn 2.0 or later", e);
            }
            throw e.from(node.name());
        }
    }

    private interface Source {
        Exported writeTo(ExportOutput output) throws IOException;
    }

    private int export(Source from, @Nullable Path file, boolean isOfDirectory) throws IOException {
        Exported result = file == null ? send(from) : write(from, file);
        OptionalInt target = server.database();
        if (json.isSet()) {
            console.json(result);
        } else {
            String where =
                    file != null ? "in " + file : target.isPresent() ? "sent to database " + target.getAsInt() : "sent";
            console.line(
                    "%,d keys %s%s", result.keys(), where, isOfDirectory ? "" : ", as of offset " + result.offset());
            if (result.position() != null) {
                console.line("the change feed continues at the position %s", result.position());
            }
        }
        if (result.missing() > 0) {
            console.say(result.missing() + " of the keys in " + list + " do not exist");
        }
        if (result.expired() > 0) {
            console.say(result.expired() + " keys were skipped because they have expired"
                    + (isOfDirectory ? "; restore with --expired shifted or --expired kept to export them" : ""));
        }
        boolean isNoneFound = result.missing() > 0 && result.keys() + result.expired() == 0;
        return isNoneFound ? ExitStatus.PROBLEM_FOUND : ExitStatus.SUCCESS;
    }

    private Exported send(Source from) throws IOException {
        try (ServerSession connection = server.connect()) {
            Exported sent = from.writeTo(new ServerOutput(connection));
            connection.awaitAnswers();
            return sent;
        }
    }

    /**
     * The file gets its name only when it is complete and durable, because a truncated command file looks valid. Its
     * temporary name is unique, so that two exports to the same name never write into one file.
     */
    private Exported write(Source from, Path file) throws IOException {
        Path unfinished = file.resolveSibling(file.getFileName() + "." + UUID.randomUUID() + ".unfinished");
        Interruption cleanup = Interruption.runs(() -> deleteAtExit(unfinished));
        try (cleanup) {
            Exported exported;
            try (FileChannel channel = LocalFiles.create(unfinished)) {
                OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
                exported = from.writeTo(new FileOutput(out));
                out.flush();
                channel.force(true);
            }
            Files.move(unfinished, file);
            LocalFiles.sync(file.toAbsolutePath().resolveSibling(""));
            return exported;
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private void deleteAtExit(Path unfinished) {
        try {
            Files.deleteIfExists(unfinished);
        } catch (IOException e) {
            console.say("cannot delete " + unfinished + ": " + e.getMessage());
        }
    }

    /** Shows the messages of an export. */
    private abstract class ToolOutput implements ExportOutput {
        @Override
        public void note(String text) {
            console.say(text);
        }

        @Override
        public void missing(byte[] name) {
            console.say(Objects.requireNonNull(listed).place(name) + ": no key has the name " + KeyText.of(name));
        }
    }

    private final class FileOutput extends ToolOutput {
        private final OutputStream out;

        FileOutput(OutputStream out) {
            this.out = out;
        }

        @Override
        public void select(int db) throws IOException {
            out.write(RequestEncoder.encode("SELECT", Integer.toString(db)));
        }

        @Override
        public void command(byte[]... args) throws IOException {
            RequestEncoder.write(out, args);
        }

        @Override
        public void rdb(byte[] bytes) throws IOException {
            out.write(bytes);
        }
    }

    private final class ServerOutput extends ToolOutput {
        private final ServerSession connection;
        private final OptionalInt target = server.database(); // if it is empty, each key keeps its database

        ServerOutput(ServerSession connection) {
            this.connection = connection;
        }

        @Override
        public void databases(List<Integer> withKeys) throws IOException {
            if (withKeys.size() > 1) {
                throw new ToolException(
                        "the URI names database " + target.getAsInt() + ", but the keys are in the databases "
                                + withKeys,
                        "remove the database from the URI so that each key keeps its own, or narrow --keys");
            }
            if (isSourceTheTarget && withKeys.contains(target.getAsInt())) {
                throw sameNode();
            }
        }

        /** It waits for the reply, because after a refused SELECT the keys would replace those of another database. */
        @Override
        public void select(int db) throws IOException {
            connection.awaitAnswers();
            connection.call("SELECT", Integer.toString(target.orElse(db)));
        }

        @Override
        public void command(byte[]... args) throws IOException {
            connection.sendOneOfMany(args);
        }

        @Override
        public void confirm() throws IOException {
            connection.awaitAnswers();
        }

        @Override
        public void rdb(byte[] bytes) throws IOException {
            throw new IOException("the source has sent RDB data instead of commands");
        }
    }
}
