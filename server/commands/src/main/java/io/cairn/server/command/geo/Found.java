package io.cairn.server.command.geo;

import io.cairn.engine.types.Scored;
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
     * Puts the {@code wanted} first of the list in order of distance at its beginning; the rest behind in no order.
     *
     * <p>Which of several members at the same distance comes first, and is among the wanted at all, is not defined, but
     * clients see it: all are sorted by a stable sort, some by {@link PartialSort}, as Redis does.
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
