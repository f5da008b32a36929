package io.cairn.engine.rows;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A forward scan that continues behind corrupt blocks, and reports the key ranges that it has left out.
 *
 * <p>RocksDB does not tell which keys a corrupt block covers. The scan treats keys as numbers, and searches for the
 * nearest one at which a seek succeeds: first with growing steps, and then by bisection. A reported range has all rows
 * that were left out, and may include intact ones from other files.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class SkippingCursor implements AutoCloseable {
    /** The search distinguishes keys by at most this many bytes. */
    private static final int WIDTH_MAX = 256;

    private static final int STEP_BITS = 4;

    private final Function<byte[], RowCursor> opener;
    private final byte[] to;
    private final BiConsumer<byte[], byte[]> skipped;
    private @Nullable RowCursor cursor;

    /**
     * Starts a scan at its first readable row.
     *
     * @param opener opens a cursor from a key to {@code to}
     * @param skipped receives the start (inclusive) and the end (exclusive) of each unreadable range
     */
    public SkippingCursor(
            Function<byte[], RowCursor> opener, byte[] from, byte[] to, BiConsumer<byte[], byte[]> skipped) {
        this.opener = opener;
        this.to = to;
        this.skipped = skipped;
        resume(from);
    }

    /** Starts a scan of a view that reads from disk, for work that can do without the unreadable rows. */
    public static SkippingCursor over(RowView view, Family family, byte[] from, byte[] to) {
        return new SkippingCursor(start -> view.cursor(family, start, to, ReadOptions.DISK), from, to, (low, high) -> {
            // The store has recorded the corruption.
        });
    }

    /** Whether the scan is at a row. */
    public boolean valid() {
        return cursor != null && cursor.valid();
    }

    /** The key of the current row. */
    public byte[] key() {
        return current().key();
    }

    /** The current row. */
    public byte[] value() {
        return current().value();
    }

    /** The current meta row or its head. */
    public byte[] head() {
        return current().head();
    }

    /** The length of the current row. */
    public int valueBytes() {
        return current().valueBytes();
    }

    /** Moves to the next readable row. */
    public void next() {
        byte[] last = key();
        try {
            current().next();
        } catch (CorruptStoreException e) {
            resume(Arrays.copyOf(last, last.length + 1));
        }
    }

    private RowCursor current() {
        if (cursor == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return cursor;
    }

    private void resume(byte[] from) {
        if (tryOpen(from)) {
            return;
        }
        int width = Math.min(WIDTH_MAX, from.length + Long.BYTES);
        BigInteger start = new BigInteger(1, Arrays.copyOf(from, width));
        BigInteger failing = start;
        BigInteger readable = start.add(BigInteger.ONE);
        for (int bits = STEP_BITS; !tryOpen(key(readable, width)); bits += STEP_BITS) {
            failing = readable;
            readable = start.add(BigInteger.ONE.shiftLeft(bits));
        }
        byte[] end = key(readable, width);
        while (readable.subtract(failing).compareTo(BigInteger.ONE) > 0) {
            BigInteger middle = readable.add(failing).shiftRight(1);
            if (tryOpen(key(middle, width))) {
                readable = middle;
                end = key(middle, width);
            } else {
                failing = middle;
            }
        }
        skipped.accept(from, end);
        resume(end);
    }

    /** Returns the lowest key with the given number, or the end of the scan if that is lower. */
    private byte[] key(BigInteger number, int width) {
        if (number.bitLength() > width * Byte.SIZE) {
            return to;
        }
        byte[] signed = number.setBit(width * Byte.SIZE).toByteArray(); // the leading bit preserves leading zeros
        int end = signed.length;
        while (end > 1 && signed[end - 1] == 0) {
            end--;
        }
        byte[] key = Arrays.copyOfRange(signed, 1, end);
        return Arrays.compareUnsigned(key, to) < 0 ? key : to;
    }

    /** Moves to the first row at or after a key. Returns false if that needs a corrupt block. */
    private boolean tryOpen(byte[] from) {
        close();
        if (Arrays.compareUnsigned(from, to) >= 0) {
            return true;
        }
        try {
            cursor = opener.apply(from);
            cursor.seekToFirst();
            return true;
        } catch (RuntimeException e) {
            close();
            if (e instanceof CorruptStoreException) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        RowCursor open = cursor;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }
}
