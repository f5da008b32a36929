package io.cairn.server.tool;

import java.util.ArrayList;
import java.util.List;

/**
 * Rows of text in left-aligned columns. A row may have fewer cells than others.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Table {
    private static final int GAP = 2;

    private final List<List<String>> rows = new ArrayList<>();
    private final List<Integer> widths = new ArrayList<>();

    /** Adds a row. */
    public void add(String... cells) {
        rows.add(List.of(cells));
        for (int i = 0; i < cells.length; i++) {
            if (i == widths.size()) {
                widths.add(0);
            }
            widths.set(i, Math.max(widths.get(i), cells[i].length()));
        }
    }

    /** Prints all rows. */
    public void print(Console console) {
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < row.size(); i++) {
                line.append(row.get(i))
                        .append(" ".repeat(widths.get(i) - row.get(i).length() + GAP));
            }
            console.line(line.toString().stripTrailing());
        }
    }
}
