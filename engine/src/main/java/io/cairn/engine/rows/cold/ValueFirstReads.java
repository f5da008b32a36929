package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.Switch;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which cold keys are looked up in VALUES alone, instead of in META and then in VALUES. That is correct for the
 * {@link MatchingHeaders}, and worthwhile if the key probably has a long value.
 *
 * <p>Cold reads of long values pay for the scan that finds those keys, each with about the cost of one lookup. A store
 * without such reads is therefore never scanned.
 *
 * <p>After a false match in the {@link HeadTable}, the overwrite of what seems to be a short string can leave a value row
 * behind. Such a write therefore excludes all keys with a similar prefix until the next scan, which finds any such row.
 *
 * <p>The scan advances by 8 KiB for each long value that is read from disk, and after a start, reads need the head until
 * it has passed their key. A replica does not scan. The use of a replay hint discards the result, because a wrong hint
 * can leave a value row without a head. INFO counts the reads of VALUES alone in {@code rows_value_first_reads}.
 *
 * <p><i>Thread-safe.</i>
 */
final class ValueFirstReads extends KeySummary {
    /** Each step of the scan seeks in all files of level 0. */
    private static final long MIN_STEP_BYTES = 8 << 20;

    /** There is about one step per second, which is half of what a small cloud volume can read. */
    private static final long MAX_STEP_BYTES = 64 << 20;

    /** The excluded keys take this part of the size of a memtable, which follows the heap. */
    private static final int MEMTABLE_PART = 32;

    /** Keys that begin with the same bytes usually have values of similar length. */
    private static final int PREFIX_BYTES = 4;

    private static final int PREFIX_GROUPS = 61;

    /** Once most keys or a busy group are excluded, the next scan begins after enough reads for this many scans. */
    private static final int PAUSED_SCANS = 8;

    private final RecentShare[] longShares =
            Stream.generate(RecentShare::new).limit(PREFIX_GROUPS).toArray(RecentShare[]::new);
    private final LongAdder longReads = new LongAdder();
    private final LongAdder excludedReads =
            new LongAdder(); // those that only the exclusion of a group has cost a lookup
    private final LongAdder savedLookups = new LongAdder();
    private volatile @Nullable MatchingHeaders current;

    // Guarded by this.
    private long creditBytes;
    private BooleanSupplier flushesOlderWrites = () -> false;

    ValueFirstReads(RocksDatabase database) {
        super("the list of values that need no head", database);
    }

    /** Whether to begin with the value row of a key, which the caller has just missed in the write buffer. */
    boolean appliesTo(int hash, int namespace, byte[] key) {
        MatchingHeaders known = current;
        return known != null && beginsWithValues(known, group(key)) && known.contains(hash, namespace, key);
    }

    private boolean beginsWithValues(MatchingHeaders known, int group) {
        return isMostlyLong(group) && !known.excludesGroup(group);
    }

    private boolean isMostlyLong(int group) {
        return longShares[group].reaches(Switch.VALUE_FIRST_PERCENT.value());
    }

    /** Whether {@link #mayLeaveValueRow} would cost the reads of similar keys nothing. A few refusals in a row make it so. */
    boolean allowsUnreadOverwrite(byte[] key) {
        MatchingHeaders known = current;
        if (known == null || !beginsWithValues(known, group(key))) {
            return true;
        }
        longShares[group(key)].record(false);
        return false;
    }

    /** Must be called from within a batch that assumes that a key has no value row. */
    void mayLeaveValueRow(byte[] key) {
        MatchingHeaders known = current;
        if (known != null) {
            known.excludeGroup(group(key));
        }
    }

    /** Records that a key was found in VALUES alone. */
    void foundValue(byte[] key) {
        savedLookups.increment();
        lookedUpHead(key, true);
    }

    /** Records that a key whose value is needed was looked up in META. */
    void lookedUpHead(byte[] key, boolean hasValueRow) {
        int group = group(key);
        longShares[group].record(hasValueRow);
        if (hasValueRow) {
            longReads.increment();
            MatchingHeaders known = current;
            if (known != null && known.excludesGroup(group) && isMostlyLong(group)) {
                excludedReads.increment();
            }
        }
    }

    private static int group(byte[] key) {
        int prefix = 0;
        for (int i = 0; i < Math.min(key.length, PREFIX_BYTES); i++) {
            prefix = prefix << Byte.SIZE | (key[i] & 0xFF);
        }
        return Math.floorMod(prefix, PREFIX_GROUPS);
    }

    /** See {@link MatchingHeaders#flushed}. A scan that begins after this call finds the memtable's rows in RocksDB. */
    void flushed(Memtable memtable) {
        MatchingHeaders known = current;
        if (known != null) {
            known.flushed(memtable);
        }
    }

    /** Makes all reads begin with the head again. */
    void forget() {
        if (current != null) {
            current = null;
        }
    }

    /**
     * Takes one step of the scan, and returns whether another is due.
     *
     * @param flush flushes all writes whose batches have begun, or returns false
     */
    synchronized boolean scan(BooleanSupplier flush) {
        flushesOlderWrites = flush;
        return round();
    }

    @Override
    protected void review() {
        long bytesPerRead = Switch.VALUE_SCAN_BYTES.value();
        creditBytes = Math.min(MAX_STEP_BYTES, creditBytes + longReads.sumThenReset() * bytesPerRead);
        MatchingHeaders known = current;
        long excluded = excludedReads.sum();
        if (known != null && known.excludesMost()) {
            forget();
            creditBytes = -PAUSED_SCANS * database.fileBytes(Family.VALUES);
        } else if (excluded > 0 && excluded * bytesPerRead > PAUSED_SCANS * database.fileBytes(Family.VALUES)) {
            forget();
            excludedReads.reset();
        }
    }

    @Override
    protected @Nullable Scan beginIfDue() {
        if (current != null || creditBytes < MIN_STEP_BYTES || !isIntact()) {
            return null;
        }
        MatchingHeaders empty =
                new MatchingHeaders((int) (database.tuning().options().writeBufferBytes() / MEMTABLE_PART));
        excludedReads.reset();
        current = empty;
        return new Comparison(empty);
    }

    /**
     * The scan for a set that has been published. A later write with an assumed head discards that set or excludes its key.
     * The earlier ones are flushed first, so the scan finds the value rows that they have left.
     */
    private final class Comparison implements Scan {
        private final MatchingHeaders into;
        private boolean hasFlushed;

        Comparison(MatchingHeaders into) {
            this.into = into;
        }

        @Override
        public boolean isDue() {
            return creditBytes >= MIN_STEP_BYTES;
        }

        @Override
        public boolean isObsolete() {
            return current != into;
        }

        @Override
        public byte @Nullable [] read(Step step) {
            if (!hasFlushed) {
                hasFlushed = flushesOlderWrites.getAsBoolean();
                creditBytes = hasFlushed ? creditBytes : 0; // it tries again after further reads
                return step.from();
            }
            try (RowCursor metas = step.cursor(Family.META);
                    RowCursor values = step.cursor(Family.VALUES)) {
                creditBytes -= into.scan(metas, values, creditBytes, step::isOver);
            }
            return into.unscanned();
        }

        @Override
        public void ended(boolean isComplete) {
            if (!isComplete) {
                forget();
            }
        }
    }

    void stats(Map<String, Long> stats) {
        stats.put("value_first_reads", savedLookups.sum());
    }
}
