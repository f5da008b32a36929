package io.cairn.engine.rows;

/**
 * The phase of a node, and the optional work that waits because of it. Work that an operator has requested, or without
 * which the node would lose data or run out of space, is not optional.
 *
 * <p><i>Immutable.</i>
 *
 * @param defersWarmup whether the refill of the caches and the start of the point reader wait
 * @param defersUpkeep whether the scans of all keys, the scrub and the compactions that writes do not cause wait
 * @param defersMisses whether the requests of busy clients that miss the cache wait for the refill, which ends all misses
 */
public record Priorities(Phase phase, boolean defersWarmup, boolean defersUpkeep, boolean defersMisses) {
    /** All work may run. */
    public static final Priorities NORMAL = new Priorities(Phase.NORMAL, false, false, false);
}
