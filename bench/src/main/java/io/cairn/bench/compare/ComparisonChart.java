package io.cairn.bench.compare;

import io.cairn.bench.report.Svg;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws a comparison as SVG: throughput and CPU time for each workload without a fixed rate, and latency and resident
 * memory for each with one. Every bar starts at 0 and is labelled with its value.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ComparisonChart {
    private static final int PANEL = 440;
    private static final int MARGIN = 10;
    private static final int LABEL = 170;
    private static final int BAR = 195;
    private static final int ROW = 14;
    private static final int GAP = 8;
    private static final int CHARACTER = 7;

    private final List<String> servers;
    private final Svg svg = new Svg();

    /** One bar per server; NaN omits a bar. */
    private record Group(String label, Figure figure, List<Double> values) {
        double max() {
            return values.stream().filter(Double::isFinite).reduce(0.0, Math::max);
        }
    }

    private ComparisonChart(List<String> servers) {
        this.servers = servers;
    }

    static String draw(List<String> servers, List<Results> workloads) {
        return new ComparisonChart(servers).draw(workloads);
    }

    private String draw(List<Results> workloads) {
        int y = legend();
        List<Group> rates = new ArrayList<>();
        List<Group> cpuTimes = new ArrayList<>();
        for (Results results : workloads) {
            if (!results.workload().hasFixedRate()) {
                rates.add(group(results.workload().name(), results, Figure.RATE));
                cpuTimes.add(group(results.workload().name(), results, Figure.CPU));
            }
        }
        if (!rates.isEmpty()) {
            panel(0, y, "Requests per second (more is better)", rates, true);
            y = panel(PANEL, y, "Server CPU time per request, µs", cpuTimes, true);
        }
        for (Results results : workloads) {
            if (results.workload().hasFixedRate()) {
                y = fixedRate(y, results);
            }
        }
        return svg.document(2 * PANEL, y);
    }

    private int fixedRate(int top, Results results) {
        String name = results.workload().name();
        int y = panel(
                PANEL,
                top,
                "Resident memory, MB",
                List.of(group("after these requests", results, Figure.RESIDENT)),
                true);
        panel(PANEL, y, "Server CPU time per request, µs", List.of(group("at this rate", results, Figure.CPU)), true);
        List<Group> latencies = List.of(
                group("p50", results, Figure.P50),
                group("p99", results, Figure.P99),
                group("p99.9", results, Figure.P999),
                group("longest", results, Figure.LONGEST));
        // The longest latency can be a thousand times the median, so a common scale would show nothing else.
        int bottom = panel(0, top, "Latency, ms: " + name, latencies, false);
        svg.text(MARGIN + LABEL, bottom - GAP, "start", "Each group has its own scale.");
        return bottom + ROW;
    }

    private Group group(String label, Results results, Figure figure) {
        return new Group(
                label,
                figure,
                servers.stream()
                        .map(server -> results.spread(server, figure).median())
                        .toList());
    }

    /** Draws the legend, and returns the position below it. */
    private int legend() {
        int x = MARGIN;
        int y = MARGIN;
        for (int i = 0; i < servers.size(); i++) {
            int width = 3 * ROW + CHARACTER * servers.get(i).length();
            if (x + width > 2 * PANEL) {
                x = MARGIN;
                y += ROW + GAP;
            }
            bar(x, y, ROW - 2, i, servers.get(i));
            x += width;
        }
        return y + 2 * ROW;
    }

    /** Draws a panel, and returns the position below it. */
    private int panel(int left, int top, String title, List<Group> groups, boolean hasOneScale) {
        svg.title(left + MARGIN, top + ROW, title);
        double panelMax = groups.stream().mapToDouble(Group::max).max().orElse(0);
        int x = left + MARGIN + LABEL;
        int y = top + ROW + GAP;
        for (Group group : groups) {
            double max = hasOneScale ? panelMax : group.max();
            svg.text(x - GAP, y + ROW * servers.size() / 2.0 + 3, "end", group.label);
            for (int i = 0; i < servers.size(); i++, y += ROW) {
                double value = group.values.get(i);
                bar(x, y, value > 0 ? BAR * value / max : 0, i, group.figure.format(value));
            }
            y += GAP;
        }
        return y + ROW;
    }

    private void bar(int x, int y, double width, int server, String label) {
        svg.add("<rect x='%d' y='%d' width='%.1f' height='%d' fill='%s'/>", x, y, width, ROW - 2, Svg.color(server));
        svg.text(x + width + 4, y + ROW - 4, "start", label);
    }
}
