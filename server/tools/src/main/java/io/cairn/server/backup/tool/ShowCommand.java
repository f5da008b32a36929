package io.cairn.server.backup.tool;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.restore.LoggedUnit;
import io.cairn.server.backup.restore.LoggedUnits;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.JsonOption;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The subcommand {@code cairn backup show}. */
@Command(
        name = "show",
        description =
                "Shows the commands around a recovery target. A restore with the same options stops at the marked line.",
        sortOptions = false)
@Examples({
    "cairn backup show /backup/cairn --before FLUSHALL",
    "cairn backup show /backup/cairn --until '10 minutes ago'"
})
final class ShowCommand implements Callable<Integer> {
    private final Console console;
    private final Clock clock;

    @Mixin
    private ArchiveParameter archive = new ArchiveParameter();

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--lines",
            paramLabel = "NUMBER",
            defaultValue = "10",
            description = "The number of commands or transactions to show on each side. Default: ${DEFAULT-VALUE}")
    private int lines;

    @Mixin
    private JsonOption json = new JsonOption();

    ShowCommand(Console console, Clock clock) {
        this.console = console;
        this.clock = clock;
    }

    @Override
    public Integer call() throws IOException {
        LoggedUnits found =
                LoggedUnits.around(archive.open(), target.target(console, clock), Math.max(1, lines), clock);
        found.notes().forEach(console::say);
        if (json.isSet()) {
            console.json(new Report(
                    found.position(), Math.max(1, found.timeline()), entries(found.before()), entries(found.after())));
            return 0;
        }
        found.before().forEach(this::line);
        console.line(
                "---- --offset %d%s restores up to here",
                found.position(), found.timeline() == 0 ? "" : " --timeline " + found.timeline());
        found.after().forEach(this::line);
        return 0;
    }

    private record Report(long offset, int timeline, List<Entry> before, List<Entry> after) {}

    private record Entry(long offset, Instant time, int db, String command) {}

    private static List<Entry> entries(List<LoggedUnit> units) {
        return units.stream()
                .map(unit -> new Entry(unit.end(), Instant.ofEpochMilli(unit.millis()), unit.db(), unit.text()))
                .toList();
    }

    private void line(LoggedUnit unit) {
        console.line("%d  %s  db %d  %s", unit.end(), Moments.text(unit.millis()), unit.db(), unit.text());
    }
}
