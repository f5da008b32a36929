package io.cairn.bench.release;

import static io.cairn.bench.report.FigureFile.RATE;

import io.cairn.bench.release.ReportData.Workload;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The workloads in which Cairn is furthest behind Kvrocks. They are selected from the results, so that the README names
 * the right ones after every measurement.
 *
 * <p><i>Immutable.</i>
 *
 * @param workloads all comparisons of request rates, with labels that are clear outside their tables
 */
record WeakestRates(List<Workload> workloads) {
    private static final String CAIRN = "cairn";
    private static final String KVROCKS = "kvrocks";
    private static final String RATIO = FigureFile.ratio(RATE, KVROCKS);
    private static final int MAX_ROWS = 5;

    /** Returns the workload in which Cairn is furthest behind, if it has lost any. */
    Optional<Workload> weakest() {
        return lost().stream().findFirst();
    }

    private List<Workload> measured() {
        return workloads.stream()
                .filter(workload -> workload.find(CAIRN, RATIO).isPresent())
                .toList();
    }

    private List<Workload> decided() {
        return measured().stream()
                .filter(workload -> !workload.isLevel(CAIRN, KVROCKS, RATE))
                .toList();
    }

    private List<Workload> lost() {
        return decided().stream()
                .filter(workload -> ratio(workload) < 1)
                .sorted(Comparator.comparingDouble(WeakestRates::ratio))
                .toList();
    }

    String section() {
        List<Workload> measured = measured();
        List<Workload> decided = decided();
        List<Workload> lost = lost();
        String count = "Of " + measured.size() + " workloads beyond memory, Cairn is faster in "
                + (decided.size() - lost.size()) + ", Kvrocks in " + lost.size() + ", and they are level in "
                + (measured.size() - decided.size()) + ".";
        if (lost.isEmpty()) {
            return count + "\n";
        }
        ResultTable table = new ResultTable("", "workload", "Cairn, per second", "Kvrocks, per second", "ratio");
        for (Workload row : lost.subList(0, Math.min(MAX_ROWS, lost.size()))) {
            table.row(row.label(), row.median(CAIRN, RATE), row.median(KVROCKS, RATE), row.median(CAIRN, RATIO));
        }
        return count + " These are Cairn's weakest:\n\n" + table.markdown();
    }

    private static double ratio(Workload workload) {
        return workload.find(CAIRN, RATIO).map(Spread::median).orElseThrow();
    }
}
