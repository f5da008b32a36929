package io.cairn.snapshot.digest;

import io.cairn.engine.types.json.TextOutput;
import java.util.Arrays;

/** Adds a text that arrives in parts of any length to a hash, with the same result as {@link Fingerprint#add(byte[])}. */
final class TextFingerprint implements TextOutput {
    private final Fingerprint hash;
    private final byte[] block = new byte[Fingerprint.BLOCK_BYTES];
    private int filled;
    private int totalBytes;

    TextFingerprint(Fingerprint hash) {
        this.hash = hash;
    }

    @Override
    public void write(byte[] text, int from, int to) {
        totalBytes += to - from;
        for (int at = from; at < to; ) {
            int length = Math.min(to - at, block.length - filled);
            System.arraycopy(text, at, block, filled, length);
            at += length;
            filled += length;
            if (filled == block.length) {
                filled -= hash.addPart(block);
            }
        }
    }

    void finish() {
        hash.addLastPart(Arrays.copyOf(block, filled), totalBytes);
    }
}
