package io.cairn.engine.maintenance;

import io.cairn.engine.eviction.DroppedRows;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.SkippingCursor;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.task.SortedPrefetch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Garbage-collects the rows of dropped collection versions and flushed databases. The commands that drop them only
 * write a mark.
 *
 * <p>Small versions are deleted row by row and large ones with a range deletion, because a range tombstone slows every
 * later read slightly until compaction removes it. After a crash the work is repeated.
 *
 * <p><i>Confined to the garbage thread.</i>
 */
public final class Collector {
    private static final Logger LOG = LoggerFactory.getLogger(Collector.class);
    private static final int MARKS_PER_RUN = 128;
    private static final int ROWS_SINGLY = 512;
    private static final long BYTES_SINGLY = 8 << 20;
    private static final int KEYS_PER_BATCH = 1024;
    private static final long KEY_BYTES_PER_BATCH = LargeRows.THRESHOLD_BYTES;
    private static final long BYTES_PURGED = 128 << 20;

    private static final long LEFT_IN_PLACE = -1;

    private record Key(byte[] metaKey, byte[] row) {}

    private final EngineContext context;
    private final SortedPrefetch prefetch;
    private final DroppedRows dropped;

    // A run of consecutive deleted versions that may still occupy disk space: its store, the range [first, end) and its
    // size.
    private @Nullable RowStore collected;
    private long first;
    private long end;
    private long collectedBytes;

    private final LongAdder collections = new LongAdder(); // number collected so far
    private final AtomicLong runs = new AtomicLong(); // number started so far
    private volatile long lastCompleteRun;
    private volatile int marksFound; // by the current run, or by the last one if it left work

    public Collector(EngineContext context) {
        this(context, new DroppedRows(context));
    }

    Collector(EngineContext context, DroppedRows dropped) {
        this.dropped = dropped;
        this.context = context;
        this.prefetch = new SortedPrefetch(new RowPrefetcher(context));
    }

    /** Returns the number of collections whose rows have been deleted. May be called from any thread. */
    public long collected() {
        return collections.sum();
    }

    /**
     * Returns a lower bound on the collections and flushed databases that await deletion. May be called from any
     * thread.
     */
    public int uncollected() {
        return marksFound;
    }

    /** Returns a condition that holds once the present garbage has been collected. Both may be called from any thread. */
    BooleanSupplier completion() {
        long started = runs.get();
        return () -> lastCompleteRun > started;
    }

    /** Collects all garbage. */
    public void runToEnd() {
        while (runOnce()) {
            // Repeat until no garbage is left.
        }
    }

    /** Collects some garbage; returns whether there may be more. */
    public boolean runOnce() {
        Keyspace keyspace = context.keyspace();
        if (keyspace.failure() != null) {
            return false;
        }
        keyspace.store().requireSpace();
        if (!context.admission().mayWrite(Writer.CLEANUP)) {
            context.admission().backOff();
            return true;
        }
        long run = runs.incrementAndGet();
        List<byte[]> versions = marks(keyspace, SystemRows.TRASHED_VERSION, MARKS_PER_RUN);
        boolean hasAllMarks = versions.size() < MARKS_PER_RUN;
        versions.removeIf(mark -> !keyspace.earlyVersions().isGarbage(version(mark)));
        settle(keyspace, versions); // a version may have become garbage since it was listed
        marksFound = versions.size();
        int done = 0;
        if (!versions.isEmpty()) {
            done = collectVersions(keyspace, versions);
            collections.add(done);
        } else {
            purgeCollected();
        }
        List<byte[]> namespaces = marks(keyspace, SystemRows.TRASHED_NAMESPACE, MARKS_PER_RUN);
        if (!namespaces.isEmpty() && !collectSmall(keyspace, namespaces)) {
            collectNamespace(keyspace, namespaces.get(0));
        }
        boolean isMore = versions.size() == MARKS_PER_RUN || done < versions.size() || !namespaces.isEmpty();
        marksFound = isMore ? versions.size() + namespaces.size() : 0;
        if (hasAllMarks && !isMore) {
            lastCompleteRun = run;
        }
        return isMore;
    }

    private List<byte[]> marks(Keyspace keyspace, byte kind, int max) {
        List<byte[]> marks = new ArrayList<>();
        byte[] from = {kind};
        byte[] to = {(byte) (kind + 1)};
        try (SkippingCursor cursor = SkippingCursor.over(keyspace.store(), Family.SYSTEM, from, to)) {
            for (; cursor.valid() && marks.size() < max; cursor.next()) {
                marks.add(cursor.key());
            }
        }
        settle(keyspace, marks);
        return marks;
    }

    /** A mark becomes visible before the other rows of its commit, which must be measured and collected too. */
    private void settle(Keyspace keyspace, List<byte[]> marks) {
        if (!marks.isEmpty()) {
            keyspace.awaitCommit();
            dropped.measure(keyspace);
        }
    }

