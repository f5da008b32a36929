package io.cairn.engine.keyspace;

/**
 * The thresholds above which a value leaves its packed encoding, and the maximum string length, named as in redis.conf.
 *
 * <p>A negative {@code listMaxListpackSize} is a size class as in Redis (-1 to -5 for 4, 8, 16, 32 and 64 KiB).
 * {@code streamNodeMaxEntries} is the number of entries that approximate trimming removes together.
 * {@code streamIdmpDuration} (seconds) and {@code streamIdmpMaxsize} (per producer) limit how new streams track
 * idempotent messages, and {@code bloom} has the parameters of new Bloom filters.
 * {@code collectionMaxPackedBytes} moves collections to rows earlier, without changing their encoding.
 *
 * <p><i>Immutable.</i>
 */
public record Limits(
        int hashMaxListpackEntries,
        int hashMaxListpackValue,
        int setMaxIntsetEntries,
        int zsetMaxListpackEntries,
        int zsetMaxListpackValue,
        int listMaxListpackSize,
        long hllSparseMaxBytes,
        long stringMaxBytes,
        int streamNodeMaxEntries,
        int streamIdmpDuration,
        int streamIdmpMaxsize,
        BloomDefaults bloom,
        int collectionMaxPackedBytes) {
    private static final int PACKED_BYTES = 4096;
    private static final long STRING_MAX_BYTES = 512L << 20;

    /** The defaults of Redis 7.0. */
    public static final Limits DEFAULT = new Limits(
            512, 64, 512, 128, 64, -2, 3000, STRING_MAX_BYTES, 100, 100, 100, BloomDefaults.DEFAULT, PACKED_BYTES);

    /** Creates limits with the given collection thresholds and the defaults for HyperLogLogs, strings and streams. */
    public Limits(
            int hashMaxListpackEntries,
            int hashMaxListpackValue,
            int setMaxIntsetEntries,
            int zsetMaxListpackEntries,
            int zsetMaxListpackValue,
            int listMaxListpackSize) {
        this(
                hashMaxListpackEntries,
                hashMaxListpackValue,
                setMaxIntsetEntries,
                zsetMaxListpackEntries,
                zsetMaxListpackValue,
                listMaxListpackSize,
                3000,
                STRING_MAX_BYTES,
                100,
                100,
                100,
                BloomDefaults.DEFAULT,
                PACKED_BYTES);
    }

    /** Returns a copy with a different {@code streamNodeMaxEntries}. */
    public Limits withStreamNodeMaxEntries(int entries) {
        return new Limits(
                hashMaxListpackEntries,
                hashMaxListpackValue,
                setMaxIntsetEntries,
                zsetMaxListpackEntries,
                zsetMaxListpackValue,
                listMaxListpackSize,
                hllSparseMaxBytes,
                stringMaxBytes,
                entries,
                streamIdmpDuration,
                streamIdmpMaxsize,
                bloom,
                collectionMaxPackedBytes);
    }
}
