package io.cairn.server.backup.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides what {@link Pruning} keeps. Base backups are counted for each {@link DataSet}, so that no number of backups of
 * one displaces those of another.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Retention {
    private final Catalog catalog;
    private final List<DataSet> discarded = new ArrayList<>();
    private final List<DataSet> untouched = new ArrayList<>();
    private final Set<Manifest> kept = new HashSet<>();

    /** See {@link Pruning#run} for the parameters and the failures. */
    Retention(Catalog catalog, int keep, long beforeMillis, List<String> discardedIds) throws IOException {
        this.catalog = catalog;
        for (String id : discardedIds) {
            discarded.add(catalog.dataSets().stream()
                    .filter(set -> set.id().equals(id))
                    .findFirst()
                    .orElseThrow(() -> new IOException(
                            "the archive has no data set " + id + ": cairn backup list shows the IDs")));
        }
        IOException conflict = catalog.conflict();
        if (conflict != null && discarded.isEmpty()) {
            throw conflict;
        }
        for (DataSet set : catalog.dataSets()) {
            if (!discarded.contains(set)) {
                retain(set, conflict == null ? Math.max(1, keep) : Integer.MAX_VALUE, beforeMillis);
            }
        }
        if (!discarded.isEmpty() && catalog.dataSets().stream().allMatch(set -> set.isBlank() || !hasKept(set))) {
            throw new IOException("no base backup with data would remain: to delete all backups, delete the archive");
        }
    }

    private void retain(DataSet set, int keep, long beforeMillis) throws IOException {
        List<Manifest> bases = catalog.bases().stream().filter(set::has).toList();
        int expired = 0;
        for (int i = 0; i < bases.size(); i++) { // a base backup is at least as old as any later one
            expired = bases.get(i).takenMillis() <= beforeMillis ? i + 1 : expired;
        }
        int deleted = Math.max(0, Math.min(expired, bases.size() - (catalog.isObsolete(set) ? 0 : keep)));
        if (deleted < bases.size()) {
            if (bases.get(deleted).origin().dataSet() == null && followsAnother(set, bases.get(deleted))) {
                untouched.add(set); // without an ID, only its empty beginning tells it from its predecessor
                deleted = 0;
            }
            if (deleted > 0 || !discarded.isEmpty() || isAfterLastBase(set)) {
                catalog.archive().requireComplete(bases.get(bases.size() - 1));
            }
        }
        kept.addAll(bases.subList(deleted, bases.size()));
    }

    /** Whether a base backup is later than the backups of another data set that remain. */
    private boolean followsAnother(DataSet set, Manifest base) {
        return catalog.timelines().stream()
                .takeWhile(timeline -> !timeline.bases().contains(base))
                .filter(timeline -> !set.timelines().contains(timeline))
                .map(catalog::dataSetOf)
                .anyMatch(other -> !other.restorable().isEmpty() && !other.isBlank() && !discarded.contains(other));
    }

    /** Whether no later data set has a base backup. */
    private boolean isAfterLastBase(DataSet set) {
        List<DataSet> all = catalog.dataSets();
        return all.subList(all.indexOf(set) + 1, all.size()).stream()
                .allMatch(later -> later.restorable().isEmpty());
    }

    private boolean hasKept(DataSet set) {
        return kept.stream().anyMatch(set::has);
    }

    /** The number of data sets that keep a base backup and are not obsolete. */
    int dataSets() {
        return (int) catalog.dataSets().stream()
                .filter(set -> hasKept(set) && !catalog.isObsolete(set))
                .count();
    }

    boolean keeps(Manifest base) {
        return kept.contains(base);
    }

    /** Whether a data set keeps a base backup, or its first one may be still to come. */
    boolean keeps(DataSet set) {
        return hasKept(set) || (!discarded.contains(set) && isAfterLastBase(set));
    }

    /** The WAL after each remaining base backup, and all WAL of later timelines, whose base backup may be still to come. */
    List<LogPart> parts(Timeline timeline) {
        DataSet set = catalog.dataSetOf(timeline);
        if (untouched.contains(set) || (keeps(set) && !hasKept(set))) {
            return timeline.parts();
        }
        boolean isAfterKept = set.timelines().subList(0, set.timelines().indexOf(timeline)).stream()
                .anyMatch(earlier -> earlier.bases().stream().anyMatch(kept::contains));
        return timeline.bases().stream()
                .filter(kept::contains)
                .findFirst()
                .map(timeline::partsAfter)
                .orElse(isAfterKept ? timeline.parts() : List.of());
    }

    /** Whether a history keeps a base backup or WAL, or is so new that its server may be about to store the first. */
    boolean keepsHistory(String history) {
        List<Timeline> timelines = catalog.timelines();
        return timelines.stream().allMatch(timeline -> timeline.sequence() < Moments.ofFileName(history))
                || timelines.stream()
                        .filter(timeline -> timeline.history().equals(history))
                        .anyMatch(timeline -> timeline.bases().stream().anyMatch(kept::contains)
                                || !parts(timeline).isEmpty());
    }
}
