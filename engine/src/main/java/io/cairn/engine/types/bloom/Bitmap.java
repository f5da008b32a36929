package io.cairn.engine.types.bloom;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.RowAccess;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The bits of a filter while a command works on them, packed or in {@linkplain BloomRows pages}. The pages in use are
 * kept here, and each modified one is put into the batch once.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Bitmap {
    private static final int PAGE_BITS = BloomRows.PAGE_BYTES * Byte.SIZE;

    private static final class Page {
        private byte[] bytes;
        private boolean isModified;

        Page(byte @Nullable [] stored) {
            bytes = stored == null ? BloomRows.ZEROS : stored;
        }
    }

    private final RowAccess rows;
    private final Map<Long, Page> pages = new HashMap<>();
    private byte @Nullable [] packed;
    private long version;

    /** Creates an empty bitmap. */
    Bitmap(RowAccess rows) {
        this.rows = rows;
        this.packed = new byte[0];
    }

    /** Opens the bitmap of a stored filter. */
    Bitmap(RowAccess rows, byte[] row, BloomHeader header) {
        this.rows = rows;
        this.packed = MetaRow.inRows(row) ? null : BloomRows.bitmap(row, header);
        this.version = MetaRow.inRows(row) ? MetaRow.version(row) : 0;
    }

    /** Appends zeros up to a length, and moves the bits into pages if they no longer fit into the meta row. */
    void extendTo(long bytes) {
        byte[] before = packed;
        if (before != null && bytes <= BloomRows.MAX_PACKED_BYTES) {
            packed = Arrays.copyOf(before, (int) bytes);
        } else if (before != null) {
            version = rows.newVersion();
            packed = null;
            write(0, before);
        }
    }

    /** Releases the pages in use, and reads those of the first {@code count} bits in parallel. This is only a hint. */
    void load(long[] bits, int count) {
        if (packed != null) {
            return;
        }
        flush();
        List<byte[]> keys = new ArrayList<>(count);
        List<Page> loading = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            Page page = new Page(null);
            if (pages.putIfAbsent(bits[i] / PAGE_BITS, page) == null) {
                keys.add(BloomRows.key(version, bits[i] / Byte.SIZE));
                loading.add(page);
            }
        }
        List<byte @Nullable []> stored = rows.getAll(keys);
        for (int i = 0; i < stored.size(); i++) {
            loading.get(i).bytes = Objects.requireNonNullElse(stored.get(i), BloomRows.ZEROS);
        }
    }

    boolean get(long bit) {
        byte[] all = packed;
        int value = all != null ? all[(int) (bit / Byte.SIZE)] : page(bit).bytes[inPage(bit)];
        return (value & mask(bit)) != 0;
    }

    void set(long bit) {
        if (packed != null) {
            packed[(int) (bit / Byte.SIZE)] |= mask(bit);
        } else if (!get(bit)) {
            Page page = page(bit);
            if (!page.isModified) {
                page.bytes = page.bytes.clone();
                page.isModified = true;
            }
            page.bytes[inPage(bit)] |= mask(bit);
        }
    }

    private Page page(long bit) {
        return pages.computeIfAbsent(
                bit / PAGE_BITS, number -> new Page(rows.get(Family.ROWS, BloomRows.key(version, bit / Byte.SIZE))));
    }

    private static int inPage(long bit) {
        return (int) (bit % PAGE_BITS) / Byte.SIZE;
    }

    private static byte mask(long bit) {
        return (byte) (1 << (int) (bit % Byte.SIZE));
    }

    /** Overwrites bytes. No page may be in use. */
    void write(long offset, byte[] bytes) {
        if (packed != null) {
            System.arraycopy(bytes, 0, packed, (int) offset, bytes.length);
            return;
        }
        long first = offset - offset % BloomRows.PAGE_BYTES;
        long end = offset + bytes.length;
        BitSet stored = storedPages(first, end);
        for (int number = 0; first + (long) number * BloomRows.PAGE_BYTES < end; number++) {
            long start = first + (long) number * BloomRows.PAGE_BYTES;
            long from = Math.max(start, offset);
            int length = (int) (Math.min(start + BloomRows.PAGE_BYTES, end) - from);
            byte[] key = BloomRows.key(version, start);
            byte[] before = length < BloomRows.PAGE_BYTES && stored.get(number) ? rows.get(Family.ROWS, key) : null;
            byte[] page = before == null ? new byte[BloomRows.PAGE_BYTES] : before.clone();
            System.arraycopy(bytes, (int) (from - offset), page, (int) (from - start), length);
            if (!BloomRows.isEmptyPage(page, 0)) {
                rows.put(Family.ROWS, key, page);
            } else if (stored.get(number)) {
                rows.delete(Family.ROWS, key);
            }
        }
    }

    /** Returns the numbers of the pages that exist in a range, counted from its first page. */
    private BitSet storedPages(long from, long to) {
        BitSet stored = new BitSet();
        byte[] end = BloomRows.key(version, to + BloomRows.PAGE_BYTES - 1);
        try (RowCursor cursor = rows.cursor(Family.ROWS, BloomRows.key(version, from), end)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                stored.set((int) ((BloomRows.offset(cursor.key()) - from) / BloomRows.PAGE_BYTES));
            }
        }
        return stored;
    }

    private void flush() {
        pages.forEach((number, page) -> {
            if (page.isModified) {
                rows.put(Family.ROWS, BloomRows.key(version, number * BloomRows.PAGE_BYTES), page.bytes);
            }
        });
        pages.clear();
    }

    /** Puts the modified pages into the batch, and returns the meta row. */
    byte[] store(BloomHeader header, long expireAtMillis) {
        flush();
        return packed != null
                ? BloomRows.packed(header, packed, expireAtMillis)
                : BloomRows.paged(header, version, expireAtMillis);
    }
}
