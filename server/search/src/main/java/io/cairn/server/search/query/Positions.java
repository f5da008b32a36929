package io.cairn.server.search.query;

import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.schema.Words;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides a {@link Condition.Close} for one document, whether its words come from the key or from the index.
 *
 * <p><i>Confined to the searching thread.</i>
 */
public final class Positions {
    /** Bounds the heap for a query that repeats a frequent word of a long text. */
    private static final int MAX_POSITIONS = 250_000;

    private static final int STEPS_PER_CHECK = 256;
    private static final long[] UNCONSTRAINED = {};

    /** The words of a document. */
    public interface Source {
        /** Passes on the fields and positions of the accepted terms, in any order. It is called once for equal terms. */
        void each(Condition.OnTerms terms, ObjIntConsumer<Field> position);
    }

    private final Source source;
    private final Runnable check;
    private final Map<Condition.OnTerms, long[]> byTerms = new HashMap<>();
    private int count;
    private int readCount;
    private int steps;

    /** {@code check} runs regularly, and may throw. */
    public Positions(Source source, Runnable check) {
        this.source = source;
        this.check = check;
    }

    static Positions of(Document document, Runnable check) {
        return new Positions(
                (terms, position) -> {
                    check.run();
                    for (Field field : terms.fields()) {
                        Words words = document.words(field);
                        for (int i = 0; i < words.size(); i++) {
                            if (terms.accepts(field, words, i)) {
                                position.accept(field, words.position(i));
                            }
                        }
                    }
                },
                check);
    }

    /** Returns whether the words are close enough. The caller must test the conditions on other fields. */
    public boolean satisfy(Condition.Close close) {
        return find(close) != null;
    }

    /** Returns the sorted positions of the words by which a condition matches, or null if it lacks some. */
    private long @Nullable [] find(Condition condition) {
        if (condition instanceof Condition.OnTerms terms && terms.isText()) {
            long[] positions = byTerms.computeIfAbsent(terms, this::read);
            count += positions.length;
            requireFew(count);
            return positions.length == 0 ? null : positions;
        } else if (condition instanceof Condition.Close close) {
            return findAll(close.all().parts(), close.closeness());
        } else if (condition instanceof Condition.And and) {
            return findAll(and.parts(), Closeness.ANY);
        } else if (condition instanceof Condition.Phrase phrase) {
            return findAll(phrase.parts(), Closeness.PHRASE);
        } else if (condition instanceof Condition.Or or) {
            List<long[]> found =
                    or.parts().stream().map(this::find).filter(Objects::nonNull).toList();
            return found.isEmpty() ? null : union(found);
        } else if (condition instanceof Condition.Weighted weighted) {
            long[] positions = find(weighted.part());
            return positions == null && weighted.isOptional() ? UNCONSTRAINED : positions;
        }
        return UNCONSTRAINED;
    }

    private long[] read(Condition.OnTerms terms) {
        LongStream.Builder found = LongStream.builder();
        source.each(terms, (field, position) -> {
            step();
            requireFew(++readCount);
            found.add(((long) field.ordinal() << Integer.SIZE) + position); // no slop spans two fields
        });
        return found.build().sorted().toArray();
    }

    private long @Nullable [] findAll(List<Condition> parts, Closeness closeness) {
        List<long[]> found = new ArrayList<>();
        for (Condition part : parts) {
            long[] positions = find(part);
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