    /** Collects the leading versions that fit in one batch, and returns their number. */
    private int collectVersions(Keyspace keyspace, List<byte[]> marks) {
        context.steps().at(Step.BEFORE_COLLECT);
        prefetch.run(() -> marks, mark -> DroppedRows.loadFirstRows(keyspace.store(), version(mark)));
        List<Long> bytes = new ArrayList<>();
        keyspace.maintain(batch -> {
            List<RowRange> large = new ArrayList<>();
            for (int i = 0; i < marks.size() && !batch.isFull(); i++) {
                long version = version(marks.get(i));
                bytes.add(deleteVersion(keyspace.store(), version, batch, large));
                batch.ends(version);
                batch.delete(Family.SYSTEM, marks.get(i));
            }
            if (!large.isEmpty()) {
                keyspace.store().drop(large); // must happen before the marks are deleted
            }
        });
        purge(keyspace.store(), marks, bytes);
        return bytes.size();
    }

    /**
     * Reclaims disk space immediately where much was deleted. Consecutive versions are reclaimed together because their
     * rows share SST files, and infrequently because each call flushes the memtable.
     */
    private void purge(RowStore store, List<byte[]> marks, List<Long> bytes) {
        for (int i = 0; i < bytes.size(); i++) {
            long version = version(marks.get(i));
            if (bytes.get(i) == LEFT_IN_PLACE) {
                continue;
            }
            if (store != collected || version != end || collectedBytes >= BYTES_PURGED) {
                purgeCollected();
                collected = store;
                first = version;
            }
            end = version + 1;
            collectedBytes += bytes.get(i);
        }
        if (bytes.size() == marks.size() && marks.size() < MARKS_PER_RUN) {
            purgeCollected();
        }
    }

    private void purgeCollected() {
        if (collected instanceof DiskStore store && store == context.keyspace().store()) {
            byte[] from = SystemRows.versionStart(first);
            byte[] to = SystemRows.versionStart(end);
            store.compactions().purge(Family.ROWS, from, to, collectedBytes);
            store.compactions().purge(Family.SCORES, from, to, 0);
        }
        collected = null;
        collectedBytes = 0;
    }

    private static long version(byte[] mark) {
        return ByteBuffer.wrap(mark).getLong(1);
    }

    /**
     * Deletes a version and returns a lower bound on its size, or {@link #LEFT_IN_PLACE} if its rows are corrupt. A
     * tombstone on those would lead a compaction to the corrupt block, which stops all writes.
     */
    private static long deleteVersion(RowStore store, long version, RowBatch batch, List<RowRange> large) {
        try {
            long bytes = deleteVersion(store, Family.ROWS, version, batch, large);
            deleteVersion(store, Family.SCORES, version, batch, large);
            return bytes;
        } catch (CorruptStoreException e) {
            LOG.warn("leaving the rows of a deleted collection in place because they are corrupt version={}", version);
            return LEFT_IN_PLACE;
        }
    }

