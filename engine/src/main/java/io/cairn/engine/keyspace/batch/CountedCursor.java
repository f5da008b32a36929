package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.RowCursor;

/**
 * A cursor that counts the rows a command visits.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class CountedCursor implements RowCursor {
    private final RowCursor rows;
    private final Runnable each;

    /**
     * @param each called for every row; throws to abort the command if there are too many
     */
    public CountedCursor(RowCursor rows, Runnable each) {
        this.rows = rows;
        this.each = each;
    }

    @Override
    public void seek(byte[] key) {
        each.run();
        rows.seek(key);
    }

    @Override
    public void seekToFirst() {
        each.run();
        rows.seekToFirst();
    }

    @Override
    public void seekToLast() {
        each.run();
        rows.seekToLast();
    }

    @Override
    public void seekForPrev(byte[] key) {
        each.run();
        rows.seekForPrev(key);
    }

    @Override
    public boolean valid() {
        return rows.valid();
    }

    @Override
    public void next() {
        each.run();
        rows.next();
    }

    @Override
    public void prev() {
        each.run();
        rows.prev();
    }

    @Override
    public byte[] key() {
        return rows.key();
    }

    @Override
    public byte[] value() {
        return rows.value();
    }

    @Override
    public int valueBytes() {
        return rows.valueBytes();
    }

    @Override
    public Pick pick(byte[] low, byte[] high, int index, int max) {
        each.run();
        return rows.pick(low, high, index, max);
    }

    @Override
    public void close() {
        rows.close();
    }
}
