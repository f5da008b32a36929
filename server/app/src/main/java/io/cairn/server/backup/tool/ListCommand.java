package io.cairn.server.backup.tool;

import io.cairn.server.backup.Archive;
import io.cairn.server.backup.Catalog;
import io.cairn.server.backup.Manifest;
import io.cairn.server.backup.Moments;
import io.cairn.server.backup.Timeline;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn-backup list}. */
@Command(name = "list", description = "Lists the base backups, oldest first, and the time ranges that can be restored.")
final class ListCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "ARCHIVE", description = "The archive directory")
    private Path archiveDir = Path.of("");

    ListCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        Catalog catalog = Catalog.read(Archive.open(archiveDir.toAbsolutePath().normalize()));
        console.line("%-31s %13s %12s %16s  %s", "base", "keys", "size", "offset", "version");
        for (Manifest base : catalog.bases()) {
            console.line(
                    "%-31s %,13d %12s %16d  %s",
                    base.name(), base.keys(), Console.size(base.bytes()), base.offset(), base.version());
        }
        for (Timeline timeline : catalog.timelines()) {
            console.line(
                    "%s from %s to %s, offset %d to %d%s",
                    timeline.bases().isEmpty() ? "no base backup for the WAL" : "any moment",
                    Moments.text(timeline.fromMillis()),
                    Moments.text(timeline.toMillis()),
                    timeline.from(),
                    timeline.to(),
                    catalog.timelines().size() == 1 ? "" : " (timeline " + catalog.number(timeline) + ")");
        }
        catalog.warnings().forEach(console::say);
        catalog.requireReadable();
        return 0;
    }
}
