package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Reply.addField;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.stats.HotKeys;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * HOTKEYS: reports the keys that cost the most time or traffic.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HotKeysCommands {
    private static final int MAX_KEYS = 64;
    private static final long MAX_SECONDS = 1_000_000;

    private final HotKeys keys;
    private final IntPredicate hasSlot;
    private final Supplier<CpuTime> cpuTime;
    private volatile CpuTime atStart = new CpuTime(0, 0);

    /** CPU time of this process, in milliseconds. */
    public record CpuTime(long user, long system) {}

    /** Creates the command; {@code hasSlot} tests whether this cluster node owns a slot. */
    public HotKeysCommands(HotKeys keys, IntPredicate hasSlot, Supplier<CpuTime> cpuTime) {
        this.keys = keys;
        this.hasSlot = hasSlot;
        this.cpuTime = cpuTime;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("hotkeys")
                .group("server")
                .sub(sub("start", -2, this::start))
                .sub(sub("stop", 2, this::stop))
                .sub(sub("reset", 2, this::reset))
                .sub(sub("get", 2, this::get))
                .sub(Help.of(
                        "hotkeys",
                        "server",
                        "START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>]"
                                + " [SLOTS <count> <slot> ...]",
                        "    Start tracking command time (CPU) and traffic (NET) per key. Report <k> keys (default: 10),",
                        "    sample one in <ratio> commands, and optionally track only the given cluster slots.",
                        "STOP",
                        "    Stop tracking. GET still returns the results.",
                        "GET",
                        "    Return the hottest keys.",
                        "RESET",
                        "    Discard the results after STOP."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(ADMIN, NOSCRIPT).group("server");
    }

    private static CommandException error(String text) {
        return new CommandException("ERR " + text);
    }

    // ---- START

    /** Parses the options of START. */
    private final class Options {
        private final Call call;
        private int at = 4;
        private boolean time;
        private boolean traffic;

        Options(Call call) {
            this.call = call;
        }

        HotKeys.Request parse() {
            if (call.count() < 4 || !call.is(2, "metrics")) {
                throw error("METRICS parameter is required");
            }
            metrics();
            int max = 10;
            long seconds = 0;
            int ratio = 1;
            BitSet slots = null;
            while (at < call.count()) {
                if (at + 1 == call.count()) {
                    throw CommandException.syntax();
                }
                int value = at + 1;
                if (call.is(at, "count")) {
                    max = (int) number(value, MAX_KEYS, "COUNT must be between 1 and 64");
                } else if (call.is(at, "duration")) {
                    seconds = number(value, MAX_SECONDS, "DURATION must be between 1 and 1000000");
                } else if (call.is(at, "sample")) {
                    ratio = (int) number(value, Integer.MAX_VALUE, "SAMPLE ratio must be positive");
                } else if (call.is(at, "slots")) {
                    slots = slots(value);
                    at += slots.cardinality();
                } else {
                    throw CommandException.syntax();
                }
                at += 2;
            }
            return new HotKeys.Request(time, traffic, max, seconds * 1000, ratio, slots);
        }

        private long number(int index, long greatest, String refusal) {
            long number = Numbers.parseLongOr(call.arg(index), 0);
            if (number < 1 || number > greatest) {
                throw error(refusal);
            }
            return number;
        }

        private void metrics() {
            long count = number(3, 2, "METRICS count must be > 0 and <= 2");
            int found = 0;
            for (; at < call.count() && (call.is(at, "cpu") || call.is(at, "net")); at++) {
                boolean isTime = call.is(at, "cpu");
                if (isTime ? time : traffic) {
                    throw error("METRICS " + (isTime ? "CPU" : "NET") + " defined more than once!");
                }
                time |= isTime;
                traffic |= !isTime;
                found++;
            }
            if (found == 0) {
                throw error("METRICS no valid metrics passed. Supported: CPU|NET");
            }
            if (found != count) {
                throw error("METRICS count does not match number of metric types provided");
            }
        }

        private BitSet slots(int index) {
            if (!call.batch().hasSlots()) {
                throw error("SLOTS parameter cannot be used in non-cluster mode");
            }
            long count = number(index, KeySlot.COUNT, "SLOTS count must be between 1 and 16384");
            if (call.count() - index - 1 < count) {
                throw error("not enough slot numbers provided");
            }
            BitSet slots = new BitSet(KeySlot.COUNT);
            for (int i = index + 1; i <= index + count; i++) {
                long slot = Numbers.parseLongOr(call.arg(i), -1);
                if (slot < 0 || slot >= KeySlot.COUNT) {
                    throw error("Invalid or out of range slot");
                }
                if (!hasSlot.test((int) slot)) {
                    throw error("slot " + slot + " not handled by this node");
                }
                if (slots.get((int) slot)) {
                    throw error("duplicate slot number");
                }
                slots.set((int) slot);
            }
            return slots;
        }
    }

    private Reply start(Call call) {
        HotKeys.Request request = new Options(call).parse();
        if (!keys.start(request, call.batch().clock().monotonicMillis())) {
            throw error("hotkey tracking session already in progress");
        }
        atStart = cpuTime.get();
        return Reply.OK;
    }

    // ---- STOP, RESET, GET

    private Reply stop(Call call) {
        return keys.stop(call.batch().clock().monotonicMillis()) ? Reply.OK : Reply.NULL;
    }

    private Reply reset(Call call) {
        if (!keys.clear(call.batch().clock().monotonicMillis())) {
            throw error("hotkey tracking session in progress, stop tracking first");
        }
        return Reply.OK;
    }

    private Reply get(Call call) {
        HotKeys.Result result = keys.result(call.batch().clock().monotonicMillis());
        if (result == null) {
            return Reply.NULL;
        }
        HotKeys.Request request = result.request();
        BitSet slots = request.slots();
        boolean isSampled = request.sampleRatio() > 1 && slots != null;
        List<Reply> fields = new ArrayList<>();
        addField(fields, "tracking-active", result.isActive() ? 1 : 0);
        addField(fields, "sample-ratio", request.sampleRatio());
        fields.add(Reply.bulk("selected-slots"));
        fields.add(ranges(slots));
        if (isSampled) {
            addField(
                    fields,
                    "sampled-commands-selected-slots-us",
                    result.sampled().nanos() / 1000);
        }
        if (slots != null) {
            addField(fields, "all-commands-selected-slots-us", result.selected().nanos() / 1000);
        }
        addField(fields, "all-commands-all-slots-us", result.all().nanos() / 1000);
        if (isSampled) {
            addField(
                    fields,
                    "net-bytes-sampled-commands-selected-slots",
                    result.sampled().bytes());
        }
        if (slots != null) {
            addField(
                    fields,
                    "net-bytes-all-commands-selected-slots",
                    result.selected().bytes());
        }
        addField(fields, "net-bytes-all-commands-all-slots", result.all().bytes());
        addField(fields, "collection-start-time-unix-ms", call.batch().clock().toWallMillis(result.startMillis()));
        addField(fields, "collection-duration-ms", result.millis());
        if (request.time()) {
            CpuTime now = cpuTime.get();
            addField(fields, "total-cpu-time-user-ms", now.user() - atStart.user());
            addField(fields, "total-cpu-time-sys-ms", now.system() - atStart.system());
        }
        if (request.traffic()) {
            addField(fields, "total-net-bytes", result.sampled().bytes());
        }
        if (request.time()) {
            fields.add(Reply.bulk("by-cpu-time-us"));
            fields.add(named(result.byTime(), 1000));
        }
        if (request.traffic()) {
            fields.add(Reply.bulk("by-net-bytes"));
            fields.add(named(result.byTraffic(), 1));
        }
        return Reply.array(List.of(new Reply.Pairs(fields)));
    }

    private static Reply named(List<HotKeys.Key> keys, long unit) {
        List<Reply> pairs = new ArrayList<>();
        for (HotKeys.Key key : keys) {
            pairs.add(Reply.bulk(key.name()));
            pairs.add(Reply.integer(key.amount() / unit));
        }
        return Reply.array(pairs);
    }

    /** Formats slots as ranges; a single slot is a list with one element. */
    private static Reply ranges(@Nullable BitSet slots) {
        if (slots == null) {
            return Reply.array(List.of(Reply.array(List.of(Reply.integer(0), Reply.integer(KeySlot.COUNT - 1)))));
        }
        List<Reply> ranges = new ArrayList<>();
        for (int from = slots.nextSetBit(0); from >= 0; ) {
            int end = slots.nextClearBit(from);
            List<Reply> ends = new ArrayList<>(List.of(Reply.integer(from)));
            if (end > from + 1) {
                ends.add(Reply.integer(end - 1));
            }
            ranges.add(Reply.array(ends));
            from = slots.nextSetBit(end);
        }
        return Reply.array(ranges);
    }
}
