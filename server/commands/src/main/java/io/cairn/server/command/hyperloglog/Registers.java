package io.cairn.server.command.hyperloglog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The registers of a union, in groups of eight that are packed as in a dense sketch.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Registers {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int BITS = 6;
    private static final int MASK = Sketch.VALUES - 1;
    private static final int PER_GROUP = 8;
    private static final int GROUP_BYTES = 6;
    private static final long TOP_BITS = 0x820820820820L;

    private final long[] groups = new long[Sketch.REGISTERS / PER_GROUP];
    private boolean sawDense;

    int value(int register) {
        return (int) (groups[register / PER_GROUP] >>> shift(register)) & MASK;
    }

    void raise(int register, int value) {
        groups[register / PER_GROUP] += (long) Math.max(0, value - value(register)) << shift(register);
    }

    private static int shift(int register) {
        return register % PER_GROUP * BITS;
    }

    /** Merges the string of a dense sketch. */
    void mergeDense(byte[] sketch) {
        sawDense = true;
        for (int i = 0; i < groups.length; i++) {
            groups[i] = max(groups[i], (long) LONGS.get(sketch, wordAt(i)) >>> Short.SIZE);
        }
    }

    /** The word of a group starts two bytes early, so that the last one ends within the array. */
    private static int wordAt(int group) {
        return Sketch.HEADER_BYTES - Short.BYTES + GROUP_BYTES * group;
    }

    /** Where the top bits of two registers are equal, subtracting their other bits shows which is greater. */
    private static long max(long one, long other) {
        long differs = one ^ other;
        long byLowBits = (one | TOP_BITS) - (other & ~TOP_BITS);
        long notLess = ((differs & one) | (~differs & byLowBits)) & TOP_BITS;
        return other ^ (differs & ((notLess << 1) - (notLess >>> (BITS - 1))));
    }

    /** Overwrites the registers in the string of a dense sketch. */
    void writeDense(byte[] sketch) {
        long preceding = (long) LONGS.get(sketch, wordAt(0)) & 0xFFFF;
        for (int i = 0; i < groups.length; i++) {
            LONGS.set(sketch, wordAt(i), groups[i] << Short.SIZE | preceding);
            preceding = groups[i] >>> Integer.SIZE;
        }
    }

    /** Whether one of the merged sketches was dense. */
    boolean sawDense() {
        return sawDense;
    }

    /** How many registers have each value. */
    int[] histogram() {
        int[] histogram = new int[Sketch.VALUES];
        for (long group : groups) {
            for (int i = 0; i < PER_GROUP; i++) {
                histogram[(int) (group >>> (BITS * i)) & MASK]++;
            }
        }
        return histogram;
    }
}
