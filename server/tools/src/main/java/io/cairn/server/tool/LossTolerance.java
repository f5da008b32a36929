package io.cairn.server.tool;

import org.jspecify.annotations.Nullable;

/**
 * How many members a standalone group can lose, and still elect a primary and accept writes.
 *
 * <p><i>Immutable.</i>
 *
 * @param members the number of members, including the primary
 * @param acks N, the value of {@code min-replicas-to-ack}
 */
public record LossTolerance(long members, long acks) {
    /** An election needs all members but N, and a write needs N + 1. */
    public long losses() {
        return Math.max(0, Math.min(acks, members - acks - 1));
    }

    /** Returns a warning if the same members would tolerate more losses with another N, otherwise null. */
    public @Nullable String warning() {
        long best = (members - 1) / 2;
        return losses() >= best
                ? null
                : members + " members with min-replicas-to-ack " + acks + " tolerate "
                        + (losses() == 0 ? "no loss" : "the loss of only " + losses())
                        + "; set it to " + best + " on all nodes to tolerate the loss of " + best;
    }
}
