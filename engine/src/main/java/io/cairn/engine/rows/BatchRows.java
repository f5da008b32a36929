package io.cairn.engine.rows;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A batch as a list of its changes, by family, as references.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
public final class BatchRows implements RowBatch {
    private static final int INITIAL = 64;
    private static final Family[] FAMILIES = Family.values();

    /** What stands for a change beside its key and its row takes no more, wherever it is written. */
    private static final int CHANGE_BYTES = 16;

    private final long bytesMax;
    private final List<Long> begun = new ArrayList<>(0);
    private final List<Long> ended = new ArrayList<>(0);
    private final RowChanges[] changes = new RowChanges[FAMILIES.length];
    private long bytes;

    /** A batch of any size. */
    public BatchRows() {
        this(Long.MAX_VALUE);
    }

    /** A batch that refuses more than so many bytes. */
    public BatchRows(long bytesMax) {
        this.bytesMax = bytesMax;
        Arrays.setAll(changes, family -> new RowChanges(INITIAL));
    }

    @Override
    public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
        add(Family.META, hash, namespace, key, row);
    }

    @Override
    public void replaceMeta(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
        of(Family.META).lastReplaces();
    }

    @Override
    public void deleteMeta(int hash, int namespace, byte[] key) {
        add(Family.META, hash, namespace, key, RowChanges.DELETED);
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

    private void add(Family family, int hash, int namespace, byte[] key, byte[] row) {
        bytes += CHANGE_BYTES + (long) key.length + row.length;
        // The small rows of SYSTEM come when the log has the rest.
        if (bytes > bytesMax && family != Family.SYSTEM) {
            clear();
            throw new StorageException("ERR too much is changed at once: the rows of one commit would have more than "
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

    /** The changes of a family. */
    public RowChanges of(Family family) {
        return changes[family.ordinal()];
    }

    /** Whether versions begin or end with this batch. */
    public boolean hasVersions() {
        return !begun.isEmpty() || !ended.isEmpty();
    }

    /** Versions that begin with this batch. */
    public List<Long> begun() {
        return begun;
    }

    /** Versions that end with this batch. */
    public List<Long> ended() {
        return ended;
    }

    /** About the bytes of keys and rows. */
    public long bytes() {
        return bytes;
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
        for (int i = 0; i < changes.length; i++) {
            changes[i] = changes[i].cleared(INITIAL);
        }
    }
}
