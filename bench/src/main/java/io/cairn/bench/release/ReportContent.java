package io.cairn.bench.release;

import static io.cairn.bench.report.FigureFile.ACKNOWLEDGED;
import static io.cairn.bench.report.FigureFile.CPU;
import static io.cairn.bench.report.FigureFile.LOST;
import static io.cairn.bench.report.FigureFile.P50;
import static io.cairn.bench.report.FigureFile.P99;
import static io.cairn.bench.report.FigureFile.RATE;
import static io.cairn.bench.report.FigureFile.SECONDS;

import io.cairn.bench.release.ReportData.Workload;
import io.cairn.bench.report.BarChart;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Selects and labels the figures of each published table and chart.
 *
 * <p><i>Immutable.</i>
 */
record ReportContent(ReportData data) {
    private static final String CAIRN = "cairn";
    private static final String KVROCKS = "kvrocks";
    private static final String DISK = "disk";
    private static final String REDIS = "redis-8.6";
    private static final String ZIPF = "zipfian mix";
    private static final String UNIFORM = "uniform mix";
    private static final String LATENCY = "GET and SET uniform P=1 at 20,000/s";
    private static final String TEN_TIMES = "ten times the memory";
    private static final String COUNT = "%,.0f";
    private static final List<String> MODES = List.of(DISK, "memory-wal", REDIS, "valkey-9.1");
    private static final List<String> MODE_LABELS =
            List.of("Cairn, disk mode", "Cairn, memory mode", "Redis", "Valkey");
    private static final List<String> KINDS =
            List.of("sessions", "hashes", "large-hashes", "lists", "sets", "sorted-sets", "streams", "json");

    /** Returns the generated sections as Markdown, by the names in their markers. */
    Map<String, String> sections() {
        Map<String, String> sections = new LinkedHashMap<>();
        sections.put("versions", new Provenance(data).versions());
        sections.put("setup", new Provenance(data).setup());
        sections.put("summary", new Headlines(data, weakest()).section());
        sections.put("weakest", weakest().section());
        sections.put("throughput", throughput());
        sections.put("latency", latency());
        sections.put("small keys", besideKvrocks("command", smallKeys()));
        sections.put("zipf", besideKvrocks("Zipf distribution", kinds("", ZIPF)));
        sections.put("uniform", besideKvrocks("uniform distribution", kinds("", UNIFORM)));
        sections.put("slow disk", besideKvrocks("1 ms per read", kinds("slow-", UNIFORM)));
        sections.put("restart", restart());
        sections.put("crashes", new CrashContent(data).section());
        sections.put("resyncs", resyncs());
        sections.put("backlogs", backlogs());
        sections.put("group writes", groupWrites());
        sections.put("failovers", failovers());
        sections.put("queries", queries());
        sections.put("indexing", indexing());
        sections.put("index costs", indexCosts());
        sections.put("sustained", new SustainedContent(data).section());
        sections.put("reads", besideKvrocks("command", new SustainedContent(data).reads()));
        sections.put("fixed rate", new LatencyContent(data).section());
        sections.put("steady state", new SustainedContent(data).steadyState());
        sections.put("feed backlog", new ChangesContent(data).backlog());
        sections.put("feed consumers", new ChangesContent(data).consumers());
        sections.put("deletion", new DeletionContent(data).section());
        return sections;
    }

    String applicationsChart() {
        List<String> servers = List.of(CAIRN, KVROCKS);
        BarChart chart = new BarChart(List.of("Cairn", "Kvrocks"));
        int top = chart.legend();
        chart.panel(
                0, top, "Requests per second, Zipf distribution of keys", bars(kinds("", ZIPF), servers, RATE), true);
        return chart.document(chart.panel(
                1,
                top,
                "Requests per second, uniform distribution of keys",
                bars(kinds("", UNIFORM), servers, RATE),
                true));
    }

