package io.cairn.engine.rows.rocks;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.rocksdb.RateLimiter;

/**
 * Verifies the input files of a series of compactions, and reads each file only once. These reads bypass RocksDB's rate
 * limiter, so a pause after each file keeps them to the rate that the {@link CompactionPacer} has set.
 *
 * <p><i>Confined to the compacting thread.</i>
 */
public final class InputVerifier {
    /** A pause checks for cancellation at this interval. */
    private static final long STEP_NANOS = 20_000_000;

    private final RocksDatabase database;
    private final Predicate<String> isIntact;
    private final BooleanSupplier isClosing;
    private final Path directory;
    private final LongConsumer sleepNanos;
    private final Set<String> verified = new HashSet<>();

    InputVerifier(
            RocksDatabase database,
            Predicate<String> isIntact,
            BooleanSupplier isClosing,
            Path directory,
            LongConsumer sleepNanos) {
        this.database = database;
        this.isIntact = isIntact;
        this.isClosing = isClosing;
        this.directory = directory;
        this.sleepNanos = sleepNanos;
    }

    /** Returns false if a file is corrupt, or if the work is cancelled before all have been verified. */
    public boolean areIntact(List<String> names, BooleanSupplier isCancelled) {
        for (String name : names) {
            if (verified.contains(name)) {
                continue;
            }
            if (isCancelled.getAsBoolean() || isClosing.getAsBoolean() || !isIntact.test(name)) {
                return false;
            }
            verified.add(name);
            long nanos = (long) (1e9 * directory.resolve(name).toFile().length() / bytesPerSecond());
            for (; nanos > 0 && !isCancelled.getAsBoolean() && !isClosing.getAsBoolean(); nanos -= STEP_NANOS) {
                sleepNanos.accept(Math.min(nanos, STEP_NANOS));
            }
        }
        return true;
    }

    private long bytesPerSecond() {
        long[] rate = {CompactionPacer.UNLIMITED_BYTES_PER_SECOND};
        database.work("read the rate limit", db -> {
            RateLimiter limiter = database.tuning().compactionLimiter();
            if (limiter != null) {
                rate[0] = limiter.getBytesPerSecond();
            }
        });
        // A lower rate only limits CPU time, of which checksums need little.
        return Math.max(CompactionPacer.YIELDING_BYTES_PER_SECOND, rate[0]);
    }
}
