package io.cairn.platform;

/**
 * The thresholds and optimizations that no directive controls, and that tests vary with a system property. No value may
 * change a result. They are not part of the released interface.
 *
 * <p>The swarm test draws every switch at each start of a node, so a new optimization needs a constant here.
 *
 * <p><i>Immutable.</i>
 */
public enum Switch {
    /** Every batch with more bytes of changes spills, at the latest in its commit. */
    SPILL_BYTES("cairn.spill.bytes", Long.MAX_VALUE),
    /** The most units that a replay commits together. */
    REPLAY_COMMIT_UNITS("cairn.replay.commit.units", 8192),
    /** The same for keys. The commit visits the cached row of each key again, and this many are still in the CPU caches. */
    REPLAY_COMMIT_KEYS("cairn.replay.commit.keys", 256),
    /** Whether a replay uses the hints for SETs. */
    REPLAY_HINTS("cairn.replay.hints", 1),
    /** Whether a replay takes a short string from its old row, without a read. */
    REPLAY_SHORT_ROWS("cairn.replay.short.rows", 1),
    /** Whether the filters of element rows have their versions, so that a cursor skips the files of other collections. */
    VERSION_FILTERS("cairn.version.filters", 1),
    /** Whether a replay prefetches the rows of the next commands. */
    REPLAY_PREFETCH("cairn.replay.prefetch", 1),
    /** Whether a replay loads the keys of a long backlog in key order. */
    REPLAY_KEY_WINDOW("cairn.replay.window", 1),
    /** Whether the declared keys of cold commands are loaded without dry runs. */
    DECLARED_KEYS("cairn.declared.keys", 1),
    /** How many bytes of value rows are compared with their heads per cold read of one. With 0, every read needs the head. */
    VALUE_SCAN_BYTES("cairn.value.scan.bytes", 8 << 10),
    /** A read begins with the value row while this percentage of similar keys has one. */
    VALUE_FIRST_PERCENT("cairn.value.first.percent", 85),
    /** When a store that exceeds its row cache has a head table: with 0 never, with 1 if overwrites need it, with 2 always. */
    HEAD_TABLE("cairn.head.table", 1),
    /** The memory that this table claims, however few reads it saves. With 0, it competes with the caches. */
    HEAD_TABLE_BYTES("cairn.head.table.bytes", 0),
    /** The unit in which it takes memory: a power of two, and at least 128. */
    HEAD_SEGMENT_BYTES("cairn.head.segment.bytes", 1 << 20),
    /** The most keys that its scan reads with one cursor. */
    HEAD_STEP_KEYS("cairn.head.step.keys", Integer.MAX_VALUE),
    /** When the point reader runs: with 0 never, with 1 in a store that exceeds the memory, with 2 always. */
    POINT_READS("cairn.point.reads", 1),
    /** A larger store counts as exceeding the memory. */
    POINT_STORE_BYTES("cairn.point.store.bytes", Long.MAX_VALUE),
    /** The most memory for its blocks. */
    POINT_CACHE_BYTES("cairn.point.cache.bytes", Long.MAX_VALUE),
    /** The most files that it keeps open. */
    POINT_OPEN_FILES("cairn.point.open.files", Integer.MAX_VALUE),
    /** Whether each of its answers is compared with that of RocksDB. */
    POINT_VERIFY("cairn.point.verify", 0),
    /** Whether flushed files have unpartitioned filters and indexes. */
    WHOLE_FILTERS("cairn.whole.filters", 1),
    /** Small files are merged within level 0 if the level below has this size. A smaller one costs little to rewrite. */
    LEVEL_0_MERGE_BASE_BYTES("cairn.level0.merge.base.bytes", 4 << 20),
    /** The percentage of all CPUs that compaction may use beside clients while it has no debt. */
    COMPACTION_CPU_PERCENT("cairn.compaction.cpu.percent", 10),
    /** The time over which a compaction debt of 1 is repaid after a burst of writes. With 0, all of it is due at once. */
    REPAYMENT_SECONDS("cairn.repayment.seconds", 900);

    private final String property;
    private final long value;

    Switch(String property, long defaultValue) {
        this.property = property;
        this.value = Long.getLong(property, defaultValue);
    }

    /** Returns the name of the system property. */
    public String property() {
        return property;
    }

    /** Returns the value in this process. */
    public long value() {
        return value;
    }

    /** Returns whether the value is not 0. */
    public boolean isOn() {
        return value != 0;
    }
}
