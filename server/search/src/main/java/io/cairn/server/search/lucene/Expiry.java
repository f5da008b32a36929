package io.cairn.server.search.lucene;

import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.lucene.document.LongPoint;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.FieldInfo;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.PointValues;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.Query;
import org.jspecify.annotations.Nullable;

/**
 * Finds the documents that have expired. Lucene cannot change a point, so a new expiry time is a doc value that takes
 * precedence. An update rewrites that column of a segment, but none of its documents.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Expiry {
    /** The earliest new expiry time in one generation of a segment's column. */
    private record Earliest(long generation, long millis) {}

    private static final Map<IndexReader.CacheKey, Earliest> BY_SEGMENT =
            Collections.synchronizedMap(new WeakHashMap<>());

    private Expiry() {}

    /** Returns the query for the documents whose time in {@link Layout#EXPIRES} or {@link Layout#FIELDS_EXPIRE} has passed, or null if there are none. */
    public static @Nullable Query due(IndexReader reader, String field, long nowMillis) throws IOException {
        byte[] earliest = PointValues.getMinPackedValue(reader, field);
        Query original = earliest == null || LongPoint.decodeDimension(earliest, 0) > nowMillis
                ? null
                : LongPoint.newRangeQuery(field, Long.MIN_VALUE, nowMillis);
        if (!field.equals(Layout.EXPIRES)) {
            return original;
        }
        BooleanQuery.Builder any = new BooleanQuery.Builder();
        if (original != null) {
            any.add(
                    new BooleanQuery.Builder()
                            .add(original, Occur.FILTER)
                            .add(new FieldExistsQuery(Layout.NEW_EXPIRY), Occur.MUST_NOT)
                            .build(),
                    Occur.SHOULD);
        }
        for (LeafReaderContext leaf : reader.leaves()) {
            if (earliestNewMillis(leaf.reader()) <= nowMillis) {
                return any.add(
                                NumericDocValuesField.newSlowRangeQuery(Layout.NEW_EXPIRY, Long.MIN_VALUE, nowMillis),
                                Occur.SHOULD)
                        .build();
            }
        }
        return original == null ? null : any.build();
    }

    /** Deleted documents count too, because older readers share the result. */
    private static long earliestNewMillis(LeafReader segment) throws IOException {
        FieldInfo column = segment.getFieldInfos().fieldInfo(Layout.NEW_EXPIRY);
        if (column == null) {
            return Long.MAX_VALUE;
        }
        IndexReader.CacheKey key = segment.getCoreCacheHelper().getKey();
        Earliest known = BY_SEGMENT.get(key);
        if (known == null || known.generation() != column.getDocValuesGen()) {
            long millis = Long.MAX_VALUE;
            NumericDocValues times = DocValues.getNumeric(segment, Layout.NEW_EXPIRY);
            while (times.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
                millis = Math.min(millis, times.longValue());
            }
            known = new Earliest(column.getDocValuesGen(), millis);
            BY_SEGMENT.put(key, known);
        }
        return known.millis();
    }
}