    String memoryChart() {
        BarChart chart = new BarChart(MODE_LABELS);
        int top = chart.legend();
        chart.panel(0, top, "Requests per second (more is better)", bars(commands(), MODES, RATE), true);
        return chart.document(chart.panel(
                1, top, "Server CPU time per request, µs (less is better)", bars(commands(), MODES, CPU), true));
    }

    private static List<BarChart.Group> bars(List<Workload> workloads, List<String> servers, String quantity) {
        List<BarChart.Group> groups = new ArrayList<>();
        for (Workload workload : workloads) {
            List<Double> values = servers.stream()
                    .map(server ->
                            workload.find(server, quantity).map(Spread::median).orElse(Double.NaN))
                    .toList();
            groups.add(new BarChart.Group(
                    workload.label() + workload.level(CAIRN, KVROCKS, quantity),
                    value -> Double.isNaN(value) ? ReportData.MISSING : Spread.rounded(value),
                    values));
        }
        return groups;
    }

    private List<Workload> commands() {
        return List.of(
                data.workload("GET", "memory", "GET P=16"),
                data.workload("SET", "memory", "SET P=16"),
                data.workload("ZADD on one key", "memory", "ZADD P=16 100,000"));
    }

    private List<Workload> smallKeys() {
        return List.of(
                data.workload("GET", "small-keys", "GET"),
                data.workload("GET of absent keys", "small-keys", "GET absent"),
                data.workload("SET of new keys", "small-keys", "SET new"),
                data.workload("SET of existing keys", "small-keys", "SET existing"));
    }

    private List<Workload> kinds(String stepPrefix, String workload) {
        return KINDS.stream()
                .map(kind -> data.workload(label(kind), stepPrefix + kind, workload))
                .toList();
    }

    private WeakestRates weakest() {
        List<Workload> all = new ArrayList<>();
        SustainedContent sustained = new SustainedContent(data);
        for (String kind : SustainedContent.KINDS) {
            all.add(sustained.mix(kind, kind).qualified(TEN_TIMES));
            all.add(sustained.unpipelinedMix(kind + " without pipelines", kind).qualified(TEN_TIMES));
        }
        sustained.reads().forEach(row -> all.add(row.qualified(TEN_TIMES)));
        all.add(data.workload("sessions, only updates", "steady-state", "updates"));
        smallKeys().forEach(row -> all.add(row.qualified("small values")));
        kinds("", ZIPF).forEach(row -> all.add(row.qualified("Zipf distribution")));
        kinds("", UNIFORM).forEach(row -> all.add(row.qualified("uniform distribution")));
        kinds("slow-", UNIFORM).forEach(row -> all.add(row.qualified("slow disk")));
        return new WeakestRates(all);
    }

    private static String label(String kind) {
        return switch (kind) {
            case "hashes" -> "hashes of 1 KB";
            case "large-hashes" -> "hashes of 10 KB";
            case "json" -> "JSON documents";
            default -> kind.replace('-', ' ');
        };
    }

    private String throughput() {
        return byCommand("requests per second", RATE) + "\n" + byCommand("CPU time per request, µs", CPU);
    }

    private String byCommand(String heading, String quantity) {
        Stream<String> header =
                Stream.concat(Stream.of(heading), commands().stream().map(Workload::label));
        return byMode(
                table(header.toArray(String[]::new)),
                mode -> commands().stream()
                        .map(command -> command.range(mode, quantity) + levelPeers(command, mode, quantity)));
    }

    /** Names the peers with which one of Cairn's modes is level. */
    private static String levelPeers(Workload command, String mode, String quantity) {
        List<String> peers = MODES.subList(MODES.indexOf(REDIS), MODES.size());
        List<String> level = peers.stream()
                .filter(peer -> !peers.contains(mode) && command.isLevel(mode, peer, quantity))
                .map(peer -> MODE_LABELS.get(MODES.indexOf(peer)))
                .toList();
        return level.isEmpty() ? "" : ", level with " + String.join(" and ", level);
    }

