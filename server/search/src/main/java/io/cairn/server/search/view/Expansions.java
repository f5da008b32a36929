package io.cairn.server.search.view;

import io.cairn.server.search.lucene.Layout;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;

/**
 * The terms that the patterns of one query match. Lucene keeps the terms of deleted documents until a merge, so only
 * those of the view's current documents count.
 */
final class Expansions {
    /** The most terms that are listed for a query. Further patterns still match, but without frequencies and positions. */
    static final int MAX_TERMS = 10_000;

    private static final int TERM_BYTES = 128;

    private final View view;
    private final LongConsumer reserve;
    private final Map<Condition.Similar, Map<Field, List<BytesRef>>> byPattern = new HashMap<>();
    private int count;

    Expansions(View view, LongConsumer reserve) {
        this.view = view;
        this.reserve = reserve;
    }

    /** Returns the terms that a condition accepts in each of its fields, or an empty map if they are too many. */
    Map<Field, List<BytesRef>> of(Condition.OnTerms condition) throws IOException {
        if (condition instanceof Condition.Terms exact) {
            List<BytesRef> terms = exact.terms().stream().map(Layout::term).toList();
            Map<Field, List<BytesRef>> byField = new LinkedHashMap<>();
            exact.fields().forEach(field -> byField.put(field, terms));
            return byField;
        }
        Condition.Similar similar = (Condition.Similar) condition;
        Map<Field, List<BytesRef>> known = byPattern.get(similar);
        if (known == null) {
            known = expand(similar);
            byPattern.put(similar, known);
        }
        return known;
    }

    private Map<Field, List<BytesRef>> expand(Condition.Similar similar) throws IOException {
        MatchingTerms matching = new MatchingTerms(similar, view.deadline());
        Map<Field, List<BytesRef>> byField = new LinkedHashMap<>();
        for (Field field : similar.fields()) {
            Set<BytesRef> found = new HashSet<>();
            for (LeafReaderContext leaf : view.reader().leaves()) {
                Bits visible = Postings.visible(leaf, view.hidden());
                TermsEnum terms = matching.in(leaf.reader(), field);
                PostingsEnum docs = null;
                for (BytesRef term = terms.next(); term != null && count <= MAX_TERMS; term = terms.next()) {
                    if (visible != null && !found.contains(term)) {
                        docs = terms.postings(docs, PostingsEnum.NONE);
                        if (!hasAny(docs, visible)) {
                            continue;
                        }
                    }
                    add(term, found);
                }
            }
            for (Document document : view.recent()) {
                view.deadline().check();
                similar.found(document, field).forEach(term -> add(Layout.term(term), found));
            }
            byField.put(field, List.copyOf(found));
        }
        return count > MAX_TERMS ? Map.of() : byField;
    }

    private boolean hasAny(PostingsEnum docs, Bits visible) throws IOException {
        for (int doc = docs.nextDoc(); doc != DocIdSetIterator.NO_MORE_DOCS; doc = docs.nextDoc()) {
            view.deadline().step();
            if (visible.get(doc)) {
                return true;
            }
        }
        return false;
    }

    private void add(BytesRef term, Set<BytesRef> found) {
        if (count <= MAX_TERMS && found.add(BytesRef.deepCopyOf(term))) {
            count++;
            reserve.accept(TERM_BYTES + 2L * term.length);
        }
    }
}
