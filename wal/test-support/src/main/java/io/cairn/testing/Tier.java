package io.cairn.testing;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Tells a test how much of itself to run. The property {@code cairn.tier} names the tier, and is {@code full} unless
 * {@code bin/cairn-test} sets another. Whole classes and methods are assigned to a tier with the tags {@code smoke} and
 * {@code full} instead.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Tier {
    private Tier() {}

    /** Whether this run includes all seeds, rounds and peers. */
    public static boolean isFull() {
        return System.getProperty("cairn.tier", "full").equals("full");
    }

    /** Returns {@code forFull} in a full run, and otherwise {@code forCi}, which must still reach the mechanism. */
    public static <T> T choose(T forCi, T forFull) {
        return isFull() ? forFull : forCi;
    }

    /**
     * Returns all variants of a test in a full run, and otherwise {@code count} consecutive ones. The property
     * {@code cairn.rotation}, which {@code bin/cairn-test} derives from the product's sources, selects the first.
     */
    public static <T> List<T> rotate(int count, List<T> variants) {
        List<T> rotated = new ArrayList<>(variants);
        Collections.rotate(rotated, -Integer.parseInt(System.getProperty("cairn.rotation", "0")));
        return choose(rotated.subList(0, count), variants);
    }
}
