package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that skips each long run of tombstones only once.
 *
 * <p>It wraps a cursor that throws rather than skip many tombstones. When that happens, it searches for the next live
 * row without a limit and records the empty range in {@link Gaps}. An event loop does not search: there the move throws
 * {@link WouldBlockException}, and the command is retried on a thread that may block.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class GapCursor implements RowCursor {
    /** Opens cursors over the range that see everything written before the call. */
    @FunctionalInterface
    public interface Opener {
        /**
         * Opens a cursor from a key onwards. Unless {@code patient}, it throws {@link WouldBlockException} rather than
         * skip many tombstones.
         */
        RowCursor open(byte[] from, boolean patient);
    }

    private final Gaps gaps;
    private final byte[] from;
    private final byte[] to;
    private final boolean maySearch;
    private final Opener opener;
    private RowCursor cursor;
    private byte @Nullable [] key; // the current key, if already read

    /** Opens a cursor over a range. Without an upper bound it uses known gaps but records no new ones. */
    public static RowCursor of(Gaps gaps, byte[] from, byte @Nullable [] to, ReadOptions mode, Opener opener) {
        return to == null
                ? opener.open(gaps.skipGap(from), mode.mayWait())
                : new GapCursor(gaps, from, to, mode, opener);
    }

    private GapCursor(Gaps gaps, byte[] from, byte[] to, ReadOptions mode, Opener opener) {
        this.gaps = gaps;
        this.from = from;
        this.to = to;
        this.maySearch = mode.mayWait();
        this.opener = opener;
        this.cursor = opener.open(from, false);
    }

    @Override
    public void seek(byte[] target) {
        key = null;
        byte[] at = Arrays.compareUnsigned(target, from) < 0 ? from : target;
        while (true) {
            at = gaps.skipGap(at);
            try {
                cursor.seek(at);
                return;
            } catch (WouldBlockException e) {
                if (!maySearch) {
                    throw e;
                }
            }
            at = search(at);
            reopen(false);
        }
    }

    /** Finds the first key at or after {@code start}, or the end of the range, and records the gap before it. */
    private byte[] search(byte[] start) {
        boolean isRecording = gaps.beginSearch(start);
        byte[] found = null;
        try (RowCursor patient = opener.open(from, true)) {
            patient.seek(start);
            found = patient.valid() ? patient.key() : to;
            return found;
        } finally {
            if (isRecording) {
                gaps.endSearch(found);
            }
        }
    }

    private void reopen(boolean patient) {
        cursor.close();
        cursor = opener.open(from, patient);
    }

    @Override
    public void seekToFirst() {
        seek(from);
    }

    @Override
    public void next() {
        byte[] at = key();
        key = null;
        try {
            cursor.next();
        } catch (WouldBlockException e) {
            seek(Arrays.copyOf(at, at.length + 1));
        }
    }

    // ---- backwards: rare, so no gaps are recorded

    @Override
    public void seekToLast() {
        backward(RowCursor::seekToLast, RowCursor::seekToLast);
    }

    @Override
    public void seekForPrev(byte[] target) {
        backward(at -> at.seekForPrev(target), at -> at.seekForPrev(target));
    }

    @Override
    public void prev() {
        byte[] at = key();
        backward(RowCursor::prev, patient -> {
            patient.seekForPrev(at);
            if (patient.valid() && Arrays.equals(patient.key(), at)) {
                patient.prev();
            }
        });
    }

    private void backward(Consumer<RowCursor> movement, Consumer<RowCursor> again) {
        key = null;
        try {
            movement.accept(cursor);
        } catch (WouldBlockException e) {
            if (!maySearch) {
                throw e;
            }
            reopen(true);
            again.accept(cursor);
        }
    }

    // ---- current row

    @Override
    public boolean valid() {
        return cursor.valid();
    }

    @Override
    public byte[] key() {
        byte[] known = key;
        if (known == null) {
            known = cursor.key();
            key = known;
        }
        return known.clone();
    }

    @Override
    public byte[] value() {
        return cursor.value();
    }

    @Override
    public int valueBytes() {
        return cursor.valueBytes();
    }

    @Override
    public void close() {
        cursor.close();
    }
}
