package io.cairn.engine.keyspace;

/**
 * The parameters of a Bloom filter that a command creates without giving them.
 *
 * <p><i>Immutable.</i>
 *
 * @param rate the false positive rate
 * @param expansion the growth factor, or 0 for a filter that does not grow
 */
public record BloomDefaults(double rate, long capacity, int expansion) {
    /** The defaults of Redis. */
    public static final BloomDefaults DEFAULT = new BloomDefaults(0.01, 100, 2);

    /** A higher rate is lowered to this one. */
    public static final double MAX_RATE = 0.25;

    /** The maximum capacity of a new filter. */
    public static final long MAX_CAPACITY = 1L << 30;

    /** The maximum expansion. */
    public static final int MAX_EXPANSION = 32_768;
}
