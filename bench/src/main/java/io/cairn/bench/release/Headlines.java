package io.cairn.bench.release;

import static io.cairn.bench.report.FigureFile.P50;
import static io.cairn.bench.report.FigureFile.RATE;
import static io.cairn.bench.report.FigureFile.SECONDS;

import io.cairn.bench.release.ReportData.Workload;
import io.cairn.bench.report.ResultTable;
import java.util.function.Function;

/**
 * The table of the README: a few figures for each purpose of Cairn, and its weakest rate.
 *
 * <p><i>Immutable.</i>
 */
record Headlines(ReportData data, WeakestRates weakest) {
    private static final String CAIRN = "cairn";
    private static final String KVROCKS = "kvrocks";
    private static final String REDIS = "redis-8.6";

    String section() {
        ResultTable table = new ResultTable("", "data", "measurement", "Cairn", "compared with");
        SustainedContent sustained = new SustainedContent(data);
        for (String kind : sustained.measuredKinds()) {
            String dataset = "5.4 GB of " + kind + " in 512 MiB";
            add(table, dataset, sustained.mix("reads and updates per second", kind), KVROCKS, RATE);
            if (kind.equals("sessions")) {
                add(table, "", sustained.fixedRate("p50 in ms", kind), KVROCKS, P50);
            }
        }
        weakest.weakest()
                .ifPresent(row ->
                        add(table, "the weakest rate beyond memory", row.qualified("per second"), KVROCKS, RATE));
        add(
                table,
                "1.1 GB of hashes in 512 MiB",
                data.workload("a replica's restart and partial resync, seconds", "hashes", "partial resync"),
                KVROCKS,
                SECONDS);
        add(
                table,
                "1,000,000 keys that fit in memory",
                data.workload("restart after `kill -9` while keys are added, seconds", "restart", "restart"),
                "redis",
                SECONDS);
        Workload sets = data.workload("SET per second in disk mode", "memory", "SET P=16");
        return table.row(
                        "",
                        sets.label(),
                        sets.median("disk", RATE),
                        "memory mode: " + sets.median("memory-wal", RATE) + "; Redis: " + sets.median(REDIS, RATE))
                .markdown();
    }

    /** Level results show their ranges, because their medians can be far apart. */
    private static void add(ResultTable table, String dataset, Workload row, String peer, String quantity) {
        String product = peer.equals(KVROCKS) ? "Kvrocks: " : "Redis with an AOF: ";
        Function<String, String> cell = server ->
                row.isLevel(CAIRN, peer, quantity) ? row.range(server, quantity) : row.median(server, quantity);
        table.row(
                dataset, row.label(), cell.apply(CAIRN), product + cell.apply(peer) + row.level(CAIRN, peer, quantity));
    }
}
