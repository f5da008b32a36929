package io.cairn.server.search.query;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.search.query.TermPattern.Wildcard;
import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.schema.Stemmer;
import io.cairn.server.search.schema.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Parses the elements of a query that look up terms: words, phrases, patterns and lists of tags. */
final class TermParser {
    private static final int MAX_EDITS = 3;
    private static final int MIN_AFFIX_BYTES = 2;
    private static final int MAX_PATTERN_BYTES = 512;
    private static final int MAX_PHRASE_WORDS = 1024;

    private final Schema schema;
    private final QueryScanner in;
    private final QueryOptions options;
    private @Nullable Stemmer stemmer;

    TermParser(Schema schema, QueryScanner in, QueryOptions options) {
        this.schema = schema;
        this.in = in;
        this.options = options;
    }

    /** Returns whether a word without a wildcard is next. */
    boolean hasPlainWord() {
        if (!in.hasWord()) {
            return false;
        }
        int start = in.position();
        in.word();
        boolean isPlain = in.ahead(0) != '*';
        in.position(start);
        return isPlain;
    }

    /** Parses one element in TEXT fields. Returns null if it has only stop words. */
    @Nullable
    Condition text(List<Field> fields) {
        schema.requireCompleteScope(fields);
        if (!fields.isEmpty() && fields.size() < schema.textFields().size()) {
            schema.refuseWith("NOFIELDS", "a search in some of the TEXT fields");
        }
        if (in.peek() == '%') {
            return fuzzy(fields);
        }
        if (hasWildcard()) {
            return similar(fields, Analyzer::lower, wildcard());
        }
        String before = in.accept("*") ? String.valueOf(Wildcard.ANY) : "";
        boolean isQuoted = in.hasQuote();
        String value = isQuoted ? in.quoted() : in.word();
        String after = in.acceptHere("*") ? String.valueOf(Wildcard.ANY) : "";
        if (!before.isEmpty() || !after.isEmpty()) {
            return affix(fields, Analyzer::lower, before + (isQuoted ? QueryScanner.unescape(value) : value) + after);
        }
        return value.isEmpty() ? empty(fields) : isQuoted ? phrase(fields, value) : word(fields, value);
    }

    private @Nullable Condition word(List<Field> fields, String value) {
        String word = uncut(Analyzer.lower(value));
        if (options.analyzer().stopWords().contains(word)) {
            return null;
        }
        Map<Boolean, List<Field>> byStemming = fields.stream()
                .collect(Collectors.partitioningBy(field -> !options.isVerbatim() && !field.has("NOSTEM")));
        List<Condition> parts = new ArrayList<>();
        byStemming.forEach((stems, some) -> {
            if (!some.isEmpty()) {
                parts.add(new Condition.Terms(some, stems ? withStems(word) : List.of(word)));
            }
        });
        return parts.size() == 1 ? parts.get(0) : new Condition.Or(parts);
    }

    /** The index has only the start of a long term, which other terms may share. */
    private static String uncut(String term) {
        if (Analyzer.mayBeCut(term)) {
            throw SearchErrors.of(
                    "A word or tag in a query must be shorter than " + Analyzer.MAX_TERM_BYTES + " bytes");
        }
        return term;
    }

    private List<String> withStems(String word) {
        if (stemmer == null) {
            stemmer = new Stemmer(options.analyzer().language());
        }
        String stem = stemmer.stem(word);
        schema.requireCurrentStem(stem);
        return stem.isEmpty() ? List.of(word) : List.of(word, stem, Analyzer.STEM_MARK + stem);
    }

    private @Nullable Condition phrase(List<Field> fields, String quoted) {
        Words words = options.analyzer().words(List.of(quoted), false, false);
        if (words.size() > MAX_PHRASE_WORDS) {
            throw SearchErrors.of("A phrase is limited to " + MAX_PHRASE_WORDS + " words");
        }
        if (words.size() > 1) {
            schema.refuseWith("NOOFFSETS", "a phrase");
        }
        List<String> terms = IntStream.range(0, words.size())
                .mapToObj(i -> uncut(words.term(i)))
                .toList();
        return terms.isEmpty()
                ? null
                : terms.size() == 1 ? new Condition.Terms(fields, terms) : new Condition.Phrase(fields, terms);
    }

