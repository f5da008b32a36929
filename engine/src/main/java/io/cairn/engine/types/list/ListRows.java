package io.cairn.engine.types.list;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.Slices;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.ElementRows;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A list stored in rows of 32 positions each (see {@link Lists} for the layout). Operations read and change the rows
 * immediately, and {@link #row()} returns the matching meta row.
 *
 * <p>A pop leaves its block unchanged until the block's last item is removed.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ListRows {
    private static final int HEAD = 8;
    private static final int COUNT = 16;
    private static final int PAYLOAD = 24;
    private static final int BLOCKS_OF_SHORT_SEARCH = 8;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final CommandBatch batch;
    private final long version;
    private final long expireAtMillis;
    private long head;
    private long count;

    ListRows(CommandBatch batch, byte[] row) {
        this(
                batch,
                MetaRow.version(row),
                MetaRow.expireAtMillis(row),
                MetaRow.payloadLong(row, HEAD),
                MetaRow.payloadLong(row, COUNT));
    }

    private ListRows(CommandBatch batch, long version, long expireAtMillis, long head, long count) {
        this.batch = batch;
        this.version = version;
        this.expireAtMillis = expireAtMillis;
        this.head = head;
        this.count = count;
    }

    static long head(byte[] row) {
        return MetaRow.payloadLong(row, HEAD);
    }

    static ListRows create(CommandBatch batch, long expireAtMillis) {
        return new ListRows(batch, batch.rows().newVersionOfElements(), expireAtMillis, 0, 0);
    }

    static long count(byte[] row) {
        return MetaRow.payloadLong(row, COUNT);
    }

    static byte[] row(long version, long expireAtMillis, long head, long count) {
        byte[] row = MetaRow.allocate(ValueType.LIST, Encoding.QUICKLIST, true, expireAtMillis, PAYLOAD);
        MetaRow.payloadLong(row, 0, version);
        MetaRow.payloadLong(row, HEAD, head);
        MetaRow.payloadLong(row, COUNT, count);
        return row;
    }

    /** Key of a block. */
    static byte[] key(long version, long number) {
        byte[] key = new byte[ListBlocks.KEY_BYTES];
        LONG.set(key, 0, version);
        LONG.set(key, Long.BYTES, number ^ Long.MIN_VALUE);
        return key;
    }

    /** Returns the key of an item stored in its own row, which sorts directly after its block. */
    static byte[] outsideKey(long version, long position) {
        byte[] key = new byte[ListBlocks.KEY_BYTES + 1];
        LONG.set(key, 0, version);
        LONG.set(key, Long.BYTES, ListBlock.number(position) ^ Long.MIN_VALUE);
        key[ListBlocks.KEY_BYTES] = (byte) ListBlock.slot(position);
        return key;
    }

    byte[] row() {
        return row(version, expireAtMillis, head, count);
    }

    long count() {
        return count;
    }

    /** Pushes items one after another, so that the last one ends up outermost. */
    void push(boolean atHead, List<byte[]> items) {
        if (items.size() == 1) {
            push(atHead, items.get(0));
            return;
        }
        List<byte[]> inOrder = new ArrayList<>(items);
        long start = head + count;
        if (atHead) {
            Collections.reverse(inOrder);
            start = head - items.size();
        }
        write(start, inOrder, atHead ? start : head, count + items.size());
    }

    private void push(boolean atHead, byte[] item) {
        long position = atHead ? head - 1 : head + count;
        long number = ListBlock.number(position);
        boolean known = ListBlock.number(atHead ? head : position - 1) == number;
        byte[] before = known ? block(number) : null;
        byte @Nullable [] inline = ListBlock.fits(item) ? item : null;
        put(number, before == null, ListBlock.pushed(before, atHead, ListBlock.slot(position), inline));
        if (inline == null) {
            batch.rows().put(Family.ROWS, outsideKey(version, position), item);
        }
        head = atHead ? position : head;
        count++;
    }

    byte[] pop(boolean atHead) {
        long position = atHead ? head : head + count - 1;
        byte[] item = takeInOrder(position, atHead);
        if (atHead) {
            head++;
        }
        count--;
        if (ListBlock.slot(atHead ? position + 1 : position) == 0) {
            batch.rows().delete(Family.ROWS, key(version, ListBlock.number(position)));
        }
        return item;
    }

    /**
     * Pops an item and gives a read-ahead hint once per block and on a cache miss, because more pops usually follow.
     * The first pop to reach a block is often followed by others that empty it in the same batch.
     */
    private byte[] takeInOrder(long position, boolean atHead) {
        boolean isFirst = ListBlock.slot(atHead ? position : position + 1) == 0;
        if (isFirst) {
            reading(position, atHead, false);
        }
        try {
            return isFirst && batch.mode().isStreaming() ? takeReplayed(position, atHead) : take(position, isFirst);
        } catch (WouldBlockException e) {
            reading(position, atHead, true);
            throw e;
        }
    }

    /** A replay waits for the disk instead of failing, and its dry runs cannot see past the pops before them. */
    private byte[] takeReplayed(long position, boolean atHead) {
        DiskReads.OfThread reads = DiskReads.ofThread();
        long before = reads.count();
        byte[] item = take(position, true);
        if (reads.count() > before) {
            reading(position, atHead, true);
        }
        return item;
    }

    private void reading(long position, boolean forward, boolean missed) {
        batch.rows()
                .reading(
                        Family.ROWS,
                        key(version, ListBlock.number(position)),
                        key(version, ListBlock.number(forward ? head + count - 1 : head)),
                        missed);
    }

    private byte[] take(long position, boolean passing) {
        ListBlock block = at(new ListBlock(block(ListBlock.number(position), passing)), position);
        if (!block.isOutside()) {
            return block.copy();
        }
        byte[] item = outside(position);
        batch.rows().delete(Family.ROWS, outsideKey(version, position));
        return item;
    }

    byte[] get(long index) {
        ListBlock block = seek(head + index);
        return block.isOutside() ? outside(head + index) : block.copy();
    }

    private ListBlock seek(long position) {
        return at(new ListBlock(block(ListBlock.number(position))), position);
    }

    private byte[] block(long number) {
        return block(number, false);
    }

    private byte[] block(long number, boolean passing) {
        byte[] block = batch.rows().getAndKeep(key(version, number), passing);
        if (block == null) {
            throw missing(version, ListBlock.position(number));
        }
        return block;
    }

    void put(long index, byte[] item) {
        write(head + index, List.of(item), head, count);
    }

    /** Visits the items in one row whose positions are in {@code [from, to)}, which must lie within the list. */
    void visitRow(byte[] key, long from, long to, BiConsumer<Long, byte[]> visitor) {
        long number = ByteBuffer.wrap(key).getLong(Long.BYTES) ^ Long.MIN_VALUE;
        long start = ListBlock.position(number);
        if (key.length > ListBlocks.KEY_BYTES) {
            long position = start + key[ListBlocks.KEY_BYTES];
            byte[] item =
                    position < from || position >= to ? null : batch.rows().get(Family.ROWS, key);
            if (item != null) {
                visitor.accept(position, item);
            }
            return;
        }
        long first = Math.max(from, start);
        long end = Math.min(to, start + ListBlock.SLOTS);
        ListBlock block = first < end ? new ListBlock(block(number)) : null;
        for (long position = first; block != null && position < end; position++) {
            if (!at(block, position).isOutside()) {
                visitor.accept(position, block.copy());
            }
        }
    }

    void visit(long from, long to, ItemVisitor visitor) {
        try (ListBlocks blocks = blocks(head + from, head + to, false)) {
            while (blocks.next()) {
                ListBlock block = blocks.block();
                for (long position = blocks.first(); position <= blocks.last(); position++) {
                    visitItem(block, position, visitor);
                }
            }
        }
    }

    private void visitItem(ListBlock block, long position, ItemVisitor visitor) {
        at(block, position);
        if (block.isOutside()) {
            byte[] item = outside(position);
            visitor.visit(item, 0, item.length);
        } else {
            visitor.visit(block.bytes(), block.start(), block.end());
        }
    }

    private ListBlocks blocks(long from, long to, boolean backward) {
        return new ListBlocks(
                BatchElements.keeping(batch),
                version,
                from,
                to,
                backward,
                to - from > ListBlock.SLOTS && batch.rows().isCached(version));
    }

    void trim(long from, long to) {
        drop(head, head + from - 1, head + from, head + to);
        drop(head + to + 1, head + count - 1, head + from, head + to);
        head += from;
        count = to - from + 1;
    }

    /**
     * Deletes the rows of positions that are removed from the list. A block is deleted only if none of its positions
     * remain.
     */
    private void drop(long from, long to, long keptFrom, long keptTo) {
        Slices slices = new Slices(batch);
        for (long next = from; next <= to; slices.next()) {
            try (ListBlocks blocks = blocks(next, to, false)) {
                while (!slices.isFull() && blocks.next()) {
                    ListBlock block = blocks.block();
                    for (; next <= blocks.last(); next++) {
                        if (block.seek(ListBlock.slot(next)) && block.isOutside()) {
                            batch.rows().delete(Family.ROWS, outsideKey(version, next));
                            slices.add(0);
                        }
                    }
                    long number = ListBlock.number(blocks.first());
                    if (ListBlock.number(keptFrom) > number || ListBlock.number(keptTo) < number) {
                        batch.rows().delete(Family.ROWS, key(version, number));
                        slices.add(0);
                    }
                }
            }
        }
    }

    /** Inserts an item, and moves the shorter side outwards. */
    void insert(long index, byte[] item) {
        boolean atHead = index <= count / 2;
        push(atHead, ElementRows.NOTHING);
        if (atHead) {
            move(head + 1, head, index, 1, (position, moved) -> true);
        } else {
            move(head + count - 2, head + count - 1, count - 1 - index, -1, (position, moved) -> true);
        }
        put(index, item);
    }

    /** Removes up to {@code limit} equal items, closes the gaps from the shorter side, and returns their number. */
    long remove(byte[] item, boolean fromTail, long limit) {
        LongSummaryStatistics found = new LongSummaryStatistics();
        search(item, fromTail, Long.MAX_VALUE, index -> {
            found.accept(head + index);
            return found.getCount() < limit;
        });
        long removed = found.getCount();
        long first = found.getMin();
        long last = found.getMax();
        Filter stays = (position, moved) -> position < first || position > last || !Arrays.equals(moved, item);
        if (removed == 0 || removed == count) {
            count -= removed; // the rows of an empty list are garbage
        } else if (last - head < head + count - 1 - first) {
            move(last - 1, last, last - head, -1, stays);
            trim(removed, count - 1);
        } else {
            move(first + 1, first, head + count - 1 - first, 1, stays);
            trim(0, count - 1 - removed);
        }
        return removed;
    }

    /** Selects the items that are moved. */
    private interface Filter {
        boolean keeps(long position, byte[] item);
    }

    /**
     * Reads {@code length} items from one position on, and writes those that the filter keeps from another position on.
     *
     * @param step 1 if both positions ascend, or -1; the target must lie behind the source in that direction
     */
    private void move(long source, long target, long length, int step, Filter filter) {
        Slices slices = new Slices(batch);
        long end = source + step * length;
        for (long from = source, to = target; from != end; slices.next()) {
            List<byte[]> items = new ArrayList<>();
            try (ListBlocks blocks = step > 0 ? blocks(from, end - 1, false) : blocks(end + 1, from, true)) {
                while (!slices.isFull() && blocks.next()) {
                    byte[] @Nullable [] inline = inlineItems(blocks);
                    for (; from >= blocks.first() && from <= blocks.last() && !slices.isFull(); from += step) {
                        byte[] known = inline[ListBlock.slot(from)];
                        byte[] item = known == null ? outside(from) : known;
                        slices.addMoved(item.length);
                        if (filter.keeps(from, item)) {
                            items.add(item);
                        }
                    }
                }
            }
            if (step < 0) {
                Collections.reverse(items);
            }
            if (!items.isEmpty()) {
                write(step > 0 ? to : to - items.size() + 1, items, head, count);
            }
            to += (long) step * items.size();
        }
    }

    /** Returns the items of the current block by slot, without those that have their own rows. */
    private byte[] @Nullable [] inlineItems(ListBlocks blocks) {
        byte[] @Nullable [] items = new byte[ListBlock.SLOTS][];
        ListBlock block = blocks.block();
        for (long position = blocks.first(); position <= blocks.last(); position++) {
            if (!at(block, position).isOutside()) {
                items[ListBlock.slot(position)] = block.copy();
            }
        }
        return items;
    }

    /**
     * Writes items at consecutive positions and sets the list's new extent.
     *
     * @param start the position of the first item; the items must lie within the new extent and adjoin or overlap the
     *     old one
     */
    private void write(long start, List<byte[]> items, long newHead, long newCount) {
        long oldHead = head;
        long oldEnd = head + count;
        long end = start + items.size();
        head = newHead;
        count = newCount;
        for (long number = ListBlock.number(start); ListBlock.position(number) < end; number++) {
            long blockStart = ListBlock.position(number);
            long blockEnd = blockStart + ListBlock.SLOTS;
            boolean known = blockEnd > oldHead && blockStart < oldEnd;
            ListBlock before = known ? new ListBlock(block(number)) : null;
            long from = Math.max(blockStart, newHead);
            long to = Math.min(blockEnd, newHead + newCount);
            ListBlock.Writer writer =
                    new ListBlock.Writer(ListBlock.slot(from), expectedBytes(before, items, start, from, to));
            for (long position = from; position < to; position++) {
                boolean isOld = position >= oldHead && position < oldEnd;
                ListBlock old = isOld ? at(before, position) : null;
                if (position >= start && position < end) {
                    put(writer, position, items.get((int) (position - start)), old != null && old.isOutside());
                } else if (old == null || old.isOutside()) {
                    writer.outside();
                } else {
                    writer.inline(old.bytes(), old.start(), old.end());
                }
            }
            put(number, before == null, writer.block());
        }
    }

    /**
     * A block that the list has just grown into is always new, because blocks are deleted when the list leaves them.
     */
    private void put(long number, boolean isNew, byte[] block) {
        if (isNew) {
            batch.rows().putNew(Family.ROWS, key(version, number), block);
        } else {
            batch.rows().put(Family.ROWS, key(version, number), block);
        }
    }

    private ListBlock at(@Nullable ListBlock block, long position) {
        if (block == null || !block.seek(ListBlock.slot(position))) {
            throw missing(version, position);
        }
        return block;
    }

    private static int expectedBytes(
            @Nullable ListBlock before, List<byte[]> items, long start, long blockFrom, long blockTo) {
        int bytes = before == null ? 0 : before.bytes().length;
        long to = Math.min(blockTo, start + items.size());
        for (long position = Math.max(blockFrom, start); position < to; position++) {
            byte[] item = items.get((int) (position - start));
            bytes += ListBlock.fits(item) ? ListBlock.Writer.bytes(item) : 1;
        }
        return bytes;
    }

    private void put(ListBlock.Writer writer, long position, byte[] item, boolean wasOutside) {
        if (ListBlock.fits(item)) {
            writer.inline(item, 0, item.length);
            if (wasOutside) {
                batch.rows().delete(Family.ROWS, outsideKey(version, position));
            }
        } else {
            writer.outside();
            batch.rows().put(Family.ROWS, outsideKey(version, position), item);
        }
    }

    /** Passes the index of each equal item to {@code wantsMore}, until that returns false. */
    void search(byte[] item, boolean fromTail, long compareMax, LongPredicate wantsMore) {
        long compared = Math.min(count, compareMax);
        long from = head + (fromTail ? count - compared : 0);
        int searched = 0;
        boolean[] equal = new boolean[ListBlock.SLOTS];
        try (ListBlocks blocks = blocks(from, from + compared - 1, fromTail)) {
            while (blocks.next()) {
                ListBlock block = blocks.block();
                if (++searched == BLOCKS_OF_SHORT_SEARCH && !ListBlock.fits(item)) {
                    batch.needs().expectRows(compared); // long items have a row each
                }
                long first = blocks.first();
                int slots = (int) (blocks.last() - first) + 1;
                BitSet differing = !ListBlock.fits(item) && at(block, first).isOutside()
                        ? knownToDiffer(first, slots, item)
                        : null;
                for (int i = 0; i < slots; i++) {
                    equal[i] = (differing == null || !differing.get(i)) && equals(block, first + i, item);
                }
                for (int i = 0; i < slots; i++) {
                    int slot = fromTail ? slots - 1 - i : i;
                    if (equal[slot] && !wantsMore.test(first + slot - head)) {
                        return;
                    }
                }
            }
        }
    }

    /** Compares the items of a block in the row cache. That pays if they are long, which the first one suggests. */
    private BitSet knownToDiffer(long first, int slots, byte[] item) {
        byte[][] keys = new byte[slots][];
        Arrays.setAll(keys, i -> outsideKey(version, first + i));
        return batch.rows().knownToDiffer(keys, item);
    }

    private boolean equals(ListBlock block, long position, byte[] item) {
        at(block, position);
        if (block.isOutside()) {
            long heldBytes = batch.needs().heldBytes();
            boolean isEqual = !ListBlock.fits(item) && Arrays.equals(item, outside(position));
            batch.needs().heldBytes(heldBytes); // a large item is not kept
            return isEqual;
        }
        return block.is(item);
    }

    static void drain(byte[] row, RowView view, EntrySink sink) throws IOException {
        long version = MetaRow.version(row);
        long head = MetaRow.payloadLong(row, HEAD);
        try (ListBlocks blocks = new ListBlocks(view, version, head, head + count(row) - 1, false, false)) {
            while (blocks.next()) {
                ListBlock block = blocks.block();
                for (long position = blocks.first(); position <= blocks.last(); position++) {
                    if (!block.seek(ListBlock.slot(position))) {
                        throw missing(version, position);
                    }
                    sink.element(
                            block.isOutside()
                                    ? outside(
                                            view.get(Family.ROWS, outsideKey(version, position), ReadMode.DISK),
                                            version,
                                            position)
                                    : block.copy());
                }
            }
        }
    }

    private byte[] outside(long position) {
        return outside(batch.rows().get(Family.ROWS, outsideKey(version, position)), version, position);
    }

    private static byte[] outside(byte @Nullable [] item, long version, long position) {
        if (item == null) {
            throw missing(version, position);
        }
        return item;
    }

    static StorageException missing(long version, long position) {
        return new StorageException("list of version " + version + " has no item at position " + position);
    }
}
