package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyEvents;
import io.cairn.server.stats.LatencyHistogram;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * LATENCY: latency monitor events and command latency histograms.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LatencyCommands {
    private static final int GRAPH_COLUMNS = 80;
    private static final int GRAPH_ROWS = 4;

    private final Counters counters;
    private final Supplier<CommandTable> table;

    /** {@code table} is a supplier because the command table is built later. */
    public LatencyCommands(Counters counters, Supplier<CommandTable> table) {
        this.counters = counters;
        this.table = table;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("latency")
                .group("server")
                .sub(tell("doctor", 2, call -> doctor()))
                .sub(tell("graph", 3, this::graph))
                .sub(tell("histogram", -2, this::histogram))
                .sub(tell("history", 3, this::history))
                .sub(tell("latest", 2, call -> latest()))
                .sub(sub("reset", -2, this::reset))
                .sub(Help.of("latency", "server", HELP))
                .build());
    }

    private static final String[] HELP = {
        "DOCTOR",
        "    Return a latency report with advice.",
        "GRAPH <event>",
        "    Draw the samples of an event.",
        "HISTORY <event>",
        "    Return the samples of an event as timestamps and milliseconds.",
        "LATEST",
        "    Return the latest and the maximum latency of each event.",
        "RESET [<event> ...]",
        "    Reset the given events, or all events.",
        "HISTOGRAM [<command> ...]",
        "    Return cumulative latency histograms of commands, in microseconds.",
    };

    private static Command.Builder tell(String name, int arity, Handler handler) {
        return sub(name, arity, handler);
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                .group("server");
    }

    private Reply latest() {
        List<Reply> events = new ArrayList<>();
        for (String event : counters.latencyEvents.events()) {
            LatencyEvents.Series series = counters.latencyEvents.series(event);
            if (series != null) {
                LatencyEvents.Sample last = series.samples().getLast();
                events.add(Reply.array(List.of(
                        Reply.bulk(event),
                        Reply.integer(last.atSeconds()),
                        Reply.integer(last.millis()),
                        Reply.integer(series.maxMillis()))));
            }
        }
        return Reply.array(events);
    }

    private Reply history(Call call) {
        LatencyEvents.Series series = counters.latencyEvents.series(call.text(2));
        return series == null
                ? Reply.EMPTY_ARRAY
                : Reply.array(series.samples().stream()
                        .map(sample ->
                                Reply.array(List.of(Reply.integer(sample.atSeconds()), Reply.integer(sample.millis()))))
                        .toList());
    }

    private Reply reset(Call call) {
        List<String> events = new ArrayList<>();
        for (int i = 2; i < call.count(); i++) {
            events.add(call.text(i));
        }
        return Reply.integer(counters.latencyEvents.forget(events));
    }

    /** Draws the latest samples, oldest first, as columns scaled between the lowest and the highest sample. */
    private Reply graph(Call call) {
        String event = call.text(2);
        LatencyEvents.Series series = counters.latencyEvents.series(event);
        if (series == null) {
            throw new CommandException("ERR No samples available for event '" + event + "'");
        }
        List<Long> millis =
                series.samples().stream().map(LatencyEvents.Sample::millis).toList();
        millis = millis.subList(Math.max(0, millis.size() - GRAPH_COLUMNS), millis.size());
        long high = millis.stream().mapToLong(Long::longValue).max().orElse(0);
        long low = millis.stream().mapToLong(Long::longValue).min().orElse(0);
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                "%s - high %d ms, low %d ms (all time high %d ms)\n%s\n",
                event,
                high,
                low,
                series.maxMillis(),
                "-".repeat(GRAPH_COLUMNS)));
        for (int row = GRAPH_ROWS - 1; row >= 0; row--) {
            for (long value : millis) {
                long height = high == low ? 0 : (value - low) * (GRAPH_ROWS - 1) / (high - low);
                text.append(height > row ? '|' : height == row ? '_' : ' ');
            }
            text.append('\n');
        }
        return new Reply.Verbatim("txt", text.toString().getBytes(StandardCharsets.UTF_8));
    }

    private Reply doctor() {
        LatencyEvents events = counters.latencyEvents;
        StringBuilder text = new StringBuilder();
        if (!events.isOn()) {
            text.append(
                    "Latency monitoring is disabled. Enable it with CONFIG SET latency-monitor-threshold <milliseconds>.\n");
        } else if (events.events().isEmpty()) {
            text.append("No event has reached latency-monitor-threshold.\n");
        }
        for (String event : events.events()) {
            LatencyEvents.Series series = events.series(event);
            if (series != null) {
                double mean = series.samples().stream()
                        .mapToLong(LatencyEvents.Sample::millis)
                        .average()
                        .orElse(0);
                text.append(String.format(
                        Locale.ROOT,
                        "%s: %d seconds with an event, %.0f ms on average, %d ms at most.\n",
                        event,
                        series.samples().size(),
                        mean,
                        series.maxMillis()));
            }
        }
        if (!events.events().isEmpty()) {
            text.append(
                            "SLOWLOG GET lists the commands. Commands on many elements are inherently slow. Other slow commands")
                    .append(" wait for the disk: check commands_off_loop in INFO, and increase the cache sizes.\n");
        }
        return new Reply.Verbatim("txt", text.toString().getBytes(StandardCharsets.UTF_8));
    }

    private Reply histogram(Call call) {
        List<Reply> pairs = new ArrayList<>();
        if (call.count() == 2) {
            table.get().all().forEach(entry -> histogram(entry, pairs));
        }
        for (int i = 2; i < call.count(); i++) {
            CommandTable.Entry entry = table.get().named(call.arg(i));
            if (entry != null) {
                histogram(entry, pairs);
                entry.command().subcommands().stream()
                        .map(sub -> table.get().named(sub.name().getBytes(StandardCharsets.US_ASCII)))
                        .filter(Objects::nonNull)
                        .forEach(sub -> histogram(sub, pairs));
            }
        }
        return new Reply.Pairs(pairs);
    }

    /** Adds the call count and the cumulative histogram of a command, if it has been called. */
    private void histogram(CommandTable.Entry entry, List<Reply> pairs) {
        LatencyHistogram latency = counters.latency(entry.index());
        long calls = latency.calls();
        if (calls == 0) {
            return;
        }
        List<Reply> buckets = new ArrayList<>();
        latency.callsByMicros().forEach((micros, within) -> {
            buckets.add(Reply.integer(micros));
            buckets.add(Reply.integer(within));
        });
        pairs.add(Reply.bulk(entry.command().name()));
        pairs.add(new Reply.Pairs(List.of(
                Reply.bulk("calls"), Reply.integer(calls), Reply.bulk("histogram_usec"), new Reply.Pairs(buckets))));
    }
}