    private String latency() {
        Workload mix = data.workload("", "memory", LATENCY);
        return byMode(
                table(
                        "server",
                        "p50, ms",
                        "p99, ms",
                        "p99.9, ms",
                        "longest, ms",
                        "client pause, ms",
                        "resident memory, MB"),
                mode -> Stream.of(P50, P99, FigureFile.P999, FigureFile.LONGEST, FigureFile.CLIENT_PAUSE, "resident MB")
                        .map(quantity -> mix.median(mode, quantity)));
    }

    private static String byMode(ResultTable table, Function<String, Stream<String>> cells) {
        for (int i = 0; i < MODES.size(); i++) {
            table.row(Stream.concat(Stream.of(MODE_LABELS.get(i)), cells.apply(MODES.get(i)))
                    .toList());
        }
        return table.markdown();
    }

    private static String besideKvrocks(String heading, List<Workload> rows) {
        ResultTable table = table(
                heading,
                "Cairn, per second",
                "Kvrocks, per second",
                "ratio",
                "Cairn's p99, ms",
                "Kvrocks's p99, ms",
                "Cairn's CPU time, µs",
                "Kvrocks's CPU time, µs");
        for (Workload row : rows) {
            table.row(
                    row.label(),
                    row.median(CAIRN, RATE),
                    row.median(KVROCKS, RATE),
                    row.range(CAIRN, FigureFile.ratio(RATE, KVROCKS)) + row.level(CAIRN, KVROCKS, RATE),
                    row.median(CAIRN, P99),
                    row.median(KVROCKS, P99) + row.level(CAIRN, KVROCKS, P99),
                    row.median(CAIRN, CPU),
                    row.median(KVROCKS, CPU) + row.level(CAIRN, KVROCKS, CPU));
        }
        return table.markdown();
    }

    private String restart() {
        Workload restart = data.workload("", "restart", "restart");
        return table("server", "seconds to the first GET", "acknowledged writes lost")
                .row("Cairn", restart.range(CAIRN, SECONDS), lostWrites(restart, CAIRN))
                .row(
                        "Redis",
                        restart.range("redis", SECONDS) + restart.level(CAIRN, "redis", SECONDS),
                        lostWrites(restart, "redis"))
                .markdown();
    }

    private static String lostWrites(Workload workload, String server) {
        return workload.find(server, LOST).isEmpty()
                ? ReportData.MISSING
                : workload.formatted(server, LOST, COUNT) + " of " + workload.formatted(server, ACKNOWLEDGED, COUNT);
    }

    private String resyncs() {
        ResultTable table = table(
                "seconds",
                "full, Cairn with files",
                "full, Cairn with RDB",
                "full, Kvrocks",
                "partial, Cairn",
                "partial, Kvrocks");
        for (String kind : List.of("hashes", "large-hashes", "streams")) {
            Workload full = data.workload("", kind, "full resync");
            Workload partial = data.workload("", kind, "partial resync");
            table.row(
                    label(kind),
                    data.workload("", kind, "full resync of files").range(CAIRN, SECONDS),
                    full.range(CAIRN, SECONDS),
                    full.range(KVROCKS, SECONDS),
                    partial.range(CAIRN, SECONDS),
                    partial.range(KVROCKS, SECONDS));
        }
        return table.markdown();
    }

