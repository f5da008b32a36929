package io.cairn.server.backup.tool;

import io.cairn.server.backup.Archive;
import io.cairn.server.backup.LoggedUnit;
import io.cairn.server.backup.LoggedUnits;
import io.cairn.server.backup.Moments;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn-backup show}. */
@Command(
        name = "show",
        description =
                "Shows the commands around a recovery target. A restore with the same options stops at the marked line.",
        sortOptions = false)
final class ShowCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "ARCHIVE", description = "The archive directory")
    private Path archiveDir = Path.of("");

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--lines",
            paramLabel = "NUMBER",
            defaultValue = "10",
            description = "The number of commands or transactions to show on each side. Default: ${DEFAULT-VALUE}")
    private int lines;

    ShowCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        LoggedUnits found = LoggedUnits.around(
                Archive.open(archiveDir.toAbsolutePath().normalize()), target.target(console), Math.max(1, lines));
        found.notes().forEach(console::say);
        found.before().forEach(this::line);
        console.line(
                "---- --offset %d%s restores up to here",
                found.position(), found.timeline() == 0 ? "" : " --timeline " + found.timeline());
        found.after().forEach(this::line);
        return 0;
    }

    private void line(LoggedUnit unit) {
        console.line("%d  %s  db %d  %s", unit.end(), Moments.text(unit.millis()), unit.db(), unit.text());
    }
}
