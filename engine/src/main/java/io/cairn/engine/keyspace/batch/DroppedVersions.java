package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the versions and namespaces that a batch leaves unreferenced. Their rows are garbage-collected in the
 * background.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class DroppedVersions {
    private final List<Long> allocated = new ArrayList<>();
    private final Map<Long, RowSizes> early = new HashMap<>(0); // with the rows that were ingested
    private final List<Long> ofElements = new ArrayList<>();
    private @Nullable Set<Long> dropped; // filled while the batch is serialized
    private @Nullable Set<Long> kept;

    /** Records a version allocated for a collection that may or may not be committed. */
    long allocated(long version) {
        allocated.add(version);
        return version;
    }

    /**
     * Records an allocated version that is already marked as garbage in the store. The mark is removed if a key refers
     * to the version at commit.
     */
    long allocatedEarly(long version, RowSizes ingested) {
        early.put(version, ingested);
        return allocated(version);
    }

    /** Records that an allocated version holds collection elements, which are read by point lookups. */
    long ofElements(long version) {
        ofElements.add(version);
        return version;
    }

    /** Whether the store is known to have no rows of a key's version, because it is the one that was allocated last. */
    boolean isUnwritten(Family family, byte[] key) {
        if (allocated.isEmpty() || (family != Family.ROWS && family != Family.SCORES) || key.length < Long.BYTES) {
            return false;
        }
        Long last = allocated.get(allocated.size() - 1);
        return last == ByteBuffer.wrap(key).getLong() && !early.containsKey(last);
    }

    /** Returns the number of versions allocated so far. */
    int allocated() {
        return allocated.size();
    }

    /** Drops all allocations but the first {@code size}. */
    void rollback(int size) {
        allocated.subList(size, allocated.size()).clear();
    }

    void clear() {
        allocated.clear();
        early.clear();
        ofElements.clear();
        dropped = null;
        kept = null;
    }

    /** Records that a key's meta row was replaced. Null means that the key is absent. */
    void replaced(byte @Nullable [] before, byte @Nullable [] after) {
        if (before != null && MetaRow.inRows(before)) {
            dropped = with(dropped, MetaRow.version(before));
        }
        if (after != null && MetaRow.inRows(after)) {
            kept = with(kept, MetaRow.version(after));
        }
    }

    private static Set<Long> with(@Nullable Set<Long> known, long version) {
        Set<Long> all = known == null ? new HashSet<>() : known;
        all.add(version);
        return all;
    }

    /**
     * Forgets and returns the new versions to which no key refers, after all keys have been {@linkplain #replaced recorded}.
     * Their rows need neither be written nor collected, unless some have been spilled.
     */
    Set<Long> removeTemporary() {
        if (allocated.isEmpty()) {
            return Set.of();
        }
        Set<Long> temporary = new HashSet<>(allocated);
        temporary.removeIf(version -> early.containsKey(version) || (kept != null && kept.contains(version)));
        allocated.removeIf(temporary::contains);
        return temporary;
    }

    /** Writes the garbage marks, including those of the {@code emptied} namespaces, and reports them to {@code size}. */
    void writeTo(RowBatch into, List<Integer> emptied, LiveSize.@Nullable Change size) {
        Set<Long> garbage = dropped == null ? new HashSet<>() : dropped;
        garbage.addAll(allocated);
        if (kept != null) {
            garbage.removeAll(kept);
            ofElements.stream().filter(kept::contains).forEach(into::begins);
            early.keySet().stream()
                    .filter(kept::contains)
                    .forEach(version -> into.delete(Family.SYSTEM, SystemRows.trashedVersion(version)));
        }
        for (long version : garbage) {
            into.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
        }
        for (int namespace : emptied) {
            into.put(Family.SYSTEM, SystemRows.trashedNamespace(namespace), SystemRows.EMPTY);
        }
        if (size != null) {
            allocated.stream().map(early::get).filter(Objects::nonNull).forEach(size.sizes()::add);
            garbage.forEach(version -> size.dropped().add(new LiveSize.Dropped(false, version)));
            emptied.forEach(namespace -> size.dropped().add(new LiveSize.Dropped(true, namespace)));
        }
        dropped = null;
        kept = null;
    }
}
