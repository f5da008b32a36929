package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.text.Units;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.CommandCost;
import io.cairn.server.stats.CommandCounters;
import io.cairn.server.stats.Counters;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how metrics are reported: to Prometheus, as a history of the last hour, and as text. */
class MetricsReportingTest {
    private static final long MINUTE = 60_000;
    private static final InfoValues NONE = new InfoValues();

    @Test
    void labelsMayContainAnyCharacter() {
        Exposition page = new Exposition();
        Metric metric = new Metric("a_total", "counter", "-", 1, "with a \\");
        page.add(metric, 1, "name", "a \"b\" \\ c\nd");
        page.add(new Metric("b", "gauge", "-", 1, "more"), Double.POSITIVE_INFINITY);
        page.add(metric, 1.5);
        assertEquals("""
                # HELP a_total with a \\\\
                # TYPE a_total counter
                a_total{name="a \\"b\\" \\\\ c\\nd"} 1
                a_total 1.5
                # HELP b more
                # TYPE b gauge
                b +Inf
                """, page.text());
    }

    private static InfoValues laggingReplica(long lagBytes) {
        return new InfoValues()
                .add("ip", "127.0.0.1")
                .add("port", 6379)
                .add("lag_millis", 70_000)
                .add("lag_bytes", lagBytes);
    }

    @Test
    void noSeriesAppearsTwice() {
        InfoValues snapshot = new InfoValues()
                .add("slave0", laggingReplica(10))
                .add("slave1", laggingReplica(20))
                .add("cmdstat_get", new InfoValues().add("calls", 1).add("usec", 1))
                .add(
                        "latency_percentiles_usec_get",
                        new InfoValues().add("p50", 1).add("p50.0", 1).add("p99.9", 2));
        List<String> samples = new MetricsPage(
                        snapshot, new Counters(Clock.SYSTEM), new CommandTable(List.of()), new Configuration())
                .text(0)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .toList();
        List<String> series = samples.stream()
                .map(line -> line.substring(0, line.lastIndexOf(' ')))
                .toList();
        assertEquals(series.stream().distinct().toList(), series);
        assertEquals(
                List.of(
                        "cairn_replica_lag_bytes{replica=\"127.0.0.1:6379\"} 10",
                        "cairn_replica_lag_bytes{replica=\"127.0.0.1:6379\",duplicate=\"2\"} 20"),
                startingWith("cairn_replica_lag_bytes", samples));
        assertEquals(
                List.of("cairn_problem{problem=\"replica_lags\",severity=\"warning\"} 1"),
                startingWith("cairn_problem", samples));
        assertEquals(
                List.of(
                        "redis_latency_percentiles_usec{cmd=\"get\",quantile=\"50\"} 1",
                        "redis_latency_percentiles_usec{cmd=\"get\",quantile=\"99.9\"} 2"),
                startingWith("redis_latency_percentiles_usec{", samples));
    }

    private static List<String> startingWith(String prefix, List<String> lines) {
        return lines.stream().filter(line -> line.startsWith(prefix)).toList();
    }

    @Test
    void historyReportsCallsAndLatencyPerInterval() {
        Counters counters = new Counters(Clock.SYSTEM);
        CommandCounters thread = counters.newThread(1);
        History history = new History(counters);
        long start = System.currentTimeMillis();
        call(thread, 10, 1_000_000);
        history.note(NONE, start + MINUTE);
        call(thread, 30, 64_000_000);
        history.note(NONE, start + 2 * MINUTE);
        History.Span last = history.last(1, NONE, start + 2 * MINUTE);
        assertEquals(30, last.calls());
        assertEquals(0.5, last.callsPerSecond(), 0.01);
        assertEquals(64, last.millis(50), 4);
        assertEquals(40, history.last(60, NONE, start + 2 * MINUTE).calls());
        counters.reset();
        call(thread, 5, 1_000_000);
        assertEquals(5, history.last(1, NONE, start + 3 * MINUTE).calls(), "statistics were reset meanwhile");
        for (int i = 3; i < 200; i++) {
            history.note(NONE, start + i * MINUTE);
        }
        assertEquals(60, history.spans(NONE, start + 200 * MINUTE).size());
    }

