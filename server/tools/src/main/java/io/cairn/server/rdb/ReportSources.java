package io.cairn.server.rdb;

import io.cairn.engine.inspect.StoppedDirectory;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.text.Units;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.restore.Expiring;
import io.cairn.server.backup.restore.Restorer;
import io.cairn.server.backup.restore.Target;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.backup.tool.KeyOptions;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.rdb.report.Survey;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.TemporaryDirectory;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Sends the keys of files, data directories, archives or a server to a survey. Each method returns what it has read. */
final class ReportSources {
    private static final RdbReadOptions OPTIONS = RdbScan.OPTIONS.withSkipUnsupported(true);

    private final Survey survey;
    private final TemporaryDirectory temporary;
    private final KeyOptions keys;
    private final Console console;
    private final Clock clock;
    private final Map<String, String> renamedCommands;

    ReportSources(
            Survey survey,
            TemporaryDirectory temporary,
            KeyOptions keys,
            Console console,
            Clock clock,
            Map<String, String> renamedCommands) {
        this.renamedCommands = renamedCommands;
        this.clock = clock;
        this.keys = keys;
        this.survey = survey;
        this.temporary = temporary;
        this.console = console;
    }

    /** Checks the headers of all files before it reads any. */
    List<String> read(List<String> arguments) throws IOException {
        List<String> sources = new ArrayList<>();
        for (String argument : arguments) {
            if (isArchive(argument) || StoppedDirectory.isDataDirectory(Path.of(argument))) {
                sources.add(argument);
            } else {
                RdbScan.files(List.of(Path.of(argument)), console).forEach(file -> sources.add(file.toString()));
            }
        }
        Set<String> seen = new HashSet<>();
        List<String> read = new ArrayList<>();
        for (String source : sources) {
            if (seen.add(identity(source))) {
                read(source);
                read.add(source);
            } else {
                console.say(source + " is given twice, and counts once");
            }
        }
        return read;
    }

    /** A URL or a pipe has no real path. */
    private static String identity(String source) throws IOException {
        Path path = Path.of(source);
        return Files.isRegularFile(path) || Files.isDirectory(path)
                ? path.toRealPath().toString()
                : source;
    }

    private static boolean isArchive(String source) {
        return Locations.isUrl(source) || Files.exists(Path.of(source, Archive.MARK));
    }

    private void read(String source) throws IOException {
        if (isArchive(source)) {
            readArchive(source);
        } else if (StoppedDirectory.isDataDirectory(Path.of(source))) {
            readDirectory(Path.of(source), source);
        } else {
            RdbScan.read(Path.of(source), survey.sink(), survey, OPTIONS, console);
        }
    }

    private void readDirectory(Path directory, String name) throws IOException {
        long walBytes;
        ProgressLine progress = progress(name);
        try (progress) {
            walBytes = StoppedDirectory.drain(directory, survey.sink());
        }
        if (walBytes > 0) {
            console.say("the report lacks the last " + Units.size(walBytes) + " of writes to " + name
                    + ", which are only in its WAL; to include them, start the server and report on that");
        }
    }

    private void readArchive(String location) throws IOException {
        Archive archive = keys.open(location);
        Path copy = Files.createTempDirectory(temporary.path(), "cairn-report");
        Interruption interruption = Interruption.runs(() -> console.say("interrupted; delete " + copy));
        try (interruption) {
            new Restorer(archive, clock, console::say, StepObserver.NONE)
                    .withRenamedCommands(renamedCommands)
                    .withDivergence(true)
                    .restore(
                            Target.LATEST,
                            base -> {
                                Configuration configuration = new Configuration();
                                ConfigFile.load(
                                        configuration,
                                        "--dir",
                                        copy.toAbsolutePath().toString(),
                                        "--databases",
                                        Integer.toString(base.databases()),
                                        "--cluster-enabled",
                                        base.slots() ? "yes" : "no");
                                return new EngineSettings(configuration).options();
                            },
                            Expiring.AS_IT_WAS);
            readDirectory(copy, location);
        } finally {
            LocalFiles.deleteRecursively(copy);
        }
    }

    /** Requests a snapshot. Unlike SCAN with a command per key, that is consistent and does not touch Cairn's caches. */
    List<String> read(ServerAddress server) throws IOException {
        ProgressLine progress = progress(server.name());
        try (progress;
                ServerSession session = server.connect()) {
            new RdbReader(session.snapshot(), OPTIONS).read(survey.sink(), survey);
        } catch (RefusedException e) {
            throw new ToolException(
                    server.name() + " refused to send a snapshot: " + e.error(),
                    "log in as a user who may run SYNC and REPLCONF, or export an RDB file and report on that",
                    e);
        }
        return List.of(server.name());
    }

    private ProgressLine progress(String source) {
        return new ProgressLine(
                console.messages(), () -> String.format(Locale.ROOT, "%,d keys  reading %s", survey.keys(), source));
    }
}
