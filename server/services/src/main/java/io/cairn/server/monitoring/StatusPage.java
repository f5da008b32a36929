package io.cairn.server.monitoring;

import io.cairn.server.command.CommandTable;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.CommandLog;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Renders the status page: the server's health, its problems and their remedies, then statistics. The page works
 * without its script, which draws the charts of the last hour and refreshes the page while it is visible.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StatusPage {
    private static final int SLOWEST = 10;
    private static final String[] UNITS = {"bytes", "KB", "MB", "GB", "TB", "PB"};

    private final InfoValues snapshot;
    private final Health health;
    private final History history;
    private final List<CommandLog.Entry> slow;
    private final CommandTable table;
    private final long nowMillis;
    private final Html page = new Html();

    StatusPage(
            InfoValues snapshot,
            Health health,
            History history,
            List<CommandLog.Entry> slow,
            CommandTable table,
            long nowMillis) {
        this.snapshot = snapshot;
        this.health = health;
        this.history = history;
        this.slow = slow;
        this.table = table;
        this.nowMillis = nowMillis;
    }

    String text() {
        String name = "Cairn on port " + snapshot.text("tcp_port");
        page.add("<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>")
                .add("<meta name=viewport content='width=device-width, initial-scale=1'>")
                .element("title", health.word() + " \u2013 " + name)
                .add("<link rel=icon href='data:,'><link rel=stylesheet href=page.css>")
                .add("<script src=chart.js defer></script><script src=page.js defer></script></head><body><main>\n");
        heading(name);
        problems();
        now();
        page.add("<h2>The last hour</h2>\n<div id=charts hidden><figure><canvas id=calls role=img"
                + " aria-label='Commands per second, by minute'></canvas></figure><figure><canvas id=times role=img"
                + " aria-label='Command latency, by minute'></canvas></figure></div>\n");
        lastHour();
        replication();
        memory();
        disk();
        slowest();
        page.add("<footer><p>")
                .text("As of " + time(nowMillis) + " UTC. ")
                .add("<a href=metrics>Prometheus metrics</a>,"
                        + " <a href=ready>ready</a>, <a href=live>live</a></p></footer></main></body></html>\n");
        return page.toString();
    }

    // ---- health

    private void heading(String name) {
        page.element("h1", name);
        page.add("<p id=health class=" + health.word().toLowerCase(Locale.ROOT) + "><strong>")
                .text(health.word())
                .add("</strong> ")
                .text(health.sentence())
                .add("</p>\n");
        String role = snapshot.text("role").equals("master")
                ? "Primary"
                : "Replica of " + snapshot.text("master_host") + ":" + snapshot.text("master_port");
        String mode = snapshot.text("redis_mode").equals("cluster") ? " in a cluster" : "";
        page.element(
                "p",
                role + mode + ", data " + (snapshot.text("engine").equals("memory") ? "in memory" : "on disk")
                        + ", version " + snapshot.text("cairn_version") + ", up for "
                        + span(snapshot.number("uptime_in_seconds")));
    }

    private void problems() {
        if (health.problems().isEmpty()) {
            return;
        }
        page.add("<h2>Problems</h2>\n<ul id=problems>");
        for (Health.Problem problem : health.problems()) {
            page.add("<li class=" + problem.severity().code() + "><strong>")
                    .text(problem.severity().word())
                    .add("</strong> ")
                    .text(problem.description())
                    .add("<br>")
                    .text(problem.remedy())
                    .add("</li>");
        }
        page.add("</ul>\n");
    }

    private void now() {
        long hits = snapshot.number("keyspace_hits");
        long lookups = hits + snapshot.number("keyspace_misses");
        page.add("<dl id=now>");
        tile("Commands per second", number(snapshot.number("instantaneous_ops_per_sec")));
        tile("Clients", number(snapshot.number("connected_clients")));
        tile(
                "Keys",
                number(snapshot.groups("db").values().stream()
                        .mapToLong(db -> db.number("keys"))
                        .sum()));
        tile("Hit rate", lookups == 0 ? "\u2013" : percent(hits, lookups));
        page.add("</dl>\n");
    }

    private void tile(String name, String value) {
        page.add("<div>").element("dt", name).element("dd", value).add("</div>");
    }

    // ---- the last hour

    private void lastHour() {
        page.table("", "Commands", "Per second", "p50", "p99", "p99.9", "Max");
        row("Last minute", history.last(1, nowMillis));
        row("Last 10 minutes", history.last(10, nowMillis));
        row("Last hour", history.last(60, nowMillis));
        page.endTable();
        StringBuilder minutes = new StringBuilder();
        for (History.Span span : history.minutes(nowMillis)) {
            minutes.append(minutes.isEmpty() ? "" : ",")
                    .append(String.format(
                            Locale.ROOT,
                            "[%d,%.2f,%s,%s]",
                            span.toMillis(),
                            span.callsPerSecond(),
                            span.calls() == 0 ? "null" : String.format(Locale.ROOT, "%.4f", span.millis(50)),
                            span.calls() == 0 ? "null" : String.format(Locale.ROOT, "%.4f", span.millis(99))));
        }
        page.add("<script type=application/json id=minutes>[" + minutes + "]</script>\n");
    }

    private void row(String name, History.Span span) {
        page.row(
                name,
                number(span.calls()),
                number(Math.round(span.callsPerSecond())),
                took(span, 50),
                took(span, 99),
                took(span, 99.9),
                took(span, 100));
    }

    private static String took(History.Span span, double percent) {
        return span.calls() == 0 ? "\u2013" : duration(span.millis(percent));
    }

    // ---- replication

    private void replication() {
        page.add("<h2>Replication</h2>\n");
        if (!snapshot.text("role").equals("master")) {
            page.table("Primary", "Link", "Last I/O", "Apply lag");
            page.row(
                    snapshot.text("master_host") + ":" + snapshot.text("master_port"),
                    snapshot.text("master_link_status"),
                    snapshot.number("master_last_io_seconds_ago") < 0
                            ? "\u2013"
                            : span(snapshot.number("master_last_io_seconds_ago")) + " ago",
                    bytes(snapshot.number("apply_lag_bytes")));
            page.endTable();
        }
        Collection<InfoValues> replicas = snapshot.groups("slave").values();
        if (replicas.isEmpty()) {
            page.element("p", "No replica is connected.");
        } else {
            page.table("Replica", "State", "Lag (bytes)", "Lag (time)");
            for (InfoValues replica : replicas) {
                page.row(
                        replica.text("ip") + ":" + replica.text("port"),
                        replica.text("state"),
                        bytes(replica.number("lag_bytes")),
                        duration((double) replica.number("lag_millis")));
            }
            page.endTable();
        }
        if (snapshot.number("wal_enabled") == 1) {
            long absence = snapshot.number("repl_absence_seconds");
            page.element(
                    "p",
                    "A replica can be disconnected for "
                            + (absence < 0 ? "as long as nothing is written" : span(absence))
                            + " and still do a partial resync.");
        }
    }

    // ---- memory and disk

    private void memory() {
        page.add("<h2>Memory</h2>\n").table("", "Used", "Limit", "");
        share("Process", snapshot.number("used_memory_rss"), snapshot.number("memory_budget"));
        share("Heap", snapshot.number("memory_heap_used"), snapshot.number("memory_heap_target"));
        share("Row cache", snapshot.number("memory_row_cache_used"), snapshot.number("memory_row_cache_target"));
        share("Block cache", snapshot.number("memory_block_cache_used"), snapshot.number("memory_block_cache_target"));
        share(
                "Write buffer",
                snapshot.number("memory_write_buffer_used"),
                snapshot.number("memory_write_buffer_target"));
        share("Network buffers", snapshot.number("memory_network_used"), snapshot.number("memory_network_target"));
        if (snapshot.number("used_memory_dataset") > 0) {
            share("Keys", snapshot.number("used_memory_dataset"), snapshot.number("maxmemory"));
        }
        page.endTable();
    }

    /** Adds a row with the usage, the limit, and a bar that shows their ratio. */
    private void share(String name, long used, long limit) {
        page.add("<tr><th scope=row>").text(name).add("</th>").element("td", bytes(used));
        page.element("td", limit == 0 ? "\u2013" : bytes(limit));
        page.add(
                limit == 0
                        ? "<td></td></tr>\n"
                        : "<td><meter min=0 max=" + limit + " value=" + Math.min(used, limit) + " aria-label='"
                                + percent(used, limit) + "'></meter></td></tr>\n");
    }

    private void disk() {
        page.add("<h2>Disk</h2>\n").table("", "");
        page.row("Free", bytes(snapshot.number("disk_free_bytes")));
        page.row("Minimum free for writes", bytes(snapshot.number("disk_least_bytes")));
        if (snapshot.number("wal_enabled") == 1) {
            page.row("WAL", bytes(snapshot.number("aof_current_size")));
            page.row("Oldest WAL record", span(snapshot.number("repl_backlog_seconds")) + " ago");
        }
        if (snapshot.number("rows_durable") == 1) {
            page.row("SST files", bytes(snapshot.number("rows_sst_bytes")));
            page.row("Pending compaction", bytes(snapshot.number("rows_pending_compaction_bytes")));
            page.row("Clients waiting for disk I/O", number(snapshot.number("clients_waiting_for_thread")));
        }
        page.endTable();
    }

    // ---- slow commands

    private void slowest() {
        page.add("<h2>Slowest commands</h2>\n");
        List<CommandLog.Entry> slowest = slow.stream()
                .filter(entry -> entry.atSeconds() * 1000 > nowMillis - 3_600_000)
                .sorted(Comparator.comparingLong(CommandLog.Entry::taken).reversed())
                .limit(SLOWEST)
                .toList();
        if (slowest.isEmpty()) {
            page.element("p", "No command exceeded slowlog-log-slower-than in the last hour.");
            return;
        }
        page.table("Duration", "Command", "Time", "Client");
        for (CommandLog.Entry entry : slowest) {
            page.row(
                    duration(entry.taken() / 1000.0),
                    SlowCommand.text(table, entry.args()),
                    time(entry.atSeconds() * 1000),
                    entry.clientName().isEmpty() ? entry.address() : entry.clientName() + " " + entry.address());
        }
        page.endTable();
        page.element("p", "Values are omitted. SLOWLOG GET shows them.");
    }

    // ---- formatting

    static String bytes(long bytes) {
        double value = bytes;
        int unit = 0;
        while (value >= 1000 && unit < UNITS.length - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, value < 10 && unit > 0 ? "%.1f %s" : "%.0f %s", value, UNITS[unit]);
    }

    static String duration(double millis) {
        if (millis < 1) {
            return String.format(Locale.ROOT, "%.0f \u00b5s", millis * 1000);
        }
        return millis < 1000
                ? String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis)
                : String.format(Locale.ROOT, "%.1f s", millis / 1000);
    }

    static String span(long seconds) {
        if (seconds < 120) {
            return seconds + " s";
        }
        if (seconds < 2 * 3600) {
            return seconds / 60 + " minutes";
        }
        if (seconds > 365 * 86_400) {
            return "more than a year";
        }
        return seconds < 2 * 86_400 ? seconds / 3600 + " hours" : seconds / 86_400 + " days";
    }

    private static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    private static String percent(long part, long whole) {
        return String.format(Locale.ROOT, "%.0f %%", 100.0 * part / whole);
    }

    private static String time(long millis) {
        return java.time.Instant.ofEpochMilli(millis).toString().substring(11, 19);
    }
}
