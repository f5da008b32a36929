package io.cairn.server.backup.tool;

import io.cairn.server.backup.Archive;
import io.cairn.server.backup.Timeline;
import io.cairn.server.backup.Verification;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn-backup verify}. */
@Command(
        name = "verify",
        description = "Checks every file against its checksum, and reports each one that is corrupt or missing.")
final class VerifyCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "ARCHIVE", description = "The archive directory")
    private Path archiveDir = Path.of("");

    VerifyCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        Archive archive = Archive.open(archiveDir.toAbsolutePath().normalize());
        Verification found = Verification.of(archive);
        found.strayFiles().forEach(file -> console.say("ignored " + file + ", which is not part of the archive"));
        found.catalog().warnings().forEach(console::say);
        found.faults().forEach(console::say);
        if (!found.faults().isEmpty()) {
            return 1;
        }
        List<Timeline> timelines = found.catalog().timelines();
        console.line(
                "%,d files are intact, %s; the archive reaches %s",
                found.files(),
                Console.size(found.bytes()),
                timelines.get(timelines.size() - 1).end());
        return 0;
    }
}
