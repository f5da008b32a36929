package io.cairn.server.monitoring;

import static io.cairn.platform.text.Units.count;
import static io.cairn.platform.text.Units.duration;
import static io.cairn.platform.text.Units.percent;
import static io.cairn.platform.text.Units.span;
import static io.cairn.platform.text.Units.time;

import io.cairn.platform.Platform;
import io.cairn.server.command.CommandTable;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.Counters;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * Renders the status page: the server's health, its problems and their remedies, then statistics. The page works
 * without its script, which draws the charts of the last hour and refreshes the page while it is visible.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StatusPage {
    private final InfoValues snapshot;
    private final Health health;
    private final History history;
    private final Counters counters;
    private final CommandTable table;
    private final long nowMillis;
    private final boolean showsNames; // of keys and clients
    private final Html page = new Html();

    StatusPage(
            InfoValues snapshot,
            History history,
            Counters counters,
            CommandTable table,
            long nowMillis,
            boolean showsNames) {
        if (!showsNames) {
            hideErrors(snapshot);
        }
        this.showsNames = showsNames;
        this.snapshot = snapshot;
        this.health = Health.of(snapshot);
        this.history = history;
        this.counters = counters;
        this.table = table;
        this.nowMillis = nowMillis;
    }

    /** Replaces the fields that repeat the message of an error, which may name a key. */
    private static void hideErrors(InfoValues snapshot) {
        List<String> fields = new ArrayList<>(List.of("corrupt_detail", "link_snapshot_rejected", "writes_refused"));
        snapshot.groups("search_index").keySet().forEach(number -> fields.add("search_index" + number + "_problem"));
        for (String field : fields) {
            if (!snapshot.text(field).isEmpty()) {
                snapshot.add(field, "log in to see the cause");
            }
        }
    }

    String text() {
        String name = "Cairn on " + Platform.CURRENT.hostName() + ":" + snapshot.text("tcp_port");
        page.add("<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>")
                .add("<meta name=viewport content='width=device-width, initial-scale=1'>")
                .element("title", health.word() + " \u2013 " + name)
                .add("<link rel=icon href='data:,'><link rel=stylesheet href=page.css>")
                .add("<script src=chart.js defer></script><script src=page.js defer></script></head><body><main>\n");
        heading(name);
        problems();
        now();
        charts();
        lastHour();
        page.add("<div class=columns>\n");
        new StatePanels(snapshot, page, counters.clock.toWallMillis(nowMillis) / 1000).add();
        page.add("</div>\n");
        new CommandPanels(counters, table, page, showsNames).add(counters.clock.toWallMillis(nowMillis) / 1000);
        page.add("<footer><p>")
                .add(showsNames ? "" : "<a href=login>Log in</a> to see the names of keys and clients. ")
                .text("As of " + time(counters.clock.toWallMillis(nowMillis) / 1000) + " UTC. ")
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
        for (Problems.Problem problem : health.problems()) {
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
        tile("Commands per second", count(snapshot.number("instantaneous_ops_per_sec")));
        tile("Clients", count(snapshot.number("connected_clients") + snapshot.number("group_relayed_clients")));
        tile(
                "Keys",
                count(snapshot.groups("db").values().stream()
                        .mapToLong(db -> db.number("keys"))
                        .sum()));
        tile("Keyspace hit rate", percent(hits, lookups));
        page.add("</dl>\n");
    }

    private void tile(String name, String value) {
        page.add("<div>").element("dt", name).element("dd", value).add("</div>");
    }

    // ---- the last hour

    /** Adds the charts, which the script fills. Their data consists of numbers only, so it needs no escaping. */
    private void charts() {
        page.add("<h2>The last hour</h2>\n<div id=charts hidden>");
        chart("calls", "Commands per second");
        chart("times", "Command latency");
        chart(
                "lag",
                snapshot.has("master_host")
                        ? "Replication lag (apply lag of this replica)"
                        : "Replication lag (slowest replica)");
        chart("hits", "Cache hit rate");
        StringJoiner points = new StringJoiner(",", "[", "]");
        for (History.Span span : history.spans(snapshot, nowMillis)) {
            points.add(String.format(
                            Locale.ROOT,
                            "{\"at\":%d,\"calls\":%.2f,\"p50\":%.5f,\"p99\":%.5f,\"lag\":%.0f,\"row\":%.1f,\"block\":%.1f}",
                            counters.clock.toWallMillis(span.toMillis()),
                            span.callsPerSecond(),
                            span.millis(50),
                            span.millis(99),
                            span.lagMillis(),
                            span.rowCache().hitPercent(),
                            span.blockCache().hitPercent())
                    .replace("NaN", "null"));
        }
        page.add("</div>\n<script type=application/json id=points>" + points + "</script>\n");
    }

    private void chart(String id, String title) {
        page.add("<figure>").element("figcaption", title);
        page.add("<div><canvas id=" + id + " role=img aria-label='").text(title).add("'></canvas></div></figure>");
    }

    private void lastHour() {
        page.table("Last", "Commands", "Per second", "p50", "p99", "p99.9", "Max");
        row("1 min", 1);
        row("10 min", 10);
        row("60 min", 60);
        page.endTable();
    }

    private void row(String name, int minutes) {
        History.Span span = history.last(minutes, snapshot, nowMillis);
        page.row(
                name,
                count(span.calls()),
                count(Math.round(span.callsPerSecond())),
                duration(span.millis(50)),
                duration(span.millis(99)),
                duration(span.millis(99.9)),
                duration(span.millis(100)));
    }
}
