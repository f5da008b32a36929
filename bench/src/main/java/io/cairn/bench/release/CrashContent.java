package io.cairn.bench.release;

import static io.cairn.bench.report.FigureFile.RATE;
import static io.cairn.bench.report.FigureFile.REQUESTS;
import static io.cairn.bench.report.FigureFile.SECONDS;

import io.cairn.bench.release.ReportData.Workload;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.ResultTable;
import java.util.List;

/**
 * The table of what a node achieves after {@code kill -9}.
 *
 * <p><i>Immutable.</i>
 */
record CrashContent(ReportData data) {
    private static final String CAIRN = "cairn";
    private static final String BASELINE = "baseline";
    private static final String KVROCKS = "kvrocks";
    private static final List<String> KINDS = List.of("hashes", "counters", "streams");

    String section() {
        ResultTable table =
                new ResultTable("", "after `kill -9`", "Cairn", "Cairn " + Step.BASELINE, "ratio", "Kvrocks");
        for (String kind : KINDS) {
            add(
                    table,
                    replica("replica, " + kind + ": seconds to the first read", kind, "first read"),
                    SECONDS,
                    SECONDS);
        }
        for (String kind : KINDS) {
            add(table, resync("replica, " + kind + ": seconds until in sync", kind), SECONDS, SECONDS);
        }
        add(
                table,
                data.workload("replica, long backlog of counters: updates per second", "crash-backlog", "long backlog"),
                RATE,
                RATE);
        addPrimary(table, "cached", "300,000 cached strings");
        addPrimary(table, "beyond memory", "1,100,000 strings");
        return table.markdown();
    }

    /** The restart of a replica with a short partial resync. */
    Workload resync(String label, String kind) {
        return replica(label, kind, "partial resync");
    }

    private Workload replica(String label, String kind, String what) {
        String keys = kind.equals("counters") ? "17,600,000 " : "1,100,000 ";
        return data.workload(label, "crash-replica", FigureFile.name(keys + kind, what));
    }

    private void addPrimary(ResultTable table, String label, String dataset) {
        String prefix = "primary, " + label + ": ";
        add(table, primary(prefix + "seconds to the first GET", dataset, "first read"), SECONDS, SECONDS);
        add(
                table,
                primary(prefix + "requests in the first five seconds", dataset, "first five seconds"),
                REQUESTS,
                RATE);
        add(table, primary(prefix + "requests per second afterwards", dataset, "steady rate"), RATE, RATE);
    }

    private Workload primary(String label, String dataset, String what) {
        return data.workload(label, "crash-primary", FigureFile.name(dataset, what));
    }

    /** @param compared the quantity that has the ratios of the rounds */
    private static void add(ResultTable table, Workload row, String quantity, String compared) {
        table.row(
                row.label(),
                row.median(CAIRN, quantity),
                row.median(BASELINE, quantity),
                row.range(CAIRN, FigureFile.ratio(compared, BASELINE)),
                row.median(KVROCKS, quantity));
    }
}
