package io.cairn.server.search.query;

import io.cairn.server.search.schema.SearchErrors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Combines the positions of sets of terms {@code T} in one document, for SLOP and INORDER. Each result is sorted, and is
 * null if words are missing or too far apart.
 *
 * <p><i>Confined to the searching thread.</i>
 */
public final class Positions<T> {
    /** Bounds the heap for a query that repeats a frequent word of a long text. */
    private static final int MAX_POSITIONS = 250_000;

    private static final int STEPS_PER_CHECK = 256;
    static final long[] UNCONSTRAINED = {};

    /** The words of a document. */
    public interface Source<T> {
        /** Passes on the positions of the accepted terms, in any order. It is called once for equal terms. */
        void each(T terms, IntConsumer position);
    }

    private final Source<T> source;
    private final Runnable check;
    private final Map<T, long[]> byTerms = new HashMap<>();
    private int count;
    private int readCount;
    private int steps;

    /** {@code check} runs regularly, and may throw. */
    public Positions(Source<T> source, Runnable check) {
        this.source = source;
        this.check = check;
    }

    long @Nullable [] of(T terms) {
        long[] positions = byTerms.computeIfAbsent(terms, this::read);
        count += positions.length;
        requireFew(count);
        return positions.length == 0 ? null : positions;
    }

    long @Nullable [] any(List<long @Nullable []> parts) {
        List<long[]> found = new ArrayList<>();
        for (long[] positions : parts) {
            if (positions != null) {
                found.add(positions);
            }
        }
        return found.isEmpty() ? null : union(found);
    }

    private long[] read(T terms) {
        LongStream.Builder found = LongStream.builder();
        source.each(terms, position -> {
            step();
            requireFew(++readCount);
            found.add(position);
        });
        return found.build().sorted().toArray();
    }

    long @Nullable [] all(List<long @Nullable []> parts, Closeness closeness) {
        List<long[]> found = new ArrayList<>();
        for (long[] positions : parts) {
            if (positions == null) {
                return null;
            } else if (positions.length > 0) {
                found.add(positions);
            }
        }
        return found.size() < 2 || closeness.equals(Closeness.ANY) || closeness.admits(found, this::step)
                ? union(found)
                : null;
    }

    private static long[] union(List<long[]> parts) {
        return parts.size() == 1
                ? parts.get(0)
                : parts.stream().flatMapToLong(Arrays::stream).sorted().toArray();
    }

    private void step() {
        if (++steps % STEPS_PER_CHECK == 0) {
            check.run();
        }
    }

    private static void requireFew(int positions) {
        if (positions > MAX_POSITIONS) {
            throw SearchErrors.of("SLOP and INORDER are limited to " + MAX_POSITIONS + " matching words in a key");
        }
    }
}
