package io.cairn.engine.keyspace;

/**
 * What can take part in the replay of one atomic unit. The swarm test requires that every possible pair meets.
 *
 * <p><i>Immutable.</i>
 */
public enum Mechanism {
    /** The unit is replayed at a start, or into a keyspace that is about to replace the current one. */
    RECOVERY,
    /** The applier thread of a replica replays it. */
    APPLIER,
    /** The thread that has received it applies it, without reading it from a log. */
    LINK,
    /** A promotion applies it with the rest of the WAL. */
    PROMOTION,
    /** It comes from an archive. */
    RESTORE,

    /** It has several commands. */
    TRANSACTION,
    /** It runs while all other batches are excluded, as FLUSHALL does. */
    EXCLUSIVE,
    /** It is a simple command that takes its lock directly. */
    RUN,
    /** It follows other units in its batch. */
    SHARED_BATCH,
    /** Its rows go through temporary files. */
    SPILL,
    /** It moves a packed collection to rows, because that is updated often. */
    UNPACKING,
    /** It accesses a key whose TTL has passed since the primary executed it. */
    PAST_TTL,

    /** A hint replaces the read of a SET. */
    HINT,
    /** An old row replaces the read of a long value or of a short string. */
    OLD_ROW,
    /** Dry runs load its rows. */
    PREFETCH,
    /** Its keys are loaded in key order, with those of thousands of other commands. */
    KEY_WINDOW,

    /** The keyspace counts its size for {@code maxdisk}. */
    MAXDISK,
    /** The rows are in the in-memory store. */
    MEMORY_ENGINE;

    /** The system property with the file in which a test collects the mechanisms that have met. */
    public static final String TRACE_PROPERTY = "cairn.replay.trace";

    /** Whether that property is set. Otherwise the JIT compiler removes the bookkeeping. */
    public static final boolean ARE_TRACED = System.getProperty(TRACE_PROPERTY) != null;
}
