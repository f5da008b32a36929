package io.cairn.server.monitoring;

import static io.cairn.platform.text.Units.binarySize;
import static io.cairn.platform.text.Units.count;
import static io.cairn.platform.text.Units.duration;
import static io.cairn.platform.text.Units.time;

import io.cairn.platform.text.Units;
import io.cairn.server.command.CommandTable;
import io.cairn.server.stats.CommandLog;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyHistogram;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * The panels of the status page that show the statistics of each command, and the slowest calls.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CommandPanels {
    private static final int SLOWEST = 10;

    private final Counters counters;
    private final CommandTable table;
    private final Html page;
    private final boolean showsNames; // of keys and clients

    private record Usage(CommandTable.Entry entry, Counters.CommandTotal total) {}

    CommandPanels(Counters counters, CommandTable table, Html page, boolean showsNames) {
        this.counters = counters;
        this.table = table;
        this.page = page;
        this.showsNames = showsNames;
    }

    void add(long nowSeconds) {
        page.section("Commands", this::commands);
        page.section("Slowest commands", () -> slowest(nowSeconds));
    }

    private void commands() {
        List<Usage> used = table.all().stream()
                .map(entry -> new Usage(entry, counters.total(entry.index())))
                .filter(usage -> usage.total().calls() + usage.total().rejected() > 0)
                .sorted(Comparator.comparingLong(usage -> -usage.total().nanos()))
                .toList();
        if (used.isEmpty()) {
            page.element("p", "No command has been called.");
            return;
        }
        page.table("Command", "Calls", "Total time", "p50", "p99", "Disk reads", "Disk wait", "Written", "Errors");
        for (Usage usage : used) {
            Counters.CommandTotal total = usage.total();
            LatencyHistogram latency = counters.latency(usage.entry().index());
            page.row(
                    usage.entry().command().name().replace('|', ' ').toUpperCase(Locale.ROOT),
                    count(total.calls()),
                    duration(total.nanos() / 1e6),
                    percentile(latency, 50),
                    percentile(latency, 99),
                    count(total.diskReads()),
                    duration(total.diskNanos() / 1e6),
                    binarySize(total.writtenBytes()),
                    count(total.failed() + total.rejected()));
        }
        page.endTable();
        page.element(
                "p", "Commands and errors are counted since startup or CONFIG RESETSTAT. Times include the disk wait.");
    }

    private static String percentile(LatencyHistogram latency, double percent) {
        return latency.calls() == 0 ? Units.NONE : duration(latency.percentileNanos(percent) / 1e6);
    }

    private void slowest(long nowSeconds) {
        List<CommandLog.Entry> slowest = counters.slowLog.last(Long.MAX_VALUE).stream()
                .filter(entry -> entry.atSeconds() > nowSeconds - 3600)
                .sorted(Comparator.comparingLong(CommandLog.Entry::taken).reversed())
                .limit(SLOWEST)
                .toList();
        if (slowest.isEmpty()) {
            page.element("p", "No command exceeded slowlog-log-slower-than in the last hour.");
            return;
        }
        page.add("<div id=slowest>").table("Command", "Duration", "Time", "Client");
        for (CommandLog.Entry entry : slowest) {
            page.row(
                    SlowCommand.text(table, entry.args(), showsNames),
                    duration(entry.taken() / 1000.0),
                    time(entry.atSeconds()),
                    showsNames ? (entry.clientName() + " " + entry.address()).strip() : Units.NONE);
        }
        page.endTable().add("</div>");
        page.element(
                "p", (showsNames ? "Values" : "Keys, values and clients") + " are omitted. SLOWLOG GET shows them.");
    }
}
