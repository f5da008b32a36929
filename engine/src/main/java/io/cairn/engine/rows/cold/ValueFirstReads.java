package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.Switch;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which cold keys are looked up in VALUES alone, instead of in META and then in VALUES. That is correct for the
 * {@link MatchingHeaders}, and worthwhile if the key probably has a long value.
 *
 * <p>Cold reads of long values pay for the scan that finds those keys, each with about the cost of one lookup. A store
 * without such reads is therefore never scanned.
 *
 * <p><i>Thread-safe.</i> Only one thread calls {@link #scan}.
 */
final class ValueFirstReads {
    /** Each step of the scan seeks in all files of level 0. */
    private static final long MIN_STEP_BYTES = 8 << 20;

    /** There is about one step per second, which is half of what a small cloud volume can read. */
    private static final long MAX_STEP_BYTES = 64 << 20;

    /** The excluded keys take this part of the size of a memtable, which follows the heap. */
    private static final int MEMTABLE_PART = 32;

    /** Keys that begin with the same bytes usually have values of similar length. */
    private static final int PREFIX_BYTES = 4;

    private static final int PREFIX_GROUPS = 61;

    /** Once most keys are excluded, the next scan begins after enough reads for this many scans. */
    private static final int PAUSED_SCANS = 8;

    private final RocksDatabase database;
    private final RecentShare[] longShares =
            Stream.generate(RecentShare::new).limit(PREFIX_GROUPS).toArray(RecentShare[]::new);
    private final LongAdder longReads = new LongAdder();
    private final LongAdder savedLookups = new LongAdder();
    private volatile @Nullable MatchingHeaders current;

    // Confined to the scanning thread.
    private long creditBytes;
    private boolean needsFlush;

    ValueFirstReads(RocksDatabase database) {
        this.database = database;
    }

    /** Whether to begin with the value row of a key, which the caller has just missed in the write buffer. */
    boolean appliesTo(int hash, int namespace, byte[] key) {
        MatchingHeaders known = current;
        return known != null
                && longShare(key).reaches(Switch.VALUE_FIRST_PERCENT.value())
                && known.contains(hash, namespace, key);
    }

    /** Returns the value row of such a key, or null if the caller must begin with the head after all. */
    byte @Nullable [] read(int namespace, byte[] key, ReadMode mode) {
        try {
            return database.get(Family.VALUES, MetaKey.of(namespace, key), mode);
        } catch (CorruptStoreException e) {
            forget(); // the database has recorded the corruption, and the key may not need this block
            return null;
        }
    }

    /** Records that a key was found in VALUES alone. */
    void foundValue(byte[] key) {
        savedLookups.increment();
        lookedUpHead(key, true);
    }

    /** Records that a key whose value is needed was looked up in META. */
    void lookedUpHead(byte[] key, boolean hasValueRow) {
        longShare(key).record(hasValueRow);
        if (hasValueRow) {
            longReads.increment();
        }
    }

    private RecentShare longShare(byte[] key) {
        int prefix = 0;
        for (int i = 0; i < Math.min(key.length, PREFIX_BYTES); i++) {
            prefix = prefix << Byte.SIZE | (key[i] & 0xFF);
        }
        return longShares[Math.floorMod(prefix, PREFIX_GROUPS)];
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
     * Implements {@link io.cairn.engine.rows.DiskStore#scanValues}. The first step only publishes an empty set. By the
     * second, each write with an assumed head has either discarded that set, or is committed and gets flushed.
     */
    boolean scan(Runnable flush) {
        creditBytes =
                Math.min(MAX_STEP_BYTES, creditBytes + longReads.sumThenReset() * Switch.VALUE_SCAN_BYTES.value());
        MatchingHeaders known = current;
        if (known != null && known.excludesMost()) {
            forget();
            creditBytes = -PAUSED_SCANS * database.fileBytes(Family.VALUES);
        }
        if (creditBytes < MIN_STEP_BYTES
                || (known != null && known.isScanned())
                || !database.corruption().files().isEmpty()) {
            return false;
        }
        if (known == null) {
            current = new MatchingHeaders((int) (database.tuning().options().writeBufferBytes() / MEMTABLE_PART));
            needsFlush = true;
        } else if (needsFlush) {
            flush.run();
            needsFlush = false;
        } else {
            creditBytes -= known.scan(database, creditBytes);
            return creditBytes >= MIN_STEP_BYTES;
        }
        return true;
    }

    void stats(Map<String, Long> stats) {
        stats.put("value_first_reads", savedLookups.sum());
    }
}
