package io.cairn.engine.eviction;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.ReceivedAccesses;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SkippingCursor;
import io.cairn.platform.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains what eviction on disk needs to know: the {@link LiveSize} of the current keyspace, its
 * {@link EffectiveLimit}, and an {@link AccessTable} that fits the number of keys. They exist only while there is a limit, also on a replica, which
 * can therefore evict as soon as it is promoted.
 *
 * <p>Only one thread calls {@link #runOnce}.
 *
 * <p><i>Thread-safe.</i>
 */
final class DiskAccounting {
    private static final Logger LOG = LoggerFactory.getLogger(DiskAccounting.class);

    /** The bytes per key at which the table grows or shrinks, and that it has afterwards. */
    private static final double GROWS_BELOW = 2.4;

    private static final double GROWS_TO = 3.8;
    private static final double SHRINKS_ABOVE = 4;
    private static final double SHRINKS_TO = 3.2;

    /** A hash has 32 bits, so a larger table could not tell more keys apart. */
    private static final long MAX_TABLE_BYTES = 1 << 30;

    private static final int TABLE_ALIGNMENT = 64;

    /** The file is saved after this long, and a second more for each megabyte of it. */
    private static final long SAVE_MILLIS = 10_000;

    private static final int SAVED_BYTES_PER_MILLI = 1 << 10;

    /** The files are listed less often the more there are. */
    private static final long LISTING_MILLIS_PER_FILE = 10;

    /** The uncompressed size of blob files is an estimate. */
    private static final double TOLERANCE = 1.1;

    private static final long RECOUNT_PAUSE_MILLIS = 60_000;

    /** The pause after a scan for the sample is this multiple of its duration. */
    private static final int SCAN_PAUSE_FACTOR = 4;

    private static final long BATCHES_MILLIS = 1000;
    private static final int KEYS_PER_CURSOR = 1 << 16;

    private final EngineContext context;
    private final Clock clock;
    private final DataDirectory data;
    private final Path file;
    private final MemoryPool pool;
    private final Runnable alarm;
    private final EffectiveLimit limit;

    private volatile long maxBytes;
    private volatile long maxTableBytes;
    private volatile long lastBytes; // of the previous keyspace or process
    private volatile boolean mayHaveStaleSlots;
    private volatile boolean isFileOutdated; // release 1.0 wrote it
    private volatile boolean isSavingLimitFailing;
    private volatile boolean closed;
    private MemoryPool.Lease lease = () -> {}; // guarded by this

    // ---- confined to the thread that calls runOnce()
    private long nextListingMillis;
    private long nextScanMillis;
    private long savedMillis;
    private int counts;
    private int scans;

    /** @param alarm wakes eviction */
    DiskAccounting(EngineContext context, DataDirectory data, MemoryPool pool, EffectiveLimit limit, Runnable alarm) {
        this.context = context;
        this.clock = context.clock();
        this.data = data;
        this.file = data.root().resolve(EvictionFile.FILE);
        this.pool = pool;
        this.alarm = alarm;
        this.limit = limit;
        this.savedMillis = clock.monotonicMillis();
        this.nextListingMillis = savedMillis;
        this.nextScanMillis = savedMillis;
    }

    /**
     * Starts accounting, or stops it if the limit is 0. The data must be recovered.
     *
     * @param isFirst whether this is the first limit since the start
     */
    synchronized void limit(long bytes, long tableBytes, boolean isFirst) {
        if (bytes != maxBytes) {
            limit.reset(bytes);
        }
        maxBytes = bytes;
        maxTableBytes = Math.min(MAX_TABLE_BYTES, tableBytes);
        AccessTable table = context.accessTable();
        if (bytes == 0) {
            context.accessTable(null);
            context.keyspace().liveSize(null);
            lease.close();
            lastBytes = 0;
            return;
        }
        if (table == null) {
            table = loadTable();
            lease = pool.count(table::bytes);
            if (isFirst) {
                limit.open(bytes, isFileOutdated, context.keyspace().mayHaveKeys(ReadMode.DISK));
            }
        }
        table.form(context.settings().usageForm(), clock.wallMillis());
        context.accessTable(table);
    }

    private AccessTable loadTable() {
        try {
            if (Files.exists(file)) {
                EvictionFile saved = EvictionFile.read(file, Math.max(AccessTable.MIN_BYTES, maxTableBytes));
                lastBytes = saved.liveBytes();
                isFileOutdated = saved.isOfFirstRelease();
                mayHaveStaleSlots = true;
                return saved.table();
            }
        } catch (IOException e) {
            LOG.warn("ignoring the saved access statistics of keys file={} reason=\"{}\"", file, e.toString());
        }
        return new AccessTable(tableBytes(SHRINKS_TO), context.settings().usageForm(), clock.wallMillis());
    }

    /** See {@link DiskEvictor#prepareAccesses}. */
    Runnable prepareTable(ReceivedAccesses received, long keys) {
        if (context.accessTable() == null || received.isEmpty()) {
            return () -> {};
        }
        int bytes = tableBytes(SHRINKS_TO, keys);
        pool.lease(bytes).close(); // makes the row cache yield
        AccessTable table = received.toTable(bytes, context.settings().usageForm(), clock.wallMillis());
        return table == null ? () -> {} : () -> replaceTable(table);
    }

    private synchronized void replaceTable(AccessTable table) {
        if (context.accessTable() != null) {
            table.form(context.settings().usageForm(), clock.wallMillis());
            lease.close();
            lease = pool.count(table::bytes);
            context.accessTable(table);
        }
    }

    private int tableBytes(double perKey) {
        return tableBytes(perKey, context.keyspace().state().allKeys());
    }

    private int tableBytes(double perKey, long keys) {
        long bytes = Math.min(maxTableBytes, (long) (perKey * keys));
        return (int) Math.max(AccessTable.MIN_BYTES, bytes / TABLE_ALIGNMENT * TABLE_ALIGNMENT);
    }

    /** Does the work that is due. Counting and rebuilding read all keys, which takes long. */
    boolean runOnce() throws IOException {
        Keyspace keyspace = context.keyspace();
        AccessTable table = context.accessTable();
        if (table == null || keyspace.failure() != null) {
            return false;
        }
        if (saveLimit() && isFileOutdated) {
            save(table); // the next start would otherwise take the directory for one of release 1.0 again
        }
        LiveSize size = keyspace.liveSize();
        if (size == null) {
            return count(keyspace);
        }
        long nowMillis = clock.monotonicMillis();
        if (nowMillis >= nextScanMillis && size.needsScan()) {
            enlargeSample(keyspace, size);
            long endMillis = clock.monotonicMillis();
            nextScanMillis = endMillis + SCAN_PAUSE_FACTOR * (endMillis - nowMillis);
        }
        if (nowMillis >= nextListingMillis) {
            if (!compareWithFiles(keyspace, size, nowMillis)) {
                return true;
            }
        }
        lastBytes = size.bytes();
        if (table.bytes() < tableBytes(GROWS_BELOW)) {
            rebuild(keyspace, table, tableBytes(GROWS_TO));
        } else if (table.bytes() > tableBytes(SHRINKS_ABOVE) || mayHaveStaleSlots) {
            rebuild(keyspace, table, tableBytes(SHRINKS_TO));
        }
        if (table.isChangedSinceSave()
                && nowMillis - savedMillis >= SAVE_MILLIS + table.bytes() / SAVED_BYTES_PER_MILLI) {
            savedMillis = nowMillis;
            save(table);
        }
        return false;
    }

    /**
     * If the live rows appear larger than all rows in the files and memtables, the size
     * is wrong and would evict too much. It is then discarded, and the result is false.
     */
    private boolean compareWithFiles(Keyspace keyspace, LiveSize size, long nowMillis) {
        // Rows move from memtables to files, so this order of reading misses none.
        long liveBytes = size.uncompressedBytes();
        long memtableBytes = keyspace.store().stats().getOrDefault("memtable_bytes", 0L);
        CompressionRatios ratios = ratios(keyspace.store());
        nextListingMillis = nowMillis + LISTING_MILLIS_PER_FILE * (100 + ratios.files());
        long storedBytes = memtableBytes + ratios.rawBytes();
        if (Math.min(liveBytes, size.uncompressedBytes()) <= storedBytes * TOLERANCE) {
            return true;
        }
        LOG.warn(
                "counting the live data again, because its size exceeds that of all rows bytes={} all_bytes={}",
                liveBytes,
                storedBytes);
        keyspace.liveSize(null);
        lastBytes = 0;
        nextListingMillis += RECOUNT_PAUSE_MILLIS;
        return false;
    }

    private static CompressionRatios ratios(RowStore store) {
        return store instanceof DiskStore disk ? disk.compressionRatios() : CompressionRatios.NONE;
    }

    /** Gives a keyspace its size, and returns whether that has succeeded. */
    private boolean count(Keyspace keyspace) throws IOException {
        RowStore store = keyspace.store();
        long allBytes =
                store.stats().getOrDefault("memtable_bytes", 0L) + ratios(store).rawBytes();
        LiveSize size = new LiveSize(allBytes, alarm);
        synchronized (this) {
            keyspace.liveSize(maxBytes > 0 ? size : null);
        }
        long beganMillis = clock.monotonicMillis();
        try {
            // An outdated file can then cause no more eviction than the writes during the count need.
            long fileBytes = store instanceof DiskStore disk ? disk.fileBytes() : 0;
            size.assume(Math.min(Math.min(lastBytes, maxBytes), fileBytes));
            if (!scan(keyspace, size, size::counted) || (size.needsScan() && !enlargeSample(keyspace, size))) {
                return false;
            }
            size.complete();
        } finally {
            if (!size.isComplete()) {
                keyspace.liveSize(null);
            }
        }
        mayHaveStaleSlots |= ++counts > 1; // the keyspace has been replaced
        alarm.run();
        LOG.info(
                "counted the live data for maxdisk bytes={} maxdisk={} millis={}",
                size.bytes(),
                maxBytes,
                clock.monotonicMillis() - beganMillis);
        return true;
    }

    private boolean enlargeSample(Keyspace keyspace, LiveSize size) throws IOException {
        size.prepareScan();
        return scan(keyspace, size, size::scanned);
    }

    /** Reads all rows of a new checkpoint, and returns whether that was completed. */
    private boolean scan(Keyspace keyspace, LiveSize size, Consumer<RowSizes> parts) throws IOException {
        BooleanSupplier isCancelled = () -> closed || context.keyspace().liveSize() != size;
        boolean hasSeenAll = false;
        try {
            // The batches in progress have not recorded all that the scan relies on.
            if (context.awaitBatches(BATCHES_MILLIS) && !isCancelled.getAsBoolean()) {
                try (RowView view = checkpoint(keyspace, size)) {
                    alarm.run();
                    RowCounter counter = new RowCounter(view, size, isCancelled, parts);
                    counter.addAll();
                    parts.accept(counter.takeRest());
                }
                hasSeenAll = !isCancelled.getAsBoolean();
            }
        } finally {
            size.endScan(hasSeenAll);
        }
        return hasSeenAll;
    }

    private RowView checkpoint(Keyspace keyspace, LiveSize size) throws IOException {
        Path path = data.checkpoint("size-" + ++scans);
        @Nullable RowView[] view = new RowView[1];
        // The keyspace lock precedes the flush lock, under which the commit lock is taken here.
        context.shared(() -> view[0] = keyspace.store()
                .checkpoint(
                        path,
                        fix -> keyspace.runBetweenCommits(() -> {
                            fix.run();
                            size.beginScan();
                        })));
        return Objects.requireNonNull(view[0]);
    }

    private void rebuild(Keyspace keyspace, AccessTable table, int bytes) {
        pool.lease(bytes).close(); // makes the row cache yield; the table's own lease covers both sizes from now on
        table.rebuild(bytes, hashes -> scanKeys(keyspace, table, hashes));
        mayHaveStaleSlots = false;
    }

    /** A cursor pins memtables and files, so each one reads only a part of the keys. */
    private boolean scanKeys(Keyspace keyspace, AccessTable table, IntConsumer hashes) {
        for (byte[] from = SystemRows.EMPTY;
                !closed && context.accessTable() == table && context.keyspace().store() == keyspace.store(); ) {
            try (SkippingCursor keys = RowCounter.scan(keyspace.store(), Family.META, from, SystemRows.upperBound())) {
                for (int i = 0; i < KEYS_PER_CURSOR && keys.valid(); i++, keys.next()) {
                    hashes.accept(KeyHash.of(MetaKey.namespace(keys.key()), MetaKey.name(keys.key())));
                }
                if (!keys.valid()) {
                    return true;
                }
                from = keys.key();
            }
        }
        return false;
    }

    /** Saves the effective limit, and returns whether that has succeeded. */
    boolean saveLimit() {
        try {
            limit.save();
            isSavingLimitFailing = false;
        } catch (IOException e) {
            if (!isSavingLimitFailing) {
                LOG.warn("cannot save the effective limit for maxdisk; will retry reason=\"{}\"", e.toString());
            }
            isSavingLimitFailing = true;
        }
        return !isSavingLimitFailing;
    }

    private void save(AccessTable table) {
        LiveSize size = context.keyspace().liveSize();
        isFileOutdated &= isSavingLimitFailing;
        try {
            new EvictionFile(size != null && size.isComplete() ? size.bytes() : lastBytes, table, isFileOutdated)
                    .write(file);
        } catch (IOException e) {
            LOG.warn("cannot save the access statistics of keys file={} reason=\"{}\"", file, e.toString());
        }
    }

    /** Makes {@link #runOnce} return soon. */
    void cancel() {
        closed = true;
    }

    /** Saves the file, after the last {@link #runOnce} has returned. */
    synchronized void close() {
        AccessTable table = context.accessTable();
        if (table != null) {
            saveLimit();
            save(table);
        }
        lease.close();
    }
}
