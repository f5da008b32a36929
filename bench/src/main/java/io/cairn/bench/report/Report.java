package io.cairn.bench.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;

/**
 * The report of one run: its setup, notes, tables and charts.
 *
 * <p>The HTML file embeds the data as JSON, the script that draws it, and the charting library.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Report {
    private static final String CHART_LIBRARY = "META-INF/resources/webjars/chart.js/";
    private static final Gson JSON =
            new GsonBuilder().serializeSpecialFloatingPointValues().create();

    private final String title;
    private final Map<String, String> facts = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private final List<ResultTable> tables = new ArrayList<>();
    private final List<Chart> charts = new ArrayList<>();

    /** Creates a report with the current date and machine. */
    public Report(String title) {
        this.title = title;
        fact(
                "date",
                DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT)
                        .format(ZonedDateTime.now(ZoneOffset.UTC)));
        fact("machine", Machine.describe());
    }

    /** Records one property of the setup. */
    public Report fact(String name, Object value) {
        facts.put(name, String.valueOf(value));
        return this;
    }

    /** Adds a note on how to interpret the results. */
    public Report note(String text) {
        notes.add(text);
        return this;
    }

    /** Adds a table. */
    public Report table(ResultTable table) {
        tables.add(table);
        return this;
    }

    /** Adds a chart. */
    public Report chart(Chart chart) {
        charts.add(chart);
        return this;
    }

    private void print(PrintWriter out) {
        out.println(title);
        facts.forEach((name, value) -> out.println("  " + name + ": " + value));
        tables.forEach(table -> out.print("\n" + table));
        if (!notes.isEmpty()) {
            out.println();
        }
        notes.forEach(note -> out.println("* " + note));
        out.flush();
    }

    /** Writes the HTML file, then prints the results and the file's path. */
    public void publish(Path file, PrintWriter out) throws IOException {
        write(file);
        print(out);
        out.println("\n" + file.toAbsolutePath());
        out.flush();
    }

    /** Writes the HTML file. */
    public void write(Path file) throws IOException {
        String page = resource("io/cairn/bench/report/report.html")
                .replace("@DATA@", JSON.toJson(new Page(title, facts, notes, pages(), charts)))
                .replace("@LIBRARY@", resource(chartLibrary()));
        Files.writeString(file, page);
    }

    private List<TablePage> pages() {
        return tables.stream()
                .map(table -> new TablePage(table.title(), table.header(), table.rows()))
                .toList();
    }

    private static String chartLibrary() throws IOException {
        Properties properties = new Properties();
        try (InputStream in =
                Report.class.getClassLoader().getResourceAsStream("io/cairn/bench/report/library.properties")) {
            properties.load(in);
        }
        return CHART_LIBRARY + properties.getProperty("version") + "/dist/chart.umd.js";
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = Report.class.getClassLoader().getResourceAsStream(name)) {
            if (in == null) {
                throw new FileNotFoundException("no " + name + " on the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private record Page(
            String title, Map<String, String> facts, List<String> notes, List<TablePage> tables, List<Chart> charts) {}

    private record TablePage(String title, List<String> header, List<List<String>> rows) {}
}
