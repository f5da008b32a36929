package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.Claim;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.PoolMember;
import io.cairn.engine.budget.RecentCount;
import io.cairn.engine.budget.Share;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.Overwrites;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.Switch;
import io.cairn.platform.time.Stopwatch;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a SET overwrite a cold string without a disk read, by taking the old string's attributes from a {@link HeadTable}. It
 * builds that table by a scan of all keys, and sizes it by its share of the {@link MemoryPool}.
 *
 * <ul>
 *   <li>A scan begins once the lookups of overwrites have cost as much as that scan, which is one lookup per 256 keys.
 *   <li>A replica counts the SETs that it replays as such lookups, so that it has the table when it is promoted.
 *   <li>A store whose row cache has a configured size has no pool to divide, and therefore no table.
 *   <li>A SET of an expired key reads the real head. So does every SET on a node that records no hints, has {@code maxdisk},
 *       or publishes the events {@code new}, {@code overwritten} or {@code type_changed}.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
final class UnreadOverwrites extends KeySummary implements Overwrites, PoolMember {
    private static final Logger LOG = LoggerFactory.getLogger(UnreadOverwrites.class);

    /** The value of {@link Switch#HEAD_TABLE} with which the table does not wait for demand. */
    private static final int ALWAYS = 2;

    /** A scan takes as long as one lookup per this number of keys. */
    private static final int KEYS_PER_LOOKUP = 256;

    /** The recent overwrites fall below this number a few minutes after the last one. The table is then released. */
    private static final double IDLE_OVERWRITES = 0.01;

    /** The scan adds this many keys at a time under the table's lock, for which a flush may have to wait. */
    private static final int BATCH_KEYS = 1024;

    /** Determines without I/O that only the SST files can have the head of a key. */
    @FunctionalInterface
    interface Coldness {
        boolean isCold(int hash, int namespace, byte[] key);
    }

    private final Coldness coldness;
    private final ValueFirstReads valueFirst;
    private final RecentKeys headReads;
    private final MemoryPool pool;
    private final Share share;
    private final RecentCount demand = new RecentCount(0);
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder replayed = new LongAdder();
    private volatile @Nullable HeadTable current;
    private volatile long neededBytes;
    private volatile long claimedBytes; // the full size of the table that is in use, or is about to be built

    // Guarded by this.
    private long unservedAtScan = -1; // negative until the first review
    private long keys;
    private long expiringKeys;
    private double narrowShare =
            Double.NaN; // the fractions of all keys in narrow and in wide slots, at the last complete scan
    private double wideShare;
    private boolean isComplete; // whether a scan has passed all keys since the table last grew

    UnreadOverwrites(RocksDatabase database, Coldness coldness, ValueFirstReads valueFirst, RecentKeys headReads) {
        super("the head table", database);
        this.coldness = coldness;
        this.valueFirst = valueFirst;
        this.headReads = headReads;
        this.pool = database.tuning().options().pool();
        this.share = pool.join(Kind.HEAD_TABLE, this);
    }

    // ---- writes

    @Override
    public long find(int hash, int namespace, byte[] key) {
        HeadTable table = current;
        // The write buffer is checked first, because a flush updates the table before it releases its memtable.
        if (table == null || !coldness.isCold(hash, namespace, key)) {
            return HeadAttributes.NONE;
        }
        long attributes = table.find(namespace, key);
        // Flushes no longer update a table that has been released meanwhile, so its entries may be outdated.
        boolean isUsable = attributes != HeadAttributes.NONE
                && current == table
                && (HeadAttributes.hasValueRow(attributes) || valueFirst.allowsUnreadOverwrite(key));
        return isUsable ? attributes : HeadAttributes.NONE;
    }

    @Override
    public void assumed(byte[] key, long attributes) {
        if (!HeadAttributes.hasValueRow(attributes)) {
            valueFirst.mayLeaveValueRow(key);
        }
        hits.increment();
    }

    @Override
    public void usedHead(int hash) {
        if (headReads.remove(hash)) {
            misses.increment();
        }
    }

    @Override
    public void replayedUnread() {
        replayed.increment();
    }

    /** See {@link HeadTable#flushed}. */
    void flushed(Memtable memtable) {
        HeadTable table = current;
        if (table != null) {
            try {
                table.flushed(memtable);
            } catch (RuntimeException | Error e) {
                table.shrinkTo(0); // its entries may be outdated
                throw e;
            }
        }
    }

    // ---- life cycle

    @Override
    public synchronized boolean maintain(long allKeys, long allExpiringKeys) {
        if (!Switch.HEAD_TABLE.isOn() || !(pool.isLimited() || Switch.HEAD_TABLE_BYTES.isOn())) {
            return false;
        }
        keys = Math.max(0, allKeys);
        expiringKeys = Math.max(0, allExpiringKeys);
        return round();
    }

    /** The overwrites that have needed a lookup, or would have needed one on a primary. */
    private long unserved() {
        return misses.sum() + replayed.sum();
    }

    private double recentOverwrites() {
        return demand.update(hits.sum() + unserved());
    }

    private boolean isWanted() {
        return keys > 0 && (recentOverwrites() >= IDLE_OVERWRITES || Switch.HEAD_TABLE.value() == ALWAYS);
    }

    @Override
    protected void review() {
        if (unservedAtScan < 0) {
            unservedAtScan = unserved(); // the writes that recovery has replayed cause no scan
        }
        if (!isWanted()) {
            release();
            neededBytes = 0;
        } else if (bytes() == 0) {
            release();
        }
    }

