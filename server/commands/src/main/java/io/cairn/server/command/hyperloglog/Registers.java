package io.cairn.server.command.hyperloglog;

/**
 * The registers of a union, one byte each.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Registers {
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

    /** Records that one of the merged sketches was dense. */
    void mergedDense() {
        sawDense = true;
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
