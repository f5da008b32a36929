package io.cairn.server.command.strings;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * BITCOUNT and BITPOS over the bits {@code first} to {@code last}, both within the value. A large value is scanned
 * chunk by chunk.
 *
 * <p><i>Immutable.</i>
 */
record BitSearch(long first, long last) {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final Reply NOT_FOUND = Reply.integer(-1);

    static Reply bitcount(Call call) {
        if (call.count() > 5) {
            throw CommandException.syntax();
        }
        long start = call.count() > 2 ? call.integer(2) : 0;
        long end = call.count() > 3 ? call.integer(3) : -1; // Valkey allows a start without an end
        boolean inBits = call.count() == 5 && isInBits(call, 4);
        byte[] row = call.read(1, ValueType.STRING);
        if (row == null || (start < 0 && end < 0 && start > end)) {
            return Reply.ZERO;
        }
        BitSearch range = of(Strings.length(row), start, end, inBits);
        return range.isEmpty() ? Reply.ZERO : Reply.integer(range.count(call.batch(), row));
    }

    static Reply bitpos(Call call) {
        long bit = call.integer(2);
        if (bit != 0 && bit != 1) {
            throw new CommandException("ERR The bit argument must be 1 or 0.");
        }
        if (call.count() > 6) {
            throw CommandException.syntax();
        }
        long start = call.count() > 3 ? call.integer(3) : 0;
        boolean inBits = call.count() == 6 && isInBits(call, 5);
        boolean endGiven = call.count() > 4;
        long end = endGiven ? call.integer(4) : -1;
        byte[] row = call.read(1, ValueType.STRING);
        if (row == null) {
            return bit == 1 ? NOT_FOUND : Reply.ZERO;
        }
        BitSearch range = of(Strings.length(row), start, end, inBits);
        if (range.isEmpty()) {
            return NOT_FOUND;
        }
        long found = range.find(call.batch(), row, bit == 1);
        // Without an explicit end, the value is treated as padded with zeros.
        return Reply.integer(found < 0 && bit == 0 && !endGiven ? range.last + 1 : found);
    }

    private static boolean isInBits(Call call, int index) {
        if (call.is(index, "bit")) {
            return true;
        }
        if (call.is(index, "byte")) {
            return false;
        }
        throw CommandException.syntax();
    }

    /** Converts a client's range in bits or bytes, in which negative numbers count from the end. */
    private static BitSearch of(long lengthBytes, long start, long end, boolean inBits) {
        long length = inBits ? lengthBytes * 8 : lengthBytes;
        long from = Math.max(start < 0 ? length + start : start, 0);
        long to = Math.min(Math.max(end < 0 ? length + end : end, 0), length - 1);
        if (from > to) {
            return new BitSearch(0, -1);
        }
        return inBits ? new BitSearch(from, to) : new BitSearch(from * 8, to * 8 + 7);
    }

    private boolean isEmpty() {
        return first > last;
    }

    // ---- count

    private long count(CommandBatch batch, byte[] row) {
        long[] count = {0};
        Strings.scan(batch, row, first >> 3, (last >> 3) + 1, (offset, bytes, from, to) -> {
            count[0] += ones(bytes, from, to);
            return true;
        });
        // Whole bytes were counted, so subtract the bits of the first and last byte that are outside the range.
        int head = Strings.readRange(batch, row, first >> 3, 1)[0] & ~headMask();
        int tail = Strings.readRange(batch, row, last >> 3, 1)[0] & ~tailMask();
        return count[0] - Integer.bitCount(head & 0xFF) - Integer.bitCount(tail & 0xFF);
    }

    private int headMask() {
        return 0xFF >>> (int) (first & 7);
    }

    private int tailMask() {
        return 0xFF << (7 - (int) (last & 7));
    }

    static long ones(byte[] bytes, int from, int to) {
        int ones = 0; // a part has at most 64 KiB, and a sum of ints is vectorized
        int words = (to - from) / Long.BYTES;
        for (int i = 0; i < words; i++) {
            ones += Long.bitCount((long) LONGS.get(bytes, from + i * Long.BYTES));
        }
        for (int at = from + words * Long.BYTES; at < to; at++) {
            ones += Integer.bitCount(bytes[at] & 0xFF);
        }
        return ones;
    }

    // ---- find

    /** The position of the first bit with the given state, or -1. */
    private long find(CommandBatch batch, byte[] row, boolean set) {
        long[] next = {first >> 3};
        long[] found = {-1};
        Strings.scan(batch, row, first >> 3, (last >> 3) + 1, (offset, bytes, from, to) -> {
            if (!set && offset > next[0]) {
                return false; // a missing chunk reads as zeros
            }
            found[0] = findIn(offset, bytes, from, to, set);
            next[0] = offset + to - from;
            return found[0] < 0;
        });
        boolean gap = !set && found[0] < 0 && next[0] <= last >> 3;
        return gap ? Math.max(next[0] * 8, first) : found[0];
    }

    private long findIn(long offset, byte[] bytes, int from, int to, boolean set) {
        long uninteresting = set ? 0 : -1;
        int at = from;
        while (at < to) {
            if (at + Long.BYTES <= to && (long) LONGS.get(bytes, at) == uninteresting) {
                at += Long.BYTES;
                continue;
            }
            long position = offset + at - from;
            int candidates = (set ? bytes[at] : ~bytes[at]) & 0xFF;
            candidates &= position == first >> 3 ? headMask() : 0xFF;
            candidates &= position == last >> 3 ? tailMask() : 0xFF;
            if (candidates != 0) {
                return position * 8 + Integer.numberOfLeadingZeros(candidates) - 24;
            }
            at++;
        }
        return -1;
    }
}
