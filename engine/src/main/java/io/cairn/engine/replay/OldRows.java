package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.hint.BlockLog;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.hint.KeyCounts;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.hint.OldRowBlock;
import io.cairn.engine.keyspace.hint.OldState;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.SplitRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows a replay through the old rows, and holds those of one unit. The applier and each prefetcher have their own,
 * because the heap could not hold all the rows between them.
 *
 * <ul>
 *   <li>A long row replaces the read of a value only if this node's own head is the same, so the head of a long value never
 *       comes from another node.
 *   <li>A short string needs no read at all, once the replay has passed key counts that equal this node's. A later
 *       check of the store finds the rows that this has left behind on a node with other data.
 *   <li>Now and then a row is read anyway, and it is compared whenever it is in memory. A different row or count ends the
 *       use of all hints.
 * </ul>
 *
 * <p>A short string is a complete row that refers to no other, so the key stays readable whatever the node had before.
 * The primary's head of a long value might not match this node's value row, and this node may have moved a collection to
 * rows by itself. The key counts are compared at the first commit after every 256 rows, and the next short string is then
 * read.
 *
 * <p><i>Confined to the thread that executes the stream.</i>
 */
final class OldRows {
    /** The first long row is compared with the stored value, and then one in this many. Each such read delays the replay. */
    private static final int SAMPLE_ROWS = 1024;

    private static final int MAX_UNIT_BYTES = LargeRows.THRESHOLD_BYTES;

    /** {@link #expected} searches the rows of a unit for each of its commands. */
    private static final int MAX_UNIT_ROWS = 2048;

    private final EngineContext context;
    private final Keyspace keyspace;
    private final HintLog hints;
    private final BlockLog<OldRowBlock>.Cursor blocks;
    private final Deque<OldState> ahead = new ArrayDeque<>();
    private final List<OldRow> current = new ArrayList<>();
    private long currentPosition = -1;
    private long currentBytes;
    private long matches;
    private @Nullable KeyCounts counts; // that have been passed and not compared
    private boolean hasSameCounts;
    private boolean verifiesShortString; // the first one after each comparison of counts is a sample

    OldRows(EngineContext context, Keyspace keyspace, HintLog hints, long position) {
        this.context = context;
        this.keyspace = keyspace;
        this.hints = hints;
        this.blocks = hints.oldRows().from(position);
    }

    /** Returns another reader of the same rows. */
    OldRows from(long position) {
        return new OldRows(context, keyspace, hints, position);
    }

    private boolean isEnabled() {
        return context.settings().usesOldRows(keyspace);
    }

    /** Returns a position from which there are no rows yet. */
    long end() {
        return isEnabled() ? hints.oldRows().end() : 0;
    }

    /** Moves to the rows with the highest position in a range. Rows before that range may be skipped. */
    private void advance(long from, long to) {
        for (OldState next = peek(from); next != null && next.position() <= to; next = peek(from)) {
            ahead.remove();
            if (next.position() != currentPosition) {
                current.clear();
                currentPosition = next.position();
                currentBytes = 0;
            }
            if (next instanceof KeyCounts passed) {
                counts = passed;
            } else if (next instanceof OldRow old) {
                currentBytes += (long) old.key().length + old.row().remaining();
                if (currentBytes <= MAX_UNIT_BYTES && current.size() < MAX_UNIT_ROWS) {
                    current.add(old);
                }
            }
        }
    }

    private @Nullable OldState peek(long from) {
        OldRowBlock block = ahead.isEmpty() ? blocks.peekAfter(from) : null;
        if (block != null) {
            ahead.addAll(block.entries());
            blocks.advance();
        }
        return ahead.peek();
    }

