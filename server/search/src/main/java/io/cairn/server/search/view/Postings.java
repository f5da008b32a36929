package io.cairn.server.search.view;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.Scorer;
import org.apache.lucene.search.TwoPhaseIterator;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.Bits;
import org.jspecify.annotations.Nullable;

/** Iterates the documents of a reader that match a Lucene query and are neither deleted nor hidden. */
final class Postings {
    private final List<LeafReaderContext> leaves;
    private final Weight weight;
    private final int[] hidden;
    private final Deadline deadline;
    private int leaf = -1;
    private int base;
    private int returnedInSegment;
    private DocIdSetIterator docs = DocIdSetIterator.empty();
    private @Nullable Bits visible;

    Postings(IndexReader reader, Query query, int[] hidden, Deadline deadline) throws IOException {
        IndexSearcher searcher = new IndexSearcher(reader);
        searcher.setQueryCache(null);
        this.leaves = reader.leaves();
        this.weight = searcher.createWeight(searcher.rewrite(query), ScoreMode.COMPLETE_NO_SCORES, 1);
        this.hidden = hidden;
        this.deadline = deadline;
    }

    List<LeafReaderContext> leaves() {
        return leaves;
    }

    /** Returns whether the query matches every document. */
    boolean matchesAll() {
        return weight.getQuery() instanceof MatchAllDocsQuery;
    }

    /** Returns the matches in a segment, including those that are not {@link #visible}. */
    DocIdSetIterator matches(LeafReaderContext segment) throws IOException {
        deadline.check();
        Scorer scorer = weight.scorer(segment);
        TwoPhaseIterator candidates = scorer == null ? null : scorer.twoPhaseIterator();
        if (scorer == null || candidates == null) {
            return scorer == null ? DocIdSetIterator.empty() : scorer.iterator();
        }
        // A phrase or a negation may reject millions of candidates before its next match.
        return TwoPhaseIterator.asDocIdSetIterator(new TwoPhaseIterator(candidates.approximation()) {
            @Override
            public boolean matches() throws IOException {
                deadline.step();
                return candidates.matches();
            }

            @Override
            public float matchCost() {
                return candidates.matchCost();
            }
        });
    }

    /** Returns the documents of a segment that are neither deleted nor hidden, or null if all are. */
    @Nullable
    Bits visible(LeafReaderContext segment) {
        return visible(segment, hidden);
    }

    static @Nullable Bits visible(LeafReaderContext segment, int[] hidden) {
        Bits live = segment.reader().getLiveDocs();
        int from = firstHidden(hidden, segment.docBase);
        int to = from + countHidden(segment, hidden);
        return from == to
                ? live
                : new Bits() {
                    @Override
                    public boolean get(int doc) {
                        return (live == null || live.get(doc))
                                && Arrays.binarySearch(hidden, from, to, segment.docBase + doc) < 0;
                    }

                    @Override
                    public int length() {
                        return segment.reader().maxDoc();
                    }
                };
    }

    static int countHidden(LeafReaderContext segment, int[] hidden) {
        return firstHidden(hidden, segment.docBase + segment.reader().maxDoc()) - firstHidden(hidden, segment.docBase);
    }

    private static int firstHidden(int[] hidden, int doc) {
        int found = Arrays.binarySearch(hidden, doc);
        return found < 0 ? -found - 1 : found;
    }

    /** Returns the next document, or -1. */
    int next() throws IOException {
        int doc = nextInSegment();
        while (doc < 0 && leaf + 1 < leaves.size()) {
            enter(leaves.get(leaf + 1));
            doc = nextInSegment();
        }
        return doc;
    }

    private void enter(LeafReaderContext segment) throws IOException {
        docs = matches(segment);
        visible = visible(segment);
        base = segment.docBase;
        leaf = segment.ord;
        returnedInSegment = 0;
    }

    private int nextInSegment() throws IOException {
        while (docs.docID() != DocIdSetIterator.NO_MORE_DOCS) {
            deadline.step();
            int doc = docs.nextDoc();
            if (doc != DocIdSetIterator.NO_MORE_DOCS && (visible == null || visible.get(doc))) {
                returnedInSegment++;
                return base + doc;
            }
        }
        return -1;
    }

    /** Consumes and counts the remaining documents. Lucene can count some queries without visiting their matches. */
    long countRest() throws IOException {
        if (leaf >= 0 && leaf + 1 >= leaves.size() && docs.docID() == DocIdSetIterator.NO_MORE_DOCS) {
            return 0;
        }
        long count = 0;
        for (int ord = Math.max(leaf, 0); ord < leaves.size(); ord++) {
            int known = quickCount(leaves.get(ord));
            if (known >= 0) {
                count += known - (ord == leaf ? returnedInSegment : 0);
                continue;
            }
            if (ord != leaf) {
                enter(leaves.get(ord));
            }
            while (nextInSegment() >= 0) {
                count++;
            }
        }
        leaf = leaves.size();
        docs = DocIdSetIterator.empty();
        return count;
    }

    /** Returns the number of visible matches in a segment, or -1 if they must be visited. */
    private int quickCount(LeafReaderContext segment) throws IOException {
        int hiddenHere = countHidden(segment, hidden);
        // A boolean query that cannot be counted would look up its terms twice.
        boolean isSimple = matchesAll() || (hiddenHere == 0 && !(weight.getQuery() instanceof BooleanQuery));
        int known = isSimple ? weight.count(segment) : -1;
        return known < 0 ? -1 : known - hiddenHere;
    }
}
