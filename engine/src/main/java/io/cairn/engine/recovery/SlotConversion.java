package io.cairn.engine.recovery;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.keyspace.state.WriteAdmission;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.JoinedCursor;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the keys of database 0 into hash slots at the first start in cluster mode.
 *
 * <ol>
 *   <li>Reserve a namespace for each slot and mark these namespaces as {@link SystemRows#copies}.
 *   <li>Copy the meta rows of all keys there, with their value rows. The element rows of collections stay in place.
 *   <li>In one batch, switch from databases to slots and move the mark to the former namespace.
 *   <li>Delete the marked namespace.
 * </ol>
 *
 * <p>A crash before step 3 leaves the databases unchanged. The next start deletes the copies, whether or not it
 * converts again.
 *
 * <p><i>Confined to the opening thread.</i>
 */
final class SlotConversion {
    private static final Logger LOG = LoggerFactory.getLogger(SlotConversion.class);
    private static final int KEYS_PER_BATCH = 2048;
    private static final long PROGRESS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Keyspace keyspace;
    private final long keys;
    private long done;
    private long loggedNanos = Stopwatch.nanos();

    private SlotConversion(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.keys = keyspace.state().keys(0);
    }

    /** Returns a keyspace with the same data durably stored by slot. */
    static Keyspace run(Keyspace keyspace) throws IOException {
        AppliedState state = keyspace.state();
        BitSet others = state.allSpaces();
        others.clear(0);
        int db = keyspace.search(ReadMode.DISK).withKeys(others).nextSetBit(0);
        if (db >= 0) {
            throw new IOException("You can't have keys in a DB different than DB 0 when in Cluster mode: database "
                    + db + " has " + Math.max(1, state.keys(db))
                    + "; start with cluster-enabled no and move or delete them");
        }
        return new SlotConversion(keyspace).convert();
    }

    private Keyspace convert() {
        AppliedState before = keyspace.state();
        LOG.info("converting keys to cluster hash slots keys={}", keys);
        int former = before.namespace(0);
        int first = keyspace.reserveNamespaces(KeySlot.COUNT);
        byte[] copies = SystemRows.copies(first, first + KeySlot.COUNT);
        keyspace.maintain(batch -> batch.put(Family.SYSTEM, copies, SystemRows.EMPTY));
        keyspace.store().flush();
        int[] expires = new int[KeySlot.COUNT];
        int[] counts = new int[KeySlot.COUNT];
        byte[] from = SystemRows.namespaceStart(former);
        byte[] to = SystemRows.namespaceStart(former + 1);
        try (RowCursor cursor = JoinedCursor.over(keyspace.store(), from, to, ReadMode.DISK)) {
            cursor.seekToFirst();
            while (cursor.valid()) {
                write(keyspace, batch -> copy(cursor, first, counts, expires, batch));
                logProgress();
            }
        }
        Keyspace converted = keyspace.inSlots(counts, expires);
        converted.maintain(batch -> {
            batch.delete(Family.SYSTEM, copies);
            batch.put(Family.SYSTEM, SystemRows.copies(former, former + 1), SystemRows.EMPTY);
        });
        converted.store().flush();
        deleteCopies(converted);
        LOG.info(
                "converted keys to cluster hash slots keys={}",
                converted.state().keys(0));
        return converted;
    }

    private void copy(RowCursor cursor, int first, int[] counts, int[] expires, RowBatch batch) {
        for (int i = 0; i < KEYS_PER_BATCH && !batch.isFull() && cursor.valid(); i++, cursor.next()) {
            byte[] metaKey = cursor.key();
            byte[] key = Arrays.copyOfRange(metaKey, Integer.BYTES, metaKey.length);
            byte[] row = cursor.value();
            int slot = KeySlot.of(key);
            int namespace = first + slot;
            batch.putMeta(KeyHash.of(namespace, key), namespace, key, row);
            long due = MetaRow.expireAtMillis(row);
            if (due != MetaRow.NO_EXPIRY) {
                batch.put(Family.EXPIRES, SystemRows.expiry(due, namespace, key), SystemRows.EMPTY);
                expires[slot]++;
            }
            long fieldsDue = MetaRow.fieldsExpireAtMillis(row);
            if (fieldsDue != MetaRow.NO_EXPIRY) {
                batch.put(Family.EXPIRES, SystemRows.fieldsExpiry(fieldsDue, namespace, key), SystemRows.EMPTY);
            }
            counts[slot]++;
            done++;
        }
    }

    /** Writes one of many batches, no faster than they are flushed. */
    private static void write(Keyspace keyspace, Consumer<RowBatch> changes) {
        new WriteAdmission(() -> keyspace).await(WriteAdmission.Writer.BACKGROUND);
        keyspace.store().requireSpace();
        keyspace.maintain(changes);
    }

    private void logProgress() {
        if (Stopwatch.nanos() - loggedNanos > PROGRESS_INTERVAL_NANOS) {
            loggedNanos = Stopwatch.nanos();
            LOG.info("converting keys to cluster hash slots done={} keys={}", done, keys);
        }
    }

    /**
     * Deletes the copies left by a complete or interrupted conversion. Element rows are kept, because the remaining
     * keys still refer to them.
     */
    static void deleteCopies(Keyspace keyspace) {
        byte[] mark = mark(keyspace);
        if (mark == null) {
            return;
        }
        ByteBuffer fields = ByteBuffer.wrap(mark, 1, 2 * Integer.BYTES);
        byte[] from = SystemRows.namespaceStart(fields.getInt());
        byte[] to = SystemRows.namespaceStart(fields.getInt());
        try (RowCursor cursor = keyspace.store().cursor(Family.META, from, to, ReadMode.DISK)) {
            cursor.seekToFirst();
            while (cursor.valid()) {
                write(keyspace, batch -> {
                    for (int i = 0; i < KEYS_PER_BATCH && !batch.isFull() && cursor.valid(); i++, cursor.next()) {
                        Collector.deleteExpiries(cursor.key(), cursor.value(), batch);
                    }
                });
            }
        }
        keyspace.store().drop(List.of(new RowRange(Family.META, from, to)));
        keyspace.maintain(batch -> batch.delete(Family.SYSTEM, mark));
        if (keyspace.store() instanceof DiskStore disk) {
            disk.compactions().purge(Family.META, from, to, 0);
        }
    }

    private static byte @Nullable [] mark(Keyspace keyspace) {
        byte[] from = {SystemRows.COPIES};
        byte[] to = {SystemRows.COPIES + 1};
        try (RowCursor cursor = keyspace.store().cursor(Family.SYSTEM, from, to, ReadMode.DISK)) {
            cursor.seekToFirst();
            return cursor.valid() ? cursor.key() : null;
        }
    }
}
