package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A text table. The first column is left-aligned and the others are right-aligned.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ResultTable {
    private final String title;
    private final List<String> header;
    private final List<List<String>> rows = new ArrayList<>();

    /** Creates a table without rows. */
    public ResultTable(String title, String... header) {
        this.title = title;
        this.header = List.of(header);
    }

    /** Adds a row, which must have as many cells as the header. */
    public ResultTable row(List<String> cells) {
        if (cells.size() != header.size()) {
            throw new IllegalArgumentException(cells.size() + " cells under a header of " + header.size());
        }
        rows.add(List.copyOf(cells));
        return this;
    }

    /** Adds a row, in which a list stands for several cells. */
    public ResultTable row(Object... cells) {
        return row(Stream.of(cells)
                .flatMap(cell -> cell instanceof List<?> several ? several.stream() : Stream.of(cell))
                .map(String::valueOf)
                .toList());
    }

    String title() {
        return title;
    }

    List<String> header() {
        return header;
    }

    List<List<String>> rows() {
        return rows;
    }

    /** Formats the table as Markdown, without its title. */
    public String markdown() {
        StringBuilder text = new StringBuilder(markdownRow(header) + "|---".repeat(header.size()) + "|\n");
        rows.forEach(row -> text.append(markdownRow(row)));
        return text.toString();
    }

    private static String markdownRow(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    /** Formats the table in aligned columns. */
    @Override
    public String toString() {
        int[] widths = new int[header.size()];
        measure(widths, header);
        rows.forEach(row -> measure(widths, row));
        StringBuilder text = new StringBuilder(title).append('\n');
        append(text, widths, header);
        rows.forEach(row -> append(text, widths, row));
        return text.toString();
    }

    private static void measure(int[] widths, List<String> row) {
        for (int i = 0; i < widths.length; i++) {
            widths[i] = Math.max(widths[i], row.get(i).length());
        }
    }

    private static void append(StringBuilder text, int[] widths, List<String> row) {
        StringBuilder line = new StringBuilder(" ");
        for (int i = 0; i < widths.length; i++) {
            String padding = " ".repeat(widths[i] - row.get(i).length());
            line.append(' ');
            line.append(i == 0 ? row.get(i) + padding : padding + row.get(i)).append(' ');
        }
        text.append(line.toString().stripTrailing()).append('\n');
    }
}
