package io.cairn.engine.rows;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What the row stores know about the keys of {@link Family#SCORES}.
 *
 * <p><i>Immutable.</i>
 */
public final class ScoreKeys {
    private static final int SCORE_AT = 8;
    private static final int SCORE_END = 16;
    private static final byte[] NO_SCORE = {-1, -1, -1, -1, -1, -1, -1, -1};

    private ScoreKeys() {}

    /** Whether a key may be that of a field's expiry time. Only scores below -1e303 also begin with a zero byte. */
    public static boolean mayBeFieldTime(byte[] key) {
        return key.length > SCORE_AT && key[SCORE_AT] == 0;
    }

    /**
     * Whether a key belongs to a node of a rank index. These have FF bytes in place of a score.
     */
    public static boolean isIndexNode(byte[] key) {
        return key.length >= SCORE_END
                && key[SCORE_AT] == -1
                && Arrays.equals(key, SCORE_AT, SCORE_END, NO_SCORE, 0, NO_SCORE.length);
    }

    /** Returns a key above all members of the sorted set to which a key belongs, and below its rank index. */
    public static byte[] endOfMembers(byte[] key) {
        return ByteBuffer.allocate(SCORE_END)
                .put(key, 0, SCORE_AT)
                .put(NO_SCORE)
                .array();
    }
}
