package io.cairn.server.search.schema;

import java.nio.ByteBuffer;

/**
 * The encodings of the components of a vector.
 *
 * <p><i>Immutable.</i>
 */
public enum VectorType {
    FLOAT32(4, 23, 127),
    FLOAT64(8, 52, 1023),
    FLOAT16(2, 10, 15),
    BFLOAT16(2, 7, 127);

    private final int bytes;
    private final int fractionBits;
    private final int maxExponent;

    VectorType(int bytes, int fractionBits, int maxExponent) {
        this.bytes = bytes;
        this.fractionBits = fractionBits;
        this.maxExponent = maxExponent;
    }

    int bytes() {
        return bytes;
    }

    double read(ByteBuffer in) {
        return switch (this) {
            case FLOAT32 -> in.getFloat();
            case FLOAT64 -> in.getDouble();
            case FLOAT16, BFLOAT16 -> ofBits(in.getShort());
        };
    }

    private double ofBits(short bits) {
        int biased = (bits & Short.MAX_VALUE) >> fractionBits;
        int significand = (bits & ((1 << fractionBits) - 1)) | (biased == 0 ? 0 : 1 << fractionBits);
        double magnitude = Math.scalb((double) significand, Math.max(biased, 1) - maxExponent - fractionBits);
        return finite(bits < 0 ? -magnitude : magnitude);
    }

    /** Returns the nearest value of this type, which is not finite if the number is too large. */
    double round(double number) {
        if (bytes > Short.BYTES) {
            return this == FLOAT32 ? (float) number : number;
        }
        int lastBit = Math.max(Math.getExponent(number), 1 - maxExponent) - fractionBits;
        return finite(Math.scalb(Math.rint(Math.scalb(number, -lastBit)), lastBit));
    }

    private double finite(double number) {
        return Math.getExponent(number) > maxExponent ? Double.NaN : number;
    }
}
