package io.cairn.server.command.geo;

import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.PartialSort;
import java.util.Comparator;
import java.util.List;

/**
 * A member inside a searched area.
 *
 * <p><i>Immutable.</i>
 */
record Found(Scored scored, Point point, double meters) {
    /**
     * Moves the first {@code wanted} members by distance to the front of the list, in order. The rest is unordered.
     *
     * <p>The order of members at equal distance, and which of them are included, is unspecified but visible to clients.
     * As in Redis, a full sort is stable and a partial one uses {@link PartialSort}.
     */
    static void sort(List<Found> all, int wanted, boolean descending) {
        Comparator<Found> nearest = Comparator.comparingDouble(Found::meters);
        Comparator<Found> order = descending ? nearest.reversed() : nearest;
        if (wanted == all.size()) {
            all.sort(order);
        } else {
            PartialSort.sort(all, 0, wanted - 1, order);
        }
    }
}
