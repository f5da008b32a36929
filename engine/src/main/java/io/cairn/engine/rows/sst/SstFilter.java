package io.cairn.engine.rows.sst;

import java.nio.ByteBuffer;

/**
 * Probes a Bloom filter of an SST file, or one of its partitions. All bits of a key are in one line.
 *
 * <pre>
 *   filter := line(64)* FF 00 probes(1) 00 00
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class SstFilter {
    private static final int METADATA_BYTES = 5;
    private static final int LINE_BYTES = 64;
    private static final int MAX_PROBES = 30;
    private static final int PROBE_FACTOR = 0x9E3779B9;

    private SstFilter() {}

    /**
     * Returns false only if the file has no entry for the key with this {@link FilterHash}. A filter of any other kind,
     * such as a Ribbon filter, may contain every key.
     */
    public static boolean mayContain(ByteBuffer buffer, int at, int bytes, long hash) {
        int lines = (bytes - METADATA_BYTES) / LINE_BYTES;
        int metadata = at + bytes - METADATA_BYTES;
        if (lines <= 0 || buffer.getChar(metadata) != 0x00FF || buffer.getChar(metadata + 3) != 0) {
            return true;
        }
        int probes = buffer.get(metadata + 2) & 0xFF;
        if (probes > MAX_PROBES) {
            return true;
        }
        int line = at + LINE_BYTES * (int) (((hash & 0xFFFFFFFFL) * lines) >>> Integer.SIZE);
        for (int i = 0, bits = (int) (hash >>> Integer.SIZE); i < probes; i++, bits *= PROBE_FACTOR) {
            if ((buffer.get(line + (bits >>> 26)) >>> (bits >>> 23 & 7) & 1) == 0) {
                return false;
            }
        }
        return true;
    }
}
