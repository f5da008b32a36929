package io.cairn.server.rdb.report;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.RowLimits;
import io.cairn.engine.rows.rocks.MemoryBudget;
import io.cairn.engine.sizing.DryLoad;
import io.cairn.snapshot.rdb.RdbEvents;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Collects a {@link Report} from keys, in memory that does not grow with their number.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Survey implements DryLoad.Listener, RdbEvents {
    private static final int MAX_PREFIXES = 16_384;
    private static final int MAX_REASONS = 100;
    private static final long MIB = 1 << 20;

    // The rules of docs/disk-space.md, and of "Sizing" and "Large values" in docs/memory.md.
    private static final long MIN_BUDGET_BYTES = 512 * MIB;
    private static final long BUDGET_STEP_BYTES = 256 * MIB;
    private static final int BUDGET_PER_FILTER_BYTE = 3;
    private static final int HEAP_PER_VALUE_BYTE = 4;
    private static final long HEAP_BESIDE_VALUE_BYTES = 16 * MIB;
    private static final double OVERWRITE_AMPLIFICATION = 2.5;

    private final EngineOptions options;
    private final long walBytes;
    private final int top;
    private final long nowMillis;
    private final DryLoad load;
    private final PrefixTree prefixes;
    private final Map<ValueType, long[]> types = new EnumMap<>(ValueType.class); // keys and bytes
    private final PriorityQueue<Report.LargeKey> largest =
            new PriorityQueue<>(Comparator.comparingLong(Report.LargeKey::bytes));
    private final Map<String, Report.Unloadable> unloadable = new LinkedHashMap<>();
    private final Set<String> libraries = new HashSet<>();
    private volatile long keys; // other threads read it to report progress
    private long bytes;
    private long expiringKeys;
    private long expiredKeys;
    private long largestValueBytes;
    private int databases = 1;

    /**
     * Creates an empty survey.
     *
     * @param options those of the node that is to hold the data
     * @param walBytes the amount of WAL that it retains
     * @param separators the ASCII characters that end a segment of a name
     * @param depth the number of segments in the longest prefix
     * @param top the length of each list
     */
    public Survey(EngineOptions options, long walBytes, String separators, int depth, int top) {
        this.options = options;
        this.walBytes = walBytes;
        this.top = top;
        this.nowMillis = options.clock().wallMillis();
        this.prefixes = new PrefixTree(separators, depth, MAX_PREFIXES);
        this.load = new DryLoad(options.limits(), options.slots(), this);
    }

    /** Returns a sink for the keys. */
    public EntrySink sink() {
        return new FilteringSink(load.sink()) {
            @Override
            protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                return true;
            }

            @Override
            public void library(byte[] code) {
                libraries.add(FunctionLibrary.of(code).name());
            }
        };
    }

    /** The number of keys so far. Any thread may call this. */
    public long keys() {
        return keys;
    }

    @Override
    public boolean accepts(int db, byte[] name, long expireAtMillis) {
        if (expireAtMillis >= 0 && expireAtMillis <= nowMillis) {
            expiredKeys++;
        } else if (options.slots() && db > 0) {
            refuse(
                    "a database other than 0 in cluster mode",
                    db,
                    name,
                    "move them to database 0, or use a standalone server");
        } else if (db >= AppliedState.MAX_DATABASES) {
            refuse("a database above " + (AppliedState.MAX_DATABASES - 1), db, name, "move them to another database");
        } else {
            return true;
        }
        return false;
    }

    @Override
    public void nameTooLong(int db, byte[] name) {
        refuse(
                "a key, group or consumer with a name above " + RowLimits.KEY_BYTES_MAX / MIB + " MB",
                db,
                name,
                "rename or delete them");
    }

    @Override
    public void unsupported(int db, byte[] key, String type, long valueBytes) {
        boolean hasRoom = unloadable.size() < MAX_REASONS || unloadable.containsKey("the type " + type);
        refuse(hasRoom ? "the type " + type : "other types", db, key, "delete them, or set skip-unsupported-keys yes");
    }

    private void refuse(String reason, int db, byte[] name, String remedy) {
        unloadable.compute(
                reason,
                (unused, first) -> first == null
                        ? new Report.Unloadable(reason, 1, db, Names.text(name), remedy)
                        : new Report.Unloadable(
                                reason, first.keys() + 1, first.exampleDb(), first.exampleKey(), remedy));
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    public void loaded(DryLoad.Key key) {
        keys++;
        bytes += key.bytes();
        expiringKeys += key.expires() ? 1 : 0;
        largestValueBytes = Math.max(largestValueBytes, key.largestBytes());
        databases = Math.max(databases, key.db() + 1);
        long[] ofType = types.computeIfAbsent(key.type(), unused -> new long[2]);
        ofType[0]++;
        ofType[1] += key.bytes();
        prefixes.add(key.name(), key.bytes());
        if (largest.size() < top || key.bytes() > largest.element().bytes()) {
            largest.add(new Report.LargeKey(
                    key.db(), Names.text(key.name()), key.type().typeName(), key.elements(), key.bytes()));
            if (largest.size() > top) {
                largest.remove();
            }
        }
    }

    /** Returns the report, after the last key. */
    public Report finish(List<String> sources) {
        DryLoad.Size size = load.finish();
        List<Report.Type> byType = new ArrayList<>();
        types.forEach((type, sums) -> byType.add(new Report.Type(type.typeName(), sums[0], sums[1])));
        byType.sort(Comparator.comparingLong(Report.Type::bytes).reversed());
        return new Report(
                sources,
                keys,
                bytes,
                expiringKeys,
                expiredKeys,
                libraries.size(),
                new Report.Estimate(
                        size.bytes(), diskToProvide(size), size.filterAndIndexBytes(), memoryBudget(size), databases),
                byType,
                prefixes.largest(top),
                largest.stream()
                        .sorted(Comparator.comparingLong(Report.LargeKey::bytes).reversed())
                        .toList(),
                List.copyOf(unloadable.values()));
    }

    /** A load or a full resync writes uncompressed files first, which are deleted only after their compaction. */
    private long diskToProvide(DryLoad.Size size) {
        long peakBytes = Math.max(bytes + size.bytes(), (long) (OVERWRITE_AMPLIFICATION * size.bytes()));
        return peakBytes + walBytes + options.minFreeBytes();
    }

    private long memoryBudget(DryLoad.Size size) {
        long budget = MIN_BUDGET_BYTES;
        while (budget < BUDGET_PER_FILTER_BYTE * size.filterAndIndexBytes()
                || MemoryBudget.heapLimit(budget) < HEAP_PER_VALUE_BYTE * largestValueBytes + HEAP_BESIDE_VALUE_BYTES) {
            budget += BUDGET_STEP_BYTES;
        }
        return budget;
    }
}
