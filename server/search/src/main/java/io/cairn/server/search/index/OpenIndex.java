package io.cairn.server.search.index;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.search.lucene.CommitPoint;
import io.cairn.server.search.lucene.IndexFiles;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Schema;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * An index that is attached to one keyspace. It reads the keys of its {@link KeySource}, and from then on only the
 * pending ones. After a failure or a replacement of the keyspace it is closed without a commit, as if by a crash, and
 * another is opened.
 *
 * <p><i>Thread-safe.</i> Only the indexer advances and closes it.
 */
final class OpenIndex implements Closeable {
    private static final long MAINTENANCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long COMMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An unchanged index is committed after this much WAL, so that it can release it. */
    private static final long IDLE_COMMIT_BYTES = 64 << 20;

    private final Schema schema;
    private final PendingWrites pending;
    private final IndexFiles files;
    private final String generation;
    private final Clock clock;
    private final boolean isNew;
    private volatile @Nullable SourceDocuments source;
    private volatile @Nullable CommitPoint committed;
    private volatile long committedNanos = Stopwatch.nanos();
    private final LongAdder sourceKeys = new LongAdder();
    private volatile long diskBytes;
    private boolean hasIndexedWrites;
    private long maintainedNanos = Stopwatch.nanos();

    OpenIndex(
            Schema schema,
            PendingWrites pending,
            IndexFiles files,
            SourceDocuments source,
            String generation,
            Clock clock) {
        this.generation = generation;
        this.schema = schema;
        this.pending = pending;
        this.files = files;
        this.source = source;
        this.clock = clock;
        this.committed = files.start();
        this.isNew = committed == null;
    }

    PendingWrites pending() {
        return pending;
    }

    IndexFiles files() {
        return files;
    }

    /** Returns whether it is built from the keys, rather than from a commit and the WAL. */
    boolean isNew() {
        return isNew;
    }

    boolean isReady() {
        return source == null && !pending.isOutdated();
    }

    /** Returns whether a crash would not need a rebuild. Without a WAL it always does, so there is nothing to wait for. */
    boolean isDurable() {
        CommitPoint point = committed;
        return (point != null && point.generation().equals(generation))
                || !pending.keyspace().wal().isEnabled();
    }

    double progress() {
        SourceDocuments now = source;
        return now == null ? 1 : now.progress();
    }

    /** Returns the number of keys that have been read from the source. */
    long sourceKeys() {
        return sourceKeys.sum();
    }

    long diskBytes() {
        return diskBytes;
    }

    /** Returns the offset from which the WAL must be kept. */
    long neededOffset() {
        CommitPoint point = committed;
        return point == null ? pending.fromOffset() : point.from();
    }

    /**
     * Does a bounded amount of work, and returns whether there is more.
     *
     * @param mayBuild false while the disk is nearly full, when only the pending keys are indexed
     */
    boolean advance(DocumentReader reader, boolean mayBuild) throws IOException {
        SourceDocuments now = source;
        List<PendingWrites.Write> due = pending.due(now != null);
        List<PendingWrites.Write> done = index(reader, due);
        if (!done.isEmpty() && now != null) {
            hasIndexedWrites = true;
            now.supersede(done.stream().map(PendingWrites.Write::key).toList());
        }
        boolean maintains = Stopwatch.nanos() - maintainedNanos >= MAINTENANCE_NANOS;
        if (maintains) {
            maintainedNanos = Stopwatch.nanos();
            files.maintain();
            diskBytes = files.diskBytes();
        }
        if (!done.isEmpty() || maintains) {
            pending.indexed(done, now == null ? files.reader(pending.reader()) : null);
        }
        if (done.size() < due.size()) {
            pending.postpone(due);
        }
        return (now != null && mayBuild && readSource(reader, now)) || !done.isEmpty();
    }

    private boolean readSource(DocumentReader reader, SourceDocuments now) throws IOException {
        List<Document> documents = now.next(reader);
        if (documents == null) {
            pending.indexed(List.of(), files.reader(null));
            diskBytes = files.diskBytes();
            source = null;
            now.close();
            return false;
        }
        put(documents, isNew && !hasIndexedWrites);
        sourceKeys.add(documents.size());
        return !now.isBlocked();
    }

    /** Returns the writes that were indexed. It skips locked keys, so that a long script delays no other writers. */
    private List<PendingWrites.Write> index(DocumentReader reader, List<PendingWrites.Write> writes)
            throws IOException {
        List<String> keys = writes.stream().map(PendingWrites.Write::key).toList();
        List<PendingWrites.Write> done = new ArrayList<>();
        for (int at = 0; at < keys.size() && !pending.isOutdated(); ) {
            List<Document> documents = reader.read(schema, pending, keys.subList(at, keys.size()));
            put(documents, false);
            done.addAll(writes.subList(at, at + documents.size()));
            at += Math.max(1, documents.size());
        }
        return done;
    }

    private void put(List<Document> documents, boolean areNew) throws IOException {
        long bytes = 0;
        for (Document document : documents) {
            files.put(document, areNew);
            bytes += document.heapBytes();
        }
        if (!documents.isEmpty()) {
            pending.documentBytes(bytes / documents.size());
        }
    }

    boolean isCommitDue() {
        CommitPoint point = committed;
        if (!isReady() || point == null || pending.keyspace().failure() != null) {
            return isReady() && !isDurable();
        }
        if (!point.generation().equals(generation)
                || !point.id().equals(pending.keyspace().state().identity().id())) {
            return true; // a restart forgets the former generations, and only a few former IDs are kept
        }
        return Stopwatch.nanos() - committedNanos >= COMMIT_NANOS
                && (files.isDirty() || pending.fromOffset() - point.from() >= IDLE_COMMIT_BYTES);
    }

    /** Commits a complete index. The WAL is synced first, so that a power failure cannot leave the index ahead of it. */
    void commit() throws IOException {
        Keyspace keyspace = pending.keyspace();
        if (!isReady() || !keyspace.wal().isEnabled() || keyspace.failure() != null) {
            return;
        }
        long from = pending.fromOffset();
        CommitPoint point = files.commit(
                () -> keyspace.betweenCommits(() -> new CommitPoint(
                        generation,
                        keyspace.state().identity().id(),
                        from,
                        keyspace.state().offset(),
                        pending.layout(),
                        clock.wallMillis())),
                made -> {
                    keyspace.wal().sync();
                    return !pending.isOutdated();
                });
        if (point != null) {
            committed = point;
            committedNanos = Stopwatch.nanos();
        }
    }

    @Override
    public void close() throws IOException {
        IOUtils.close(pending::close, source, files);
    }
}