    private void release() {
        HeadTable table = current;
        current = null;
        if (table != null) {
            table.shrinkTo(0);
        }
        claimedBytes = 0;
    }

    @Override
    protected @Nullable Scan beginIfDue() {
        boolean isScanWorthwhile = (unserved() - unservedAtScan) * KEYS_PER_LOOKUP >= keys;
        if (!isWanted() || !(isScanWorthwhile || Switch.HEAD_TABLE.value() == ALWAYS) || !isIntact()) {
            return null;
        }
        HeadTable.Shape needed = neededShape();
        neededBytes = needed.bytes();
        HeadTable table = current;
        if (table == null || table.isClogged() || table.shape().isFarFrom(needed)) {
            release();
            table = new HeadTable(needed);
            claimedBytes = needed.bytes();
            pool.divide();
        }
        long bytes = share.bytes();
        long moreBytes = bytes - table.bytes();
        boolean isWorthGrowing = moreBytes >= table.shape().segmentBytes()
                && (bytes == claim().maxBytes() || moreBytes >= pool.negligibleBytes());
        if (!isWorthGrowing && (isComplete || table.bytes() == 0)) {
            return null;
        }
        current = table;
        isComplete = false;
        table.growTo(share::bytes);
        unservedAtScan = unserved();
        return new Filling(table);
    }

    /** Until a scan has counted the strings, the estimate assumes that every key is a string. */
    private HeadTable.Shape neededShape() {
        int segmentBytes = (int) Switch.HEAD_SEGMENT_BYTES.value();
        if (!Double.isNaN(narrowShare)) {
            return HeadTable.Shape.of(narrowShare * keys, wideShare * keys, segmentBytes);
        }
        long longKeys = database.estimatedRows(Family.VALUES);
        return HeadTable.Shape.of(
                (double) Math.max(0, keys - Math.max(expiringKeys, longKeys)),
                (double) Math.min(keys, expiringKeys + longKeys),
                segmentBytes);
    }

    /** A scan that fills the empty segments of a table, and counts the strings for the shape of the next one. */
    private final class Filling implements Scan {
        private final HeadTable table;
        private final long begunNanos = Stopwatch.nanos();
        private long rows;
        private long narrowRows;
        private long wideRows;

        Filling(HeadTable table) {
            this.table = table;
        }

        @Override
        public boolean isObsolete() {
            return current != table || table.bytes() == 0;
        }

        @Override
        public byte @Nullable [] read(Step step) {
            long flushes = table.flushes();
            long endRows = rows + Switch.HEAD_STEP_KEYS.value();
            HeadTable.Batch batch = table.new Batch((int) Math.min(BATCH_KEYS, Switch.HEAD_STEP_KEYS.value()));
            byte[] from = step.from();
            try (RowCursor metas = step.cursor(Family.META)) {
                metas.seekToFirst();
                do {
                    int count = batch.read(metas);
                    if (!table.scanned(batch, flushes)) {
                        break;
                    }
                    count(batch, count);
                    from = metas.valid() ? metas.key() : null;
                    step.pauseAfter(count);
                } while (from != null && rows < endRows && !step.isOver());
            }
            return from;
        }

        private void count(HeadTable.Batch batch, int count) {
            rows += count;
            for (int i = 0; i < count; i++) {
                narrowRows += batch.attributes(i) == HeadAttributes.PLAIN ? 1 : 0;
                wideRows += batch.attributes(i) > HeadAttributes.PLAIN ? 1 : 0;
            }
        }

        @Override
        public void ended(boolean hasPassedAll) {
            isComplete = hasPassedAll;
            if (hasPassedAll && rows > 0) {
                narrowShare = (double) narrowRows / rows;
                wideShare = (double) wideRows / rows;
                neededBytes = neededShape().bytes();
                LOG.debug(
                        "filled the head table bytes={} needed_bytes={} millis={}",
                        table.bytes(),
                        neededBytes,
                        (Stopwatch.nanos() - begunNanos) / 1_000_000);
            }
        }
    }

    // ---- memory

    @Override
    public long bytes() {
        HeadTable table = current;
        return table == null ? 0 : table.bytes();
    }

    /** The saved reads are those of the largest table that fits into the pool, because an absent table has saved none. */
    @Override
    public Claim claim() {
        long bytes = claimedBytes;
        return Switch.HEAD_TABLE_BYTES.isOn()
                ? Claim.exactly(Math.min(bytes, Switch.HEAD_TABLE_BYTES.value()))
                : new Claim(0, bytes, recentOverwrites() * Math.min(1, (double) pool.bytes() / Math.max(1, bytes)));
    }

    @Override
    public void resize(long bytes) {
        HeadTable table = current;
        if (table != null && table.bytes() > bytes) {
            table.shrinkTo(bytes);
        }
    }

    /** Adds statistics under their INFO names. */
    void stats(Map<String, Long> stats) {
        long hit = hits.sum();
        long missed = misses.sum();
        stats.put("head_table_bytes", bytes());
        stats.put("head_table_share_bytes", share.bytes());
        stats.put("head_table_needed_bytes", neededBytes);
        stats.put("head_table_hits", hit);
        stats.put("head_table_misses", missed);
        stats.put("head_table_hit_percent", 100 * hit / Math.max(1, hit + missed));
        stats.put("head_table_scans", scans());
    }

    void close() {
        endRounds();
        release();
        share.close();
    }
}
