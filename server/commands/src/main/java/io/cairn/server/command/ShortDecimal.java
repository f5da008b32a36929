package io.cairn.server.command;

import java.math.BigInteger;

/**
 * A decimal number, {@code digits * 10^exponent}, that converts back to a given double.
 *
 * <p>The digits are those of the Grisu2 algorithm (Florian Loitsch, "Printing Floating-Point Numbers Quickly and
 * Accurately with Integers", 2010), which Redis uses. For about one double in a thousand it yields more digits than
 * necessary, so an exact algorithm, such as that of {@link Double#toString} since Java 19, would not match Redis.
 *
 * <p><i>Immutable.</i>
 */
record ShortDecimal(long digits, int exponent) {
    private static final int FRACTION_BITS = 52;
    private static final long HIDDEN_BIT = 1L << FRACTION_BITS;

    /** The scaled number has at most this many bits after the binary point, so that ten times its fraction fits. */
    private static final int MAX_POINT = 60;

    private static final int FIRST_POWER = -348;
    private static final int POWER_STEP = 8;
    private static final Power[] POWERS = new Power[87];

    static {
        for (int i = 0; i < POWERS.length; i++) {
            POWERS[i] = Power.ofTen(FIRST_POWER + i * POWER_STEP);
        }
    }

    /** {@code 10^decimal}, rounded to {@code significand * 2^binary} with an unsigned 64-bit significand. */
    private record Power(int decimal, long significand, int binary) {
        static Power ofTen(int decimal) {
            BigInteger power = BigInteger.TEN.pow(Math.abs(decimal));
            int scale = power.bitLength() + 2 * Long.SIZE;
            BigInteger scaled = decimal < 0 ? BigInteger.ONE.shiftLeft(scale).divide(power) : power.shiftLeft(scale);
            int excess = scaled.bitLength() - Long.SIZE;
            long roundUp = scaled.testBit(excess - 1) ? 1 : 0;
            return new Power(decimal, scaled.shiftRight(excess).longValue() + roundUp, excess - scale);
        }

        /** The smallest power whose product with a number of this binary exponent fits {@link #MAX_POINT}. */
        static Power scaling(int binary) {
            // The estimate is never too high: 1233 / 4096 is just below log10(2), and the division rounds down.
            int index = ((((-binary - MAX_POINT - 8) * 1233) >> 12) - FIRST_POWER) / POWER_STEP;
            while (POWERS[index].point(binary) > MAX_POINT) {
                index++;
            }
            return POWERS[index];
        }

        /** The number of bits after the binary point in the product with a number of this binary exponent. */
        int point(int otherBinary) {
            return -(binary + otherBinary + Long.SIZE);
        }

        /** The upper half of the unsigned 128-bit product, rounded. */
        long times(long factor) {
            long high = Math.multiplyHigh(factor, significand) + factor + (factor < 0 ? significand : 0);
            return high + ((factor * significand) >>> 63);
        }
    }

    /** The decimal for a positive, finite double. */
    static ShortDecimal of(double value) {
        long bits = Double.doubleToRawLongBits(value);
        int biased = (int) (bits >>> FRACTION_BITS);
        long significand = biased == 0 ? bits : (bits & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
        int shift = Long.numberOfLeadingZeros(significand);
        int binary = Math.max(biased, 1) + Double.MIN_EXPONENT - FRACTION_BITS - 1 - shift;

        // Every number closer than half the gap to a neighbouring double converts back. The gap below a power of two is
        // half as wide. Both bounds move inwards by one, to allow for the rounding of the products.
        long exact = significand << shift;
        long halfGap = 1L << (shift - 1);
        Power power = Power.scaling(binary);
        long high = power.times(exact + halfGap) - 1;
        long low = power.times(exact - (significand == HIDDEN_BIT ? halfGap / 2 : halfGap)) + 1;
        return within(high, high - low, high - power.times(exact), power.point(binary), -power.decimal);
    }

    /**
     * The number with the fewest digits that is at most {@code width} below {@code high}; among those, the closest to
     * {@code target} below it. All three are unsigned fixed-point numbers with {@code point} fraction bits.
     */
    private static ShortDecimal within(long high, long width, long target, int point, int exponent) {
        long unit = 1L << point;
        long digits = high >>> point;
        long rest = high & (unit - 1);
        if (Long.compareUnsigned(rest, width) <= 0) {
            while (digits >= 10 && Long.compareUnsigned(rest + digits % 10 * unit, width) <= 0) {
                rest += digits % 10 * unit;
                digits /= 10;
                unit *= 10;
                exponent++;
            }
        } else {
            do {
                digits = digits * 10 + ((rest * 10) >>> point);
                rest = rest * 10 & (unit - 1);
                width *= 10;
                target *= 10;
                exponent--;
            } while (Long.compareUnsigned(rest, width) >= 0);
        }
        while (Long.compareUnsigned(rest, target) < 0
                && Long.compareUnsigned(width - rest, unit) >= 0
                && Long.compareUnsigned(target - rest, unit >>> 1) > 0) {
            digits--;
            rest += unit;
        }
        return new ShortDecimal(digits, exponent);
    }
}
