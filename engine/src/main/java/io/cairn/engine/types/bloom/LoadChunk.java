package io.cairn.engine.types.bloom;

/**
 * The command BF.LOADCHUNK, with which filters are copied to other servers.
 *
 * <p><i>Immutable.</i>
 */
public final class LoadChunk {
    static final String NAME = "BF.LOADCHUNK";

    /** The iterator of the chunk that creates a filter from its header. */
    public static final long HEADER = 1;

    /**
     * The iterator of a later header of an existing filter. Only Cairn has it, for filters that clients add to while
     * MIGRATE copies them.
     */
    public static final long UPDATED_HEADER = -1;

    private LoadChunk() {}
}
