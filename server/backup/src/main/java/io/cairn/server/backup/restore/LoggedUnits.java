package io.cairn.server.backup.restore;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.LogPart;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The commands and transactions around a recovery target.
 *
 * <p><i>Immutable.</i>
 *
 * @param position the offset at which a restore stops
 * @param timeline the number of its timeline; 0 if the archive has only one
 * @param before the last units that are restored
 * @param after the first units that are not restored
 * @param notes what a restore would report about the target
 */
public record LoggedUnits(
        long position, int timeline, List<LoggedUnit> before, List<LoggedUnit> after, List<String> notes) {
    /** Reads up to {@code count} units on either side of a target, including those that a base backup covers. */
    public static LoggedUnits around(Archive archive, Target target, int count, Clock clock) throws IOException {
        Catalog catalog = Catalog.read(archive);
        RestorePlan plan = RestorePlanner.preview(catalog, target, clock.wallMillis());
        List<LogPart> parts = plan.timeline().parts();
        List<LoggedUnit> before = new ArrayList<>();
        for (int i = parts.size() - 1; i >= 0 && before.size() < count; i--) {
            LogPart part = parts.get(i);
            if (part.from() < plan.position()) {
                before.addAll(0, last(part, plan.position(), count - before.size()));
            }
        }
        List<LoggedUnit> after = new ArrayList<>();
        for (LogPart part : parts) {
            if (part.to() > plan.position() && after.size() < count) {
                after.addAll(first(part, plan.position(), count - after.size()));
            }
        }
        int timeline = catalog.timelines().size() == 1 ? 0 : catalog.number(plan.timeline());
        return new LoggedUnits(plan.position(), timeline, List.copyOf(before), List.copyOf(after), plan.notes());
    }

    private static Deque<LoggedUnit> last(LogPart part, long position, int count) throws IOException {
        Deque<LoggedUnit> last = new ArrayDeque<>();
        try (Units units = new Units(part, Math.min(position, part.to()))) {
            while (units.next()) {
                if (units.isOfClients()) {
                    last.add(units.shown());
                    if (last.size() > count) {
                        last.remove();
                    }
                }
            }
        }
        return last;
    }

    private static List<LoggedUnit> first(LogPart part, long position, int count) throws IOException {
        List<LoggedUnit> first = new ArrayList<>();
        try (Units units = new Units(part, part.to())) {
            while (first.size() < count && units.next()) {
                if (units.end() > position && units.isOfClients()) {
                    first.add(units.shown());
                }
            }
        }
        return first;
    }
}
