package io.cairn.server.search.view;

import io.cairn.server.search.lucene.Layout;
import io.cairn.server.search.lucene.VectorFormat;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Words;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/**
 * What FT.INFO and FT.TAGVALS report about the documents of a view.
 *
 * <p><i>Immutable.</i>
 */
public final class Contents {
    /** The keys that currently cannot be indexed, and the last one of them with its reason. */
    public record Failures(
            long count, @Nullable String key, @Nullable String reason) {}

    /** The heap of a tag in a set and in a reply, apart from its bytes. */
    private static final int TAG_BYTES = 192;

    private Contents() {}

    /** Returns the keys that currently cannot be indexed, or only in part. */
    public static Failures failures(View view) throws IOException {
        long count = 0;
        int last = -1;
        Postings failed = new Translation(view, bytes -> {}).failures();
        for (int doc = failed.next(); doc >= 0; doc = failed.next()) {
            count++;
            last = doc;
        }
        Failures failures = last < 0
                ? new Failures(0, null, null)
                : new Failures(count, view.key(last), view.segments().string(Layout.REASON, last));
        for (Document document : view.recent()) {
            if (document.failure() != null) {
                failures = new Failures(failures.count() + 1, document.key(), document.failure());
            }
        }
        return failures;
    }

    /** Returns the number of documents that a KNN query on an HNSW field scans, because they are in no graph yet. */
    public static long withoutGraph(View view) {
        return view.recent().size()
                + view.reader().leaves().stream()
                        .map(LeafReaderContext::reader)
                        .filter(segment -> !VectorFormat.hasGraphs(segment))
                        .mapToLong(LeafReader::numDocs)
                        .sum();
    }

    /** Returns the tags that some document has, in order. {@code reserve} receives the length of each. */
    public static Set<String> tags(View view, Field field, LongConsumer reserve) throws IOException {
        Omissions.requireNone(view, field, reserve);
        Set<String> tags = new TreeSet<>();
        Postings all = new Translation(view, reserve).postings(Condition.ALL);
        for (LeafReaderContext leaf : all.leaves()) {
            FixedBitSet current = new FixedBitSet(leaf.reader().maxDoc());
            current.or(all.matches(leaf));
            Bits visible = all.visible(leaf);
            TermsEnum terms =
                    Terms.getTerms(leaf.reader(), Layout.indexed(field)).iterator();
            PostingsEnum docs = null;
            for (BytesRef term = terms.next(); term != null; term = terms.next()) {
                view.deadline().step();
                docs = terms.postings(docs, PostingsEnum.NONE);
                int doc = docs.nextDoc();
                while (doc != DocIdSetIterator.NO_MORE_DOCS
                        && !(current.get(doc) && (visible == null || visible.get(doc)))) {
                    doc = docs.nextDoc();
                }
                if (doc != DocIdSetIterator.NO_MORE_DOCS && tags.add(Layout.text(term))) {
                    reserve.accept(2L * term.length + TAG_BYTES);
                }
            }
        }
        for (Document document : field.has("NOINDEX") ? List.<Document>of() : view.recent()) {
            Words words = document.words(field);
            IntStream.range(0, words.size()).mapToObj(words::term).forEach(tags::add);
        }
        return tags;
    }
}
