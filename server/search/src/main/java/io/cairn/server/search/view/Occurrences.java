package io.cairn.server.search.view;

import io.cairn.server.search.lucene.Layout;
import io.cairn.server.search.schema.Field;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.util.BytesRef;

/** The postings of several terms in one segment. Documents must be visited in ascending order, and each only once. */
final class Occurrences {
    /** Receives the postings of a term, which are positioned on the document. */
    interface Visitor {
        void visit(Field field, PostingsEnum postings) throws IOException;
    }

    private record Entry(Field field, PostingsEnum postings) {}

    private final PriorityQueue<Entry> queue = new PriorityQueue<>(
            Comparator.comparingInt(entry -> entry.postings().docID()));

    /** {@code flags} are those of {@link PostingsEnum}. */
    Occurrences(LeafReader segment, Map<Field, List<BytesRef>> byField, int flags) throws IOException {
        for (Map.Entry<Field, List<BytesRef>> wanted : byField.entrySet()) {
            TermsEnum terms =
                    Terms.getTerms(segment, Layout.indexed(wanted.getKey())).iterator();
            for (BytesRef term : wanted.getValue()) {
                if (terms.seekExact(term)) {
                    queue.add(new Entry(wanted.getKey(), terms.postings(null, flags)));
                }
            }
        }
    }

    void visit(int doc, Visitor visitor) throws IOException {
        while (!queue.isEmpty() && queue.element().postings().docID() <= doc) {
            Entry first = queue.remove();
            if (first.postings().docID() == doc) {
                visitor.visit(first.field(), first.postings());
                first.postings().nextDoc();
            } else {
                first.postings().advance(doc);
            }
            queue.add(first);
        }
    }
}
