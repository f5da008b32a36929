package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.report.Svg;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.DoubleUnaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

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
    private static final int PANEL = 400;
    private static final int LEFT = 74;
    private static final int WIDTH = 312;
    private static final int TOP = 34;
    private static final int HEIGHT = 200;

    private final Map<String, NavigableMap<Double, Point>> series = new LinkedHashMap<>();
    private final Svg svg = new Svg();

    /** The uniform GETs of one server at one ratio of data to memory. */
    record Point(String server, double ratio, double perSecond, double readBytes) {}

    private ScaleChart() {}

    static void record(Path data, Point point) throws IOException {
        String line = text("%s\t%.4f\t%.0f\t%.0f%n", point.server, point.ratio, point.perSecond, point.readBytes);
        Files.writeString(data.resolve(POINTS), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the chart of all points that have been recorded in a directory. */
    static String draw(Path data) throws IOException {
        ScaleChart chart = new ScaleChart();
        for (String line : Files.readAllLines(data.resolve(POINTS))) {
            String[] cells = line.split("\t", -1);
            Point point = new Point(
                    cells[0], Double.parseDouble(cells[1]), Double.parseDouble(cells[2]), Double.parseDouble(cells[3]));
            chart.series
                    .computeIfAbsent(point.server, server -> new TreeMap<>())
                    .put(point.ratio, point);
        }
        return chart.draw();
    }

    private String draw() {
        panel(0, "Uniform GETs per second", Point::perSecond);
        panel(PANEL, "KB read from disk per GET", point -> point.readBytes / 1000);
        int index = 0;
        for (String server : series.keySet()) {
            int x = LEFT + 110 * index;
            svg.add("<circle cx='%d' cy='291' r='4' fill='%s'/>", x, Svg.color(index++));
            svg.text(x + 10, 295, "start", Character.toUpperCase(server.charAt(0)) + server.substring(1));
        }
        return svg.document(800, 305);
    }

    /** Draws a panel whose vertical axis is logarithmic if the values call for that, and otherwise starts at 0. */
    private void panel(int offset, String title, ToDoubleFunction<Point> value) {
        DoubleSummaryStatistics range = points().mapToDouble(value).summaryStatistics();
        double max = Math.max(1, range.getMax());
        boolean isLogarithmic = range.getMin() >= 1 && max > 10 * range.getMin();
        List<Double> ticks = isLogarithmic ? logarithmicTicks(range.getMin(), max) : linearTicks(max);
        DoubleUnaryOperator scale = isLogarithmic ? Math::log : DoubleUnaryOperator.identity();
        double low = scale.applyAsDouble(ticks.get(0));
        double high = scale.applyAsDouble(ticks.get(ticks.size() - 1));
        DoubleUnaryOperator y = number -> TOP + HEIGHT * (high - scale.applyAsDouble(number)) / (high - low);

        int left = offset + LEFT;
        svg.title(left, 18, title);
        for (double tick : ticks) {
            double at = y.applyAsDouble(tick);
            svg.add("<path d='M%d %.1fh%d' stroke='#ddd'/>", left, at, WIDTH);
            svg.text(left - 6, at + 4, "end", label(tick));
        }
        for (double tick : TICKS) {
            svg.text(left + x(tick), TOP + HEIGHT + 17, "middle", label(tick));
        }
        svg.text(left + WIDTH / 2.0, TOP + HEIGHT + 35, "middle", "ratio of data to memory");
        int index = 0;
        for (NavigableMap<Double, Point> points : series.values()) {
            String color = Svg.color(index++);
            StringJoiner line = new StringJoiner(" ");
            for (Point point : points.values()) {
                double atX = left + x(point.ratio);
                double atY = y.applyAsDouble(value.applyAsDouble(point));
                svg.add("<circle cx='%.1f' cy='%.1f' r='3' fill='%s'/>", atX, atY, color);
                line.add(text("%.1f,%.1f", atX, atY));
            }
            svg.add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", line, color);
        }
    }

    private Stream<Point> points() {
        return series.values().stream().flatMap(points -> points.values().stream());
    }

    private double x(double ratio) {
        DoubleSummaryStatistics range = DoubleStream.concat(
                        points().mapToDouble(Point::ratio), TICKS.stream().mapToDouble(Double::doubleValue))
                .summaryStatistics();
        return 8 + (WIDTH - 16) * Math.log(ratio / range.getMin()) / Math.log(range.getMax() / range.getMin());
    }

    /** Returns the numbers of the sequence 1, 3, 10, 30, ... that enclose a range. */
    private static List<Double> logarithmicTicks(double min, double max) {
        List<Double> ticks = new ArrayList<>();
        for (int i = 0; ticks.isEmpty() || ticks.get(ticks.size() - 1) < max; i++) {
            double tick = Math.pow(10, Math.floorDiv(i, 2)) * (i % 2 == 0 ? 1 : 3);
            if (tick <= min) {
                ticks.clear();
            }
            ticks.add(tick);
        }
        return ticks;
    }

    private static List<Double> linearTicks(double max) {
        double power = Math.pow(10, Math.floor(Math.log10(max)));
        double step = max / power > 5 ? 2 * power : max / power > 2 ? power : power / 2;
        return IntStream.rangeClosed(0, (int) Math.ceil(max / step))
                .mapToObj(i -> i * step)
                .toList();
    }

    private static String label(double number) {
        return new DecimalFormat("#,##0.##", DecimalFormatSymbols.getInstance(Locale.ROOT)).format(number);
    }
}
