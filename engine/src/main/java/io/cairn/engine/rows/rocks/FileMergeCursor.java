package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that reads only the files whose key range it has reached. A RocksDB iterator reads a block of every
 * level even if that block is beyond its bounds, so one corrupt block would fail scans of unrelated ranges.
 *
 * <p>The cursor merges the keys of the single files, and looks them up in batches. A lookup applies deletions and
 * finds the newest value, or fails if a corrupt block may have a newer one. Rows in RocksDB's memtables are omitted,
 * because the write buffer has them until they are in a file.
 *
 * <p>A <i>position</i> lies between two keys, and is represented by the higher one.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class FileMergeCursor implements RowCursor {
    /** A file, and its nearest key in the current direction. */
    private static final class Source {
        final Path path;
        final byte[] from;
        final byte[] to;

        @Nullable
        SstKeys keys;

        byte @Nullable [] key;

        Source(Path path, byte[] from, byte[] to) {
            this.path = path;
            this.from = from;
            this.to = to;
        }

        void close() {
            if (keys != null) {
                keys.close();
            }
        }
    }

    /** The keys of a batch ascend, so its lookups read each block about once instead of once per key. */
    private static final int BATCH_KEYS_MAX = 256;

    private static final int BATCH_KEY_BYTES_MAX = LargeRows.THRESHOLD_BYTES;

    /** The lookups take most of the time of a repair, so other threads perform those of the next batches. */
    private static final int BATCHES_AHEAD = 3;

    private final RocksDatabase database;
    private final Family family;
    private final byte[] from;
    private final byte @Nullable [] to;
    private final @Nullable Consumer<byte[]> unreadable;
    private final @Nullable ReadPool pool;
    private final Deque<Source> ahead = new ArrayDeque<>();
    private final List<Source> reached = new ArrayList<>();
    private final Deque<BatchLookup> nextBatches = new ArrayDeque<>();
    private List<byte[]> batch = List.of();
    private List<byte @Nullable []> batchRows = List.of();
    private int batchIndex;
    private int batchKeys;
    private byte[] unbatched; // the position after the last batch
    private boolean forward;
    private byte @Nullable [] key;
    private byte @Nullable [] value;

    /**
     * @param unreadable null for an exact cursor, or as for {@link io.cairn.engine.rows.RowView#readableRows}
     * @param pool looks up rows ahead of the cursor; it must be null for an exact cursor
     */
    FileMergeCursor(
            RocksDatabase database,
            Family family,
            byte[] from,
            byte @Nullable [] to,
            @Nullable Consumer<byte[]> unreadable,
            @Nullable ReadPool pool) {
        this.database = database;
        this.family = family;
        this.from = from;
        this.to = to;
        this.unreadable = unreadable;
        this.pool = pool;
        this.unbatched = from;
    }

    @Override
    public void seek(byte[] target) {
        start(max(from, target), true);
    }

    @Override
    public void seekToFirst() {
        start(from, true);
    }

    @Override
    public void seekToLast() {
        start(to, false);
    }

    @Override
    public void seekForPrev(byte[] target) {
        start(min(RowCursor.successor(target), to), false);
    }

    @Override
    public void next() {
        step(RowCursor.successor(key()), true);
    }

    @Override
    public void prev() {
        step(key(), false);
    }

    private void step(byte[] position, boolean upwards) {
        if (upwards == forward) {
            find();
        } else {
            start(position, upwards);
        }
    }

    private void start(byte @Nullable [] position, boolean upwards) {
        forward = upwards;
        batch = List.of();
        nextBatches.clear();
        batchKeys = 1;
        listFiles(position);
        find();
    }

    /** Lists the files between a position, which is null after all keys, and the bound in the current direction. */
    private void listFiles(byte @Nullable [] position) {
        close();
        byte[] low = forward && position != null ? position : from;
        byte[] high = forward ? to : position;
        database.sstFiles(family).stream()
                .map(file -> new Source(
                        database.path(file), max(low, file.firstKey()), min(RowCursor.successor(file.lastKey()), high)))
                .filter(source -> Arrays.compareUnsigned(source.from, source.to) < 0)
                .sorted((one, other) -> compare(entry(one), entry(other)))
                .forEach(ahead::add);
        if (!ahead.isEmpty()) {
            unbatched = entry(ahead.element());
        }
    }

    /** The position at which a scan in the current direction enters a file. */
    private byte[] entry(Source source) {
        return forward ? source.from : source.to;
    }

    private void find() {
        key = null;
        value = null;
        while (key == null && (batchIndex < batch.size() || readBatch())) {
            byte[] found = batch.get(batchIndex);
            byte[] row = batchRows.get(batchIndex++);
            value = row == null ? lookUp(found) : row;
            key = value == null ? null : found;
        }
    }

    /** A batch does not tell a deleted row from an unreadable one, and a single lookup does. */
    private byte @Nullable [] lookUp(byte[] found) {
        try {
            return database.get(family, found, ReadMode.DISK);
        } catch (CorruptStoreException e) {
            if (unreadable == null) {
                throw e;
            }
            unreadable.accept(found);
            return null;
        }
    }

    /** Reads the next keys and their rows, and returns false if there are none. */
    private boolean readBatch() {
        BatchLookup next = nextBatches.isEmpty() ? nextKeys() : nextBatches.remove();
        while (pool != null && next.keys().size() == BATCH_KEYS_MAX && nextBatches.size() < BATCHES_AHEAD) {
            BatchLookup later = nextKeys();
            if (later.keys().isEmpty()) {
                break;
            }
            nextBatches.add(later);
            pool.threads().add(later, Math.max(BATCHES_AHEAD, pool.threads().limit())); // clients share the pool
        }
        batchRows = next.rows();
        batch = next.keys();
        batchIndex = 0;
        return !batch.isEmpty();
    }

    private BatchLookup nextKeys() {
        List<byte[]> keys = new ArrayList<>();
        for (long bytes = 0; keys.size() < batchKeys && bytes < BATCH_KEY_BYTES_MAX; ) {
            try {
                byte[] found = nearestKey(unbatched);
                if (found == null) {
                    break;
                }
                keys.add(found);
                bytes += found.length;
                unbatched = forward ? RowCursor.successor(found) : found;
            } catch (FileReplacedException e) {
                listFiles(unbatched);
            } catch (CorruptStoreException e) {
                if (keys.isEmpty()) {
                    throw e;
                }
                break; // the next batch fails at the same position
            }
        }
        // The rows of a collection can be so long that a command must reserve heap before it reads one.
        if (family.hasNamespace() || unreadable != null) {
            batchKeys = Math.min(BATCH_KEYS_MAX, 2 * batchKeys);
        }
        return new BatchLookup(keys, all -> database.getAll(family, all));
    }

    private byte @Nullable [] nearestKey(byte[] position) throws FileReplacedException {
        byte[] nearest = null;
        for (int i = 0; i < reached.size() || reachNext(nearest); i++) {
            Source source = reached.get(i);
            byte[] found = advance(source, position);
            if (found == null) {
                reached.remove(i--).close();
            } else if (nearest == null || compare(found, nearest) < 0) {
                nearest = found;
            }
        }
        return nearest;
    }

    /** Adds the next file if it may have a nearer key. */
    private boolean reachNext(byte @Nullable [] nearest) {
        return !ahead.isEmpty()
                && (nearest == null || compare(entry(ahead.element()), nearest) < 0)
                && reached.add(ahead.remove());
    }

    private byte @Nullable [] advance(Source source, byte[] position) throws FileReplacedException {
        byte[] known = source.key;
        if (known != null && (forward ? compare(known, position) >= 0 : compare(known, position) > 0)) {
            return known;
        }
        SstKeys keys = source.keys == null ? open(source) : source.keys;
        source.keys = keys;
        if (keys == null) {
            source.key = null;
        } else if (!forward) {
            source.key = keys.lower(min(position, source.to));
        } else if (unreadable != null) {
            source.key = keys.readableCeiling(max(position, source.from));
        } else {
            source.key = keys.ceiling(max(position, source.from));
        }
        return source.key;
    }

    private @Nullable SstKeys open(Source source) throws FileReplacedException {
        try {
            return new SstKeys(database, source.path, source.from, source.to);
        } catch (StorageException e) {
            if (!database.files().contains(source.path.getFileName().toString())) {
                throw new FileReplacedException(e);
            }
            if (unreadable != null && e instanceof CorruptStoreException) {
                return null;
            }
            throw e;
        }
    }

    /** Thrown when a compaction has deleted a file since it was listed. */
    private static final class FileReplacedException extends Exception {
        private static final long serialVersionUID = 1;

        FileReplacedException(StorageException cause) {
            super(cause);
        }
    }

    /** Compares keys in the current direction. */
    private int compare(byte[] one, byte[] other) {
        return forward ? Arrays.compareUnsigned(one, other) : Arrays.compareUnsigned(other, one);
    }

    private static byte[] max(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) >= 0 ? one : other;
    }

    private static byte[] min(byte[] one, byte @Nullable [] other) {
        return other == null || Arrays.compareUnsigned(one, other) <= 0 ? one : other;
    }

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(key, "cursor is not positioned on a row");
    }

    @Override
    public byte[] value() {
        return Objects.requireNonNull(value, "cursor has no value");
    }

    @Override
    public void close() {
        key = null;
        reached.forEach(Source::close);
        reached.clear();
        ahead.clear();
    }
}
