package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over keys that steps over many deleted ones only once.
 *
 * <p>It lies over a cursor that gives up where it would have to step over many. Then the first row behind them is looked for
 * patiently, and {@link Gaps} remembers that there is none before. An event loop does not look: there the movement throws
 * {@link WouldBlockException}, and the command goes to a thread that may take its time.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class GapCursor implements RowCursor {
    /** Opens cursors over the range, which see what was written before the call. */
    @FunctionalInterface
    public interface Opener {
        /** A cursor from a key on that gives up ({@link WouldBlockException}) where it would step over many deleted rows, unless it is patient. */
        RowCursor open(byte[] from, boolean patient);
    }

    private final Gaps gaps;
    private final byte[] from;
    private final byte[] to;
    private final boolean mayLook;
    private final Opener opener;
    private RowCursor cursor;
    private byte @Nullable [] key; // of the row that the cursor is on, if it is known

    /** A cursor over a range; one without an end learns nothing. */
    public static RowCursor of(Gaps gaps, byte[] from, byte @Nullable [] to, ReadOptions mode, Opener opener) {
        return to == null
                ? opener.open(gaps.behind(from), mode.mayWait())
                : new GapCursor(gaps, from, to, mode, opener);
    }

    private GapCursor(Gaps gaps, byte[] from, byte[] to, ReadOptions mode, Opener opener) {
        this.gaps = gaps;
        this.from = from;
        this.to = to;
        this.mayLook = mode.mayWait();
        this.opener = opener;
        this.cursor = opener.open(from, false);
    }

    @Override
    public void seek(byte[] target) {
        key = null;
        byte[] at = Arrays.compareUnsigned(target, from) < 0 ? from : target;
        while (true) {
            at = gaps.behind(at);
            try {
                cursor.seek(at);
                return;
            } catch (WouldBlockException e) {
                if (!mayLook) {
                    throw e;
                }
            }
            at = look(at);
            reopen(false);
        }
    }

    /** The first row from a key on, or the end of the range. */
    private byte[] look(byte[] start) {
        boolean noted = gaps.beginLook(start);
        byte[] found = null;
        try (RowCursor patient = opener.open(from, true)) {
            patient.seek(start);
            found = patient.valid() ? patient.key() : to;
            return found;
        } finally {
            if (noted) {
                gaps.endLook(found);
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

    // ---- backwards: keys are seldom walked so, and nothing is remembered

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
            if (!mayLook) {
                throw e;
            }
            reopen(true);
            again.accept(cursor);
        }
    }

    // ---- the row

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
