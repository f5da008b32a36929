package io.cairn.server.search.index;

import io.cairn.server.search.schema.Document;
import java.util.function.ToIntFunction;
import org.apache.lucene.index.IndexReader;
import org.jspecify.annotations.Nullable;

/**
 * The latest write of a key that is not in the files yet, with what searches have found out about it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PendingWrite {
    private record Location(IndexReader reader, int doc) {}

    final long startOffset;
    final boolean isDeletion;

    // Written under the monitor of the PendingWrites.
    long nanos;
    long documentBytes;
    volatile @Nullable Document document;

    private final String key;
    private volatile @Nullable Location location;

    PendingWrite(String key, long startOffset, long nanos, long documentBytes, boolean isDeletion) {
        this.key = key;
        this.startOffset = startOffset;
        this.nanos = nanos;
        this.documentBytes = documentBytes;
        this.isDeletion = isDeletion;
    }

    /** Returns the key. */
    public String key() {
        return key;
    }

    /** Returns the document of this write if a search has read it, and nothing in it has expired since. */
    public @Nullable Document document(long nowMillis) {
        Document known = document;
        return known != null && nowMillis < Math.min(known.expireAtMillis(), known.fieldsExpireAtMillis())
                ? known
                : null;
    }

    /** Returns the number of the key's outdated document in a reader, or -1. It is looked up once per reader. */
    public int doc(IndexReader reader, ToIntFunction<String> lookup) {
        Location known = location;
        if (known == null || !known.reader().equals(reader)) {
            known = new Location(reader, lookup.applyAsInt(key));
            location = known;
        }
        return known.doc();
    }
}
