package io.cairn.server.backup.restore;

import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.replay.ControlCommand;
import io.cairn.engine.replay.StreamState;
import io.cairn.engine.replay.WalCommands;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the units in one archived file of the WAL ({@link LogPart}). A unit is a single command or a
 * transaction, and a restore stops only between units.
 *
 * <p><i>Confined to the reading thread.</i>
 */
final class Units implements AutoCloseable {
    /** A unit that was found, and the offset before it. */
    record Occurrence(long start, LoggedUnit unit) {}

    /** Occurrences of which each has closely followed the previous one, as the commands of one bulk deletion do. */
    record Run(Occurrence first, Occurrence last, long count) {
        /** The longest pause within a run. A deletion pauses while it scans keys that do not match. */
        static final long MAX_PAUSE_MILLIS = TimeUnit.MINUTES.toMillis(5);

        boolean isContinuedAt(long millis) {
            return millis - last.unit().millis() <= MAX_PAUSE_MILLIS;
        }

        Run followedBy(Run next) {
            return new Run(first, next.last, count + next.count);
        }
    }

    private final ArchivedLog log;
    private final WalCommands commands;
    private final List<byte[][]> unit = new ArrayList<>(); // with MULTI and EXEC
    private final StreamState stream;
    private boolean isOfClients;
    private long start; // the offset before the unit

    /** Reads a part up to an offset. Every part starts with a unit. */
    Units(LogPart part, long to) {
        this.log = new ArchivedLog(List.of(part), part.from(), to);
        this.commands = new WalCommands(log);
        this.stream = new StreamState(Math.max(0, part.streamDb()));
        this.start = part.from();
    }

    /** Advances to the next unit; returns false at the end. */
    boolean next() throws IOException {
        unit.clear();
        start = commands.position();
        isOfClients = false;
        for (byte[][] args = commands.next(); args != null; args = commands.next()) {
            unit.add(args);
            isOfClients |= stream.advance(args) == ControlCommand.OTHER && !SlotControlRecord.isOne(args);
            if (!stream.isWithinUnit()) {
                return true;
            }
        }
        return false;
    }

    /** The offset after it. */
    long end() {
        return commands.position();
    }

    /** Whether it changes data or publishes a message. */
    boolean isOfClients() {
        return isOfClients;
    }

    LoggedUnit shown() throws IOException {
        return new LoggedUnit(end(), millis(), stream.db(), LoggedUnit.text(unit));
    }

    /** Its timestamp. */
    long millis() throws IOException {
        return log.millisAt(end());
    }

    @Override
    public void close() throws IOException {
        commands.close();
    }

    // ---- searches

    /** The last unit boundary at or before an offset. */
    static long boundaryBefore(List<LogPart> parts, long position) throws IOException {
        for (LogPart part : parts) {
            if (part.from() < position && position < part.to()) {
                long reached = part.from();
                try (Units units = new Units(part, part.to())) {
                    while (units.next() && units.end() <= position) {
                        reached = units.end();
                    }
                }
                return reached;
            }
        }
        return position;
    }

    /**
     * The last run of the units after a timeline's first base backup that contain a command, up to a time unless that is
     * negative; null if there is none.
     *
     * @param needsStart whether to search the earlier files too, in which the run may begin
     */
    static @Nullable Run lastRun(Timeline timeline, CommandPattern pattern, long untilMillis, boolean needsStart)
            throws IOException {
        Run run = null;
        for (LogPart part : timeline.partsAfter(timeline.bases().get(0)).reversed()) {
            if (run != null
                    && (!needsStart || run.first().unit().millis() - part.lastMillis() > Run.MAX_PAUSE_MILLIS)) {
                break;
            }
            if (untilMillis >= 0 && part.firstMillis() > untilMillis) {
                continue;
            }
            for (Run earlier : runs(part, timeline.from(), pattern, untilMillis).reversed()) {
                if (run != null && !earlier.isContinuedAt(run.first().unit().millis())) {
                    return run;
                }
                run = run == null ? earlier : earlier.followedBy(run);
            }
        }
        return run;
    }

    private static List<Run> runs(LogPart part, long from, CommandPattern pattern, long untilMillis)
            throws IOException {
        List<Run> runs = new ArrayList<>();
        try (Units units = new Units(part, part.to())) {
            while (units.next()) {
                if (units.start >= from
                        && units.unit.stream().anyMatch(pattern::matches)
                        && (untilMillis < 0 || units.millis() <= untilMillis)) {
                    Occurrence found = new Occurrence(units.start, units.shown());
                    Run single = new Run(found, found, 1);
                    boolean continues = !runs.isEmpty()
                            && runs.getLast().isContinuedAt(found.unit().millis());
                    runs.add(continues ? runs.removeLast().followedBy(single) : single);
                }
            }
        }
        return runs;
    }
}
