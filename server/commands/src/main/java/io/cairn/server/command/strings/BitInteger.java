package io.cairn.server.command.strings;

import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * An integer type of BITFIELD: {@code i1} to {@code i64}, or {@code u1} to {@code u63}.
 *
 * <p>An integer is stored in a window of {@value #WINDOW_BYTES} bytes, most significant bit first, starting at any bit
 * of the first byte.
 *
 * <p><i>Immutable.</i>
 */
record BitInteger(boolean signed, int bits) {
    /** Enough bytes to hold an integer that starts at any bit of the first byte. */
    static final int WINDOW_BYTES = 9;

    /** The behavior on overflow or underflow. */
    enum Overflow {
        WRAP,
        SAT,
        FAIL
    }

    /** Parses a type name. */
    static BitInteger parse(byte[] name) {
        boolean signed = name.length > 0 && name[0] == 'i';
        if (signed || (name.length > 0 && name[0] == 'u')) {
            long bits = Numbers.parseLongOr(Arrays.copyOfRange(name, 1, name.length), 0);
            if (bits >= 1 && bits <= (signed ? 64 : 63)) {
                return new BitInteger(signed, (int) bits);
            }
        }
        throw new CommandException(
                "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
    }

    // ---- reading and writing

    /** The integer that begins at bit {@code shift} of the window. */
    long read(byte[] window, int shift) {
        long high = ByteBuffer.wrap(window).getLong();
        return cut(high << shift | (window[8] & 0xFF) >>> (8 - shift));
    }

    /** Writes an integer at bit {@code shift} of the window. */
    void write(byte[] window, int shift, long value) {
        long mask = -1L << (64 - bits);
        long aligned = value << (64 - bits);
        ByteBuffer high = ByteBuffer.wrap(window);
        high.putLong(0, (high.getLong(0) & ~(mask >>> shift)) | aligned >>> shift);
        int rest = 8 - shift; // bits that do not fit in eight bytes go to the top of the ninth
        window[8] = (byte) ((window[8] & ~(mask << rest)) | aligned << rest);
    }

    /** Number of bytes of the window that the integer touches. */
    int bytes(int shift) {
        return (shift + bits + 7) >> 3;
    }

    /** The integer in the upper bits of a long. */
    private long cut(long aligned) {
        return signed ? aligned >> (64 - bits) : aligned >>> (64 - bits);
    }

    // ---- arithmetic

    /** Returns the sum with the overflow behavior applied, or empty if it overflows in FAIL mode. */
    OptionalLong sum(long value, long increment, Overflow overflow) {
        int side = side(value, increment);
        if (side == 0) {
            return OptionalLong.of(value + increment);
        }
        return switch (overflow) {
            case WRAP -> OptionalLong.of(cut((value + increment) << (64 - bits)));
            case SAT -> OptionalLong.of(side > 0 ? max() : min());
            case FAIL -> OptionalLong.empty();
        };
    }

    private long max() {
        return signed ? Long.MAX_VALUE >> (64 - bits) : -1L >>> (64 - bits);
    }

    private long min() {
        return signed ? Long.MIN_VALUE >> (64 - bits) : 0;
    }

    /** Returns 1 if the sum is above the range of the type, -1 if it is below, and otherwise 0. */
    private int side(long value, long increment) {
        if (bits == 64) {
            long sum = value + increment;
            boolean overflows = ((value ^ sum) & (increment ^ sum)) < 0;
            return overflows ? Long.signum(increment) : 0;
        }
        if (!signed && value < 0) {
            return 1; // a negative value counts as a very large unsigned one
        }
        // As in Redis, the difference wraps for a value near the smallest long, which then counts as too large.
        if (value > max() || increment > max() - value) {
            return 1;
        }
        return value < min() || increment < min() - value ? -1 : 0;
    }
}
