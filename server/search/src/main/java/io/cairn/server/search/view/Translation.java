package io.cairn.server.search.view;

import io.cairn.server.search.lucene.Layout;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.schema.Field;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.apache.lucene.document.DoublePoint;
import org.apache.lucene.document.SortedNumericDocValuesField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.ExitableDirectoryReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.IndexOrDocValuesQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.NumericUtils;
import org.jspecify.annotations.Nullable;

/** Translates conditions into Lucene queries, which only filter. */
final class Translation {

    /** Estimates the heap of Lucene's iterator over the documents of a term. Positions double it. */
    static final int ITERATOR_BYTES = 2560;

    private static final int MAX_CLAUSES = 4096;
    private static final int TERM_BYTES = 128;
    private static final int FEW_TERMS = 8;

    /** With more clauses, Lucene checks the time while it prepares each. */
    private static final int FEW_CLAUSES = 16;

    static {
        IndexSearcher.setMaxClauseCount(MAX_CLAUSES); // one word takes three clauses in each TEXT field
    }

    private final View view;
    private final LongConsumer reserve;
    private final Expansions expansions;
    private int clauses;
    private int bitSets;

    /** {@code reserve} receives the heap that the queries may take, before they take it. */
    Translation(View view, LongConsumer reserve) {
        this.view = view;
        this.reserve = reserve;
        this.expansions = new Expansions(view, reserve);
    }

    Expansions expansions() {
        return expansions;
    }

    /** Returns the matches in the reader that have not expired. */
    Postings postings(Condition condition) throws IOException {
        Query query = translate(condition);
        IndexReader reader = view.reader();
        query = without(query, reader.getDocCount(Layout.FAILED) > 0 ? failed() : null);
        return postings(query);
    }

    /** Returns the documents of the reader that have any of some terms, even if they have expired. */
    Postings containing(Condition.OnTerms terms) throws IOException {
        int before = bitSets;
        Query query = translate(terms);
        reserve.accept((long) (bitSets - before) * view.reader().maxDoc() / Byte.SIZE);
        return new Postings(view.reader(), query, view.hidden(), view.deadline());
    }

    /** Returns the keys in the reader that could not be indexed, or have an omitted field. */
    Postings failures() throws IOException {
        return postings(or(List.of(failed(), new TermQuery(new Term(Layout.OMITTED, "")))));
    }

    private static Query failed() {
        return new TermQuery(new Term(Layout.FAILED, ""));
    }

    private Postings postings(Query query) throws IOException {
        IndexReader reader = view.reader();
        reserve.accept((long) bitSets
                * reader.leaves().stream()
                        .mapToInt(leaf -> leaf.reader().maxDoc())
                        .max()
                        .orElse(0)
                / Byte.SIZE);
        if (clauses > FEW_CLAUSES && reader instanceof DirectoryReader directory) {
            reader = ExitableDirectoryReader.wrap(directory, () -> {
                view.deadline().step();
                return false;
            });
        }
        return new Postings(reader, without(query, view.expired()), view.hidden(), view.deadline());
    }

    private static Query without(Query query, @Nullable Query excluded) {
        return excluded == null
                ? query
                : new BooleanQuery.Builder()
                        .add(query, Occur.FILTER)
                        .add(excluded, Occur.MUST_NOT)
                        .build();
    }

    private Query translate(Condition condition) throws IOException {
        clauses++;
        return switch (condition) {
            case Condition.And and -> and(and.parts());
            case Condition.Or or -> {
                List<Query> parts = new ArrayList<>();
                for (Condition part : or.parts()) {
                    parts.add(translate(part));
                }
                yield or(parts);
            }
            case Condition.Not _ -> and(List.of(condition));
            case Condition.Weighted weighted ->
                weighted.isOptional() ? MatchAllDocsQuery.INSTANCE : translate(weighted.part());
            case Condition.OnTerms terms -> {
                Map<Field, List<BytesRef>> byField = expansions.of(terms);
                if (byField.isEmpty() && terms instanceof Condition.Similar similar) {
                    bitSets++;
                    yield SegmentQuery.of(similar, view.deadline());
                }
                List<Query> parts = new ArrayList<>();
                byField.forEach((field, some) -> parts.add(anyOf(Layout.indexed(field), some)));
                yield or(parts);
            }
            case Condition.Close close ->
                new BooleanQuery.Builder()
                        .add(translate(close.all()), Occur.FILTER)
                        .add(new CloseQuery(close, expansions, view.deadline(), reserve), Occur.FILTER)
                        .build();
            case Condition.Phrase phrase -> {
                reserve.accept(2L
                        * ITERATOR_BYTES
                        * phrase.words().size()
                        * phrase.fields().size());
                BytesRef[] words = phrase.words().stream().map(Layout::term).toArray(BytesRef[]::new);
                yield or(phrase.fields().stream()
                        .<Query>map(field -> new PhraseQuery(Layout.indexed(field), words))
                        .toList());
            }
            case Condition.Range range -> {
                bitSets++;
                yield new IndexOrDocValuesQuery(
                        DoublePoint.newRangeQuery(Layout.indexed(range.field()), range.min(), range.max()),
                        SortedNumericDocValuesField.newSlowRangeQuery(
                                Layout.column(range.field()),
                                NumericUtils.doubleToSortableLong(range.min()),
                                NumericUtils.doubleToSortableLong(range.max())));
            }
            case Condition.Within circle -> {
                bitSets++;
                yield SegmentQuery.of(circle);
            }
            case Condition.Near near -> SegmentQuery.of(near, view.deadline());
            case Condition.Missing missing -> new TermQuery(new Term(Layout.MISSING, Layout.indexed(missing.field())));
            case Condition.Omitted omitted ->
                anyOf(
                        Layout.OMITTED,
                        omitted.fields().stream()
                                .map(field -> Layout.term(Layout.indexed(field)))
                                .toList());
            case Condition.Keys keys ->
                anyOf(Layout.ID, keys.keys().stream().map(Layout::id).toList());
        };
    }

    private Query and(List<Condition> parts) throws IOException {
        BooleanQuery.Builder all = new BooleanQuery.Builder();
        for (Condition part : parts) {
            if (part instanceof Condition.Not not) {
                all.add(translate(not.part()), Occur.MUST_NOT);
            } else {
                all.add(translate(part), Occur.FILTER);
            }
        }
        if (parts.stream().allMatch(Condition.Not.class::isInstance)) {
            all.add(MatchAllDocsQuery.INSTANCE, Occur.FILTER);
        }
        return parts.isEmpty() ? MatchAllDocsQuery.INSTANCE : all.build();
    }

    private static Query or(List<Query> parts) {
        BooleanQuery.Builder any = new BooleanQuery.Builder();
        parts.forEach(part -> any.add(part, Occur.SHOULD));
        return parts.size() == 1 ? parts.get(0) : any.build();
    }

    private Query anyOf(String field, List<BytesRef> terms) {
        reserve.accept(
                Math.min(terms.size(), 2 * FEW_TERMS) * (long) ITERATOR_BYTES + (long) TERM_BYTES * terms.size());
        if (terms.size() > FEW_TERMS) {
            bitSets++;
            return new TermInSetQuery(field, terms);
        }
        return or(terms.stream()
                .<Query>map(term -> new TermQuery(new Term(field, term)))
                .toList());
    }
}