    @Test
    void historyHasTheLagAndTheHitRateOfEachInterval() {
        History history = new History(new Counters(Clock.SYSTEM));
        long start = System.currentTimeMillis();
        history.note(lookups(90, 10), start + MINUTE);
        history.note(lookups(91, 11), start + MINUTE + 1000); // too early for another sample
        history.note(lookups(100, 40).add("slave0", laggingReplica(1)), start + 2 * MINUTE);
        history.note(
                lookups(100, 40)
                        .add("master_link_status", InfoValues.status(true))
                        .add("apply_lag_millis", 5),
                start + 3 * MINUTE);
        history.note(
                lookups(1, 1).add("master_link_status", InfoValues.status(false)), start + 4 * MINUTE); // a new store
        List<History.Span> spans = history.spans(NONE, start + 4 * MINUTE);
        assertEquals(
                List.of(90.0, 25.0, Double.NaN, 50.0),
                spans.stream().map(span -> span.rowCache().hitPercent()).toList());
        assertEquals(
                List.of(Double.NaN, 70_000.0, 5.0, Double.NaN),
                spans.stream().map(History.Span::lagMillis).toList());
    }

    private static InfoValues lookups(long hits, long misses) {
        return new InfoValues().add("rows_row_cache_hits", hits).add("rows_row_cache_misses", misses);
    }

    @ParameterizedTest
    @CsvSource({
        "server, 90, 1300000, ''",
        "server, 90, 1200000, WARNING certificate_expiring",
        "client, 1, 43200, ''",
        "client, 1, 7200, WARNING certificate_expiring",
        "server, 90, -1, CRITICAL certificate_expired",
        "ca, 90, -1, WARNING certificate_expired"
    })
    void certificatesAreAProblemNearTheEndOfTheirLifetime(
            String use, long lifetimeDays, long secondsLeft, String expected) {
        InfoValues certificate = new InfoValues().add("expires_in", secondsLeft).add("lifetime", lifetimeDays * 86_400);
        Health health = Health.of(new InfoValues().add("tls_cert_" + use, certificate));
        assertEquals(
                expected,
                health.problems().stream()
                        .map(problem -> problem.severity() + " " + problem.code())
                        .collect(Collectors.joining()));
    }

    @ParameterizedTest
    @CsvSource({
        "ok, ''",
        "no_replicas, too_few_replicas",
        "electing, quorum_pending",
        "fetching, quorum_pending",
        "disputed, group_disputed"
    })
    void aPrimaryWithoutItsQuorumHasAProblemButIsReady(String state, String expected) {
        Health health = Health.of(new InfoValues().add("quorum_state", state));
        assertEquals(
                expected, health.problems().stream().map(Problems.Problem::code).collect(Collectors.joining()));
        assertEquals(List.of(), health.notReadyReasons());
    }

    @ParameterizedTest
    @CsvSource({"9999, '', ''", "10000, '', storage_stalled", "10000, disk_full, disk_full"})
    void reportsAStalledDiskUnlessWritesAreRefused(long millis, String refusal, String expected) {
        Health health =
                Health.of(new InfoValues().add("storage_fault_millis", millis).add("writes_refused_reason", refusal));
        assertEquals(
                expected, health.problems().stream().map(Problems.Problem::code).collect(Collectors.joining()));
    }

    @ParameterizedTest
    @CsvSource({"499, ''", "500, volume_slow"})
    void warnsOfAVerySlowVolume(long millis, String expected) {
        Health health = Health.of(new InfoValues().add("storage_latency_millis", millis));
        assertEquals(
                expected, health.problems().stream().map(Problems.Problem::code).collect(Collectors.joining()));
        assertEquals(List.of(), health.notReadyReasons());
    }

    @Test
    void pageShowsTheProgressOfAFullResyncOnBothSides() {
        InfoValues info = new InfoValues()
                .add("role", "slave")
                .add("master_sync_perc", InfoValues.decimal(41.7, 2))
                .add("master_sync_seconds_left", 600)
                .add(
                        "slave0",
                        laggingReplica(1)
                                .add("sync_perc", InfoValues.decimal(5, 2))
                                .add("sync_seconds_left", -1));
        Counters counters = new Counters(Clock.SYSTEM);
        String page =
                new StatusPage(info, new History(counters), counters, new CommandTable(List.of()), 0, true).text();
        assertTrue(page.contains(">full resync, 41.70 % done, " + Units.span(600) + " left<"), page);
        assertTrue(page.contains(">full resync, 5.00 % done<"), page);
    }

