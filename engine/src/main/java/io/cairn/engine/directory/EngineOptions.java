package io.cairn.engine.directory;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalOptions;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.function.Supplier;

/**
 * The settings that an engine is opened with.
 *
 * <p><i>Immutable.</i>
 *
 * @param directory the node's data directory
 * @param memory whether rows are kept in memory rather than in RocksDB
 * @param log whether there is a WAL; may be false only in memory mode
 * @param databases the number of databases, 1 to 255
 * @param slots whether keys are stored by cluster hash slot, in which case only database 0 exists
 * @param wal the WAL settings
 * @param rocks the RocksDB settings
 * @param replayBytesMax the most WAL bytes to replay after a power failure; beyond this the rows are flushed
 * @param minFreeBytes writes are refused while the file system has less free space than this
 * @param clock the clock of the node
 * @param newId generates replication IDs of 40 hex digits
 * @param limits the encoding thresholds, which apply from the first command that recovery replays
 */
public record EngineOptions(
        Path directory,
        boolean memory,
        boolean log,
        int databases,
        boolean slots,
        WalOptions wal,
        RocksOptions rocks,
        long replayBytesMax,
        long minFreeBytes,
        Clock clock,
        Supplier<String> newId,
        Limits limits) {
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Rejects invalid combinations. */
    public EngineOptions {
        if (!memory && !log) {
            throw new IllegalArgumentException("RocksDB needs the WAL: wal no is valid only with engine memory");
        }
        if (databases < 1 || databases > AppliedState.MAX_DATABASES) {
            throw new IllegalArgumentException(
                    "databases must be 1 to " + AppliedState.MAX_DATABASES + ", not " + databases);
        }
    }

    /** Creates options for a node that is not in cluster mode. */
    public EngineOptions(
            Path directory,
            boolean memory,
            boolean log,
            int databases,
            WalOptions wal,
            RocksOptions rocks,
            long replayBytesMax,
            long minFreeBytes,
            Clock clock,
            Supplier<String> newId,
            Limits limits) {
        this(directory, memory, log, databases, false, wal, rocks, replayBytesMax, minFreeBytes, clock, newId, limits);
    }

    /** Disk mode with the defaults. */
    public static EngineOptions defaults(Path directory) {
        return new EngineOptions(
                directory,
                false,
                true,
                16,
                false,
                WalOptions.defaults(),
                RocksOptions.defaults(),
                64L << 20,
                256L << 20,
                Clock.SYSTEM,
                EngineOptions::randomId,
                Limits.DEFAULT);
    }

    /** Returns a copy for memory mode, with or without a WAL. */
    public EngineOptions inMemory(boolean withLog) {
        return new EngineOptions(
                directory,
                true,
                withLog,
                databases,
                slots,
                wal,
                rocks,
                replayBytesMax,
                minFreeBytes,
                clock,
                newId,
                limits);
    }

    /** Returns a copy for another data directory. */
    public EngineOptions withDirectory(Path other) {
        return new EngineOptions(
                other, memory, log, databases, slots, wal, rocks, replayBytesMax, minFreeBytes, clock, newId, limits);
    }

    /** Returns a copy with another clock. */
    public EngineOptions withClock(Clock other) {
        return new EngineOptions(
                directory,
                memory,
                log,
                databases,
                slots,
                wal,
                rocks,
                replayBytesMax,
                minFreeBytes,
                other,
                newId,
                limits);
    }

    /** Returns a copy for cluster mode. */
    public EngineOptions inSlots() {
        return new EngineOptions(
                directory,
                memory,
                log,
                databases,
                true,
                wal,
                rocks,
                replayBytesMax,
                minFreeBytes,
                clock,
                newId,
                limits);
    }

    /** Returns a random replication ID. */
    public static String randomId() {
        byte[] bytes = new byte[20];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** The off-heap memory that the caches share with other users. */
    public MemoryPool memoryPool() {
        return rocks().pool();
    }
}
