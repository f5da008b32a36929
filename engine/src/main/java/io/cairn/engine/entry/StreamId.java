package io.cairn.engine.entry;

import java.nio.charset.StandardCharsets;

/**
 * The ID of a stream entry: milliseconds and a sequence number, both unsigned 64-bit integers.
 *
 * <p><i>Immutable.</i>
 */
public record StreamId(long millis, long sequence) implements Comparable<StreamId> {
    /** The ID 0-0, which precedes every entry and also means "none". */
    public static final StreamId ZERO = new StreamId(0, 0);

    /** The greatest possible ID. */
    public static final StreamId LAST = new StreamId(-1, -1);

    @Override
    public int compareTo(StreamId other) {
        int order = Long.compareUnsigned(millis, other.millis);
        return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
    }

    /** Returns whether this ID is less than the other. */
    public boolean isBefore(StreamId other) {
        return compareTo(other) < 0;
    }

    /** Returns whether this ID is greater than the other. */
    public boolean isAfter(StreamId other) {
        return compareTo(other) > 0;
    }

    /** Returns whether this is {@link #ZERO}. */
    public boolean isZero() {
        return (millis | sequence) == 0;
    }

    /** Returns whether this is {@link #LAST}. */
    public boolean isLast() {
        return (millis & sequence) == -1;
    }

    /** Returns the next ID, wrapping from {@link #LAST} to {@link #ZERO}. */
    public StreamId next() {
        return new StreamId(sequence == -1 ? millis + 1 : millis, sequence + 1);
    }

    /** Returns the previous ID, wrapping from {@link #ZERO} to {@link #LAST}. */
    public StreamId previous() {
        return new StreamId(sequence == 0 ? millis - 1 : millis, sequence - 1);
    }

    /** Returns {@code millis-sequence} as ASCII bytes. */
    public byte[] text() {
        return toString().getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public String toString() {
        return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
    }
}
