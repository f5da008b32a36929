package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.report.LineChart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws the throughput and the bytes read per GET against the ratio of data to memory, as SVG.
 *
 * <p>The points accumulate in a file beside the datasets, so that separate runs contribute to one chart. A later point
 * replaces an earlier one with the same server and ratio.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ScaleChart {
    private static final String POINTS = "points.tsv";
    private static final List<Double> TICKS = List.of(0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 30.0);

    /** The uniform GETs of one server at one ratio of data to memory. */
    record Point(String server, double ratio, double perSecond, double readBytes) {}

    private ScaleChart() {}

    static void record(Path data, Point point) throws IOException {
        String line = text("%s\t%.4f\t%.0f\t%.0f%n", point.server, point.ratio, point.perSecond, point.readBytes);
        Files.writeString(data.resolve(POINTS), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the chart of all points that have been recorded in a directory. */
    static String draw(Path data) throws IOException {
        List<LineChart.Point> rates = new ArrayList<>();
        List<LineChart.Point> reads = new ArrayList<>();
        for (String line : Files.readAllLines(data.resolve(POINTS))) {
            String[] cells = line.split("\t", -1);
            double ratio = Double.parseDouble(cells[1]);
            rates.add(new LineChart.Point(cells[0], ratio, Double.parseDouble(cells[2])));
            reads.add(new LineChart.Point(cells[0], ratio, Double.parseDouble(cells[3]) / 1000));
        }
        LineChart chart = new LineChart("ratio of data to memory", TICKS, Math::log);
        chart.panel(0, "Uniform GETs per second", rates);
        chart.panel(1, "KB read from disk per GET", reads);
        return chart.document();
    }
}
