package io.cairn.engine.budget;

/**
 * The limits of a store's flushes and compactions, from which {@link OpenFiles} derives their share of descriptors.
 *
 * <p><i>Immutable.</i>
 */
public final class CompactionLimits {
    /** The intent record of a flush has room for this many files per column family. */
    public static final int MAX_FLUSH_THREADS = 8;

    /** With direct reads, one subcompaction works while another waits. */
    public static final int MIN_SUBCOMPACTIONS = 2;

    public static final int MAX_SUBCOMPACTIONS = 4;

    public static final int LEVEL_0_MAX_FILES = 96;

    private CompactionLimits() {}
}
