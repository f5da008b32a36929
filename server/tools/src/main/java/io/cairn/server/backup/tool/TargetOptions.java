package io.cairn.server.backup.tool;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.restore.Target;
import io.cairn.server.backup.restore.TimeParser;
import io.cairn.server.tool.Console;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that select a recovery target.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class TargetOptions {
    @Option(
            names = "--until",
            paramLabel = "TIME",
            description =
                    "Include the writes up to a time: '2026-12-19 14:03:22 UTC', 'yesterday 12:00', '10 minutes ago'."
                            + " The default time zone is that of this machine. A restore fails if the archive does not reach that time")
    private @Nullable String until;

    @Option(names = "--offset", paramLabel = "OFFSET", description = "Include the writes up to a WAL offset")
    private @Nullable Long offset;

    @Option(
            names = "--before",
            paramLabel = "COMMAND",
            description = "Stop before the last archived occurrence of a command, such as FLUSHALL or 'DEL cart:7';"
                    + " with --until, the last one up to that time. A key matches at any position in the command")
    private @Nullable String before;

    @Option(
            names = "--occurrence",
            paramLabel = "first|last",
            description =
                    "Where --before stops in a run of matching commands with pauses of up to five minutes, such as those of"
                            + " cairn delete. Without it, a restore refuses such a target")
    private Target.@Nullable InRun inRun;

    @Option(
            names = "--base",
            paramLabel = "NAME",
            description = "Start from this base backup, as named by list. Default: the latest one before the target")
    private @Nullable String base;

    @Option(
            names = "--timeline",
            paramLabel = "NUMBER",
            description =
                    "Use this timeline, as numbered by list. Default: the latest one that contains the target, unless the archive holds several data sets")
    private @Nullable Integer timeline;

    /** The target. Reports how a time was understood. */
    Target target(Console console, Clock clock) {
        if (offset != null && (until != null || before != null)) {
            throw new IllegalArgumentException("--offset cannot be combined with --until or --before");
        }
        if (inRun != null && before == null) {
            throw new IllegalArgumentException("--occurrence needs --before");
        }
        if (offset != null && offset < 0) {
            throw new IllegalArgumentException("--offset must not be negative");
        }
        if (timeline != null && timeline < 1) {
            throw new IllegalArgumentException("--timeline must be 1 or more");
        }
        long millis = -1;
        if (until != null) {
            ZoneId zone = ZoneId.systemDefault();
            millis = TimeParser.parse(until, clock.wallInstant().atZone(zone));
            ZonedDateTime local = Instant.ofEpochMilli(millis).atZone(zone);
            console.say("--until '" + until + "' is " + Moments.text(millis)
                    + (local.getOffset().equals(ZoneOffset.UTC)
                            ? ""
                            : " (" + local.toLocalDate() + " " + local.toLocalTime() + " in " + zone + ")"));
        }
        return new Target(timeline == null ? 0 : timeline, base, millis, offset == null ? -1 : offset, before, inRun);
    }
}
