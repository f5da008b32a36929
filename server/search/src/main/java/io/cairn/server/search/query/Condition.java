package io.cairn.server.search.query;

import io.cairn.engine.entry.IndexSchema;
import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Place;
import io.cairn.server.search.schema.Words;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A node of a parsed query. {@link #matches} defines its meaning, which the translation for Lucene must preserve.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface Condition {
    /** Matches every document. */
    Condition ALL = new And(List.of());

    /** Matches no document. */
    Condition NONE = new Or(List.of());

    /** Returns whether a document that {@linkplain Document#isIndexed is indexed} matches. */
    boolean matches(Document document);

    /** Like {@link #matches(Document)}, and runs {@code check}, which may throw, before each condition without parts. */
    static boolean matches(Condition condition, Document document, Runnable check) {
        if (condition instanceof Composite composite) {
            return composite.matches(document, check);
        }
        check.run();
        return condition.matches(document);
    }

    /** A condition that consists of others. */
    sealed interface Composite extends Condition {
        @Override
        default boolean matches(Document document) {
            return matches(document, () -> {});
        }

        /** Matches a document, and passes {@code check} on to the parts. */
        boolean matches(Document document, Runnable check);
    }

    /** All of the parts. */
    record And(List<Condition> parts) implements Composite {
        @Override
        public boolean matches(Document document, Runnable check) {
            for (Condition part : parts) {
                if (!Condition.matches(part, document, check)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** All of the parts, with their words close to each other. */
    record Close(And all, Closeness closeness) implements Composite {
        @Override
        public boolean matches(Document document, Runnable check) {
            return all.matches(document, check)
                    && isSatisfied(new Positions<OnTerms>(
                            (terms, position) -> {
                                check.run();
                                terms.eachPosition(document, position);
                            },
                            check));
        }

        /** Returns whether the words are close enough. The caller must test the conditions on other fields. */
        public boolean isSatisfied(Positions<OnTerms> positions) {
            return find(this, positions) != null;
        }

        private static long @Nullable [] find(Condition condition, Positions<OnTerms> in) {
            if (condition instanceof OnTerms terms && terms.isText()) {
                return in.of(terms);
            } else if (condition instanceof Close close) {
                return in.all(findEach(close.all().parts(), in), close.closeness());
            } else if (condition instanceof And and) {
                return in.all(findEach(and.parts(), in), Closeness.ANY);
            } else if (condition instanceof Phrase phrase) {
                return in.all(findEach(phrase.parts(), in), Closeness.PHRASE);
            } else if (condition instanceof Or or) {
                return in.any(findEach(or.parts(), in));
            } else if (condition instanceof Weighted weighted) {
                long[] positions = find(weighted.part(), in);
                return positions == null && weighted.isOptional() ? Positions.UNCONSTRAINED : positions;
            }
            return Positions.UNCONSTRAINED;
        }

        private static List<long @Nullable []> findEach(List<Condition> parts, Positions<OnTerms> in) {
            List<long @Nullable []> found = new ArrayList<>();
            for (Condition part : parts) {
                found.add(find(part, in));
            }
            return found;
        }
    }

    /** Any of the parts. */
    record Or(List<Condition> parts) implements Composite {
        @Override
        public boolean matches(Document document, Runnable check) {
            for (Condition part : parts) {
                if (Condition.matches(part, document, check)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** The opposite of the part. */
    record Not(Condition part) implements Composite {
        @Override
        public boolean matches(Document document, Runnable check) {
            return !Condition.matches(part, document, check);
        }
    }

    /** A part whose words count with a factor in scores. An optional one only adds to the score. */
    record Weighted(Condition part, double weight, boolean isOptional) implements Composite {
        @Override
        public boolean matches(Document document, Runnable check) {
            return isOptional || Condition.matches(part, document, check);
        }
    }

    /** A condition on single words or tags. */
    sealed interface OnTerms extends Condition {
        /** Returns the fields, any of which may have the term. */
        List<Field> fields();

        /** Returns whether a term of a field is one of those that are wanted. */
        boolean accepts(Field field, Words words, int index);

        /** Returns whether the terms are words rather than tags. */
        default boolean isText() {
            return !fields().isEmpty() && fields().get(0).kind() == IndexSchema.Kind.TEXT;
        }

        /** Returns the distinct terms of a field that are accepted. */
        default Set<String> found(Document document, Field field) {
            Words words = document.words(field);
            Set<String> found = new LinkedHashSet<>();
            for (int i = 0; i < words.size(); i++) {
                if (accepts(field, words, i)) {
                    found.add(words.term(i));
                }
            }
            return found;
        }

        /** Passes on the position of each accepted term. */
        default void eachPosition(Document document, IntConsumer position) {
            for (Field field : fields()) {
                int first = document.firstPosition(field);
                Words words = document.words(field);
                for (int i = 0; i < words.size(); i++) {
                    if (accepts(field, words, i)) {
                        position.accept(first + words.position(i));
                    }
                }
            }
        }

        /** Returns how many terms of a field are accepted. */
        default int frequency(Document document, Field field) {
            Words words = document.words(field);
            int frequency = 0;
            for (int i = 0; i < words.size(); i++) {
                frequency += accepts(field, words, i) ? 1 : 0;
            }
            return frequency;
        }

        @Override
        default boolean matches(Document document) {
            for (Field field : fields()) {
                if (frequency(document, field) > 0) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Any of some distinct terms, which are sorted. */
    record Terms(List<Field> fields, List<String> terms) implements OnTerms {
        private static final int FEW = 8;

        /** Sorts the terms. */
        public Terms {
            terms = List.copyOf(new TreeSet<>(terms));
        }

        @Override
        public boolean accepts(Field field, Words words, int index) {
            if (terms.size() > FEW) {
                return Collections.binarySearch(terms, words.term(index)) >= 0;
            }
            for (int i = 0; i < terms.size(); i++) {
                if (words.is(index, terms.get(i))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Any term that matches a pattern. Stems do not count. */
    record Similar(List<Field> fields, TermPattern pattern) implements OnTerms {
        @Override
        public boolean accepts(Field field, Words words, int index) {
            return accepts(field, words.bytes(), words.start(index), words.end(index));
        }

        /** Returns whether a term of a field matches. */
        public boolean accepts(Field field, byte[] term, int from, int to) {
            boolean isStem = field.kind() == IndexSchema.Kind.TEXT && from < to && term[from] == Analyzer.STEM_MARK;
            return !isStem && pattern.matches(term, from, to);
        }
    }

    /** Several words at consecutive positions of one field. */
    record Phrase(List<Field> fields, List<String> words) implements Condition {
        @Override
        public boolean matches(Document document) {
            for (Field field : fields) {
                Words text = document.words(field);
                for (int first = 0; first < text.size(); first++) {
                    if (text.is(first, words.get(0)) && continues(text, first)) {
                        return true;
                    }
                }
            }
            return false;
        }

        /** Returns a condition for each word. */
        List<Condition> parts() {
            return words.stream()
                    .<Condition>map(word -> new Terms(fields, List.of(word)))
                    .toList();
        }

        private boolean continues(Words text, int first) {
            int found = 1;
            for (int i = first + 1; i < text.size() && found < words.size(); i++) {
                int offset = text.position(i) - text.position(first);
                if (offset > found) {
                    return false;
                }
                found += offset == found && text.is(i, words.get(found)) ? 1 : 0;
            }
            return found == words.size();
        }
    }

    /** A number between two inclusive bounds. */
    record Range(Field field, double min, double max) implements Condition {
        @Override
        public boolean matches(Document document) {
            for (double number : document.numbers(field)) {
                if (number >= min && number <= max) {
                    return true;
                }
            }
            return false;
        }
    }

    /** A place within a circle. */
    record Within(Field field, Place center, double meters) implements Condition {
        @Override
        public boolean matches(Document document) {
            return document.places(field).stream().anyMatch(this::contains);
        }

        /** Returns whether the circle contains a place. */
        public boolean contains(Place place) {
            return center.metersTo(place) <= meters;
        }
    }

    /** A vector within a distance of the target. */
    record Near(Target target, double radius) implements Condition {
        @Override
        public boolean matches(Document document) {
            float[] vector = document.vector(target.field());
            return vector != null && target.distance(vector) <= radius;
        }
    }

    /** The absence of a field. */
    record Missing(Field field) implements Condition {
        @Override
        public boolean matches(Document document) {
            return !document.has(field);
        }
    }

    /** Any of some fields is {@linkplain Document#omitted omitted}. */
    record Omitted(List<Field> fields) implements Condition {
        @Override
        public boolean matches(Document document) {
            return document.omitted().stream().anyMatch(fields::contains);
        }
    }

    /** One of some keys. */
    record Keys(Set<String> keys) implements Condition {
        @Override
        public boolean matches(Document document) {
            return keys.contains(document.key());
        }
    }
}
