package io.cairn.snapshot.digest;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A non-cryptographic 128-bit hash of bytes and numbers.
 *
 * <p>Usage: {@link #reset}, any number of {@link #add} calls, {@link #finish}, then {@link #high} and {@link #low}. The
 * boundaries between calls matter: {@code add(ab)} differs from {@code add(a), add(b)}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Fingerprint {
    static final int BLOCK_BYTES = 2 * Long.BYTES;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long K1 = 0x9E3779B97F4A7C15L;
    private static final long K2 = 0xC2B2AE3D27D4EB4FL;
    private static final long K3 = 0xD6E8FEB86659FD93L;
    private static final long K4 = 0xA0761D6478BD642FL;

    private long high;
    private long low;

    /** Starts a new hash from {@code seed}. */
    public Fingerprint reset(long seed) {
        high = seed ^ K3;
        low = seed * K1 + K4;
        return this;
    }

    /** Adds a number. */
    public Fingerprint add(long number) {
        step(number, ~number);
        return this;
    }

    /** Adds bytes and their length. */
    public Fingerprint add(byte[] bytes) {
        return addLastPart(bytes, bytes.length);
    }

    /**
     * Adds the start of an input, in multiples of {@value #BLOCK_BYTES} bytes, and returns how many bytes it has added.
     * The parts of an input hash to the same value as a single {@link #add(byte[])}.
     */
    int addPart(byte[] bytes) {
        int at = 0;
        for (int last = bytes.length - BLOCK_BYTES; at <= last; at += BLOCK_BYTES) {
            step((long) LONG.get(bytes, at), (long) LONG.get(bytes, at + Long.BYTES));
        }
        return at;
    }

    /** Adds the end of an input that has {@code totalBytes} in all its parts. */
    Fingerprint addLastPart(byte[] bytes, int totalBytes) {
        int length = bytes.length;
        int at = addPart(bytes);
        long first = 0;
        if (length - at >= Long.BYTES) {
            first = (long) LONG.get(bytes, at);
            at += Long.BYTES;
        }
        long second = 0;
        for (int shift = 0; at < length; at++, shift += 8) {
            second |= (bytes[at] & 0xFFL) << shift;
        }
        // The length distinguishes inputs that differ only in trailing zeros.
        step(first ^ K2, second);
        step(totalBytes, K3);
        return this;
    }

    private void step(long first, long second) {
        high = Long.rotateLeft((high ^ first * K1) * K2, 31) + low;
        low = Long.rotateLeft((low ^ second * K3) * K4, 29) + high;
    }

    /** Finalizes the hash, so that every input bit affects all output bits. */
    public Fingerprint finish() {
        high += low;
        low += high;
        high = mix(high);
        low = mix(low);
        high += low;
        low += high;
        return this;
    }

    /** A bijective mixing function that spreads every input bit over all output bits. */
    static long mix(long number) {
        long x = number;
        x = (x ^ x >>> 32) * K3;
        x = (x ^ x >>> 29) * K2;
        return x ^ x >>> 32;
    }

    /** The first 64 bits, after {@link #finish}. */
    public long high() {
        return high;
    }

    /** The last 64 bits, after {@link #finish}. */
    public long low() {
        return low;
    }
}
