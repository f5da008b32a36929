package io.cairn.server.command.hyperloglog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The registers of a union, one byte each.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Registers {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long TOP_BITS = 0x8080808080808080L;

    private final byte[] values = new byte[Sketch.REGISTERS];
    private boolean sawDense;

    int value(int register) {
        return values[register];
    }

    void raise(int register, int value) {
        if (value > values[register]) {
            values[register] = (byte) value;
        }
    }

    /** Merges the string of a dense sketch, eight registers at a time. */
    void mergeDense(byte[] sketch) {
        sawDense = true;
        for (int group = 0; group < Sketch.REGISTERS / 8; group++) {
            // A group has six bytes. The read starts two bytes early, so that the last one ends within the array.
            long packed = (long) LONGS.get(sketch, Sketch.HEADER_BYTES - 2 + 6 * group) >>> 16;
            LONGS.set(values, 8 * group, maxOfBytes(unpack(packed), (long) LONGS.get(values, 8 * group)));
        }
    }

    /** Moves eight values of six bits into one byte each. */
    private static long unpack(long packed) {
        long fours = (packed & 0xFFFFFFL) | (packed & 0xFFFFFF000000L) << 8;
        long pairs = (fours & 0x00000FFF00000FFFL) | (fours & 0x00FFF00000FFF000L) << 4;
        return (pairs & 0x003F003F003F003FL) | (pairs & 0x0FC00FC00FC00FC0L) << 2;
    }

    /** All bytes are below 128, so the subtraction clears a top bit exactly where the other byte is greater. */
    private static long maxOfBytes(long one, long other) {
        long notLess = ((one | TOP_BITS) - other) & TOP_BITS;
        long mask = notLess - (notLess >>> 7);
        return (one & mask) | (other & ~mask);
    }

    /** Overwrites the registers in the string of a dense sketch. */
    void writeDense(byte[] sketch) {
        for (int i = 0, at = Sketch.HEADER_BYTES; i < values.length; i += 4, at += 3) {
            int packed = values[i] | values[i + 1] << 6 | values[i + 2] << 12 | values[i + 3] << 18;
            sketch[at] = (byte) packed;
            sketch[at + 1] = (byte) (packed >> 8);
            sketch[at + 2] = (byte) (packed >> 16);
        }
    }

    /** Whether one of the merged sketches was dense. */
    boolean sawDense() {
        return sawDense;
    }

    /** How many registers have each value. */
    int[] histogram() {
        int[] histogram = new int[Sketch.VALUES];
        for (byte value : values) {
            histogram[value]++;
        }
        return histogram;
    }
}
