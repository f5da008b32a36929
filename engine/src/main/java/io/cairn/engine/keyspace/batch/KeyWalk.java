package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RandomProbe;
import io.cairn.engine.rows.RowCursor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a database's keys in a stable order: byte order, or in cluster mode by slot and then byte order. A scan
 * can therefore resume after any key, whatever was added, deleted or dropped meanwhile.
 *
 * <p>The initial position is undefined, so call a seek method first. The cursor must be closed.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class KeyWalk implements AutoCloseable {
    private static final byte[] ALL = new byte[0];

    private final CommandBatch batch;
    private final BitSet spaces; // the databases or slots to scan
    private final byte[] prefix;
    private final RowCursor rows;
    /** Ranges of namespaces, from the key to before the value, in which a seek has found no row. */
    private final NavigableMap<Integer, Integer> emptyRanges = new TreeMap<>();

    private int space;
    private int namespace;
    private byte @Nullable [] at; // namespace and key of the current row

    private KeyWalk(CommandBatch batch, BitSet spaces, byte[] prefix, byte[] from, byte @Nullable [] to) {
        batch.isolation().readsKeyspace();
        this.batch = batch;
        this.spaces = spaces;
        this.prefix = prefix;
        this.rows = batch.rows().cursor(Family.META, from, to);
    }

    /** The keys of a database that begin with {@code prefix}. */
    public static KeyWalk ofDatabase(CommandBatch batch, int db, byte[] prefix) {
        if (!batch.hasSlots()) {
            return ofSpace(batch, db, prefix, true);
        }
        if (KeySlot.isTagged(prefix)) {
            int slot = KeySlot.of(prefix);
            return ofSpace(batch, slot, prefix, !batch.whole().isArriving(slot));
        }
        byte[] end = SystemRows.namespaceStart(Integer.MAX_VALUE);
        return new KeyWalk(batch, batch.whole().seen(), prefix, ALL, end);
    }

    /** The keys of a slot. */
    public static KeyWalk ofSlot(CommandBatch batch, int slot) {
        return ofSpace(batch, slot, ALL, true);
    }

    private static KeyWalk ofSpace(CommandBatch batch, int space, byte[] prefix, boolean isSeen) {
        BitSet only = new BitSet();
        only.set(space, isSeen);
        byte[] from = SystemRows.meta(batch.namespace(space), prefix);
        return new KeyWalk(batch, only, prefix, from, prefixEnd(from));
    }

    /** Returns the first key after all keys with this prefix, or null if there is none. */
    private static byte @Nullable [] prefixEnd(byte[] prefix) {
        for (int at = prefix.length - 1; at >= 0; at--) {
            if (prefix[at] != -1) {
                byte[] end = Arrays.copyOf(prefix, at + 1);
                end[at]++;
                return end;
            }
        }
        return null;
    }

    /** Moves to the first key. */
    public void seekToFirst() {
        emptyRanges.clear();
        rows.seekToFirst();
        enter(spaces.nextSetBit(0));
    }

    /** Moves to the first key after the given one, which need not exist. */
    public void seekAfter(byte[] key) {
        emptyRanges.clear();
        int of = batch.hasSlots() ? KeySlot.of(key) : spaces.nextSetBit(0);
        if (!spaces.get(of)) {
            seekToSlot(of);
            return;
        }
        space = of;
        namespace = batch.namespace(of);
        byte[] target = SystemRows.meta(namespace, key);
        rows.seek(target);
        readKey();
        if (Arrays.equals(at, target)) {
            next();
        } else {
            settle();
        }
    }

    /** Moves to the first key of a slot, or of the next one that has any. */
    public void seekToSlot(int slot) {
        emptyRanges.clear();
        rows.seek(SystemRows.namespaceStart(Integer.MAX_VALUE)); // discard the previous position
        enter(spaces.nextSetBit(slot));
    }

    /** Moves to a random key. Every key can be drawn, but not with the same probability. */
    public void seekToRandom(RandomGenerator random) {
        if (batch.hasSlots() && !spaces.isEmpty()) {
            seekToSlot(random.nextInt(spaces.length()));
        }
        if (!batch.hasSlots() || !valid()) {
            seekToFirst();
        }
        if (valid()) {
            new RandomProbe(rows, SystemRows.meta(namespace, prefix), random).pick();
            readKey();
            settle();
        }
    }

    /** Returns whether the cursor is on a key. */
    public boolean valid() {
        return at != null;
    }

    /** Moves to the next key; only when {@link #valid()}. */
    public void next() {
        rows.next();
        readKey();
        settle();
    }

    /** The key. */
    public byte[] key() {
        return Arrays.copyOfRange(row(), Integer.BYTES, row().length);
    }

    /** Returns the key's meta row or its {@linkplain MetaRow head}, which must not be modified. */
    public byte[] value() {
        return rows.value();
    }

    private byte[] row() {
        byte[] row = at;
        if (row == null) {
            throw new IllegalStateException("cursor is exhausted");
        }
        return row;
    }

    private void readKey() {
        at = rows.valid() ? rows.key() : null;
    }

    private boolean isWithin() {
        byte[] row = at;
        if (row == null || ByteBuffer.wrap(row).getInt() != namespace) {
            return false;
        }
        int differs = Arrays.mismatch(prefix, 0, prefix.length, row, Integer.BYTES, row.length);
        return differs < 0 || differs == prefix.length;
    }

    /** Moves on to the next database or slot if the current one is exhausted. */
    private void settle() {
        if (!isWithin()) {
            enter(spaces.nextSetBit(space + 1));
        }
    }

    private void enter(int from) {
        for (int next = from; next >= 0; next = spaces.nextSetBit(next + 1)) {
            space = next;
            namespace = batch.namespace(next);
            if (isKnownEmpty()) {
                continue;
            }
            readKey();
            if (!isWithin()) { // rarely needed: slot namespaces are consecutive until one is dropped
                seekNamespace();
            }
            if (isWithin()) {
                return;
            }
        }
        at = null;
    }

    private boolean isKnownEmpty() {
        Map.Entry<Integer, Integer> range = emptyRanges.floorEntry(namespace);
        return range != null && namespace < range.getValue();
    }

    /** Remembers the namespaces that the seek passes, so that thousands of empty slots do not cost one seek each. */
    private void seekNamespace() {
        rows.seek(SystemRows.meta(namespace, prefix));
        readKey();
        byte[] row = at;
        int found = row == null ? Integer.MAX_VALUE : MetaKey.namespace(row);
        if (found > namespace) {
            emptyRanges.put(namespace, found);
        }
    }

    @Override
    public void close() {
        rows.close();
    }
}
