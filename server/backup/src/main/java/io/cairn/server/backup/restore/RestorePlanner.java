package io.cairn.server.backup.restore;

import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.ArchiveKeyException;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.KeyUsage;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.archive.Outage;
import io.cairn.server.backup.archive.Timeline;
import io.cairn.server.backup.storage.ArchiveFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a {@link Target} to a {@link RestorePlan} before anything is written.
 *
 * <p>It refuses a target if the archive shows that writes before it cannot be restored, if it is ambiguous, or if it
 * is a time up to which the archive is not known to hold all writes. It never chooses between two data sets.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class RestorePlanner {
    /** Timestamps that go back by less than this come from concurrent commands or small clock corrections. */
    private static final long CLOCK_STEP_MILLIS = 60_000;

    private final Catalog catalog;
    private final Target target;
    private final boolean isPreview;
    private final List<String> notes = new ArrayList<>();

    private RestorePlanner(Catalog catalog, Target target, boolean isPreview) {
        this.isPreview = isPreview;
        this.catalog = catalog;
        this.target = target;
    }

    static RestorePlan plan(Catalog catalog, Target target, long nowMillis) throws IOException {
        return new RestorePlanner(catalog, target, false).plan(nowMillis);
    }

    /** Like {@link #plan}, but a time that the archive does not cover is only reported in the notes. */
    static RestorePlan preview(Catalog catalog, Target target, long nowMillis) throws IOException {
        return new RestorePlanner(catalog, target, true).plan(nowMillis);
    }

    private RestorePlan plan(long nowMillis) throws IOException {
        if (target.untilMillis() > nowMillis) {
            throw new IOException(Moments.text(target.untilMillis()) + " is in the future: it is "
                    + Moments.text(nowMillis) + " now");
        }
        RestorePlan plan;
        try {
            plan = resolve();
        } catch (IOException e) { // the target may be among the files that cannot be read
            List<String> missing = catalog.locked().missingKeys();
            throw missing.isEmpty() || e instanceof ArchiveKeyException || e instanceof CorruptBackupException
                    ? e
                    : new IOException(e.getMessage() + "; " + String.join("; ", missing), e);
        }
        KeyUsage.requireTrusted(catalog.archive(), plan.timeline(), plan.base(), target.untilMillis());
        catalog.archive().requireFiles(plan.base());
        return plan;
    }

    private RestorePlan resolve() throws IOException {
        List<Timeline> candidates = candidates();
        String command = target.before();
        if (command != null) {
            return before(candidates, command);
        }
        if (target.offset() >= 0) {
            return atOffset(candidates);
        }
        return target.untilMillis() >= 0 ? atTime(candidates) : atEnd(candidates.get(0));
    }

    // ---- candidates

    /** The timelines that the target allows, latest first. */
    private List<Timeline> candidates() throws IOException {
        List<Timeline> all = catalog.timelines();
        if (catalog.bases().isEmpty()) {
            catalog.requireReadable();
            catalog.locked().requireNone();
            throw new IOException(catalog.archive().storage().describe("") + " holds no base backup yet");
        }
        if (target.timeline() > all.size()) {
            throw new IOException("there is no timeline " + target.timeline() + ": the archive has " + all.size());
        }
        List<Timeline> candidates =
                new ArrayList<>(target.timeline() > 0 ? List.of(all.get(target.timeline() - 1)) : all);
        if (target.base() != null) {
            candidates.removeIf(timeline -> lastBase(timeline, base -> true) == null);
            if (candidates.isEmpty()) {
                catalog.requireReadable();
                throw new IOException("there is no base backup " + target.base()
                        + (target.timeline() > 0 ? " in timeline " + target.timeline() : ""));
            }
        }
        if (target.timeline() == 0 && target.base() == null) {
            String ambiguity = catalog.ambiguity();
            if (ambiguity != null) {
                throw new IOException(ambiguity);
            }
            candidates.removeIf(timeline -> catalog.isObsolete(catalog.dataSetOf(timeline)));
        }
        Collections.reverse(candidates);
        return candidates;
    }

    /** The last base backup of a timeline that meets a condition and that the target allows, or null. */
    private @Nullable Manifest lastBase(Timeline timeline, Predicate<Manifest> condition) {
        Manifest last = null;
        for (Manifest base : timeline.bases()) {
            boolean isAllowed = target.base() == null
                    || base.name().equals(target.base())
                    || Moments.fileName(base.takenMillis()).equals(target.base());
            last = isAllowed && condition.test(base) ? base : last;
        }
        return last;
    }

    /** Fails unless the end of a timeline is the last write that was archived for it. */
    private void requireComplete(Timeline timeline) throws IOException {
        if (target.timeline() > 0 && !timeline.bases().isEmpty()) {
            return; // the user has accepted the timeline as list shows it
        }
        catalog.locked().requireNoneAfter(timeline);
        for (Map.Entry<ArchiveFile, CorruptBackupException> damaged :
                catalog.unreadable().entrySet()) {
            if (mayHide(damaged.getKey(), timeline)) {
                throw withAdvice(damaged.getValue());
            }
        }
        for (Timeline other : catalog.timelines()) { // a damaged header can cut a chain short, or in two
            if (other.history().equals(timeline.history()) && !other.parts().isEmpty()) {
                other.lastPart().check();
                if (other.bases().isEmpty()) {
                    other.parts().get(0).check();
                }
            }
        }
        IOException missing =
                timeline.bases().isEmpty() ? catalog.withoutBase(timeline) : catalog.missingAfter(timeline);
        if (missing != null) {
            throw withAdvice(missing);
        }
    }

    /** Whether an unreadable file could be a manifest, or later WAL than the start of the given timeline. */
    private static boolean mayHide(ArchiveFile file, Timeline timeline) {
        String directory = file.parentName();
        return directory.equals(Archive.BASES)
                || (directory.equals(timeline.history())
                        ? timeline.bases().isEmpty() || LogPart.fromOf(file) >= timeline.from()
                        : Moments.ofFileName(directory) > timeline.sequence());
    }

    private IOException withAdvice(IOException cause) {
        if (cause instanceof ArchiveKeyException) {
            return cause;
        }
        List<Timeline> usable = catalog.timelines().stream()
                .filter(timeline -> !timeline.bases().isEmpty())
                .toList();
        Timeline last = usable.get(usable.size() - 1);
        return new IOException(
                cause.getMessage() + "; --timeline " + catalog.number(last) + " restores up to " + last.end(), cause);
    }

    // ---- targets

    private RestorePlan atEnd(Timeline timeline) throws IOException {
        requireComplete(timeline);
        Manifest base = lastBase(timeline, any -> true);
        if (base == null) {
            throw catalog.withoutBase(timeline);
        }
        return result(timeline, base, timeline.to(), timeline.toMillis());
    }

    private RestorePlan atOffset(List<Timeline> candidates) throws IOException {
        long offset = target.offset();
        List<Timeline> containing = candidates.stream()
                .filter(timeline -> offset <= timeline.to())
                .filter(timeline -> lastBase(timeline, base -> base.offset() <= offset) != null)
                .toList();
        if (containing.isEmpty()) {
            requireComplete(candidates.get(0));
            throw new IOException("offset " + offset + " is in no archived history; " + reach(candidates.get(0)));
        }
        Timeline timeline = containing.get(0);
        for (Timeline other : containing.subList(1, containing.size())) {
            notes.add("offset " + offset + " also exists in timeline " + catalog.number(other)
                    + ", where it may stand for other data; --timeline selects one");
        }
        return at(timeline, Units.boundaryBefore(timeline.parts(), offset));
    }

    private RestorePlan at(Timeline timeline, long position) throws IOException {
        Manifest base = lastBase(timeline, each -> each.offset() <= position);
        if (base == null) {
            throw new IOException("base backup " + target.base() + " was taken after offset " + position);
        }
        long millis = base.sinceMillis();
        for (LogPart part : timeline.parts()) {
            if (part.from() < position && position <= part.to()) {
                millis = part.check().times().at(position);
            }
        }
        return result(timeline, base, position, millis);
    }

    private RestorePlan atTime(List<Timeline> candidates) throws IOException {
        long until = target.untilMillis();
        Timeline later = null;
        for (int i = 0; i < candidates.size(); i++) {
            Timeline timeline = candidates.get(i);
            if (timeline.bases().isEmpty()
                    && timeline.fromMillis() <= until
                    && (i == 0 || catalog.interrupted(timeline) != null)) {
                requireComplete(timeline);
            }
            Manifest base = lastBase(timeline, each -> each.sinceMillis() <= until);
            if (base != null && !wasNotCurrentYet(timeline, candidates.subList(i + 1, candidates.size()))) {
                return atTime(timeline, base, later);
            }
            later = timeline;
        }
        long oldest = candidates.stream()
                .flatMap(timeline -> timeline.bases().stream())
                .mapToLong(Manifest::sinceMillis)
                .min()
                .orElse(candidates.get(0).fromMillis());
        throw new IOException(Moments.text(until) + " is before "
                + (target.base() == null
                        ? "the oldest base backup, which holds the data of " + Moments.text(oldest)
                        : "base backup " + target.base()));
    }

    /**
     * After a reset to an earlier state, a timeline starts with old data. Until it started, the abandoned timeline was
     * the current one.
     */
    private boolean wasNotCurrentYet(Timeline timeline, List<Timeline> earlier) {
        for (Timeline other : earlier) {
            long startedMillis =
                    Math.min(timeline.sequence(), timeline.bases().get(0).takenMillis());
            if (other.history().equals(timeline.history())) {
                int shared = 0;
                while (shared < Math.min(timeline.parts().size(), other.parts().size())
                        && timeline.parts().get(shared).equals(other.parts().get(shared))) {
                    shared++;
                }
                startedMillis = shared < timeline.parts().size()
                        ? timeline.parts().get(shared).firstMillis()
                        : timeline.fromMillis();
            }
            if (target.untilMillis() < startedMillis
                    && other.lastWriteMillis() > timeline.fromMillis()
                    && lastBase(other, base -> base.sinceMillis() <= target.untilMillis()) != null) {
                return true;
            }
        }
        return false;
    }

    /** @param later the next timeline, or null */
    private RestorePlan atTime(Timeline timeline, Manifest base, @Nullable Timeline later) throws IOException {
        long until = target.untilMillis();
        List<LogPart> parts = timeline.partsAfter(base);
        if (timeline.parts().stream()
                .anyMatch(part -> part.to() <= base.offset() && part.lastMillis() > until + CLOCK_STEP_MILLIS)) {
            notes.add("the server's clock was set back: base backup " + base.name()
                    + " includes writes with later timestamps; --base selects another one");
        }
        long position = firstWriteAfter(parts, base.offset(), until);
        if (position >= 0) {
            requireUnambiguous(parts, position);
            requireNoOutage(timeline, position);
            return result(timeline, base, position, until);
        }
        if (until <= timeline.reachMillis()) {
            return result(timeline, base, timeline.to(), until);
        }
        requireComplete(timeline);
        if (later != null
                && !timeline.history().isEmpty()
                && later.from() > timeline.to()
                && later.continues(timeline)) {
            throw new IOException(Moments.text(until) + " is in a gap of the archive, from " + timeline.end() + " to "
                    + Moments.text(later.fromMillis()) + "; --timeline " + catalog.number(timeline)
                    + " restores up to the gap");
        }
        refuse(notReached(timeline, later == null));
        return result(timeline, base, timeline.to(), timeline.toMillis());
    }

    /** Explains that the target time is after the end of a timeline. */
    private String notReached(Timeline timeline, boolean isLatest) {
        int number = catalog.number(timeline);
        boolean isArchiveEnd = number == catalog.timelines().size();
        return Moments.text(target.untilMillis()) + " is after the end of "
                + (isArchiveEnd ? "the archive" : "timeline " + number) + ", which reaches " + timeline.end()
                + ", so writes before that time may be missing: "
                + (isArchiveEnd && !timeline.history().isEmpty()
                        ? "run cairn backup flush if the server is running, or "
                        : "")
                + (isLatest ? "omit --until" : "use --timeline " + number + " instead of --until")
                + " to restore up to that end";
    }

    private void requireNoOutage(Timeline timeline, long position) throws IOException {
        Outage outage = timeline.outageAt(target.untilMillis());
        if (outage != null) {
            refuse("the archived node was disconnected from its primary, or lagged behind it, from "
                    + Moments.text(outage.fromMillis()) + " to " + Moments.text(outage.toMillis())
                    + ", so writes before " + Moments.text(target.untilMillis()) + " may be missing: use the archive of"
                    + " another node, or --offset " + position + " for the data that this node had at that time");
        }
    }

    private void refuse(String reason) throws IOException {
        if (!isPreview) {
            throw new IOException(reason);
        }
        notes.add(reason);
    }

    /** The start of the first record after an offset that was written after a time, or -1. */
    private static long firstWriteAfter(List<LogPart> parts, long offset, long millis) throws IOException {
        for (LogPart part : parts) {
            if (part.to() > offset && part.lastMillis() > millis) {
                long position = part.check().times().after(Math.max(part.from(), offset), millis);
                if (position >= 0) {
                    return position;
                }
            }
        }
        return -1;
    }

    /** Refuses a time that the server's clock passed twice. */
    private void requireUnambiguous(List<LogPart> parts, long position) throws IOException {
        long until = target.untilMillis();
        long ahead = firstWriteAfter(parts, position, until + CLOCK_STEP_MILLIS);
        long again = -1;
        for (LogPart part : parts) {
            if (ahead >= 0 && part.to() > ahead && (part.from() <= ahead || part.firstMillis() <= until)) {
                again = Math.max(again, part.times().lastUpTo(until));
            }
        }
        if (again > ahead) {
            throw new IOException(Moments.text(until) + " is ambiguous because the server's clock was set back:"
                    + " choose --offset " + position + " or --offset " + again);
        }
    }

    private static String ambiguity(String command, Units.Run run) {
        return "the last archived " + command + " ends a run of " + run.count() + " such commands, from offset "
                + run.first().start() + " at " + Moments.text(run.first().unit().millis()) + " to offset "
                + run.last().start() + " at " + Moments.text(run.last().unit().millis())
                + ": add --occurrence first to stop before all of them, or --occurrence last to undo only the last one";
    }

    private RestorePlan before(List<Timeline> candidates, String command) throws IOException {
        long until = target.untilMillis();
        // Keys are case-sensitive, but options such as ASYNC are not.
        for (boolean ignoresCase : command.strip().contains(" ") ? List.of(false, true) : List.of(false)) {
            for (Timeline timeline : candidates) {
                boolean isLatest = timeline.equals(candidates.get(0));
                if (timeline.bases().isEmpty() && !isLatest && catalog.interrupted(timeline) == null) {
                    continue;
                }
                long knownMillis = timeline.bases().isEmpty() ? timeline.fromMillis() : timeline.lastWriteMillis();
                if (until < 0 || knownMillis <= until) {
                    requireComplete(timeline); // the wanted occurrence could be in what is missing
                }
                Units.Run run = timeline.bases().isEmpty()
                        ? null
                        : Units.lastRun(
                                timeline,
                                new CommandPattern(command, ignoresCase),
                                until,
                                target.inRun() != Target.InRun.LAST);
                if (run != null) {
                    if (until > candidates.get(0).reachMillis()) { // a later occurrence may not be archived
                        refuse(notReached(candidates.get(0), true));
                    }
                    if (run.count() > 1 && target.inRun() == null) {
                        refuse(ambiguity(command, run));
                    }
                    boolean isFirst = run.count() > 1 && target.inRun() == Target.InRun.FIRST;
                    Units.Occurrence found = isFirst ? run.first() : run.last();
                    notes.add("stopping before the " + (isFirst ? "first of the last " + run.count() : "last")
                            + " archived " + command
                            + (until < 0 ? "" : " up to " + Moments.text(until)) + ", which ran at "
                            + Moments.text(found.unit().millis()) + " in db "
                            + found.unit().db() + ": "
                            + found.unit().text());
                    return at(timeline, found.start());
                }
            }
        }
        throw new IOException("the archived WAL holds no " + command
                + (until < 0 ? "" : " up to " + Moments.text(until)) + "; " + reach(candidates.get(0)));
    }

    // ---- the result

    private RestorePlan result(Timeline timeline, Manifest base, long position, long momentMillis) throws IOException {
        IOException conflict = target.timeline() > 0 || target.base() != null ? null : catalog.conflict(timeline);
        if (conflict != null) {
            throw conflict;
        }
        List<Timeline> all = catalog.timelines();
        Timeline latest = all.get(all.size() - 1);
        if (!timeline.equals(latest)) {
            notes.add("using timeline " + catalog.number(timeline) + " of " + all.size()
                    + ", which is not the latest and ends at " + timeline.end());
        }
        notes.addAll(catalog.warnings());
        notes.addAll(catalog.locked().missingKeys());
        notes.add(reach(latest));
        return new RestorePlan(catalog.dataSetOf(timeline), timeline, base, position, momentMillis, List.copyOf(notes));
    }

    private static String reach(Timeline timeline) {
        return "the archive reaches " + timeline.end()
                + (timeline.history().isEmpty()
                        ? ""
                        : "; later writes are not archived (cairn backup flush archives them if the server is running)");
    }
}
