package io.cairn.server.top;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.rdb.report.Names;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Watches one node for an interval. Its HOTKEYS session is private, so it disturbs no other, and ends with the connection.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Probe {
    /** HOTKEYS samples about this many commands per second, which bounds its cost on a busy node. */
    private static final long SAMPLES_PER_SECOND = 2000;

    /** Ends the tracking of a tool that is suspended or cut off, and whose connection therefore stays open. */
    private static final long GRACE_SECONDS = 5;

    private Probe() {}

    static NodeLoad watch(ServerSession session, String address, long millis) throws IOException, InterruptedException {
        try {
            InfoFields before = info(session);
            long begunNanos = Stopwatch.nanos();
            if (!before.has("fsync_waits")) {
                throw new ToolException(
                        address + " does not report its waits for the disk", "connect to Cairn 1.5 or later");
            }
            String refusal = track(session, before.number("instantaneous_ops_per_sec"), millis);
            Thread.sleep(millis);
            Interval interval = new Interval(before, info(session), (Stopwatch.nanos() - begunNanos) / 1e9);
            try {
                return NodeLoad.of(address, interval, refusal == null ? prefixes(session) : List.of(), refusal);
            } catch (RefusedException e) {
                return NodeLoad.of(address, interval, List.of(), e.error());
            }
        } catch (RefusedException e) {
            if (e.error().startsWith("BUSY")) {
                return NodeLoad.unknown(address, Limit.Cause.SCRIPT.because("A long script blocks all clients."));
            }
            throw e;
        }
    }

    private static InfoFields info(ServerSession session) throws IOException {
        return InfoFields.parse(session.call("INFO", "default", "commandstats", "diskstats", "rows") + "\n"
                + session.call("INFO", "health"));
    }

    /** Starts HOTKEYS. Returns the error if the server refuses that, and otherwise null. */
    private static @Nullable String track(ServerSession session, long commandsPerSecond, long millis)
            throws IOException {
        long ratio = Math.max(1, commandsPerSecond / SAMPLES_PER_SECOND);
        long seconds = millis / 1000 + GRACE_SECONDS;
        try {
            session.call(
                    ("HOTKEYS START METRICS 3 CPU DISK WRITE COUNT 64 PRIVATE SAMPLE " + ratio + " DURATION " + seconds)
                            .split(" "));
            return null;
        } catch (RefusedException e) {
            return e.error();
        }
    }

    private static List<Usage> prefixes(ServerSession session) throws IOException {
        session.send("HOTKEYS", "GET");
        Fields result = Fields.of((List<?>) session.receiveAll().get(0));
        double perSecond =
                result.number("sample-ratio") * 1000.0 / Math.max(1, result.number("collection-duration-ms"));
        Fields disk = Fields.of(result.list("prefixes-by-disk-wait-us"));
        Fields written = Fields.of(result.list("prefixes-by-written-bytes"));
        Fields cpu = Fields.of(result.list("prefixes-by-cpu-time-us"));
        return Stream.of(disk, written, cpu)
                .flatMap(totals -> totals.values().keySet().stream())
                .distinct()
                .map(prefix -> new Usage(
                        Names.text(prefix.getBytes(StandardCharsets.ISO_8859_1)),
                        null,
                        null,
                        disk.number(prefix) * perSecond / 1000,
                        written.number(prefix) * perSecond,
                        cpu.number(prefix) * perSecond / 1000))
                .toList();
    }
}
