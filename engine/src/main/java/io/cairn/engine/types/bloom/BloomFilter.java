package io.cairn.engine.types.bloom;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.element.BatchElements;
import java.util.Arrays;
import java.util.List;

/**
 * A Bloom filter as one command reads and modifies it. Changes take effect with {@link #store}.
 *
 * <p>Items are processed in groups, whose pages are read in parallel. The result is the same as if each item were
 * processed in turn.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class BloomFilter {
    /** The maximum number of bits of one layer whose pages are on the heap together. */
    private static final int GROUP_BITS = 2048;

    /** A full layer has half of its bits set, so it takes about two to rule out an item. */
    private static final int READS_PER_FULL_LAYER = 2;

    private final CommandBatch batch;
    private final Bitmap bitmap;
    private final long expireAtMillis;
    private BloomHeader header;

    private BloomFilter(CommandBatch batch, BloomHeader header, Bitmap bitmap, long expireAtMillis) {
        this.batch = batch;
        this.header = header;
        this.bitmap = bitmap;
        this.expireAtMillis = expireAtMillis;
    }

    /** Opens a stored filter. */
    public static BloomFilter of(CommandBatch batch, byte[] row) {
        BloomHeader header = BloomRows.header(row);
        return new BloomFilter(batch, header, new Bitmap(batch.rows(), row, header), MetaRow.expireAtMillis(row));
    }

    /** Creates a filter whose bits are all zeros, in constant time. */
    public static BloomFilter create(CommandBatch batch, BloomHeader header) {
        BloomFilter filter = new BloomFilter(batch, header, new Bitmap(batch.rows()), MetaRow.NO_EXPIRY);
        filter.header(header);
        return filter;
    }

    /** Returns the current header. */
    public BloomHeader header() {
        return header;
    }

    /** Replaces the header with one that {@linkplain BloomHeader#continues continues} it. */
    public void header(BloomHeader next) {
        header = next;
        bitmap.extendTo(next.bytes());
    }

    /** Returns for each item whether it may have been added. */
    public boolean[] contains(List<byte[]> items) {
        expect(items);
        boolean[] found = new boolean[items.size()];
        for (int from = 0; from < items.size(); ) {
            ItemHash[] group = group(items, from);
            System.arraycopy(find(group, header.layers().size()), 0, found, from, group.length);
            from += group.length;
        }
        return found;
    }

    /**
     * Adds items, and returns for each whether it was new. The result ends before the first new item for which the
     * filter has no room and cannot grow.
     */
    public boolean[] add(List<byte[]> items) {
        expect(items);
        boolean[] added = new boolean[items.size()];
        for (int from = 0; from < items.size(); ) {
            ItemHash[] group = group(items, from);
            int open = header.layers().size() - 1; // the layers before it no longer change
            boolean[] found = find(group, open);
            load(group, found, open, 0, header.last().hashes());
            for (int i = 0; i < group.length; i++, from++) {
                added[from] = !found[i] && !isInLayersFrom(open, group[i]);
                if (added[from] && !insert(group[i])) {
                    return Arrays.copyOf(added, from);
                }
            }
        }
        return added;
    }

    private void expect(List<byte[]> items) {
        long readsPerItem =
                header.last().hashes() + READS_PER_FULL_LAYER * (header.layers().size() - 1L);
        batch.needs().expectRows(items.size() * readsPerItem);
    }

    private ItemHash[] group(List<byte[]> items, int from) {
        int maxHashes = 1;
        for (BloomLayer layer : header.layers()) {
            maxHashes = Math.max(maxHashes, layer.hashes());
        }
        ItemHash[] group = new ItemHash[Math.min(items.size() - from, GROUP_BITS / maxHashes)];
        Arrays.setAll(group, i -> ItemHash.of(items.get(from + i), header.hashBits()));
        return group;
    }

    /**
     * Returns which items are in one of the first layers. Most absent items are ruled out by their first bits, so each
     * round tests only one more bit than all earlier rounds together.
     */
    private boolean[] find(ItemHash[] items, int layers) {
        boolean[] found = new boolean[items.length];
        for (int layer = layers - 1; layer >= 0; layer--) {
            int hashes = header.layers().get(layer).hashes();
            boolean[] isDecided = found.clone();
            for (int from = 0; from < hashes; from = 2 * from + 1) {
                int to = Math.min(hashes, 2 * from + 1);
                if (!load(items, isDecided, layer, from, to)) {
                    break;
                }
                for (int i = 0; i < items.length; i++) {
                    isDecided[i] = isDecided[i] || !hasBits(items[i], layer, from, to);
                    found[i] |= !isDecided[i] && to == hashes;
                }
            }
        }
        return found;
    }

    /** Loads a range of the bits of all items that are not skipped. Returns false if there are none. */
    private boolean load(ItemHash[] items, boolean[] isSkipped, int layer, int from, int to) {
        BloomLayer parameters = header.layers().get(layer);
        long start = header.start(layer) * Byte.SIZE;
        long[] bits = new long[items.length * (to - from)];
        int count = 0;
        for (int i = 0; i < items.length; i++) {
            for (int index = from; index < to && !isSkipped[i]; index++) {
                bits[count++] = start + parameters.position(items[i], index);
            }
        }
        bitmap.load(bits, count);
        return count > 0;
    }

    private boolean hasBits(ItemHash item, int layer, int from, int to) {
        BloomLayer parameters = header.layers().get(layer);
        long start = header.start(layer) * Byte.SIZE;
        for (int index = from; index < to; index++) {
            if (!bitmap.get(start + parameters.position(item, index))) {
                return false;
            }
        }
        return true;
    }

    private boolean isInLayersFrom(int first, ItemHash item) {
        for (int layer = header.layers().size() - 1; layer >= first; layer--) {
            if (hasBits(item, layer, 0, header.layers().get(layer).hashes())) {
                return true;
            }
        }
        return false;
    }

    /** Adds an item that is in no layer. Returns false if there is no room for it. */
    private boolean insert(ItemHash item) {
        if (header.last().isFull()) {
            BloomHeader grown = header.grown();
            if (grown == null) {
                return false;
            }
            header(grown);
        }
        BloomLayer last = header.last();
        long start = (header.bytes() - last.bytes()) * Byte.SIZE;
        for (int index = 0; index < last.hashes(); index++) {
            bitmap.set(start + last.position(item, index));
        }
        header = header.withOneMoreItem();
        return true;
    }

    /** Overwrites a range of the bitmap, which must lie within it. */
    public void write(long offset, byte[] bytes) {
        batch.needs().expectRows(bytes.length / BloomRows.PAGE_BYTES);
        bitmap.write(offset, bytes);
    }

    /** Returns a range of the bitmap of a stored filter, which must lie within it. */
    public static byte[] read(CommandBatch batch, byte[] row, long offset, int length) {
        batch.needs().requireHeap(length);
        batch.needs().expectRows(length / BloomRows.PAGE_BYTES);
        byte[] bytes = new byte[length];
        try (BitmapReader reader = new BitmapReader(row, new BatchElements(batch))) {
            reader.read(offset, bytes, 0, length);
        }
        return bytes;
    }

    /** Stores the filter under a key. */
    public void store(int db, byte[] key) {
        batch.set(db, key, bitmap.store(header, expireAtMillis));
    }
}
