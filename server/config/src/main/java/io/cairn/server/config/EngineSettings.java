package io.cairn.server.config;

import io.cairn.engine.Engine;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.eviction.Eviction;
import io.cairn.engine.keyspace.BloomDefaults;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.maintenance.Scrubber;
import io.cairn.engine.rows.UsageClock;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.OptionString;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.Platform;
import io.cairn.platform.time.Clock;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.WalOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates the configuration into the engine's options at startup, and applies changes at run time.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EngineSettings {

    private static final long MAX_SAMPLES = 64;

    /** The divisor of the memory pool that limits the access statistics for {@code maxdisk}. */
    private static final int ACCESS_TABLE_SHARE = 4;

    private static final Logger LOG = LoggerFactory.getLogger(EngineSettings.class);

    /** Means 64 kb. As in Redis, lower values mean the same. */
    private static final int MIN_LIST_SIZE = -5;

    private final Configuration configuration;

    /** Creates a view of the configuration, which is read again at each use. */
    public EngineSettings(Configuration configuration) {
        this.configuration = configuration;
    }

    /** The options for opening an engine. */
    public EngineOptions options() {
        WalOptions wal = WalOptions.defaults()
                .withSegmentBytes(number(Directives.WAL_SEGMENT_BYTES))
                .withRetention(number(Directives.WAL_RETENTION_BYTES), retentionMillis())
                .withPolicy(policy(configuration.text(Directives.APPENDFSYNC)));
        EngineOptions options = new EngineOptions(
                Path.of(configuration.text(Directives.DIR)).toAbsolutePath().normalize(),
                isInMemory(),
                configuration.isYes(Directives.WAL),
                (int) number(Directives.DATABASES),
                wal,
                rocks(),
                number(Directives.WAL_REPLAY_BYTES),
                number(Directives.MIN_FREE),
                Clock.SYSTEM,
                EngineOptions::randomId,
                limits());
        return configuration.isYes(ClusterDirectives.ENABLED) ? options.inSlots() : options;
    }

    private boolean isInMemory() {
        return configuration.text(Directives.ENGINE).equals("memory");
    }

    private MemoryBudget configuredBudget() {
        long bytes = number(Directives.MEMORY_BUDGET);
        return configuration.isEmbedded() ? MemoryBudget.embedded(bytes) : MemoryBudget.of(bytes);
    }

    /** How the memory of the process is divided. */
    public MemoryBudget budget() {
        try {
            MemoryBudget budget = configuredBudget();
            long memtableBytes = number(Directives.ROCKS_MEMTABLE);
            MemoryBudget divided = memtableBytes == 0
                    ? budget.withMemtablesForDisk(diskBytes())
                    : budget.withMemtableBytes(memtableBytes);
            return divided.withPoolOfAtMost(orElse(Directives.MAXMEMORY, Long.MAX_VALUE));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    /** The space that the data may take. The directory need not exist yet. */
    private long diskBytes() {
        File existing = new File(configuration.text(Directives.DIR)).getAbsoluteFile();
        while (!existing.exists() && existing.getParentFile() != null) {
            existing = existing.getParentFile();
        }
        return Math.min(existing.getTotalSpace(), orElse(Directives.MAXDISK, Long.MAX_VALUE));
    }

    /**
     * The value of {@code maxmemory} that is in effect. It is clamped to the part of the memory budget that the dataset
     * (with engine memory) or the memory pool (with engine rocksdb) can have.
     */
    public long maxMemory() {
        long configured = number(Directives.MAXMEMORY);
        if (configured == 0) {
            return 0;
        }
        if (isInMemory()) {
            return Math.min(configured, MemoryBudget.maxDatasetBytes());
        }
        return Math.min(configured, budget().poolBytes());
    }

    /** One line for each setting of the engine that is unsafe or not honoured. Invalid settings are left to {@link #options}. */
    public List<String> warnings() {
        List<String> lines = new ArrayList<>();
        clamping().ifPresent(lines::add);
        if (isInMemory()) {
            return lines;
        }
        oversizedCaches().ifPresent(lines::add);
        DiskHeadroom.warning(configuration).ifPresent(lines::add);
        if (number(Directives.MAXDISK) > 0
                && configuration.text(Directives.ROCKS_COMPRESSION).equals("none")) {
            lines.add(
                    "maxdisk limits the compressed size of the data, so with rocksdb-compression none the files can be"
                            + " many times larger");
        }
        for (Directive directive : List.of(Directives.ROCKS_DATABASE_OPTIONS, Directives.ROCKS_FAMILY_OPTIONS)) {
            try {
                for (String name : new OptionString(configuration.text(directive)).overridden()) {
                    lines.add(directive.name() + " " + name + " has no effect: Cairn sets this option itself");
                }
            } catch (IllegalArgumentException e) {
                LOG.debug("invalid RocksDB options are reported when the store is opened", e);
            }
        }
        return lines;
    }

    private Optional<String> clamping() {
        try {
            long effective = maxMemory();
            return effective == number(Directives.MAXMEMORY)
                    ? Optional.empty()
                    : Optional.of("maxmemory is clamped to " + (effective >> 20) + " MB to fit "
                            + (isInMemory() ? "the heap" : "the memory budget") + ": raise memory-budget to use more");
        } catch (ConfigException e) {
            LOG.debug("an invalid memory budget is reported when the engine is opened", e);
            return Optional.empty();
        }
    }

    private Optional<String> oversizedCaches() {
        try {
            long share = configuredBudget().poolBytes();
            long rows = Math.min(number(Directives.ROCKS_ROW_CACHE), RocksOptions.maxRowCacheBytes());
            return number(Directives.ROCKS_BLOCK_CACHE) <= share - rows
                    ? Optional.empty()
                    : Optional.of("rocksdb-block-cache-bytes and rocksdb-row-cache-bytes exceed the " + (share >> 20)
                            + " MB that the memory budget has for caches: the server may run out of memory");
        } catch (IllegalArgumentException e) {
            LOG.debug("an invalid memory budget is reported when the engine is opened", e);
            return Optional.empty();
        }
    }

    private RocksOptions rocks() {
        RocksOptions machine = RocksOptions.defaults(budget());
        long rows = Math.min(RocksOptions.maxRowCacheBytes(), number(Directives.ROCKS_ROW_CACHE));
        // A row cache of a configured size does not yield, so the block cache must fit beside it.
        long besideRows = Math.max(machine.pool().bytes() / 8, machine.pool().bytes() / 4 * 3 - rows);
        return new RocksOptions(
                orElse(Directives.ROCKS_BLOCK_CACHE, Math.min(machine.blockCacheBytes(), besideRows)),
                orElse(Directives.ROCKS_BLOCK_CACHE, Math.min(machine.maxBlockCacheBytes(), besideRows)),
                rows == 0 ? machine.rowCacheBytes() : rows,
                rows == 0 ? machine.pool() : MemoryPool.unlimited(),
                orElse(Directives.ROCKS_MEMTABLE, machine.writeBufferBytes()),
                (int) orElse(Directives.ROCKS_JOBS, machine.backgroundJobs()),
                number(Directives.ROCKS_RATE),
                (int) number(Directives.ROCKS_BLOCK),
                RocksOptions.Compression.named(configuration.text(Directives.ROCKS_COMPRESSION)),
                DirectReads.named(configuration.text(Directives.ROCKS_DIRECT_READS)),
                machine.maxOpenFiles(),
                configuration.text(Directives.ROCKS_FAMILY_OPTIONS),
                configuration.text(Directives.ROCKS_DATABASE_OPTIONS));
    }

    private long number(Directive directive) {
        return configuration.number(directive);
    }

    /** The value of a size directive, or the given default if it is 0. */
    private long orElse(Directive directive, long otherwise) {
        long configured = number(directive);
        return configured == 0 ? otherwise : configured;
    }

    private long retentionMillis() {
        return TimeUnit.SECONDS.toMillis(configuration.walRetentionSeconds());
    }

    private static SyncPolicy policy(String name) {
        return SyncPolicy.valueOf(name.toUpperCase(Locale.ROOT));
    }

    /** Applies the directives to the engine, now and whenever they change. */
    public void follow(Engine engine) {
        EngineContext context = engine.context();
        configuration.follow(
                Directives.LAZY_EXPIRE, value -> context.configure(old -> old.withLazyExpire(value.equals("yes"))));
        configuration.follow(
                Directives.WAL_OLD_ROWS_BYTES,
                value -> context.configure(old -> old.withOldRowBytes(Long.parseLong(value))));
        configuration.follow(
                Directives.IMPORT_MODE, value -> context.configure(old -> old.withImportMode(value.equals("yes"))));
        long accessTableBytes = budget().poolBytes() / ACCESS_TABLE_SHARE;
        // A rollback could restore neither evicted keys nor a tolerated excess, so maxdisk applies only after CONFIG
        // SET.
        AtomicLong maxDisk = new AtomicLong(number(Directives.MAXDISK));
        for (Directive eviction : new Directive[] {
            Directives.MAXMEMORY,
            Directives.MAXMEMORY_POLICY,
            Directives.MAXMEMORY_SAMPLES,
            Directives.LAZY_EVICTION,
            Directives.LFU_LOG_FACTOR,
            Directives.LFU_DECAY_TIME
        }) {
            configuration.follow(eviction, value -> evict(engine, maxDisk.get(), accessTableBytes));
        }
        configuration.afterSet(Directives.MAXDISK, () -> {
            maxDisk.set(number(Directives.MAXDISK));
            evict(engine, maxDisk.get(), accessTableBytes);
            if (!isInMemory()) {
                engine.janitor().diskEvictor().limitSetAgain();
            }
        });
        AtomicLong checkedLimit = new AtomicLong(number(Directives.MAXDISK)); // by warnings(), at startup
        configuration.follow(Directives.MAXDISK, value -> {
            if (checkedLimit.getAndSet(Long.parseLong(value)) != Long.parseLong(value) && !isInMemory()) {
                DiskHeadroom.warning(configuration).ifPresent(LOG::warn);
            }
        });
        long sizedFor = number(Directives.MAXMEMORY);
        configuration.follow(Directives.MAXMEMORY, value -> {
            // The memory pool and its caches are sized when the store is opened.
            if (Long.parseLong(value) != sizedFor && !isInMemory()) {
                LOG.warn(
                        "maxmemory changed; restart the server to resize the caches maxmemory={} in_use={}",
                        value,
                        sizedFor);
            } else if (Long.parseLong(value) != sizedFor) {
                clamping().ifPresent(LOG::warn);
            }
        });
        for (Directive limit : new Directive[] {
            Directives.HASH_ENTRIES,
            Directives.HASH_VALUE,
            Directives.SET_INTSET,
            Directives.ZSET_ENTRIES,
            Directives.ZSET_VALUE,
            Directives.PACKED_BYTES,
            Directives.LIST_SIZE,
            Directives.HLL_SPARSE,
            Directives.MAX_BULK,
            Directives.STREAM_NODE_ENTRIES,
            Directives.STREAM_IDMP_DURATION,
            Directives.STREAM_IDMP_MAXSIZE,
            Directives.BLOOM_RATE,
            Directives.BLOOM_CAPACITY,
            Directives.BLOOM_EXPANSION
        }) {
            configuration.follow(limit, value -> context.configure(old -> old.withLimits(limits())));
        }
        for (Directive scrub : List.of(Directives.SCRUB_PERIOD, Directives.SCRUB_RATE)) {
            configuration.follow(
                    scrub,
                    value -> engine.janitor()
                            .scrubber()
                            .settings(new Scrubber.Settings(
                                    TimeUnit.SECONDS.toMillis(number(Directives.SCRUB_PERIOD)),
                                    number(Directives.SCRUB_RATE))));
        }
        configuration.follow(
                Directives.REPLACED_RETENTION,
                value -> engine.janitor()
                        .replacedData()
                        .retentionMillis(TimeUnit.SECONDS.toMillis(Long.parseLong(value))));
        configuration.follow(
                Directives.PROTECT_DATA,
                value -> engine.janitor().replacedData().isCache(value.equals("no")));
        configuration.follow(
                Directives.RDB_SEARCH_INDEXES, value -> engine.context().exportsIndexes(value.equals("yes")));
        configuration.follow(
                Directives.MIN_FREE, value -> engine.janitor().freeSpace().minFreeBytes(Long.parseLong(value)));
    }

    /** Parses a value of {@code min-replicas-to-ack}, and refuses one that this node cannot fulfill. */
    public int replicasToAck(String value) {
        int replicas = Integer.parseInt(value);
        if (replicas > 0 && !configuration.isYes(Directives.WAL)) {
            throw new ConfigException("min-replicas-to-ack requires the WAL, but this node runs with 'wal no'");
        }
        if (replicas > 0) {
            Platform.CURRENT.requireUnix("min-replicas-to-ack", ConfigException::new);
        }
        return replicas;
    }

    /** Applies the directives of the WAL, now and whenever they change. The WAL must be open. */
    public void followLog(Engine engine) {
        configuration.follow(Directives.APPENDFSYNC, value -> sync(engine, policy(value)));
        configuration.follow(Directives.WAL_RETENTION_BYTES, value -> retain(engine));
        configuration.follow(Directives.WAL_RETENTION_SECONDS, value -> retain(engine));
    }

    private void evict(Engine engine, long maxDiskBytes, long accessTableBytes) {
        String policy = configuration.text(Directives.MAXMEMORY_POLICY);
        Eviction.Order order = switch (policy.substring(policy.indexOf('-') + 1)) {
            case "lru", "lrm" -> Eviction.Order.LAST_USED;
            case "lfu" -> Eviction.Order.LEAST_USED;
            case "random" -> Eviction.Order.RANDOM;
            case "ttl" -> Eviction.Order.SOONEST_EXPIRY;
            default -> Eviction.Order.NONE;
        };
        engine.context()
                .configure(old -> old.withUsageForm(new UsageClock.Form(
                        order == Eviction.Order.LEAST_USED,
                        policy.endsWith("lrm"),
                        (int) number(Directives.LFU_LOG_FACTOR),
                        (int) number(Directives.LFU_DECAY_TIME))));
        engine.eviction()
                .settings(new Eviction.Settings(
                        isInMemory() ? maxMemory() : number(Directives.MAXMEMORY),
                        order,
                        policy.startsWith("volatile"),
                        (int) Math.min(number(Directives.MAXMEMORY_SAMPLES), MAX_SAMPLES),
                        configuration.isYes(Directives.LAZY_EVICTION)));
        if (!isInMemory()) {
            engine.janitor().diskEvictor().limit(maxDiskBytes, accessTableBytes);
        }
    }

    private Limits limits() {
        return new Limits(
                configuration.count(Directives.HASH_ENTRIES),
                configuration.count(Directives.HASH_VALUE),
                configuration.count(Directives.SET_INTSET),
                configuration.count(Directives.ZSET_ENTRIES),
                configuration.count(Directives.ZSET_VALUE),
                Math.max(MIN_LIST_SIZE, configuration.count(Directives.LIST_SIZE)),
                number(Directives.HLL_SPARSE),
                number(Directives.MAX_BULK),
                configuration.count(Directives.STREAM_NODE_ENTRIES),
                (int) number(Directives.STREAM_IDMP_DURATION),
                (int) number(Directives.STREAM_IDMP_MAXSIZE),
                new BloomDefaults(
                        Double.parseDouble(configuration.text(Directives.BLOOM_RATE)),
                        number(Directives.BLOOM_CAPACITY),
                        (int) number(Directives.BLOOM_EXPANSION)),
                configuration.count(Directives.PACKED_BYTES));
    }

    private static void sync(Engine engine, SyncPolicy policy) {
        try {
            engine.wal().policy(policy);
        } catch (IOException e) {
            throw new ConfigException("could not apply the sync policy to the WAL: " + e.getMessage());
        }
    }

    private void retain(Engine engine) {
        engine.wal().retention(number(Directives.WAL_RETENTION_BYTES), retentionMillis());
    }
}