    /** Returns the row that a key of the command that ends at a position will probably have. Positions must not decrease. */
    @Nullable
    OldRow expected(long end, int db, byte[] key) {
        advance(end - MAX_UNIT_BYTES, end - 1);
        for (int i = 0; i < current.size() && currentPosition >= end - MAX_UNIT_BYTES; i++) {
            OldRow row = current.get(i);
            if (row.db() == db && Arrays.equals(row.key(), key)) {
                return isEnabled() ? row : null;
            }
        }
        return null;
    }

    /** Returns whether the command that ends at a position has keys, and probably needs to read none of them. */
    boolean replaceAllReads(CommandExecutor executor, long end, int selected, byte[][] args) {
        advance(end - MAX_UNIT_BYTES, end - 1);
        if (current.isEmpty()) {
            return false;
        }
        if (counts != null) {
            counts = null; // the applier reads this command's key as a sample, and should not wait for that
            return false;
        }
        int[] keys = {0};
        int[] replaced = {0};
        executor.keys(selected, args, (key, db) -> {
            OldRow old = replaced[0] == keys[0]++ ? expected(end, db, key) : null;
            replaced[0] += old != null && old.replacesHead() ? 1 : 0;
        });
        return keys[0] > 0 && replaced[0] == keys[0];
    }

    /**
     * Returns the primary's counts if they are known for the unit that begins at {@code start}. The caller then commits and
     * calls {@link #compare}.
     *
     * @param unchangedFrom the position since which no command has run
     */
    @Nullable
    KeyCounts takeCounts(long unchangedFrom, long start) {
        advance(unchangedFrom, start);
        KeyCounts passed = counts;
        counts = null;
        return passed != null && passed.position() >= unchangedFrom && isEnabled() ? passed : null;
    }

    /** Compares the primary's counts with those of this node, which has committed everything up to a position. */
    void compare(KeyCounts ofPrimary, long position) {
        AppliedState state = keyspace.state();
        hasSameCounts = ofPrimary.keys() == state.allKeys() && ofPrimary.expires() == state.allExpires();
        verifiesShortString = true;
        // The offset is read last: a promotion may have taken over the replay, and a commit advances it first.
        if (!hasSameCounts && state.offset() == position) {
            hints.contradicted(position);
        }
    }

    /**
     * Gives the batch the values for the unit that begins at {@code start}, which has its locks and has not run yet.
     *
     * @param unchangedFrom the position since which no command has run
     * @return whether the batch has got any
     */
    boolean supply(CommittableBatch batch, long unchangedFrom, long start) {
        advance(unchangedFrom, start);
        boolean hasSupplied = false;
        for (int i = 0; currentPosition >= unchangedFrom && i < current.size() && isEnabled(); i++) {
            OldRow old = current.get(i);
            byte[] row = old.copy();
            if (old.db() < batch.databases() && OldRow.isEligible(old.key(), row) && batch.holds(old.db(), old.key())) {
                hasSupplied |= supply(batch, old, row);
            }
        }
        return hasSupplied;
    }

    private boolean supply(CommittableBatch batch, OldRow old, byte[] row) {
        if (old.replacesHead()) {
            if (hasSameCounts
                    && !verifiesShortString
                    && hints.unchecked().add()
                    && batch.assumeShortString(old.db(), old.key(), row)) {
                hints.oldRows().countUse();
                return true;
            }
            verifiesShortString = false;
        }
        byte[] own = batch.writeHead(old.db(), old.key());
        OldRow.Verdict verdict = OldRow.compare(row, own);
        if (verdict == OldRow.Verdict.SAME && own != null && SplitRow.isHead(own)) {
            if (matches++ % SAMPLE_ROWS == 0) {
                verdict = OldRow.compare(row, batch.write(old.db(), old.key()));
            } else {
                batch.supplyValue(old.db(), old.key(), row);
                hints.oldRows().countUse();
                return true;
            }
        }
        if (verdict == OldRow.Verdict.CONTRADICTION) {
            batch.forgetSuppliedValues();
            hints.contradicted(old.position());
        }
        return false;
    }
}