    private String backlogs() {
        ResultTable rates = table(
                "long backlog",
                "Cairn, per second",
                "ratio to its primary",
                "CPU time, µs",
                "Kvrocks, per second",
                "ratio to its primary",
                "CPU time, µs");
        ResultTable restarts =
                table("lagging restart", "unapplied MB", "seconds to the first reply", "ratio to an idle restart");
        for (String kind : List.of("hashes", "sorted-sets", "streams", "counters", "renewed-sessions")) {
            Workload backlog = data.workload(label(kind), "backlog-" + kind, "long backlog");
            rates.row(medians(backlog, List.of(CAIRN, KVROCKS), RATE, FigureFile.RATIO_TO_PRIMARY, CPU));
            Workload restart = data.workload(label(kind), "backlog-" + kind, "lagging restart");
            restarts.row(medians(restart, List.of(CAIRN), FigureFile.UNAPPLIED, SECONDS, FigureFile.RATIO_TO_IDLE));
        }
        return rates.markdown() + "\n" + restarts.markdown();
    }

    private static List<String> medians(Workload row, List<String> servers, String... quantities) {
        Stream<String> cells =
                servers.stream().flatMap(server -> Stream.of(quantities).map(quantity -> row.median(server, quantity)));
        return Stream.concat(Stream.of(row.label()), cells).toList();
    }

    private String groupWrites() {
        return requests(
                "SET",
                Stream.of("50 clients, P=16", "50 clients, P=1", "1 client, P=1")
                        .map(name -> data.workload(name, "group", name)));
    }

    private String failovers() {
        ResultTable table = table("signal to the primary", "pause, seconds", "acknowledged writes lost");
        for (String signal : List.of("SIGTERM", "kill -9")) {
            Workload row = data.workload("`" + signal + "`", "group", signal);
            table.row(row.label(), row.range(CAIRN, SECONDS), lostWrites(row, CAIRN));
        }
        return table.markdown();
    }

    private String queries() {
        String recall = data.workload("", "vectors", "EF_RUNTIME 40").formatted(CAIRN, "recall", "%.3f");
        return requests(
                "query",
                Stream.of(
                        data.workload("two tags", "queries", "two tags"),
                        data.workload("two tags with SORTBY", "queries", "two tags, SORTBY"),
                        data.workload("a numeric range", "queries", "range"),
                        data.workload("two words", "queries", "two words"),
                        data.workload("nearest vectors, FLAT", "vectors", "exact scan"),
                        data.workload("nearest vectors, HNSW (recall " + recall + ")", "vectors", "EF_RUNTIME 40")));
    }

    private static String requests(String heading, Stream<Workload> rows) {
        ResultTable table = table(heading, "per second", "p50, ms", "p99, ms");
        rows.forEach(
                row -> table.row(row.label(), row.range(CAIRN, RATE), row.median(CAIRN, P50), row.median(CAIRN, P99)));
        return table.markdown();
    }

    private String indexing() {
        ResultTable table = table("operation", "seconds");
        for (Workload row : List.of(
                data.workload("building the index of 100,000 hashes", "queries", "FT.CREATE"),
                data.workload("building the HNSW index of 20,000 vectors", "vectors", "FT.CREATE hnsw100"),
                data.workload("recovery of one index", "index-costs", "one index"),
                data.workload("recovery of 500 indexes", "index-costs", "an index per tenant"))) {
            table.row(row.label(), row.median(CAIRN, SECONDS));
        }
        return table.markdown();
    }

    private String indexCosts() {
        return table("measurement", "with an index", "without")
                .row(indexCost("imported texts per second", "isolation", "without an index", RATE))
                .row(indexCost("p99 of SET during the import, ms", "isolation", "without an index", P99))
                .row(indexCost("the same at equal import rates", "isolation", "without, same rate", P99))
                .row(indexCost("EXPIRE per second", "expire", "without an index", RATE))
                .markdown();
    }

    private List<String> indexCost(String label, String part, String reference, String quantity) {
        Workload with = data.workload(label, "index-costs", FigureFile.name(part, "with an index"));
        Workload without = data.workload(label, "index-costs", FigureFile.name(part, reference));
        return List.of(label, with.median(CAIRN, quantity), without.median(CAIRN, quantity));
    }

    private static ResultTable table(String... header) {
        return new ResultTable("", header);
    }
}
