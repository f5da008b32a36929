package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.sst.BlockCursor;
import io.cairn.engine.rows.sst.BlockHandle;
import io.cairn.engine.rows.sst.FilterHash;
import io.cairn.engine.rows.sst.SstFilter;
import io.cairn.engine.rows.sst.SstLayout;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows of one {@link KeyLookup} in the SST files, as a state machine that stops at each block that it needs. It
 * visits the sorted runs from the newest to the oldest. The first entry for the key is the result, so it compares no sequence numbers.
 *
 * <p>It declines its key at a failed checksum, an I/O error, a vanished file, a range tombstone, an unknown format or
 * compression, or a data block above 40 KiB.
 *
 * <p><i>Confined to the thread that performs its reads.</i>
 */
final class PointLookup {
    /** A shorter row is smaller than the row cache's overhead per row, so its block is worth caching. */
    private static final int SHORT_ROW_BYTES = 48;

    /** The blocks of a file, in the order in which they are searched. */
    private enum Stage {
        FILTER_PARTITIONS,
        FILTER,
        INDEX_PARTITIONS,
        INDEX,
        ROWS
    }

    /** What the search of a block has shown. */
    private enum Finding {
        NOT_IN_FILE,
        MAYBE_IN_FILE,
        IN_TARGET,
        ROW,
        UNKNOWN
    }

    private final KeyLookup key;
    private final PointBatch batch;
    private final byte[] fullKey;
    private final long hash;
    private int run;
    private int nextInRun = -1; // negative until the run has been searched

    // The block that it needs next. These fields are valid only while the table is not null.
    private @Nullable LiveTable table;
    private @Nullable SstLayout layout;
    private @Nullable BlockHandle block;
    private Stage stage = Stage.ROWS;

    // The results of the last search. They are discarded if its block was evicted during the search.
    private @Nullable BlockHandle target;
    private byte @Nullable [] row;

    /** The next lookup that waits for the same read. */
    @Nullable
    PointLookup nextWaiting;

    PointLookup(KeyLookup key, PointBatch batch) {
        this.key = key;
        this.batch = batch;
        this.fullKey = key.fullKey();
        this.hash = FilterHash.accepts(fullKey.length) ? FilterHash.of(fullKey) : 0;
    }

    KeyLookup key() {
        return key;
    }

    PointBatch batch() {
        return batch;
    }

    LiveTable table() {
        return Objects.requireNonNull(table);
    }

    SstLayout layout() {
        return Objects.requireNonNull(layout);
    }

    BlockHandle block() {
        return Objects.requireNonNull(block);
    }

    Family family() {
        return Objects.requireNonNull(key.family());
    }

    boolean needsRows() {
        return stage == Stage.ROWS;
    }

    /** Returns whether it needs a {@link #block}. Otherwise it has ended. */
    boolean needsBlock() {
        for (Family family = key.family(); table == null && family != null; family = key.family()) {
            LiveTable next = nextTable(batch.view().runs(family));
            SstLayout found = next == null ? null : next.layoutFor(fullKey);
            if (next == null) {
                finish(null);
            } else if (found == null || !FilterHash.accepts(fullKey.length)) {
                decline();
            } else {
                table = next;
                layout = found;
                begin(found.filter());
            }
        }
        return table != null;
    }

    /** Two files of a run can have the same key as a bound, if one of them ends with a range tombstone. */
    private @Nullable LiveTable nextTable(LiveTable[][] runs) {
        for (; run < runs.length; run++, nextInRun = -1) {
            LiveTable[] tables = runs[run];
            if (nextInRun < 0) {
                nextInRun = 0;
                for (int high = tables.length; nextInRun < high; ) {
                    int middle = (nextInRun + high) >>> 1;
                    if (tables[middle].endsBefore(fullKey)) {
                        nextInRun = middle + 1;
                    } else {
                        high = middle;
                    }
                }
            }
            if (nextInRun < tables.length && !tables[nextInRun].beginsAfter(fullKey)) {
                return tables[nextInRun++];
            }
        }
        return null;
    }

    /** Continues with the given filter, or with the index if that is null. */
    private void begin(SstLayout.@Nullable Part filter) {
        if (filter != null) {
            stage = filter.isPartitioned() ? Stage.FILTER_PARTITIONS : Stage.FILTER;
            block = filter.block();
        } else {
            stage = layout().index().isPartitioned() ? Stage.INDEX_PARTITIONS : Stage.INDEX;
            block = layout().index().block();
        }
    }

    /**
     * Searches the block that it needs, and continues unless that block has been replaced meanwhile.
     *
     * @return where the block is worth keeping
     */
    BlockCache.Kind accept(Block content, BlockCursor cursor) {
        BlockCache.Kind kind = needsRows() ? BlockCache.Kind.RECENT : BlockCache.Kind.PARTITION;
        Finding finding;
        try {
            finding = search(content, cursor);
        } catch (RuntimeException malformedOrReplaced) { // RocksDB reports a malformed block
            finding = Finding.UNKNOWN;
        }
        if (!content.isValid()) {
            return kind;
        }
        switch (finding) {
            case NOT_IN_FILE -> table = null;
            case MAYBE_IN_FILE -> begin(null);
            case IN_TARGET -> {
                stage = stage == Stage.FILTER_PARTITIONS
                        ? Stage.FILTER
                        : stage == Stage.INDEX_PARTITIONS ? Stage.INDEX : Stage.ROWS;
                block = target;
            }
            case ROW -> {
                kind = row != null && row.length < SHORT_ROW_BYTES ? BlockCache.Kind.SHORT_ROWS : kind;
                finish(row);
            }
            case UNKNOWN -> decline();
        }
        return kind;
    }

    private Finding search(Block content, BlockCursor cursor) {
        if (stage == Stage.FILTER) {
            return SstFilter.mayContain(content.buffer(), content.at(), content.bytes(), hash)
                    ? Finding.MAYBE_IN_FILE
                    : Finding.NOT_IN_FILE;
        }
        if (content.bytes() <= Block.MAX_TOUCHED_BYTES && (stage == Stage.INDEX || stage == Stage.ROWS)) {
            content.touch();
        }
        BlockCursor.Kind entries = needsRows() ? BlockCursor.Kind.ROWS : layout().indexKind();
        if (!cursor.open(content.buffer(), content.at(), content.bytes(), entries)
                .seek(fullKey)) {
            return stage == Stage.FILTER_PARTITIONS ? Finding.MAYBE_IN_FILE : Finding.NOT_IN_FILE;
        }
        if (!needsRows()) {
            target = cursor.target();
            return Finding.IN_TARGET;
        }
        if (cursor.compareTo(fullKey) != 0) {
            return Finding.NOT_IN_FILE;
        }
        row = cursor.isValue() ? cursor.value() : null;
        return row != null || cursor.isDeletion() ? Finding.ROW : Finding.UNKNOWN;
    }

    private void finish(byte @Nullable [] found) {
        rewind();
        key.answered(found);
    }

    /** Leaves the row that it is looking for to RocksDB. */
    void decline() {
        rewind();
        key.declined();
    }

    private void rewind() {
        table = null;
        row = null;
        run = 0;
        nextInRun = -1;
    }
}
