package io.cairn.bench.release;

import static io.cairn.bench.report.FigureFile.P50;
import static io.cairn.bench.report.FigureFile.P99;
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
    private static final String MIX = "reads and updates per second";

    String section() {
        ResultTable table = new ResultTable("", "data", "measurement", "Cairn", "compared with");
        SustainedContent sustained = new SustainedContent(data);
        LatencyContent latency = new LatencyContent(data);
        add(
                table,
                "5.4 GB of sessions in 512 MiB",
                sustained.reads().getFirst().qualified("per second"),
                KVROCKS,
                RATE);
        add(table, "", sustained.mix(MIX, "sessions"), KVROCKS, RATE);
        add(table, "", latency.period("p50 in ms without pipelines, over 15 minutes", "sessions"), KVROCKS, P50);
        add(table, "", latency.period("p99 in ms without pipelines, over 15 minutes", "sessions"), KVROCKS, P99);
        add(table, "5.4 GB of hashes in 512 MiB", sustained.mix(MIX, "hashes"), KVROCKS, RATE);
        weakest.weakest()
                .ifPresent(row ->
                        add(table, "the weakest rate beyond memory", row.qualified("per second"), KVROCKS, RATE));
        add(
                table,
                "1.1 GB of hashes in 512 MiB",
                new CrashContent(data).resync("a replica's restart and partial resync, seconds", "hashes"),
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
