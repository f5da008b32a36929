package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.UsageClock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory implementation of {@link RowStore}. Nothing survives a restart.
 *
 * <p>META and ROWS rows and the nodes of rank indexes are indexed by hash. Keys are also kept in order, but only inserts and deletes touch that
 * structure, so overwriting a value costs one hash lookup. An entire namespace or version is dropped in constant time.
 * Small indexed rows are overwritten in place and copied for each read ({@link RowNode}). All other arrays are shared.
 *
 * <p>Single rows are atomic but batches are not: a reader may see part of a batch that is being written. Cursors are
 * weakly consistent (see {@link RowCursor}). A checkpoint is exact: while one is open, the writer saves each row before
 * it first changes it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MemoryRowStore implements RowStore {
    /** The overhead per row: the node, the headers and padding of two arrays, and its entries in the tree and the hash index. */
    static final int INDEXED_ROW_BYTES = 112;

    private static final int ORDERED_ROW_BYTES = 72;

    /** The maximum number of changes whose nodes are touched together. */
    private static final int TOUCH_MAX = 64;

    /** The nodes of a smaller collection that is in use are already in the CPU caches. */
    private static final int TOUCH_MIN_ROWS = 1 << 14;

    private final MemoryTable[] tables =
            Arrays.stream(Family.values()).map(MemoryTable::new).toArray(MemoryTable[]::new);
    private final ReentrantLock writing = new ReentrantLock();
    private final Writer[] writers = Arrays.stream(tables).map(Writer::new).toArray(Writer[]::new);
    private volatile MemoryCheckpoint[] checkpoints = {};
    private final Usage usage = new Usage();
    private volatile long bytes; // published after each write; counted is updated under the write lock
    private long counted;
    private volatile boolean closed;
    private int epoch;

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        requireOpen();
        MemoryTable table = tables[family.ordinal()];
        Partition partition = table.partition(table.prefix(key));
        if (partition == null) {
            return null;
        }
        if (family == Family.META || !table.isIndexed(key)) {
            return partition.find(key);
        }
        RowNode node = partition.index().find(RowHash.of(key), key);
        return node == null ? null : node.row();
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
        requireOpen();
        KeyNode node = node(hash, namespace, key);
        if (node == null) {
            return null;
        }
        if (mode.fillsCaches()) {
            node.usage = usage.clock.used(node.usage);
        }
        return node.row();
    }

    private @Nullable Partition keys(int namespace) {
        return tables[Family.META.ordinal()].partition(namespace & 0xFFFFFFFFL);
    }

    private @Nullable KeyNode node(int hash, int namespace, byte[] key) {
        Partition partition = keys(namespace);
        return partition == null ? null : (KeyNode) partition.index().find(hash, key);
    }

    private @Nullable KeyNode randomNode(int namespace, RandomGenerator random) {
        Partition partition = keys(namespace);
        return partition == null ? null : (KeyNode) partition.index().random(random);
    }

    @Override
    public KeyUsage usage() {
        return usage;
    }

    @Override
    public int touchMetas(int namespace, int[] hashes, int count) {
        Partition partition = keys(namespace);
        return partition == null ? 0 : partition.index().touch(hashes, count);
    }

    @Override
    public int touchElements(long version, int[] hashes, int count) {
        Partition partition = tables[Family.ROWS.ordinal()].partition(version);
        return partition == null ? 0 : partition.index().touch(hashes, count);
    }

    @Override
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int limit) {
        requireOpen();
        KeyNode node = node(hash, namespace, key);
        return node == null ? null : node.prefix(limit);
    }

    @Override
    public boolean isCopy(byte[] row) {
        return RowNode.isBuffered(row.length);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        requireOpen();
        return new MemoryCursor(tables[family.ordinal()], null, from, to);
    }

    @Override
    public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadMode mode, RandomGenerator random) {
        requireOpen();
        KeyNode node = randomNode(namespace, random);
        byte[] row = node == null ? null : node.row();
        return node == null || row == null ? null : new RowCursor.Pick(1, node.fullKey, row);
    }

    @Override
    public List<RowCursor.Pick> random(
            Family family, byte[] from, byte[] to, long count, int wanted, ReadMode mode, RandomGenerator random) {
        requireOpen();
        MemoryTable table = tables[family.ordinal()];
        Partition partition = family == Family.ROWS ? table.partition(table.prefix(from)) : null;
        if (partition == null) {
            return List.of();
        }
        List<RowNode> nodes = partition.index().random(wanted, random);
        List<RowCursor.Pick> drawn = new ArrayList<>(nodes.size());
        for (RowNode node : nodes) {
            byte[] row = node.row();
            if (row != null
                    && Arrays.compareUnsigned(node.fullKey, from) >= 0
                    && Arrays.compareUnsigned(node.fullKey, to) < 0) {
                drawn.add(new RowCursor.Pick(1, node.fullKey, row));
            }
        }
        return drawn;
    }

    @Override
    public RowBatch newBatch() {
        return new BatchRows();
    }

    @Override
    public void write(RowBatch batch) {
        if (!(batch instanceof BatchRows changes)) {
            throw new IllegalArgumentException("batch belongs to another store");
        }
        writing.lock();
        try {
            requireOpen();
            for (Writer writer : writers) {
                writer.apply(changes.of(writer.table.family));
            }
            bytes = counted;
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void drop(List<RowRange> ranges) {
        writing.lock();
        try {
            requireOpen();
            ranges.forEach(range -> writers[range.family().ordinal()].drop(range.from(), range.to()));
            bytes = counted;
        } finally {
            writing.unlock();
        }
    }

    @Override
    public RowView checkpoint(Path directory) {
        writing.lock();
        try {
            requireOpen();
            MemoryCheckpoint checkpoint = new MemoryCheckpoint(this, tables, epoch);
            epoch++;
            MemoryCheckpoint[] more = Arrays.copyOf(checkpoints, checkpoints.length + 1);
            more[more.length - 1] = checkpoint;
            checkpoints = more;
            return checkpoint;
        } finally {
            writing.unlock();
        }
    }

    void release(MemoryCheckpoint checkpoint) {
        writing.lock();
        try {
            checkpoints = Arrays.stream(checkpoints)
                    .filter(open -> open != checkpoint)
                    .toArray(MemoryCheckpoint[]::new);
        } finally {
            writing.unlock();
        }
    }

    /** Always null, because nothing is persisted. */
    @Override
    public byte @Nullable [] persisted(Family family, byte[] key) {
        return null;
    }

    @Override
    public void flush() {
        requireOpen();
    }

    @Override
    public Map<String, Long> stats() {
        Map<String, Long> stats = new LinkedHashMap<>();
        for (MemoryTable table : tables) {
            stats.put(table.family.columnFamily() + "_rows", table.rows());
        }
        stats.put("live_data_bytes", bytes); // includes overhead
        stats.put("checkpoints_open", (long) checkpoints.length);
        stats.put(
                "checkpoint_rows_kept",
                Arrays.stream(checkpoints).mapToLong(MemoryCheckpoint::rowsKept).sum());
        return stats;
    }

    @Override
    public void close() {
        closed = true;
    }

    private void requireOpen() {
        if (closed) {
            throw new StorageException("row store is closed");
        }
    }

    /** Provides key usage and memory statistics for eviction. */
    private final class Usage implements KeyUsage {
        private final UsageClock clock = new UsageClock();

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public long bytesOf(long version) {
            long sum = 0;
            for (Family family : new Family[] {Family.ROWS, Family.SCORES}) {
                Partition partition = tables[family.ordinal()].partition(version);
                sum += partition == null ? 0 : partition.bytes;
            }
            return sum;
        }

        @Override
        public UsageClock clock() {
            return clock;
        }

        @Override
        public @Nullable Integer usage(int hash, int namespace, byte[] key) {
            KeyNode node = node(hash, namespace, key);
            return node == null ? null : Integer.valueOf(node.usage);
        }

        @Override
        public void usage(int hash, int namespace, byte[] key, int next) {
            KeyNode node = node(hash, namespace, key);
            if (node != null) {
                node.usage = next;
            }
        }

        @Override
        public @Nullable Sample random(int namespace, RandomGenerator random) {
            KeyNode node = randomNode(namespace, random);
            byte[] row = node == null ? null : node.row();
            if (node == null || row == null) {
                return null;
            }
            byte[] key = MetaKey.name(node.fullKey);
            return new Sample(key, row, node.usage);
        }
    }

    /** Applies the changes of one column family. Used under the write lock. */
    private final class Writer {
        private final MemoryTable table;

        @SuppressWarnings("UnusedVariable")
        private int seen; // keeps the touches from being optimized away

        Writer(MemoryTable table) {
            this.table = table;
        }

        void apply(RowChanges changes) {
            boolean touches = table.family == Family.ROWS || table.family == Family.SCORES;
            int touched = 0;
            for (int i = 0; i < changes.size(); i++) {
                if (touches && i == touched) {
                    touched = touch(changes, i);
                }
                if (changes.row(i) == RowChanges.DELETED) {
                    delete(changes.hash(i), changes.namespace(i), changes.key(i));
                } else {
                    put(changes.hash(i), changes.namespace(i), changes.key(i), changes.row(i));
                }
            }
        }

        /** Touches the nodes for consecutive changes to one collection, and returns the index after these changes. */
        private int touch(RowChanges changes, int from) {
            long version = table.prefix(changes.key(from));
            int max = Math.min(changes.size(), from + TOUCH_MAX);
            int to = from + 1;
            while (to < max && table.prefix(changes.key(to)) == version) {
                to++;
            }
            Partition partition = to - from > 1 ? table.partition(version) : null;
            if (partition == null || partition.rows.size() < TOUCH_MIN_ROWS) {
                return to;
            }
            byte[][] keys = new byte[to - from][];
            int[] hashes = new int[to - from];
            int count = 0;
            for (int i = from; i < to; i++) {
                hashes[i - from] = changes.hash(i);
                if (changes.isNew(i) || changes.row(i) == RowChanges.DELETED) {
                    keys[count++] = changes.key(i);
                }
            }
            seen += partition.rows.touch(keys, count)
                    + (table.family == Family.ROWS ? partition.index().touch(hashes, hashes.length) : 0);
            return to;
        }

        private void put(int hash, int namespace, byte[] key, byte[] row) {
            Partition partition = table.partitionOrNew(table.prefix(namespace, key), epoch);
            if (!table.isIndexed(key)) {
                save(partition, key);
                byte[] before = Partition.row(partition.rows.put(key, row));
                account(
                        partition,
                        before == null ? ORDERED_ROW_BYTES + key.length + row.length : row.length - before.length);
                return;
            }
            RowNode node = partition.index().find(hash, key);
            if (node != null) {
                overwrite(partition, node, row);
            } else if (table.family == Family.META) {
                insert(partition, new KeyNode(hash, MetaKey.of(namespace, key), row, usage.clock.first()));
            } else {
                insert(partition, new RowNode(hash, key, row));
            }
        }

        private void overwrite(Partition partition, RowNode node, byte[] row) {
            if (checkpoints.length > 0) {
                save(partition, node.fullKey, node.row());
            }
            int before = node.capacity();
            node.set(row);
            account(partition, node.capacity() - before);
        }

        private void insert(Partition partition, RowNode node) {
            save(partition, node.fullKey, null);
            partition.rows.put(node.fullKey, node);
            partition.index().add(node);
            account(partition, INDEXED_ROW_BYTES + node.fullKey.length + node.capacity());
        }

        private void delete(int hash, int namespace, byte[] key) {
            Partition partition = table.partition(table.prefix(namespace, key));
            if (partition == null) {
                return;
            }
            if (!table.isIndexed(key)) {
                delete(partition, key);
                return;
            }
            RowNode node = partition.index().find(hash, key);
            if (node != null) {
                delete(partition, node.fullKey);
            }
        }

        private void delete(Partition partition, byte[] fullKey) {
            save(partition, fullKey);
            Object removed = partition.rows.remove(fullKey);
            if (removed instanceof RowNode node) {
                account(partition, -(INDEXED_ROW_BYTES + fullKey.length + node.capacity()));
                node.delete();
                partition.index().remove(node);
            } else if (removed instanceof byte[] row) {
                account(partition, -(ORDERED_ROW_BYTES + fullKey.length + row.length));
            }
            if (removed != null && table.dropsEmpty() && partition.rows.size() == 0) {
                drop(partition);
            }
        }

        void drop(byte[] from, byte[] to) {
            if (Arrays.compareUnsigned(from, to) >= 0) {
                return;
            }
            long end = table.prefix(to);
            long prefix = table.prefix(from);
            boolean inclusive = true;
            while (true) {
                Map.Entry<Long, Partition> next = table.above(prefix, inclusive);
                if (next == null || Long.compareUnsigned(next.getKey(), end) > 0) {
                    return;
                }
                Partition partition = next.getValue();
                prefix = partition.prefix;
                inclusive = false;
                if (prefix != end && Arrays.compareUnsigned(from, table.minKey(prefix)) <= 0) {
                    drop(partition);
                } else {
                    for (RowTree.Scan rows = table.scan(partition, from, to, true); rows.next(); ) {
                        delete(partition, rows.key());
                    }
                }
            }
        }

        /** Removes an entire partition. Its content is never modified again, so checkpoints can continue to read it. */
        private void drop(Partition partition) {
            for (MemoryCheckpoint checkpoint : checkpoints) {
                checkpoint.keep(table.family, partition);
            }
            table.remove(partition);
            counted -= partition.bytes;
        }

        private void save(Partition partition, byte[] fullKey) {
            if (checkpoints.length > 0) {
                save(partition, fullKey, partition.find(fullKey));
            }
        }

        private void save(Partition partition, byte[] fullKey, byte @Nullable [] row) {
            for (MemoryCheckpoint checkpoint : checkpoints) {
                checkpoint.keep(table.family, partition, fullKey, row);
            }
        }

        private void account(Partition partition, long added) {
            partition.bytes += added;
            counted += added;
        }
    }
}
