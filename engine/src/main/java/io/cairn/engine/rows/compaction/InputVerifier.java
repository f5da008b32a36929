package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.rocks.FileChecksums;
import io.cairn.engine.rows.rocks.RocksFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Verifies the input files of a series of compactions, and reads each file only once. These reads bypass RocksDB's rate
 * limiter, so a pause after each file keeps them to a given rate.
 *
 * <p><i>Confined to the compacting thread.</i>
 */
final class InputVerifier {
    /** A pause checks for cancellation at this interval. */
    private static final long STEP_NANOS = 20_000_000;

    private final Path directory;
    private final Corruption corruption;
    private final LongSupplier bytesPerSecond;
    private final LongConsumer sleepNanos;
    private final Set<String> verified = new HashSet<>();

    InputVerifier(Path directory, Corruption corruption, LongSupplier bytesPerSecond, LongConsumer sleepNanos) {
        this.directory = directory;
        this.corruption = corruption;
        this.bytesPerSecond = bytesPerSecond;
        this.sleepNanos = sleepNanos;
    }

    /** Returns false if a file is corrupt, or if the work is cancelled before all have been verified. */
    boolean areIntact(List<String> names, BooleanSupplier isCancelled) {
        for (String name : names) {
            if (verified.contains(name)) {
                continue;
            }
            if (isCancelled.getAsBoolean() || !isIntact(name)) {
                return false;
            }
            verified.add(name);
            long nanos = (long) (1e9 * directory.resolve(name).toFile().length() / bytesPerSecond.getAsLong());
            for (; nanos > 0 && !isCancelled.getAsBoolean(); nanos -= STEP_NANOS) {
                sleepNanos.accept(Math.min(nanos, STEP_NANOS));
            }
        }
        return true;
    }

    private boolean isIntact(String name) {
        if (corruption.files().containsKey(name)) {
            return false;
        }
        Path file = directory.resolve(name);
        try {
            FileChecksums.verify(file, name, true);
        } catch (CorruptStoreException e) {
            if (Files.exists(file)) { // otherwise a compaction has replaced it
                corruption.report(name, String.valueOf(e.getMessage()));
                return false;
            }
        } catch (IOException e) {
            if (Files.exists(file)) {
                throw RocksFailures.of("verify " + name, e);
            }
        }
        return true;
    }
}
