package io.cairn.bench.compare;

import io.cairn.bench.report.BarChart;
import io.cairn.bench.report.BarChart.Group;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws a comparison as SVG: throughput and CPU time for each workload without a fixed rate, and latency and resident
 * memory for each with one.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ComparisonChart {
    private final List<String> servers;
    private final BarChart chart;

    private ComparisonChart(List<String> servers) {
        this.servers = servers;
        this.chart = new BarChart(servers);
    }

    static String draw(List<String> servers, List<Results> workloads) {
        return new ComparisonChart(servers).draw(workloads);
    }

    private String draw(List<Results> workloads) {
        int y = chart.legend();
        List<Group> rates = new ArrayList<>();
        List<Group> cpuTimes = new ArrayList<>();
        for (Results results : workloads) {
            if (!results.workload().hasFixedRate()) {
                rates.add(group(results.workload().name(), results, Figure.RATE));
                cpuTimes.add(group(results.workload().name(), results, Figure.CPU));
            }
        }
        if (!rates.isEmpty()) {
            chart.panel(0, y, "Requests per second (more is better)", rates, true);
            y = chart.panel(1, y, "Server CPU time per request, µs", cpuTimes, true);
        }
        for (Results results : workloads) {
            if (results.workload().hasFixedRate()) {
                y = fixedRate(y, results);
            }
        }
        return chart.document(y);
    }

    private int fixedRate(int top, Results results) {
        String name = results.workload().name();
        int y = chart.panel(
                1, top, "Resident memory, MB", List.of(group("after these requests", results, Figure.RESIDENT)), true);
        chart.panel(1, y, "Server CPU time per request, µs", List.of(group("at this rate", results, Figure.CPU)), true);
        List<Group> latencies = List.of(
                group("p50", results, Figure.P50),
                group("p99", results, Figure.P99),
                group("p99.9", results, Figure.P999),
                group("longest", results, Figure.LONGEST));
        // The longest latency can be a thousand times the median, so a common scale would show nothing else.
        return chart.panel(0, top, "Latency, ms: " + name, latencies, false);
    }

    private Group group(String label, Results results, Figure figure) {
        return new Group(
                label,
                figure::format,
                servers.stream()
                        .map(server -> results.spread(server, figure).median())
                        .toList());
    }
}
