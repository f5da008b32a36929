package io.cairn.server.backup.restore;

import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.replay.ControlCommand;
import io.cairn.engine.replay.StreamState;
import io.cairn.engine.replay.WalCommands;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Timeline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the units in one archived file of the WAL ({@link LogPart}). A unit is a single command or a
 * transaction, and a restore stops only between units.
 *
 * <p><i>Confined to the reading thread.</i>
 */
final class Units implements AutoCloseable {
    /** A command to search for: its name, in any case, and its first arguments. */
    record CommandPattern(List<String> words, boolean ignoresCase) {
        CommandPattern(String command, boolean ignoresCase) {
            this(List.of(command.strip().split("\\s+")), ignoresCase);
        }

        boolean matches(byte[][] args) {
            if (args.length < words.size()) {
                return false;
            }
            for (int i = 0; i < words.size(); i++) {
                String arg = new String(args[i], StandardCharsets.UTF_8);
                if ((i == 0 || ignoresCase) ? !arg.equalsIgnoreCase(words.get(i)) : !arg.equals(words.get(i))) {
                    return false;
                }
            }
            return true;
        }
    }

    /** A unit that was found, and the offset before it. */
    record Occurrence(long start, LoggedUnit unit) {}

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
     * The last unit after a timeline's first base backup that contains a command, up to a time unless that is negative;
     * null if there is none.
     */
    static @Nullable Occurrence last(Timeline timeline, CommandPattern pattern, long untilMillis) throws IOException {
        List<LogPart> parts = timeline.partsAfter(timeline.bases().get(0));
        for (int i = parts.size() - 1; i >= 0; i--) {
            LogPart part = parts.get(i);
            if (untilMillis >= 0 && part.firstMillis() > untilMillis) {
                continue;
            }
            Occurrence found = null;
            try (Units units = new Units(part, part.to())) {
                while (units.next()) {
                    if (units.start >= timeline.from()
                            && units.unit.stream().anyMatch(pattern::matches)
                            && (untilMillis < 0 || units.millis() <= untilMillis)) {
                        found = new Occurrence(units.start, units.shown());
                    }
                }
            }
            if (found != null) {
                return found;
            }
        }
        return null;
    }
}
