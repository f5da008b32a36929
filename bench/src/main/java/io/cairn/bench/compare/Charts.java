package io.cairn.bench.compare;

import io.cairn.bench.report.Chart;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.Spread;
import java.util.List;
import java.util.function.BiFunction;

/**
 * The charts in the HTML report of a comparison, each with one series per server.
 *
 * <p><i>Confined to the main thread.</i>
 */
record Charts(List<String> servers, List<Results> workloads) {
    void addTo(Report report, List<String> references) {
        report.chart(of("Throughput (median, lowest and highest round)", "requests per second", Figure.RATE));
        if (references.stream().anyMatch(servers::contains) && servers.size() > 1) {
            report.chart(of("Throughput relative to " + String.join(" or ", references), "times", Results::ratio));
        }
        report.chart(of("Server CPU time per request", "microseconds", Figure.CPU));
        report.chart(of("Latency, 99th percentile", "milliseconds", Figure.P99));
    }

    private Chart of(String title, String unit, Figure figure) {
        return of(title, unit, (each, server) -> each.spread(server, figure));
    }

    private Chart of(String title, String unit, BiFunction<Results, String, Spread> value) {
        Chart chart = new Chart(
                title,
                unit,
                workloads.stream().map(each -> each.workload().name()).toList());
        for (String server : servers) {
            chart.series(
                    server,
                    workloads.stream().map(each -> value.apply(each, server)).toList());
        }
        return chart;
    }
}
