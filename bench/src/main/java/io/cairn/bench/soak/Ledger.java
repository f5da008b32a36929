package io.cairn.bench.soak;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Records the versions of numbered strings that were sent and acknowledged, to detect lost writes.
 *
 * <p>A value is its version, followed by random bytes that depend on the key and the version. All keys start at version
 * 0. A write without a reply is in doubt, so a key may have any version from the last acknowledged to the last sent.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class Ledger {
    static final int VALUE_BYTES = 1000;

    private final long seed;
    private final int[] sent;
    private final int[] acknowledged;
    private long writes;

    Ledger(int keys, long seed) {
        this.seed = new SplittableRandom(seed).nextLong();
        this.sent = new int[keys];
        this.acknowledged = new int[keys];
    }

    byte[] value(int key, int version) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(seed + ((long) key << 32) + version).nextBytes(value);
        return ByteBuffer.wrap(value).putInt(version).array();
    }

    /** Returns the version for the next write of a key. */
    int send(int key) {
        return ++sent[key];
    }

    void acknowledge(int key, int version) {
        acknowledged[key] = version;
        writes++;
    }

    boolean wasOverwritten(int key) {
        return sent[key] > 0;
    }

    /** Returns whether a reply is an intact value of the key that is not older than its last acknowledged write. */
    boolean isCurrent(int key, @Nullable Object reply) {
        if (!(reply instanceof byte[] value) || value.length != VALUE_BYTES) {
            return false;
        }
        int version = ByteBuffer.wrap(value).getInt();
        return version >= acknowledged[key] && version <= sent[key] && Arrays.equals(value, value(key, version));
    }

    /** Returns the number of acknowledged writes. */
    long writes() {
        return writes;
    }
}
