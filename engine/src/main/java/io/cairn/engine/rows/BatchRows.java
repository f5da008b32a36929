package io.cairn.engine.rows;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RowBatch} that keeps a list of changes per column family. Keys and rows are referenced, not copied.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
public final class BatchRows implements RowBatch {
    private static final int INITIAL = 64;
    private static final Family[] FAMILIES = Family.values();

    /**
     * An upper bound on the overhead of one change, in addition to its key and row, in any format that it is written
     * in.
     */
    private static final int CHANGE_BYTES = 16;

    private final long bytesMax;
    private final boolean splitsRows;
    private final List<Long> begun = new ArrayList<>(0);
    private final List<Long> ended = new ArrayList<>(0);
    private final RowChanges[] changes = new RowChanges[FAMILIES.length];
    private long bytes;
    private boolean awaitsRowCache;
    private boolean isWritten;
    private @Nullable Spill spill;

    /** Creates a batch without a size limit that keeps values in META. */
    public BatchRows() {
        this(Long.MAX_VALUE, false);
    }

    /**
     * Creates a batch that rejects changes once it exceeds {@code bytesMax}.
     *
     * @param splitsRows whether a long meta row is also listed under VALUES. It stays complete under META, where the
     *     row cache needs it, and the write buffer stores its head.
     */
    public BatchRows(long bytesMax, boolean splitsRows) {
        this.splitsRows = splitsRows;
        this.bytesMax = bytesMax;
        Arrays.setAll(changes, family -> new RowChanges(INITIAL));
    }

    @Override
    public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
        add(Family.META, hash, namespace, key, row);
        if (splitsRows && SplitRow.isLong(row)) {
            bytes += CHANGE_BYTES + SplitRow.HEAD_MAX_BYTES + (long) key.length;
            of(Family.VALUES).add(hash, namespace, key, row);
        }
    }

    @Override
    public void putNewMeta(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
        of(Family.META).lastIsNew();
        if (splitsRows && SplitRow.isLong(row)) {
            of(Family.VALUES).lastIsNew();
        }
    }

    @Override
    public void replaceMeta(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
        of(Family.META).lastReplaces();
    }

    @Override
    public void replaceValue(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
        of(Family.META).lastKeepsHead();
    }

    @Override
    public void deleteMeta(int hash, int namespace, byte[] key) {
        add(Family.META, hash, namespace, key, RowChanges.DELETED);
    }

    @Override
    public void deleteValue(int hash, int namespace, byte[] key) {
        if (splitsRows) {
            add(Family.VALUES, hash, namespace, key, RowChanges.DELETED);
        }
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        add(family.requireNotMeta(), RowHash.of(key), 0, key, value);
    }

    @Override
    public void putNew(Family family, byte[] key, byte[] value) {
        put(family, key, value);
        of(family).lastIsNew();
    }

    @Override
    public void delete(Family family, byte[] key) {
        add(family.requireNotMeta(), RowHash.of(key), 0, key, RowChanges.DELETED);
    }

    @Override
    public void change(Family family, int hash, byte[] key, byte[] row, boolean isNew) {
        add(family.requireNotMeta(), hash, 0, key, row);
        if (isNew) {
            of(family).lastIsNew();
        }
    }

    private void add(Family family, int hash, int namespace, byte[] key, byte[] row) {
        bytes += CHANGE_BYTES + (long) key.length + row.length;
        // SYSTEM rows are small and are added after the WAL append, when the commit must no longer fail.
        if (bytes > bytesMax && family != Family.SYSTEM) {
            clear();
            throw new StorageException("ERR write batch too large: the rows of one commit would have more than "
                    + (bytesMax >> 20) + " MB");
        }
        of(family).add(hash, namespace, key, row);
    }

    @Override
    public void begins(long version) {
        begun.add(version);
    }

    @Override
    public void ends(long version) {
        ended.add(version);
    }

    /** Whether long meta rows are to be stored as a head and a value row. */
    public boolean splitsRows() {
        return splitsRows;
    }

    /** Whether the store has written this batch, but has not updated its row cache yet. */
    public boolean awaitsRowCache() {
        return awaitsRowCache;
    }

    /** Sets {@link #awaitsRowCache()}. */
    public void awaitsRowCache(boolean awaits) {
        awaitsRowCache = awaits;
        isWritten = true;
    }

    /** Whether the store has written this batch. */
    public boolean isWritten() {
        return isWritten;
    }

    /** Discards the changes of all column families but SYSTEM, after a {@link Spill} has taken them. */
    public void keepOnlySystem() {
        bytes = 0;
        for (Family family : FAMILIES) {
            if (family != Family.SYSTEM) {
                changes[family.ordinal()] = of(family).cleared(INITIAL);
            }
        }
    }

    /** The spill that has the other rows of this batch, or null. */
    public @Nullable Spill spill() {
        return spill;
    }

    /** Sets {@link #spill()}. */
    public void spill(Spill rows) {
        spill = rows;
    }

    /** The changes to one column family. */
    public RowChanges of(Family family) {
        return changes[family.ordinal()];
    }

    /** Whether any version begins or ends with this batch. */
    public boolean hasVersions() {
        return !begun.isEmpty() || !ended.isEmpty();
    }

    /** The versions that begin with this batch. */
    public List<Long> begun() {
        return begun;
    }

    /** The versions that end with this batch. */
    public List<Long> ended() {
        return ended;
    }

    /** The approximate size of all keys and rows in bytes. */
    public long bytes() {
        return bytes;
    }

    @Override
    public boolean isFull() {
        return bytes > 2L * LargeRows.THRESHOLD_BYTES;
    }

    @Override
    public int size() {
        int size = 0;
        for (RowChanges each : changes) {
            size += each.size();
        }
        return size;
    }

    @Override
    public void clear() {
        bytes = 0;
        begun.clear();
        ended.clear();
        isWritten = false;
        spill = null;
        for (int i = 0; i < changes.length; i++) {
            changes[i] = changes[i].cleared(INITIAL);
        }
    }
}
