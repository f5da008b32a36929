package io.cairn.server.swarm;

import static io.cairn.engine.keyspace.Mechanism.APPLIER;
import static io.cairn.engine.keyspace.Mechanism.EXCLUSIVE;
import static io.cairn.engine.keyspace.Mechanism.HINT;
import static io.cairn.engine.keyspace.Mechanism.KEY_WINDOW;
import static io.cairn.engine.keyspace.Mechanism.LINK;
import static io.cairn.engine.keyspace.Mechanism.MAXDISK;
import static io.cairn.engine.keyspace.Mechanism.MEMORY_ENGINE;
import static io.cairn.engine.keyspace.Mechanism.OLD_ROW;
import static io.cairn.engine.keyspace.Mechanism.PREFETCH;
import static io.cairn.engine.keyspace.Mechanism.PROMOTION;
import static io.cairn.engine.keyspace.Mechanism.RECOVERY;
import static io.cairn.engine.keyspace.Mechanism.RESTORE;
import static io.cairn.engine.keyspace.Mechanism.RUN;
import static io.cairn.engine.keyspace.Mechanism.SHARED_BATCH;
import static io.cairn.engine.keyspace.Mechanism.SPILL;
import static io.cairn.engine.keyspace.Mechanism.TRANSACTION;
import static io.cairn.engine.keyspace.Mechanism.UNPACKING;

import io.cairn.engine.keyspace.Mechanism;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Counts for each pair of mechanisms in how many seeds they have met in one replayed unit. */
final class Meetings {
    /** The first mechanism cannot meet any of the others. */
    private record Exclusion(Mechanism first, Set<Mechanism> others) {
        Exclusion(Mechanism first, Mechanism... others) {
            this(first, Set.of(others));
        }
    }

    private static final List<Exclusion> IMPOSSIBLE = List.of(
            // A unit has one caller.
            new Exclusion(RECOVERY, APPLIER, LINK, PROMOTION, RESTORE),
            new Exclusion(APPLIER, LINK, PROMOTION, RESTORE),
            new Exclusion(LINK, PROMOTION, RESTORE),
            new Exclusion(PROMOTION, RESTORE),
            // A hint replaces a read only under the stripe of its key, and the batch of a promotion takes no stripes.
            new Exclusion(PROMOTION, HINT),
            // The link reads no log, and leaves everything that can block to the applier.
            new Exclusion(LINK, HINT, OLD_ROW, PREFETCH, KEY_WINDOW, RUN, EXCLUSIVE, SPILL),
            // An archive has no hints, and is restored to disk without a limit.
            new Exclusion(RESTORE, HINT, OLD_ROW, MAXDISK, MEMORY_ENGINE),
            // The size is counted from the values that hints would not read.
            new Exclusion(MAXDISK, HINT, OLD_ROW, MEMORY_ENGINE),
            // It is counted only once the keyspace is in use.
            new Exclusion(MAXDISK, RECOVERY),
            // These save reads from disk, or need temporary SST files.
            new Exclusion(MEMORY_ENGINE, HINT, OLD_ROW, PREFETCH, KEY_WINDOW, SPILL, UNPACKING),
            // A primary records no hints for an exclusive batch, which has only one unit.
            new Exclusion(EXCLUSIVE, HINT, OLD_ROW, SHARED_BATCH, RUN),
            // A run consists of single commands that follow other units, whereas a unit that spills is the first.
            new Exclusion(RUN, TRANSACTION, SPILL),
            new Exclusion(SPILL, SHARED_BATCH));

    private static final Mechanism[] ALL = Mechanism.values();

    private final int[][] seeds = new int[ALL.length][ALL.length];

    /** Adds the trace of one seed, in which a line has the mechanisms of a unit. */
    void add(Path trace) throws IOException {
        boolean[][] hasMet = new boolean[ALL.length][ALL.length];
        for (String line : Files.readAllLines(trace)) {
            Set<Mechanism> unit = EnumSet.noneOf(Mechanism.class);
            Stream.of(line.split(" ")).map(Mechanism::valueOf).forEach(unit::add);
            for (Mechanism a : unit) {
                for (Mechanism b : unit) {
                    seeds[a.ordinal()][b.ordinal()] += hasMet[a.ordinal()][b.ordinal()] ? 0 : 1;
                    hasMet[a.ordinal()][b.ordinal()] = true;
                }
            }
        }
    }

    /** Returns whether a mechanism has been used at all. */
    boolean has(Mechanism mechanism) {
        return seeds[mechanism.ordinal()][mechanism.ordinal()] > 0;
    }

    /** Returns the possible pairs that have never met. */
    List<String> missing() {
        return pairs(true, false);
    }

    /** Returns the pairs that have met although they are listed as impossible. */
    List<String> unexpected() {
        return pairs(false, true);
    }

    private List<String> pairs(boolean arePossible, boolean haveMet) {
        List<String> pairs = new ArrayList<>();
        for (Mechanism a : ALL) {
            for (Mechanism b : ALL) {
                if (a.compareTo(b) < 0
                        && isPossible(a, b) == arePossible
                        && (seeds[a.ordinal()][b.ordinal()] > 0) == haveMet) {
                    pairs.add(a + " and " + b);
                }
            }
        }
        return pairs;
    }

    private static boolean isPossible(Mechanism a, Mechanism b) {
        return IMPOSSIBLE.stream()
                .noneMatch(rule -> (rule.first() == a && rule.others().contains(b))
                        || (rule.first() == b && rule.others().contains(a)));
    }

    /** Returns a triangular table, whose columns are in the order of its rows. A dash is an impossible pair. */
    @Override
    public String toString() {
        StringBuilder table = new StringBuilder();
        for (Mechanism a : ALL) {
            table.append(String.format("%n%-14s", a));
            for (int b = 0; b <= a.ordinal(); b++) {
                int count = seeds[a.ordinal()][b];
                table.append(String.format("%4s", count > 0 || isPossible(a, ALL[b]) ? count : "-"));
            }
        }
        return table.toString();
    }
}
