package io.cairn.bench.report;

import static io.cairn.bench.report.Text.text;

import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An SVG image with two panels, which have one line per server.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class LineChart {
    private static final int PANEL = 400;
    private static final int LEFT = 74;
    private static final int WIDTH = 312;
    private static final int TOP = 34;
    private static final int HEIGHT = 200;

    private final String xTitle;
    private final List<Double> xTicks;
    private final DoubleUnaryOperator xScale;
    private final Set<String> servers = new LinkedHashSet<>();
    private final Svg svg = new Svg();

    /** A value, which replaces an earlier one with the same server and x. */
    public record Point(String server, double x, double y) {}

    /** Creates an empty image, whose horizontal axes have at least two ticks. */
    public LineChart(String xTitle, List<Double> xTicks, DoubleUnaryOperator xScale) {
        this.xTitle = xTitle;
        this.xTicks = xTicks;
        this.xScale = xScale;
    }

    /** Adds the legend, and returns the image. */
    public String document() {
        int index = 0;
        for (String server : servers) {
            int x = LEFT + 110 * index;
            svg.add("<circle cx='%d' cy='291' r='4' fill='%s'/>", x, Svg.color(index++));
            svg.text(x + 10, 295, "start", Character.toUpperCase(server.charAt(0)) + server.substring(1));
        }
        return svg.document(800, 305);
    }

    /** Draws a panel whose vertical axis is logarithmic if the values call for that, and otherwise starts at 0. */
    public void panel(int column, String title, List<Point> points) {
        Map<String, Map<Double, Point>> series = new LinkedHashMap<>();
        for (Point point : points) {
            servers.add(point.server);
            series.computeIfAbsent(point.server, server -> new TreeMap<>()).put(point.x, point);
        }
        DoubleUnaryOperator x = horizontal(points);
        DoubleSummaryStatistics range = series.values().stream()
                .flatMap(line -> line.values().stream())
                .mapToDouble(Point::y)
                .summaryStatistics();
        double max = Math.max(1, range.getMax());
        boolean isLogarithmic = range.getMin() >= 1 && max > 10 * range.getMin();
        List<Double> ticks = isLogarithmic ? logarithmicTicks(range.getMin(), max) : linearTicks(max);
        DoubleUnaryOperator scale = isLogarithmic ? Math::log : DoubleUnaryOperator.identity();
        double low = scale.applyAsDouble(ticks.get(0));
        double high = scale.applyAsDouble(ticks.get(ticks.size() - 1));
        DoubleUnaryOperator y = number -> TOP + HEIGHT * (high - scale.applyAsDouble(number)) / (high - low);

        int left = column * PANEL + LEFT;
        svg.title(left, 18, title);
        for (double tick : ticks) {
            double at = y.applyAsDouble(tick);
            svg.add("<path d='M%d %.1fh%d' stroke='#ddd'/>", left, at, WIDTH);
            svg.text(left - 6, at + 4, "end", label(tick));
        }
        for (double tick : xTicks) {
            svg.text(left + x.applyAsDouble(tick), TOP + HEIGHT + 17, "middle", label(tick));
        }
        svg.text(left + WIDTH / 2.0, TOP + HEIGHT + 35, "middle", xTitle);
        int index = 0;
        for (String server : servers) {
            String color = Svg.color(index++);
            StringJoiner line = new StringJoiner(" ");
            for (Point point : series.getOrDefault(server, Map.of()).values()) {
                double atX = left + x.applyAsDouble(point.x);
                double atY = y.applyAsDouble(point.y);
                svg.add("<circle cx='%.1f' cy='%.1f' r='3' fill='%s'/>", atX, atY, color);
                line.add(text("%.1f,%.1f", atX, atY));
            }
            svg.add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", line, color);
        }
    }

    private DoubleUnaryOperator horizontal(List<Point> points) {
        Spread range = Spread.of(
                Stream.concat(points.stream().map(Point::x), xTicks.stream()).toList(), xScale::applyAsDouble);
        return x -> 8 + (WIDTH - 16) * (xScale.applyAsDouble(x) - range.min()) / (range.max() - range.min());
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
