package io.cairn.engine.salvage;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SkippingCursor;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.Libraries;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies the completely readable keys from rows that are partly corrupt, and records what it leaves out. Nothing may
 * write to the rows meanwhile.
 *
 * <p>A value in rows is read twice, and is copied only if the first pass reaches its end. In a range that cannot be
 * scanned, each key of the other files is looked up, which fails if the corrupt block may have a newer value.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ReadableKeys {
    /** The heap that a lost key takes besides its name. The report copies it a few times. */
    private static final int KEY_BYTES = 60;

    private final RowView rows;
    private final AppliedState state;
    private final Losses losses;
    private final BooleanSupplier isCancelled;
    private long lostBytes;

    /** Prepares the copy, which ends with an exception once {@code isCancelled} is true. */
    public ReadableKeys(RowView rows, AppliedState state, Losses losses, BooleanSupplier isCancelled) {
        this.rows = rows;
        this.state = state;
        this.losses = losses;
        this.isCancelled = isCancelled;
    }

    /** Sends the function libraries, the slot imports and the keys to a sink. */
    public void copyTo(EntrySink sink) throws IOException {
        try {
            Libraries.drain(rows, sink);
        } catch (CorruptStoreException e) {
            losses.add("The function libraries cannot be read.");
        }
        for (Map.Entry<String, BitSet> move : state.imports().arriving().entrySet()) {
            sink.arriving(move.getKey(), move.getValue());
        }
        for (int space = 0; space < state.spaces(); space++) {
            if (state.mayHaveKeys(space) && !state.imports().lost().get(space)) {
                copySpace(space, sink);
            }
        }
    }

    private void copySpace(int space, EntrySink sink) throws IOException {
        int db = state.hasSlots() ? 0 : space;
        byte[] from = SystemRows.namespaceStart(state.namespace(space));
        byte[] to = SystemRows.namespaceStart(state.namespace(space) + 1);
        List<RowRange> skipped = new ArrayList<>();
        try (SkippingCursor keys = new SkippingCursor(
                start -> rows.cursor(Family.META, start, to, ReadOptions.DISK),
                from,
                to,
                (low, high) -> skipped.add(new RowRange(Family.META, low, high)))) {
            for (; keys.valid(); keys.next()) {
                copyKey(db, keys.key(), keys.value(), sink);
            }
        }
        for (RowRange range : skipped) {
            losses.keys().addRange(space, name(range.from()), Arrays.equals(range.to(), to) ? null : name(range.to()));
            try (RowCursor keys = rows.candidateKeys(Family.META, range.from(), range.to())) {
                for (keys.seekToFirst(); keys.valid(); keys.next()) {
                    copyKey(db, keys.key(), null, sink);
                }
            }
        }
    }

    /** A bound of a range can be shorter than a namespace, if it ends with zeros. */
    private static byte[] name(byte[] bound) {
        return bound.length <= Integer.BYTES ? SystemRows.EMPTY : MetaKey.name(bound);
    }

    /** @param scanned the key's meta row or its head, or null if it must be looked up */
    private void copyKey(int db, byte[] metaKey, byte @Nullable [] scanned, EntrySink sink) throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new InterruptedIOException("the copy was cancelled");
        }
        byte[] key = MetaKey.name(metaKey);
        byte[] row;
        try {
            row = scanned == null || SplitRow.isHead(scanned)
                    ? rows.get(Family.META, metaKey, ReadOptions.DISK)
                    : scanned;
            if (row != null && MetaRow.inRows(row)) {
                DataTypes.drain(db, key, row, rows, new EntrySink.Discarding());
            }
        } catch (CorruptStoreException e) {
            lostBytes += KEY_BYTES + key.length;
            if (lostBytes > Runtime.getRuntime().maxMemory() / 16) {
                throw new IOException(
                        "the list of unreadable keys does not fit into the heap: restore a backup, or run"
                                + " cairn salvage with a larger -Xmx in CAIRN_JAVA_OPTS",
                        e);
            }
            losses.keys().add(db, key);
            return;
        }
        if (row != null) {
            DataTypes.drain(db, key, row, rows, sink);
        }
    }
}
