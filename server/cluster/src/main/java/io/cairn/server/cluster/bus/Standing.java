package io.cairn.server.cluster.bus;

import java.util.Comparator;

/**
 * How suitable a node of a standalone group is as the next primary. It orders the successors, and excludes none.
 *
 * <p><i>Immutable.</i>
 *
 * @param priority its {@code replica-priority}, or 0 if that is unknown
 * @param hasUnreadyIndex whether one of its search indexes cannot answer queries
 */
public record Standing(int priority, boolean hasUnreadyIndex) {
    /** The standing of a node that reports none. */
    public static final Standing UNKNOWN = new Standing(0, false);

    private static final int DEFAULT_PRIORITY = 100;

    /** Puts the better successor first. */
    public static final Comparator<Standing> ORDER = Comparator.comparing(Standing::hasUnreadyIndex)
            .thenComparingInt(standing -> standing.isKnown() ? standing.priority : DEFAULT_PRIORITY);

    /** Whether the node has reported a priority with which it can be promoted. */
    public boolean isKnown() {
        return priority > 0;
    }
}
