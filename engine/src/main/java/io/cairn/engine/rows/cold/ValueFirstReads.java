package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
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
 * Decides which cold keys are looked up in VALUES alone, instead of first in META and then in VALUES. That is correct only
 * for the keys in {@link MatchingHeaders}, and saves a lookup only if the key has a long value.
 *
 * <ul>
 *   <li>Keys are grouped by their first bytes. A lookup begins with VALUES if most recent keys of its group had long values.
 *   <li>A background scan fills the {@code MatchingHeaders}. It advances by 8 KiB for each long value that is read from disk, so
 *       a store without such reads is never scanned. Until the scan has passed a key, its reads need the head.
 *   <li>A write that has not read the old head can leave an orphaned value row, which must never be returned. After a
 *       false match in the {@link HeadTable}, that affects one key, so such a write excludes the key's group until the next
 *       scan. The use of a replay hint discards the whole result, and a replica therefore does not scan.
 * </ul>
 *
 * <p>INFO counts the reads of VALUES alone in {@code rows_value_first_reads}.
 *
 * <p><i>Thread-safe.</i>
 */
final class ValueFirstReads extends KeySummary {
    /** Smaller steps would be wasteful, because each one seeks in all files of level 0. */
    private static final long MIN_STEP_BYTES = 8 << 20;

    /** At one step per second, this is half of the throughput of a small cloud volume. */
    private static final long MAX_STEP_BYTES = 64 << 20;

    /** The divisor of the memtable size that gives the heap for the excluded keys. Both then grow with the heap. */
    private static final int MEMTABLE_PART = 32;

    /** Keys that begin with the same bytes usually have values of similar length. */
    private static final int PREFIX_BYTES = 4;

    private static final int PREFIX_GROUPS = 61;

    /** A scan is repeated to lift exclusions, but only after as many reads as would advance it this many times through VALUES. */
    private static final int PAUSED_SCANS = 8;

    private final RecentShare[] longShares =
            Stream.generate(RecentShare::new).limit(PREFIX_GROUPS).toArray(RecentShare[]::new);
    private final LongAdder longReads = new LongAdder();
    private final LongAdder excludedReads = new LongAdder(); // needed the head only because of an excluded group
    private final LongAdder savedLookups = new LongAdder();
    private volatile @Nullable MatchingHeaders current;

    // Guarded by this.
    private long creditBytes; // how far the scan may advance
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

    /**
     * Whether a short string may be overwritten without a read. That would exclude its group, so it is refused while the
     * group's reads begin with VALUES. Each refusal counts as a short value, so a few in a row end those reads and the refusals.
     */
    boolean allowsUnreadOverwrite(byte[] key) {
        MatchingHeaders known = current;
        if (known == null || !beginsWithValues(known, group(key))) {
            return true;
        }
        longShares[group(key)].record(false);
        return false;
    }

    /** Excludes the group of a key. A batch that assumes that the key has no value row must call this before it commits. */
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
     * The scan that fills the {@link #current} set. A write that assumes a head from now on discards that set or excludes a
     * group. Earlier writes are flushed before the first step, so the scan finds any orphaned value rows that they have left.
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
                creditBytes = hasFlushed ? creditBytes : 0; // the flush is retried after further reads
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