    /**
     * Deletes the rows of a version or adds its range to {@code large}. Returns a lower bound on their size in bytes.
     */
    private static long deleteVersion(
            RowStore store, Family family, long version, RowBatch batch, List<RowRange> large) {
        byte[] from = SystemRows.versionStart(version);
        byte[] to = SystemRows.versionStart(version + 1);
        List<byte[]> rows = new ArrayList<>();
        long bytes = 0;
        long keyBytes = 0;
        boolean isLarge = false;
        try (RowCursor cursor = store.cursor(family, from, to, ReadMode.PREFETCH_ONCE)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                rows.add(key);
                keyBytes += key.length;
                // Visiting a row reads it, so the scan is also limited by bytes for versions with a few large rows.
                bytes += cursor.valueBytes();
                isLarge = rows.size() == ROWS_SINGLY || bytes >= BYTES_SINGLY || keyBytes > KEY_BYTES_PER_BATCH;
                if (isLarge) {
                    break;
                }
            }
        }
        if (isLarge) {
            large.add(new RowRange(family, from, to));
        } else {
            rows.forEach(row -> batch.delete(family, row));
        }
        return bytes;
    }

    /**
     * Deletes the keys of the leading flushed namespaces individually, as long as there are few keys. A cluster can
     * have thousands of such namespaces, one per slot. Returns false if the first namespace has too many keys.
     */
    private static boolean collectSmall(Keyspace keyspace, List<byte[]> marks) {
        List<byte[]> collected = new ArrayList<>();
        List<Key> keys = new ArrayList<>();
        long bytesLeft = KEY_BYTES_PER_BATCH;
        for (byte[] mark : marks) {
            List<Key> few = few(keyspace, ByteBuffer.wrap(mark).getInt(1), KEYS_PER_BATCH - keys.size(), bytesLeft);
            if (few == null) {
                break;
            }
            keys.addAll(few);
            bytesLeft -= few.stream().mapToLong(key -> key.metaKey().length).sum();
            collected.add(mark);
        }
        if (collected.isEmpty()) {
            return false;
        }
        keyspace.maintain(batch -> {
            for (Key each : keys) {
                int namespace = ByteBuffer.wrap(each.metaKey()).getInt();
                byte[] key = Arrays.copyOfRange(each.metaKey(), Integer.BYTES, each.metaKey().length);
                collectKey(each.metaKey(), each.row(), batch);
                batch.deleteMeta(KeyHash.of(namespace, key), namespace, key);
                if (SplitRow.hasValueRow(each.row())) {
                    batch.deleteValue(KeyHash.of(namespace, key), namespace, key);
                }
            }
            collected.forEach(mark -> batch.delete(Family.SYSTEM, mark));
        });
        return true;
    }

    /** Returns the meta rows of a namespace, or null if they are too many, too long or corrupt. */
    private static @Nullable List<Key> few(Keyspace keyspace, int namespace, int max, long maxKeyBytes) {
        long keyBytes = 0;
        List<Key> rows = new ArrayList<>();
        byte[] from = SystemRows.namespaceStart(namespace);
        byte[] to = SystemRows.namespaceStart(namespace + 1);
        try (RowCursor cursor = keyspace.store().cursor(Family.META, from, to, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                keyBytes += key.length;
                if (rows.size() == max || keyBytes > maxKeyBytes) {
                    return null;
                }
                rows.add(new Key(key, cursor.value()));
            }
        } catch (CorruptStoreException e) {
            return null; // a range deletion needs no keys
        }
        return rows;
    }

    private static void collectKey(byte[] metaKey, byte[] row, RowBatch batch) {
        if (MetaRow.inRows(row)) {
            batch.put(Family.SYSTEM, SystemRows.trashedVersion(MetaRow.version(row)), SystemRows.EMPTY);
        }
        deleteExpiries(metaKey, row, batch);
    }

    /**
     * Processes the next batch of keys of a flushed namespace: marks their versions as garbage, deletes their expiry
     * index entries and stores the resume position in the namespace's mark. After the last batch it removes the
     * namespace with one range deletion.
     */
    private void collectNamespace(Keyspace keyspace, byte[] mark) {
        int namespace = ByteBuffer.wrap(mark).getInt(1);
        byte[] from = SystemRows.namespaceStart(namespace);
        byte[] to = SystemRows.namespaceStart(namespace + 1);
        byte[] reached = Objects.requireNonNull(keyspace.store().get(Family.SYSTEM, mark, ReadMode.DISK));
        try (SkippingCursor cursor =
                SkippingCursor.over(keyspace.store(), Family.META, reached.length == 0 ? from : reached, to)) {
            if (cursor.valid()) {
                keyspace.maintain(batch -> collectKeys(cursor, mark, batch));
                return;
            }
        }
        keyspace.store().drop(List.of(new RowRange(Family.META, from, to)));
        keyspace.maintain(batch -> batch.delete(Family.SYSTEM, mark));
        if (keyspace.store() instanceof DiskStore disk) {
            disk.compactions().purge(Family.META, from, to, 0);
        }
    }

    private static void collectKeys(SkippingCursor cursor, byte[] mark, RowBatch batch) {
        byte[] resumeKey = SystemRows.EMPTY;
        for (int seen = 0; cursor.valid() && seen < KEYS_PER_BATCH && !batch.isFull(); seen++, cursor.next()) {
            collectKey(cursor.key(), cursor.value(), batch);
            resumeKey = Arrays.copyOf(cursor.key(), cursor.key().length + 1);
        }
        batch.put(Family.SYSTEM, mark, resumeKey);
    }

    /**
     * Deletes a key's expiry index entries. This cannot wait until they expire, because a replica does not expire keys
     * and would keep the entries forever.
     */
    public static void deleteExpiries(byte[] metaKey, byte[] row, RowBatch batch) {
        long due = MetaRow.expireAtMillis(row);
        long fieldsDue = MetaRow.fieldsExpireAtMillis(row);
        if (due == MetaRow.NO_EXPIRY && fieldsDue == MetaRow.NO_EXPIRY) {
            return;
        }
        int namespace = ByteBuffer.wrap(metaKey).getInt();
        byte[] key = Arrays.copyOfRange(metaKey, Integer.BYTES, metaKey.length);
        if (due != MetaRow.NO_EXPIRY) {
            batch.delete(Family.EXPIRES, SystemRows.expiry(due, namespace, key));
        }
        if (fieldsDue != MetaRow.NO_EXPIRY) {
            batch.delete(Family.EXPIRES, SystemRows.fieldsExpiry(fieldsDue, namespace, key));
        }
    }
}
