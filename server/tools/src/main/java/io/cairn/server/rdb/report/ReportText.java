package io.cairn.server.rdb.report;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Table;
import java.util.Locale;

/**
 * Prints a report for a terminal.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReportText {
    private ReportText() {}

    /** Prints all sections. */
    public static void print(Report report, Console console) {
        for (Section section : Section.of(report)) {
            Table table = new Table();
            if (!section.columns().isEmpty()) {
                console.line("");
                console.line(section.title());
                table.add(section.columns().stream()
                        .map(name -> name.toUpperCase(Locale.ROOT))
                        .toArray(String[]::new));
            }
            section.rows().forEach(row -> table.add(row.toArray(String[]::new)));
            table.print(console);
        }
    }
}
