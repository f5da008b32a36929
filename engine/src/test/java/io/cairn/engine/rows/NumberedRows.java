package io.cairn.engine.rows;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Rows whose length and content follow from a number, so that a reader can recognize a mixture of two. */
public final class NumberedRows {
    private NumberedRows() {}

    /** Returns the row of a number. It spans two or three CPU cache lines. */
    public static byte[] row(long number) {
        ByteBuffer row = ByteBuffer.allocate(Long.BYTES * (16 - (int) (number % 4)));
        while (row.hasRemaining()) {
            row.putLong(number);
        }
        return row.array();
    }

    /** Returns "current" for the intact row of a number from {@code min} on, and otherwise "stale" or "torn". */
    public static String judge(byte[] row, long min) {
        long number = row.length < Long.BYTES ? -1 : ByteBuffer.wrap(row).getLong();
        if (number < 0 || !Arrays.equals(row, row(number))) {
            return "torn";
        }
        return number < min ? "stale" : "current";
    }
}