    @Test
    void pageEscapesTextInEveryPanel() {
        String markup = "<u>'&";
        InfoValues info = new InfoValues()
                .add("role", "slave")
                .add("master_host", markup)
                .add("master_port", 6380)
                .add("master_link_status", InfoValues.status(false))
                .add("writes_refused_reason", "other")
                .add("writes_refused", markup)
                .add("slave0", laggingReplica(1).add("ip", markup))
                .add("errorstat_" + markup, new InfoValues().add("count", 1))
                .add("tls_cert_server", new InfoValues().add("expires_in", -1).add("subject", markup));
        Counters counters = new Counters(Clock.SYSTEM);
        String page = new StatusPage(
                        info,
                        new History(counters),
                        counters,
                        new CommandTable(List.of()),
                        System.currentTimeMillis(),
                        true)
                .text();
        assertFalse(page.contains("<u>"), page);
        for (String row : List.of("%s:6380", "%s:6379", "%s", "server: %s")) {
            assertTrue(
                    page.contains("<th scope=row>" + row.replace("%s", "&lt;u&gt;&#39;&amp;") + "</th>"), row + page);
        }
    }

    @Test
    void pageWithoutNamesOmitsTheMessagesOfErrors() {
        Counters counters = new Counters(Clock.SYSTEM);
        for (boolean showsNames : List.of(true, false)) {
            InfoValues info = new InfoValues()
                    .add("role", "slave")
                    .add("master_host", "127.0.0.1")
                    .add("master_link_status", InfoValues.status(false))
                    .add("link_snapshot_rejected", "cannot load key1")
                    .add("writes_refused_reason", "other")
                    .add("writes_refused", "cannot write key2")
                    .add("search_index0", new InfoValues().add("name", "books"))
                    .add("search_index0_problem", "cannot read key3");
            String page = new StatusPage(
                            info, new History(counters), counters, new CommandTable(List.of()), 0, showsNames)
                    .text();
            for (String key : List.of("key1", "key2", "key3")) {
                assertEquals(showsNames, page.contains(key), key + page);
            }
        }
    }

    private static void call(CommandCounters thread, int times, long nanos) {
        for (int i = 0; i < times; i++) {
            thread.called(0, new CommandCost(nanos, 0, 0, 0), false);
        }
    }

    @Test
    void theWorstProblemComesFirst() {
        Health health = Health.of(new InfoValues()
                .add("clients_waiting_for_heap", 2)
                .add("writes_refused_reason", "disk_nearly_full")
                .add("disk_free_bytes", 100 << 20)
                .add("connected_clients", 0)
                .add("maxclients", 10));
        assertEquals(
                List.of("disk_nearly_full", "heap_short"),
                health.problems().stream().map(Problems.Problem::code).toList());
        assertEquals(
                "Writes are rejected because the disk has only 100 MB free. There is 1 more problem.",
                health.sentence());
        assertTrue(health.notReadyReasons().isEmpty(), "reads are answered");
    }

    @Test
    void backupsThatHaveStoppedAreAProblem() {
        assertEquals(List.of("log_not_archived", "base_failed"), codes(InfoValues.status(false)));
        assertEquals(List.of(), codes(InfoValues.status(true)));
    }

    @Test
    void onlyARefusedArchiveIsToBeClaimed() {
        assertEquals(List.of("cairn backup take"), suggestedCommands(0));
        assertEquals(List.of("cairn backup claim", "cairn backup claim"), suggestedCommands(1));
    }

    private static List<String> suggestedCommands(int archiveRefused) {
        InfoValues failing = new InfoValues()
                .add("archive_last_status", InfoValues.status(false))
                .add("backup_last_status", InfoValues.status(false))
                .add("archive_refused", archiveRefused);
        return Health.of(failing).problems().stream()
                .flatMap(problem ->
                        Stream.of("cairn backup take", "cairn backup claim").filter(problem.remedy()::contains))
                .toList();
    }

    private static List<String> codes(InfoValues.Status ofBackups) {
        return Health.of(new InfoValues().add("archive_last_status", ofBackups).add("backup_last_status", ofBackups))
                .problems()
                .stream()
                .map(Problems.Problem::code)
                .toList();
    }
}
