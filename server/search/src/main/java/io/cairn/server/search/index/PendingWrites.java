package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Schema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * A reader of an index, and the keys that were written since it was opened. Together they describe the keyspace
 * exactly, once the index is built: a search hides the pending keys in the reader, and matches their current values.
 *
 * <p>A key is added before its new value becomes visible, and removed together with the publication of a reader that
 * has that value. Writes also form a chain, from which a search learns what was written after its {@link Snapshot}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PendingWrites {
    /** Writers wait at this many keys, or earlier if the documents are large. */
    private static final int MAX_KEYS = 2048;

    private static final int MIN_KEYS = 16;

    /** The heap of a write, apart from the bytes of its key. */
    private static final int WRITE_BYTES = 144;

    private static final int REFRESH_KEYS = 256;
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** One write of a key, with what searches have found out about it. */
    public static final class Write {
        private final String key;
        private final long startOffset;
        private final long nanos;
        private final long chainBytes; // the heap of all earlier writes
        private volatile @Nullable Write next;
        private volatile @Nullable Document document;
        private volatile @Nullable Location location;

        private record Location(IndexReader reader, int doc) {}

        private Write(String key, long startOffset, long nanos, long chainBytes) {
            this.chainBytes = chainBytes;
            this.key = key;
            this.startOffset = startOffset;
            this.nanos = nanos;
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

        /** Remembers a document that was read before the key was written again, unless it is large. */
        public void document(Document read) {
            if (read.heapBytes() <= LargeRows.THRESHOLD_BYTES) {
                document = read;
            }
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

        /** Returns the write that followed this one, or null if there is none yet. */
        public @Nullable Write next() {
            return next;
        }
    }

    /**
     * The state at one moment.
     *
     * @param reader has a reference that the caller must release
     * @param writes the latest write of each pending key, oldest first
     */
    public record Snapshot(DirectoryReader reader, List<Write> writes, Write last) {}

    private final Keyspace keyspace;
    private final Schema schema;
    private final long layout;
    private final Backlog backlog;
    private final Map<String, Write> byKey = new LinkedHashMap<>();
    private Write last = new Write("", 0, 0, 0);
    private long chainBytes;
    private @Nullable DirectoryReader reader;
    private int maxKeys = REFRESH_KEYS;
    private boolean isBehind;
    private volatile long offset;
    private volatile boolean isOutdated;
    private volatile long outdatedNanos;

    /** Starts at the applied offset, between two commits. */
    PendingWrites(Keyspace keyspace, Schema schema, Backlog backlog) {
        this.keyspace = keyspace;
        this.schema = schema;
        this.backlog = backlog;
        this.layout = layoutOf(keyspace.state());
        this.offset = keyspace.state().offset();
    }

    private static long layoutOf(AppliedState state) {
        long fingerprint = state.imports().isEmpty() ? 0 : 1; // an import ends without naming its keys
        for (int space = 0; space < (state.hasSlots() ? state.spaces() : 1); space++) {
            fingerprint = fingerprint * 0x9E3779B97F4A7C15L + state.namespace(space);
        }
        return fingerprint;
    }

    Keyspace keyspace() {
        return keyspace;
    }

    long layout() {
        return layout;
    }

    /** See {@link Indexes#committing}. */
    void committing(List<byte[]> keys, boolean changesLayout, long endOffset) {
        if (changesLayout && layoutOf(keyspace.state()) != layout) {
            outdate();
        }
        for (int i = 0; i < keys.size(); i++) {
            if (schema.covers(keys.get(i))) {
                add(keys.subList(i, keys.size()));
                break;
            }
        }
        offset = endOffset;
    }

    private synchronized void add(List<byte[]> keys) {
        long nanos = Stopwatch.nanos();
        boolean wasWorthRefresh = isWorthRefresh();
        for (byte[] key : keys) {
            if (isOutdated || !schema.covers(key)) {
                continue;
            }
            if (heldBytes() + key.length > backlog.overflowBytes()) { // one commit is too large, or writers cannot wait
                outdate();
                return;
            }
            Write write = new Write(ByteText.of(key), offset, nanos, chainBytes);
            chainBytes += WRITE_BYTES + key.length;
            forget(byKey.remove(write.key));
            byKey.put(write.key, write);
            last.next = write;
            last = write;
        }
        updateBehind();
        if (!wasWorthRefresh && isWorthRefresh()) {
            backlog.wakeIndexer();
        }
    }

    private Write oldest() {
        return byKey.values().iterator().next();
    }

    /** The oldest pending write holds the chain of all later ones, even if those repeat a few keys. */
    private long heldBytes() {
        return byKey.isEmpty() ? 0 : chainBytes - oldest().chainBytes;
    }

    private static void forget(@Nullable Write write) {
        if (write != null) {
            write.document = null;
            write.location = null;
        }
    }

    private boolean isWorthRefresh() {
        return byKey.size() >= Math.min(REFRESH_KEYS, maxKeys / 2) || heldBytes() >= backlog.writeBytes() / 4;
    }

    private void updateBehind() {
        boolean mustWait = byKey.size() >= maxKeys || heldBytes() >= backlog.writeBytes();
        if (mustWait != isBehind) {
            isBehind = mustWait;
            backlog.changed(mustWait);
        }
    }

    /** Returns the oldest writes if it is time to index them. A hot key is always young, so it may stay pending. */
    synchronized List<Write> due(boolean isUrgent) {
        boolean isDue = !byKey.isEmpty()
                && (isUrgent || isWorthRefresh() || Stopwatch.nanos() - oldest().nanos >= REFRESH_NANOS);
        return isDue ? byKey.values().stream().limit(MAX_KEYS / 2).toList() : List.of();
    }

    /** Adapts the number of keys at which writers wait to the average size of recent documents. */
    synchronized void documentBytes(long averageBytes) {
        maxKeys = (int) Math.max(MIN_KEYS, Math.min(MAX_KEYS, backlog.documentBytes() / averageBytes));
        updateBehind();
    }

    /**
     * Removes the keys of writes that have been indexed, unless they were written again.
     *
     * @param next a reader that has these writes, whose reference passes to this object; null if it has not changed
     */
    void indexed(List<Write> writes, @Nullable DirectoryReader next) throws IOException {
        DirectoryReader previous;
        synchronized (this) {
            for (Write write : writes) {
                byKey.remove(write.key, write);
                forget(write);
            }
            updateBehind();
            previous = next == null ? null : reader;
            reader = next == null ? reader : next;
        }
        IOUtils.close(previous);
    }

    /**
     * Takes those of the oldest writes that are still pending out of the chain, so that they do not hold all later ones.
     * They keep their place and their offset, and are due again in a second.
     */
    synchronized void postpone(List<Write> oldest) {
        long passedBytes = oldest.get(oldest.size() - 1).chainBytes;
        for (Write write : oldest) {
            byKey.replace(write.key, write, new Write(write.key, write.startOffset, Stopwatch.nanos(), passedBytes));
        }
        updateBehind();
    }

    /** Returns the current reader without a reference, which is safe only for the indexer. */
    synchronized @Nullable DirectoryReader reader() {
        return reader;
    }

    /** Returns the current state, or null if there is no reader or the index is outdated. */
    synchronized @Nullable Snapshot snapshot() {
        if (reader == null || isOutdated) {
            return null;
        }
        reader.incRef();
        return new Snapshot(reader, new ArrayList<>(byKey.values()), last);
    }

    synchronized int size() {
        return byKey.size();
    }

    /** Returns an offset such that the WAL after it names every pending key. */
    long fromOffset() {
        long reached = offset; // first, because a commit adds its keys before it advances the offset
        synchronized (this) {
            return byKey.isEmpty() ? reached : oldest().startOffset;
        }
    }

    /** Stops tracking, because the keyspace has changed in a way that the keys do not describe. The index is reopened. */
    synchronized void outdate() {
        if (!isOutdated) {
            outdatedNanos = Stopwatch.nanos();
            isOutdated = true;
            byKey.clear();
            updateBehind();
            backlog.wakeIndexer();
        }
    }

    /** Returns whether writes are no longer tracked. A search that began earlier cannot tell what has changed. */
    public boolean isOutdated() {
        return isOutdated;
    }

    long outdatedNanos() {
        return outdatedNanos;
    }

    /** Releases the reader. */
    void close() throws IOException {
        DirectoryReader previous;
        synchronized (this) {
            outdate();
            previous = reader;
            reader = null;
        }
        IOUtils.close(previous);
    }
}