    private static Condition empty(List<Field> fields) {
        if (!fields.isEmpty() && fields.stream().noneMatch(field -> field.has("INDEXEMPTY"))) {
            throw SearchErrors.of("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
        }
        return new Condition.Terms(fields, List.of(""));
    }

    private Condition fuzzy(List<Field> fields) {
        int edits = 0;
        while (edits < MAX_EDITS && in.accept("%")) {
            edits++;
        }
        String word = limited(in.word());
        for (int i = 0; i < edits; i++) {
            in.expect("%");
        }
        return new Condition.Similar(fields, new TermPattern.Fuzzy(ByteText.display(Analyzer.lower(word)), edits));
    }

    private boolean hasWildcard() {
        return in.isModern() && in.peek() == 'w' && (in.ahead(1) == '\'' || in.ahead(1) == '"');
    }

    /** Reads {@code w'pattern'}, whose pattern may also be a parameter. */
    private String wildcard() {
        in.acceptHere("w");
        String text = in.quoted();
        if (text.startsWith("$") && options.parameters().containsKey(text.substring(1))) {
            text = in.parameter(text.substring(1));
        }
        StringBuilder pattern = new StringBuilder();
        int at = 0;
        while (at < text.length()) {
            char c = text.charAt(at++);
            boolean escapes = c == '\\' && at < text.length();
            pattern.append(escapes ? text.charAt(at++) : c == '*' ? Wildcard.ANY : c == '?' ? Wildcard.ONE : c);
        }
        return pattern.toString();
    }

    /** Returns a prefix, suffix or part. As in Redis, one that is too short matches nothing. */
    private static Condition affix(List<Field> fields, UnaryOperator<String> normalize, String pattern) {
        return pattern.chars().filter(c -> c != Wildcard.ANY).count() < MIN_AFFIX_BYTES
                ? Condition.NONE
                : similar(fields, normalize, pattern);
    }

    /** Normalizes the literal parts of a pattern. */
    private static Condition similar(List<Field> fields, UnaryOperator<String> normalize, String pattern) {
        StringBuilder normalized = new StringBuilder();
        int literal = 0;
        for (int at = 0; at < limited(pattern).length(); at++) {
            if (pattern.charAt(at) >= Wildcard.ANY) {
                normalized
                        .append(normalize.apply(pattern.substring(literal, at)))
                        .append(pattern.charAt(at));
                literal = at + 1;
            }
        }
        return new Condition.Similar(fields, new Wildcard(normalized + normalize.apply(pattern.substring(literal))));
    }

    private static String limited(String pattern) {
        if (pattern.length() > MAX_PATTERN_BYTES) {
            throw SearchErrors.of("A pattern is limited to " + MAX_PATTERN_BYTES + " bytes");
        }
        return pattern;
    }

    /** Parses {@code {a | b c | pre*}}. The list has the one TAG field, or none if nothing can match. */
    Condition tags(List<Field> fields) {
        UnaryOperator<String> normalize =
                fields.stream().anyMatch(field -> field.has("CASESENSITIVE")) ? tag -> tag : Analyzer::lower;
        List<String> exact = new ArrayList<>();
        List<Condition> parts = new ArrayList<>();
        in.expect("{");
        do {
            boolean isWildcard = hasWildcard();
            String tag = isWildcard ? wildcard() : tag();
            if (isWildcard) {
                parts.add(similar(fields, normalize, tag));
            } else if (tag.indexOf(Wildcard.ANY) >= 0) {
                parts.add(affix(fields, normalize, tag));
            } else if (tag.isEmpty()) {
                parts.add(empty(fields));
            } else {
                exact.add(uncut(normalize.apply(tag)));
            }
        } while (in.accept("|"));
        in.expect("}");
        if (!exact.isEmpty()) {
            parts.add(new Condition.Terms(fields, exact));
        }
        return parts.size() == 1 ? parts.get(0) : new Condition.Or(parts);
    }

    private String tag() {
        StringBuilder tag = new StringBuilder(in.accept("*") ? String.valueOf(Wildcard.ANY) : "");
        List<String> words = new ArrayList<>(List.of(in.hasQuote() ? QueryScanner.unescape(in.quoted()) : in.word()));
        while (in.ahead(0) != '*' && in.hasWord()) {
            words.add(in.word());
        }
        // Redis either drops the stop word, and so looks for another tag, or reports a syntax error.
        if (!in.isModern()
                && words.size() > 1
                && words.stream()
                        .map(Analyzer::lower)
                        .anyMatch(options.analyzer().stopWords()::contains)) {
            throw SearchErrors.of("Syntax error: a tag with a stop word needs escaped spaces, or DIALECT 2");
        }
        tag.append(String.join(" ", words));
        return (in.acceptHere("*") ? tag.append(Wildcard.ANY) : tag).toString();
    }
}
