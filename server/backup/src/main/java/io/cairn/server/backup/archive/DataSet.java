package io.cairn.server.backup.archive;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The timelines of an archive that hold versions of the same data. An archive has several data sets if, for example, a
 * server was started on an empty directory, or a replica was pointed at the wrong primary.
 *
 * <p>Two timelines belong together if they have a history, a data set ID or a part of a replication stream in common.
 * Releases before 2.0 recorded no ID, and started an unrelated stream after each restore and each restart of a Redis
 * primary. What they began therefore belongs to the preceding timeline, unless it began empty. So does the first full
 * resync from Redis after an upgrade, with which a replica gets its ID. Anything else is kept apart.
 *
 * <p><i>Immutable.</i>
 *
 * @param timelines oldest first; at least one
 */
public record DataSet(List<Timeline> timelines) {
    /** Copies the list. */
    public DataSet {
        timelines = List.copyOf(timelines);
    }

    /** Divides timelines, which are ordered by age, into data sets, which are ordered by their latest timeline. */
    static List<DataSet> of(List<Timeline> all) {
        List<DataSet> sets = new ArrayList<>();
        for (Timeline timeline : all) {
            List<DataSet> related = new ArrayList<>(sets.stream()
                    .filter(set -> set.timelines.stream().anyMatch(timeline::isRelatedTo))
                    .toList());
            if (related.isEmpty()
                    && !sets.isEmpty()
                    && sets.get(sets.size() - 1).mayPrecede(timeline)) {
                related.add(sets.get(sets.size() - 1));
            }
            sets.removeAll(related);
            sets.add(new DataSet(
                    Stream.concat(related.stream().flatMap(set -> set.timelines.stream()), Stream.of(timeline))
                            .sorted(Comparator.comparingInt(all::indexOf))
                            .toList()));
        }
        return List.copyOf(sets);
    }

    private boolean mayPrecede(Timeline next) {
        boolean hasNoId = timelines.stream().allMatch(timeline -> timeline.dataSetId() == null);
        return !next.beganEmpty() && (!next.beganWithId() || (hasNoId && next.beganWithRedis()));
    }

    /** Its latest recorded ID, or else the one that a restore gives it. */
    public String id() {
        return timelines.stream()
                .map(Timeline::dataSetId)
                .filter(Objects::nonNull)
                .reduce((earlier, later) -> later)
                .orElseGet(() -> latest().derivedId());
    }

    public Timeline latest() {
        return timelines.get(timelines.size() - 1);
    }

    /** The timelines that have a base backup. */
    public List<Timeline> restorable() {
        return timelines.stream()
                .filter(timeline -> !timeline.bases().isEmpty())
                .toList();
    }

    /** Whether a base backup is one of its own. */
    public boolean has(Manifest base) {
        return timelines.stream().anyMatch(timeline -> timeline.bases().contains(base));
    }

    /** Whether nothing was ever written to it, as on a new node before it joins a group or follows a primary. */
    boolean isBlank() {
        return timelines.stream()
                .allMatch(timeline ->
                        timeline.to() == 0 && timeline.bases().stream().allMatch(base -> base.keys() == 0));
    }
}
